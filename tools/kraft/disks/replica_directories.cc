#include "tools/kraft/disks/replica_directories.h"

#include <absl/algorithm/container.h>

#include <algorithm>

namespace slipstream {
namespace {

constexpr size_t kReplicasMax = 2'000;  // in a request

// Kafka reserves ids for replicas whose log dir the controller does not know.
bool IsUnknown(const Uuid& directory) { return directory <= Uuid{0, 1}; }

// Returns the id that LeaveIsr names. It follows from the real one, so that the next run can tell it from a lost disk.
Uuid StandInFor(const Uuid& log_dir) { return {log_dir.high, ~log_dir.low}; }

}  // namespace

bool ReplicaDirectories::IsStandIn(const Uuid& directory) const {
  return absl::c_linear_search(log_dirs_, StandInFor(directory));
}

bool ReplicaDirectories::IsLost(const AssignedPartition& replica) const {
  return replica.directory && !IsUnknown(*replica.directory) && !absl::c_linear_search(log_dirs_, *replica.directory) &&
         !IsStandIn(*replica.directory);
}

bool ReplicaDirectories::AwaitsItsDisk(const AssignedPartition& replica) const {
  return replica.replicas.size() == 1 && IsLost(replica) && !lost_.all &&
         !absl::c_linear_search(lost_.ids, *replica.directory);
}

void ReplicaDirectories::LeaveIsr(const AssignedPartition& replica, const Uuid& log_dir) {
  if (!replica.directory || IsLost(replica) || IsStandIn(*replica.directory)) return;
  untold_[{replica.topic_id, replica.partition.partition}] = StandInFor(log_dir.IsZero() ? log_dirs_.front() : log_dir);
}

std::optional<Uuid> ReplicaDirectories::DirectoryToTell(const AssignedPartition& replica, const Uuid& log_dir,
                                                        bool is_fenced) const {
  if (!replica.directory || replica.directory == log_dir) return std::nullopt;
  const std::optional<Uuid> here = log_dir.IsZero() ? std::nullopt : std::optional(log_dir);
  if (IsStandIn(*replica.directory)) return here;
  const bool in_isr = std::ranges::find(replica.isr, self_) != replica.isr.end();
  // Outside the ISR the log dir does not matter yet, and Kafka 4.1 would forget the eligible leader replicas.
  if (!IsLost(replica)) return in_isr ? here : std::nullopt;
  if (replica.replicas.size() == 1) return AwaitsItsDisk(replica) ? std::nullopt : here;
  // A leader has let it in, so it has all records, even if that leader has died before the controller was told.
  const auto untold = untold_.find({replica.topic_id, replica.partition.partition});
  if (in_isr && untold != untold_.end() && untold->second == log_dir) return here;
  // It is in the ISR, or the leader, for the log that is gone. The controller ends that when it is told where that was.
  if (is_fenced) return in_isr || replica.leader == self_ ? replica.directory : std::nullopt;
  // Another leader has let it into the ISR since, so it has all records again.
  const bool has_leader = replica.leader >= BrokerId{0} && replica.leader != self_;
  return in_isr && has_leader ? here : std::nullopt;
}

void ReplicaDirectories::Look(const AssignedPartition& replica, const Uuid& log_dir, bool is_fenced) {
  const std::pair name(replica.topic_id, replica.partition.partition);
  if (const std::optional<Uuid> directory = DirectoryToTell(replica, log_dir, is_fenced))
    untold_[name] = *directory;
  else
    untold_.erase(name);
}

AssignReplicasToDirsRequest ReplicaDirectories::NextRequest() const {
  std::map<Uuid, std::vector<TopicInDir>> by_directory;
  size_t replicas = 0;
  for (const auto& [name, directory] : untold_) {
    if (replicas++ == kReplicasMax) break;
    std::vector<TopicInDir>& topics = by_directory[directory];
    if (topics.empty() || topics.back().topic_id != name.first) topics.push_back({name.first, {}});
    topics.back().partitions.push_back({name.second});
  }
  AssignReplicasToDirsRequest request{.broker_id = self_, .directories = {}};
  for (auto& [directory, topics] : by_directory) request.directories.push_back({directory, std::move(topics)});
  return request;
}

void ReplicaDirectories::OnTold(const AssignReplicasToDirsRequest& request) {
  for (const AssignedDir& directory : request.directories) {
    for (const TopicInDir& topic : directory.topics) {
      for (const ReplicaInDir& replica : topic.partitions) {
        const auto told = untold_.find({topic.topic_id, replica.partition_index});
        // It may be another log dir by now.
        if (told != untold_.end() && told->second == directory.id) untold_.erase(told);
      }
    }
  }
}

}  // namespace slipstream
