// Warns when a new copy is weaker than its source, while starting again still costs little.
#pragma once

#include <set>
#include <string>

#include "tools/mirror/mirror_clusters.h"

namespace slipstream {

// Used on one thread, one call at a time. Looks at each topic once. A failed request only costs the warning, since
// `verify --complete` reports both cases too.
class NewCopyWarnings {
 public:
  // All outlive this.
  NewCopyWarnings(const MirrorConfig& config, MirrorClusters& clusters, const MirrorNotices& notice)
      : config_(config), clusters_(clusters), notice_(notice) {}

  // Warns of those that have fewer replicas than their source.
  asio::awaitable<void> CheckReplicas(MirroredTopics created);
  // Warns of the compacted ones, if a late start that names no topic applies to them.
  asio::awaitable<void> CheckLateStart(MirroredTopics empty);

 private:
  bool StartsLateUnnamed(const std::string& topic) const;

  const MirrorConfig& config_;
  MirrorClusters& clusters_;
  const MirrorNotices& notice_;
  std::set<std::string> replicas_checked_, start_checked_;  // by the source's names
};

}  // namespace slipstream
