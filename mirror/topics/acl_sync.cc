#include "mirror/topics/acl_sync.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "log/status.h"
#include "session/reopening_connection.h"

namespace slipstream {
namespace {

bool Names(const DescribeAclsResource& resource, const std::string& topic) {
  if (resource.pattern_type == AclPatternType::kPrefixed) return absl::StartsWith(topic, resource.resource_name);
  return resource.resource_name == "*" || resource.resource_name == topic;
}

absl::Status Refused(absl::string_view cluster, KafkaError error, const std::optional<std::string>& why) {
  return absl::FailedPreconditionError(absl::StrCat("the ", cluster, " responds ", KafkaErrorName(error),
                                                    why.value_or("").empty() ? "" : absl::StrCat(": ", *why)));
}

}  // namespace

std::vector<AclCreation> AclsForTarget(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics) {
  std::set<AclCreation> wanted;
  for (const auto& [from, to] : topics) {
    for (const DescribeAclsResource& resource : source) {
      if (resource.resource_type != AclResourceType::kTopic || !Names(resource, from)) continue;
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
  DescribeAclsResponse described;
  const DescribeAclsRequest of_topics{.resource_type_filter = AclResourceType::kTopic};
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(source_.AnyBroker(), of_topics, described));
  if (described.error_code == KafkaError::kSecurityDisabled)
    co_return absl::UnimplementedError("the source has no authorizer");
  if (described.error_code != KafkaError::kNone)
    co_return Refused("source", described.error_code, described.error_message);
  CreateAclsRequest request;
  for (AclCreation& acl : AclsForTarget(described.resources, topics))
    if (!created_.contains(acl)) request.creations.push_back(std::move(acl));
  if (request.creations.empty()) co_return absl::OkStatus();
  CreateAclsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(target_.AnyBroker(), request, response));
  absl::Status result;
  for (size_t i = 0; i < std::min(response.results.size(), request.creations.size()); ++i) {
    const AclCreationResult& created = response.results[i];
    if (created.error_code == KafkaError::kNone)
      created_.insert(request.creations[i]);
    else if (created.error_code == KafkaError::kSecurityDisabled)
      result = absl::UnimplementedError("the target has no authorizer");
    else
      result = Refused("target", created.error_code, created.error_message);
  }
  co_return result;
}

}  // namespace slipstream
