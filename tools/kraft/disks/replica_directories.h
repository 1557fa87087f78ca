// What the controller has to be told about the log dirs that hold this broker's replicas (KIP-858). It elects no
// replica whose log dir is gone, so that an empty log never becomes the one that others follow. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/metadata_delta.h"
#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "session/wire/messages/assign_replicas_to_dirs.h"

namespace slipstream {

// The missing log dirs of which the operator says that they will not come back.
struct LostLogDirs {
  std::vector<Uuid> ids;  // lost.directory.ids
  bool all = false;
};

class ReplicaDirectories {
 public:
  // `log_dirs`: the ids that this broker registers.
  ReplicaDirectories(BrokerId self, std::vector<Uuid> log_dirs, LostLogDirs lost = {})
      : self_(self), log_dirs_(std::move(log_dirs)), lost_(std::move(lost)) {}

  // Returns true if the controller has the replica in a log dir that this broker lacks. Its log here is a new one,
  // which must not be led.
  bool IsLost(const AssignedPartition& replica) const;

  // Returns true if it is lost, the partition has no other replica, and its disk may only be unmounted. It then stays
  // without a leader: new records would get the offsets of those on that disk.
  bool AwaitsItsDisk(const AssignedPartition& replica) const;

  // Notes whether the controller has to be told about this replica, and which log dir. `log_dir` holds the replica's
  // log here; it is zero if there is none. `is_fenced`: this broker is fenced.
  void Look(const AssignedPartition& replica, const Uuid& log_dir, bool is_fenced);

  // Takes an intact replica out of the ISR, and so out of the lead. The controller is told of a log dir that is not
  // registered, for which it does just that; once the metadata shows it, Look tells of the real one again.
  void LeaveIsr(const AssignedPartition& replica, const Uuid& log_dir);

  bool empty() const { return untold_.empty(); }  // the controller knows everything
  // Returns what to tell next, without the broker epoch.
  AssignReplicasToDirsRequest NextRequest() const;
  // Call it when the controller has taken the request.
  void OnTold(const AssignReplicasToDirsRequest& request);

 private:
  bool IsStandIn(const Uuid& directory) const;
  std::optional<Uuid> DirectoryToTell(const AssignedPartition& replica, const Uuid& log_dir, bool is_fenced) const;

  const BrokerId self_;
  const std::vector<Uuid> log_dirs_;
  const LostLogDirs lost_;
  std::map<std::pair<Uuid, int32_t>, Uuid> untold_;  // the log dirs, by topic and partition
};

}  // namespace slipstream
