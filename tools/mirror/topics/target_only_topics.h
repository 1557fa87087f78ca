// In a failback, warns of selected topics that only the old source has. They were created just before the failover, and
// no other part of a mirror looks at them.
#pragma once

#include "tools/mirror/mirror_clusters.h"
#include "tools/mirror/topics/topic_origins.h"

namespace slipstream {

// Used on one thread, one call at a time.
class TargetOnlyTopics {
 public:
  // All outlive this.
  TargetOnlyTopics(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters,
                   const TopicOrigins& origins, const MirrorNotices& notice)
      : config_(config),
        clusters_(clusters),
        origins_(origins),
        notice_(notice),
        source_(owner, config.source.client, clusters.source(), "source") {}

  // Warns once in a run. Call it at each refresh, with the selected topics of the source.
  asio::awaitable<void> Report(const MirroredTopics& topics);

 private:
  const MirrorConfig& config_;
  const MirrorClusters& clusters_;
  const TopicOrigins& origins_;
  const MirrorNotices& notice_;
  Admin source_;
  bool has_looked_ = false;
};

}  // namespace slipstream
