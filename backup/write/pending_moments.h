// Moments that wait until the spool has all their records.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "backup/moment.h"
#include "backup/write/source_partition.h"

namespace slipstream {

// After this time in trouble a partition holds up no moment any more. The moments then say what they lack.
inline constexpr std::chrono::seconds kPatienceWithPartition{30};

// What the source said about a partition.
struct AskedPartition {
  std::shared_ptr<SourcePartition> partition;
  LeaderEpoch leader_epoch;
  Offset start, end, earlier_end;  // `end` is -1 if the leader did not respond
  uint64_t compacted_batches = 0;  // of the partition, at that time
  bool is_last = false;            // as in PartitionMark
};

struct AskedMoment {
  Moment moment;                           // still without marks
  std::vector<AskedPartition> partitions;  // by name
  // Left out, because their topics seem deleted. The moment waits until that is certain, and is dropped if it is wrong.
  std::vector<std::shared_ptr<SourcePartition>> unlisted = {};
};

// Used on one thread. Does no I/O.
class PendingMoments {
 public:
  // Drops earlier moments whose records the source has lost, and thins them out if they take too much memory.
  void Add(AskedMoment moment);
  // Call this when the history of a partition changes: the ends of these moments may be those of another history.
  void DropAll() { moments_.clear(); }
  bool empty() const { return moments_.empty(); }

  // Lets the newest moment that has the partitions of a deleted topic have all their stored records, which were fetched
  // up to `time`. Returns false if no moment has them.
  bool AddLastMarks(const std::vector<const SourcePartition*>& partitions, Timestamp time);
  bool HasOneBefore(Timestamp time) const { return !empty() && moments_.front().moment.summary.time < time; }

  // Returns the oldest moment if no partition holds it up any more. Trims the tails of its partitions.
  std::optional<Moment> TakeComplete(std::chrono::steady_clock::time_point now);

 private:
  std::deque<AskedMoment> moments_;
  size_t holder_ = 0;  // where in the oldest moment a partition has last held it up
};

}  // namespace slipstream
