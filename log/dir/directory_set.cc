#include "log/dir/directory_set.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>

namespace slipstream {

absl::StatusOr<std::string> FindClusterOfLogDirs(const std::vector<LogDirContents>& log_dirs) {
  // All log dirs must match the first one that holds partitions.
  const auto used = std::ranges::find_if(log_dirs, &LogDirContents::holds_logs);
  const LogDirContents& first = used == log_dirs.end() ? log_dirs.front() : *used;
  std::set<std::string> directory_ids;
  std::map<TopicPartition, const LogDirContents*> homes;
  for (const LogDirContents& log_dir : log_dirs) {
    const MetaProperties& identity = log_dir.identity;
    const auto refuse = [&](const auto&... what) {
      return absl::FailedPreconditionError(absl::StrCat(log_dir.path.native(), what...));
    };
    // A new directory next to old ones joins their cluster.
    if (identity.cluster_id != first.identity.cluster_id && log_dir.holds_logs)
      return refuse(" belongs to cluster ", identity.cluster_id, ", ", first.path.native(), " of ",
                    first.identity.cluster_id);
    if (identity.node_id != first.identity.node_id)
      return refuse(" belongs to node ", identity.node_id, ", ", first.path.native(), " of ", first.identity.node_id);
    if (!directory_ids.insert(identity.directory_id.ToString()).second)
      return refuse(": another log directory has its directory.id, ", identity.directory_id.ToString());
    for (const TopicPartition& partition : log_dir.partitions) {
      const auto [home, added] = homes.try_emplace(partition, &log_dir);
      if (!added) return refuse(" and ", home->second->path.native(), " both hold ", partition.ToString());
    }
  }
  return first.identity.cluster_id;
}

}  // namespace slipstream
