// Decides which of the target's topics a link with --failback may take over. Nobody else can write to them afterwards,
// so it has to be proven first that the direction is right. copy_check.h proves that they are exact copies.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "log/base/task_group.h"
#include "tools/link/topics/noted_origins.h"
#include "tools/mirror/mirrored_partition.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {

inline constexpr std::chrono::seconds kQuietBeforeTakeOver{3};

// Why the link has no copy of a topic, or lacks some of its partitions.
struct CopyObstacle {
  MirrorState state;  // of these partitions
  absl::Status why;
};
using CopyObstacles = std::map<std::string, CopyObstacle>;  // by the target's names

// What is known of a topic of the source that the target has too.
struct FailbackFacts {
  bool is_named = false;           // literally, by --topic
  bool is_noted = false;           // the source notes that it came from this topic of the target
  bool is_from_elsewhere = false;  // it notes only other clusters
  bool has_any_note = false;       // it notes that one of its topics came from the target
  bool is_linked = false;          // a link copies it into the source
};
enum class FailbackVerdict : uint8_t { kTake, kTakeIfQuiet, kLinked, kNotNoted };
FailbackVerdict JudgeFailback(const FailbackFacts& topic);  // pure

// Used on one thread, one call at a time.
class FailbackChoice {
 public:
  // All outlive this. `target_reader` asks `target`.
  FailbackChoice(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source,
                 const ClusterMetadata& target, PartitionReader& target_reader);

  // Returns why topics must not be taken over now. A later call may decide otherwise.
  asio::awaitable<CopyObstacles> FindObstacles(const MirroredTopics& topics);

 private:
  struct Look {
    std::vector<Offset> ends;
    std::chrono::steady_clock::time_point at;
  };
  // Adds the topics that are written to, or that have not been watched long enough.
  asio::awaitable<void> WatchForWrites(std::vector<std::string> topics, CopyObstacles& obstacles);

  const MirrorConfig& config_;
  const ClusterMetadata& target_;
  Admin source_;
  PartitionReader& target_reader_;
  std::map<Uuid, Look> first_looks_;  // by the ids of the target's topics
};

}  // namespace slipstream
