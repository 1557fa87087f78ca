// Lets the clients that may read a topic of the source read its copy.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "mirror/failure_notice.h"
#include "mirror/topics/topic_sync.h"
#include "session/admin/admin.h"

namespace slipstream {

// Returns the ACLs that the target's topics need. Permissions to write are left out, as MirrorMaker does: only the
// mirror writes there, and a permission for all operations becomes one to read. Patterns of the source ("*", a prefix)
// become one ACL for each topic that they name, because topics may have other names at the target.
std::vector<AclCreation> AclsForTarget(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics);

// Used on one thread.
class AclSync {
 public:
  // All outlive this.
  AclSync(Admin& source, Admin& target, const std::function<void(const FollowNotice&)>& notice)
      : source_(source), target_(target), failure_(notice, "ACLs are not copied") {}

  // Creates what is missing. It removes nothing: an ACL at the target may be there for another reason. A refusal is
  // reported once.
  asio::awaitable<void> Sync(const MirroredTopics& topics);

 private:
  asio::awaitable<absl::Status> Create(const MirroredTopics& topics);

  Admin& source_;
  Admin& target_;
  FailureNotice failure_;
  std::set<AclCreation> created_;
};

}  // namespace slipstream
