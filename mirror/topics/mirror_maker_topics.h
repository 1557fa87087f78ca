// Writes the topics that MirrorMaker 2 keeps at the target about a mirror, so that tools that read them keep working,
// such as RemoteClusterUtils.translateOffsets:
//   east.checkpoints.internal   the committed offsets of consumer groups, at the source and at the target
//   east.heartbeats             that the mirror is alive
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "log/offset.h"
#include "log/task_group.h"
#include "log/topic_partition.h"
#include "mirror/failure_notice.h"
#include "mirror/mirror_config.h"
#include "session/admin/admin.h"
#include "session/cluster_metadata.h"

namespace slipstream {

// A record's key and value.
struct MirrorMakerRecord {
  std::vector<std::byte> key, value;
};
struct Checkpoint {
  std::string group;
  TopicPartition partition;  // at the target
  Offset source, target;
  bool operator==(const Checkpoint&) const = default;
};
MirrorMakerRecord EncodeCheckpoint(const Checkpoint& checkpoint);
MirrorMakerRecord EncodeHeartbeat(const std::string& source, const std::string& target,
                                  std::chrono::system_clock::time_point time);

// Used on one thread.
class MirrorMakerTopics {
 public:
  // All outlive this. `refresh` asks the owner of `target` for fresh metadata.
  MirrorMakerTopics(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& target,
                    std::function<void()> refresh, const std::function<void(const FollowNotice&)>& notice);

  // Writes every second, until the owner is cancelled.
  asio::awaitable<void> Run();
  void Add(Checkpoint checkpoint);
  bool has_written_all() const { return unwritten_.empty(); }

 private:
  using Records = std::vector<MirrorMakerRecord>;
  static constexpr size_t kRecordsMax = 1'000;  // per batch, which stays far below every broker's max.message.bytes
  asio::awaitable<absl::Status> WriteAll();
  // Creates the topic if it is missing.
  asio::awaitable<absl::Status> Write(std::string topic, Records records);
  asio::awaitable<absl::Status> Create(std::string topic);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const ClusterMetadata& target_;
  const std::function<void()> refresh_;
  Admin admin_;
  InterruptibleSleep pause_;
  std::map<std::pair<std::string, TopicPartition>, Checkpoint> newest_;  // by group and partition
  std::vector<Checkpoint> unwritten_;
  FailureNotice failure_;
};

}  // namespace slipstream
