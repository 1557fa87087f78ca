// Lets the clients that may read a topic of the source read its copy.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "audit/facts.h"
#include "session/admin/admin.h"
#include "tools/mirror/failure_notice.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {

// Returns the ACLs that the target's topics need. Rules about writing are left out: only the mirror writes there now,
// and a DENY WRITE that fences the source at a cut-over would lock the producers out of the target. A permission for
// all operations becomes one to read. Patterns of the source ("*", a prefix) become one ACL for each topic that they
// name, because topics may have other names at the target.
std::vector<AclCreation> AclsForTarget(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics);

std::string NameForKafkaAcls(AclOperation operation);  // "DescribeConfigs"
const char* NameForKafkaAcls(AclResourceType type);    // "transactional-id"
std::string PrintAcl(const AclCreation& acl);          // "ALLOW READ on topic orders for User:app"
// Returns AclsForTarget as text, for AclFacts::wanted.
std::set<std::string> WantedAcls(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics);
// Asks both clusters. A source without an authorizer wants no ACLs. The admins outlive the call.
asio::awaitable<AclFacts> ReadAclFacts(Admin& source, Admin& target, MirroredTopics topics);

// Returns a notice for each kind of difference that copying leaves between the ACLs of both clusters. `created`: by
// this run.
std::vector<FollowNotice> ExplainLeftAcls(const std::vector<DescribeAclsResource>& source,
                                          const std::vector<DescribeAclsResource>& target, const MirroredTopics& topics,
                                          const std::set<AclCreation>& created);

// Used on one thread.
class AclSync {
 public:
  // All outlive this.
  AclSync(Admin& source, Admin& target, const std::function<void(const FollowNotice&)>& notice)
      : source_(source), target_(target), notice_(notice), failure_(notice, "ACLs are not copied") {}

  // Creates what is missing, and removes the permissions that a mirror has created and the source has revoked. Any
  // other ACL may be at the target for another reason. A refusal, and each difference that stays, is reported once.
  asio::awaitable<void> Sync(const MirroredTopics& topics);

 private:
  asio::awaitable<absl::Status> Create(const MirroredTopics& topics);
  // Returns the rules that it has removed. `there`: the target's ACLs before this pass has created any.
  asio::awaitable<absl::StatusOr<std::vector<AclCreation>>> TakeBack(const MirroredTopics& topics,
                                                                     const std::vector<AclCreation>& wanted,
                                                                     const std::vector<DescribeAclsResource>& there);

  Admin& source_;
  Admin& target_;
  const std::function<void(const FollowNotice&)>& notice_;
  FailureNotice failure_;
  std::set<AclCreation> created_;
  std::set<AclCreation> unnoted_;   // ALLOW rules that it has seen absent and then created, and that no note has yet
  std::set<std::string> reported_;  // at the last call
};

}  // namespace slipstream
