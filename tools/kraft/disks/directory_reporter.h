// Tells the controller what ReplicaDirectories has for it, and the user which log dirs are missing.
#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <functional>
#include <string>

#include "log/base/async_event.h"
#include "log/base/task_group.h"
#include "log/log_manager.h"
#include "tools/kraft/cluster_image.h"
#include "tools/kraft/controller_connection.h"
#include "tools/kraft/disks/replica_directories.h"
#include "tools/kraft/member_config.h"

namespace slipstream {

// Used on the thread of the catalog.
class DirectoryReporter {
 public:
  // `config` and `logs` outlive this. `notice` gets lines for the user.
  DirectoryReporter(TaskGroup& owner, const KraftMemberConfig& config, LogManager& logs,
                    std::function<void(const std::string&)> notice);

  // Runs until the owner is cancelled. Calls `on_reported` each time the controller has taken a request.
  asio::awaitable<void> Run(std::function<void()> on_reported);

  // Looks at the replicas that have changed; the first time at all of them. REQUIRES: `image` has the registration of
  // this process; before that it tells of earlier runs.
  void Look(const ClusterImage& image, const ClusterChanges& changes);
  void LeaveIsr(const AssignedPartition& replica);  // see ReplicaDirectories

  bool has_reported_all() const { return epoch_ >= 0 && directories_.empty(); }
  const ReplicaDirectories& directories() const { return directories_; }

 private:
  void ReportMissing(const ClusterImage& image) const;
  asio::awaitable<absl::Status> SendAssignments();

  TaskGroup tasks_;
  const KraftMemberConfig& config_;
  LogManager& logs_;
  const std::function<void(const std::string&)> notice_;
  ReplicaDirectories directories_;
  ControllerConnection controller_;
  AsyncEvent changed_;
  InterruptibleSleep pause_;
  int64_t epoch_ = -1;  // of this broker's registration; -1: before the first Look
};

// Returns why a replica is not led for which ReplicaDirectories::AwaitsItsDisk is true, and what to do.
std::string DescribeAwaitedDisk(const AssignedPartition& replica);

}  // namespace slipstream
