// Remembers in the target which ALLOW rules mirrors have created there, and removes those that the source revokes.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "session/admin/admin.h"
#include "tools/copies/notes/acl_note.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {

using AclNotes = std::map<std::string, AclNote>;  // by the target's names

// Returns none if the target refuses notes. `target` outlives the call.
asio::awaitable<absl::StatusOr<AclNotes>> ReadAclNotes(Admin& target);

// Returns the rules among `present` that a mirror has created.
std::vector<AclCreation> FindNotedAcls(const AclNotes& notes, const std::set<AclCreation>& present);
// Returns those of them that are not `wanted` any more, which is sorted.
std::vector<AclCreation> FindRevokedAcls(const AclNotes& notes, const std::set<AclCreation>& present,
                                         const std::vector<AclCreation>& wanted);

// Takes one rule out of `revoked` for each topic that would be left without any ACL, and returns those. Pure.
std::vector<AclCreation> TakeLastAcls(const std::vector<DescribeAclsResource>& target,
                                      std::vector<AclCreation>& revoked);

// Returns the topics that consumers read at the target, or have read. `target` outlives the call.
asio::awaitable<absl::StatusOr<std::set<std::string>>> FindTopicsWithReaders(Admin& target);

// Makes the notes of these topics name exactly `own`. A target that refuses notes is no error. All outlive the call.
asio::awaitable<absl::Status> StoreAclNotes(Admin& target, const MirroredTopics& topics, const AclNotes& stored,
                                            const std::set<AclCreation>& own);

}  // namespace slipstream
