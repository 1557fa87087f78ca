// Opens the logs of partitions that are to be fetched.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "fetcher/follow/assignment_planner.h"
#include "fetcher/moves/log_dir_wishes.h"
#include "fetcher/threads/initial_fetch_state.h"
#include "log/log_manager.h"

namespace slipstream {

struct OpenedPartitions {
  std::map<std::pair<BrokerId, Endpoint>, std::vector<InitialFetchState>> by_leader;
  std::vector<std::pair<TopicPartition, absl::Status>> failed;  // and why
};

// Used on the control thread.
class LogOpener {
 public:
  // All arguments outlive it. `compares_records`: see FetcherConfig.
  LogOpener(LogManager& logs, PartitionCopies& copies, const OldCopies& old_copies, FlushMode flush_mode,
            bool compares_records = false)
      : logs_(logs),
        copies_(copies),
        old_copies_(old_copies),
        flush_mode_(flush_mode),
        compares_records_(compares_records) {}

  // Creates the logs that do not exist yet, many at once, in the log dirs where the user wants them.
  void CreateMissing(std::span<const Assignment> assignments, const LogDirWishes& wishes);
  // Opens the logs and notes the assignments in the copies. REQUIRES: no fetcher has the partitions.
  OpenedPartitions Open(std::span<const Assignment> assignments);
  // Stores the topic ids that became due since the last Open. REQUIRES: no fetcher runs.
  void StoreDueTopicIds();

 private:
  bool WithholdsTopicId(const Assignment& assignment, const PartitionCopy& copy);
  absl::StatusOr<PartitionLog*> OpenLog(const TopicPartition& partition, Uuid topic_id);

  LogManager& logs_;
  PartitionCopies& copies_;
  const OldCopies& old_copies_;
  const FlushMode flush_mode_;
  const bool compares_records_;
};

}  // namespace slipstream
