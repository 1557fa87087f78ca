#include "mirror/topics/acl_sync.h"

#include "log/status.h"
#include "session/admin/topic_facts.h"

namespace slipstream {

std::vector<AclCreation> AclsForTarget(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics) {
  std::set<AclCreation> wanted;
  for (const auto& [from, to] : topics) {
    for (const DescribeAclsResource& resource : source) {
      if (!AppliesToTopic(resource, from)) continue;
      for (const AclDescription& acl : resource.acls) {
        const bool allows = acl.permission_type == AclPermission::kAllow;
        if (allows && acl.operation == AclOperation::kWrite) continue;
        wanted.insert({.resource_type = AclResourceType::kTopic,
                       .resource_name = to,
                       .principal = acl.principal,
                       .host = acl.host,
                       .operation = allows && acl.operation == AclOperation::kAll ? AclOperation::kRead : acl.operation,
                       .permission_type = acl.permission_type});
      }
    }
  }
  return {wanted.begin(), wanted.end()};
}

asio::awaitable<void> AclSync::Sync(const MirroredTopics& topics) {
  const absl::Status synced = co_await Create(topics);
  if (absl::IsUnavailable(synced) || absl::IsCancelled(synced)) co_return;  // the next time will do
  failure_.Note(synced, absl::IsUnimplemented(synced) ? NoticeSeverity::kInfo : NoticeSeverity::kWarning);
}

asio::awaitable<absl::Status> AclSync::Create(const MirroredTopics& topics) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await source_.DescribeTopicAcls());
  std::vector<AclCreation> missing = AclsForTarget(described, topics);
  std::erase_if(missing, [this](const AclCreation& acl) { return created_.contains(acl); });
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreateAcls(missing));
  absl::Status result;
  for (size_t i = 0; i < missing.size(); ++i) {
    if (results[i].ok()) created_.insert(missing[i]);
    result.Update(results[i]);
  }
  co_return result;
}

}  // namespace slipstream
