// Decides which of the target's topics a link without --failback may take over: those that never had a record, as a
// tool such as Terraform leaves them. This is a first look. The proof follows once the link leads (README.md).
#pragma once

#include <absl/status/status.h>

#include <map>
#include <string>

#include "fetcher/client/partition_reader.h"
#include "log/base/task_group.h"
#include "session/admin/admin.h"
#include "tools/kraft/cluster_image.h"
#include "tools/link/topics/failback_choice.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

// Used on one thread, one call at a time.
class EmptyTopics {
 public:
  // All outlive this. `image`, `target` and `target_reader` are about the same cluster.
  EmptyTopics(TaskGroup& tasks, const MirrorConfig& config, const ClusterImage& image, const ClusterMetadata& source,
              Admin& target, PartitionReader& target_reader, bool is_dry_run = false);

  // Returns why topics must not be taken over now. REQUIRES: both clusters have them.
  asio::awaitable<CopyObstacles> FindObstacles(MirroredTopics topics);
  void NoteRecords(const ClusterTopic& topic) { refused_[topic.id] = kHasRecords; }

 private:
  static constexpr char kHasRecords[] = "which has had records";

  CopyObstacle Refusal(const std::string& from, const std::string& to, absl::string_view why) const;
  // Adds the topics that are refused for good to `obstacles`, and removes all that have one from `topics`.
  void SetAside(MirroredTopics& topics, CopyObstacles& obstacles) const;
  asio::awaitable<void> LookAtEnds(const MirroredTopics& topics, CopyObstacles& obstacles);
  // An empty topic may be in use: as the original of the source's, or since a cut-over.
  asio::awaitable<void> LookAtNotes(const MirroredTopics& topics, CopyObstacles& obstacles);

  const ClusterImage& image_;
  Admin source_;
  Admin& target_;
  PartitionReader& target_reader_;
  const bool is_dry_run_;                // changes only the wording
  std::map<Uuid, const char*> refused_;  // why, by the ids of the target's topics; nobody is asked about them again
};

}  // namespace slipstream
