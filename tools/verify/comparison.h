// Compares two sides, partition by partition and batch by batch, while either may be written to.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <vector>

#include "audit/batch_difference.h"
#include "audit/batch_source.h"
#include "tools/verify/lag_limit.h"
#include "tools/verify/verify_report.h"

namespace slipstream {

class Comparison {
 public:
  // REQUIRES: all arguments outlive this.
  Comparison(BatchSource& a, BatchSource& b, LagLimit& lag, VerifyReport& report)
      : a_(a), b_(b), lag_(lag), report_(report) {}

  // Compares the partitions that both sides have. The report gets the first difference of each, and those that cannot
  // be compared. Fails if a side cannot be read at all.
  absl::Status Run(const std::vector<TopicPartition>& partitions);

 private:
  using Result = absl::StatusOr<std::optional<Difference>>;  // nullopt: both sides are the same

  Result ComparePartition(const TopicPartition& partition);
  // Sets `newest_older` to the time of A's last batch before B's start, if it passes that batch.
  Result CompareStreams(const TopicPartition& partition, BatchStream& a, BatchStream& b, Timestamp& newest_older);
  // Waits until the side that has ended has another batch, and returns whether it has.
  absl::StatusOr<bool> AwaitNext(BatchStream& lagging, const BatchSource& source, const BatchStream& ahead,
                                 CatchUpWait& wait);
  // Reports the offsets that only one side still has, for a partition without a difference.
  Result CountOlder(const TopicPartition& partition, BatchStream& a, BatchStream& b, Timestamp newest_older);
  Result CompareWithoutBatches(const TopicPartition& partition, BatchStream& a, BatchStream& b);
  Result EndAtAddedMarker(const TopicPartition& partition, BatchStream& backup, BatchStream& other, bool other_goes_on,
                          bool backup_is_a);
  // `has_stalled`: the side that ends first was given the time to catch up.
  Result CompareEnds(const TopicPartition& partition, BatchStream& a, BatchStream& b, bool has_stalled = false);
  Result ExplainEnd(const TopicPartition& partition, BatchStream& a, BatchStream& b, bool a_goes_on, bool has_stalled);
  // Turns an error of a stream into the result: damaged bytes are a difference.
  Result ExplainError(const TopicPartition& partition, const absl::Status& error, const BatchSource& source) const;
  absl::Status StillThere(const TopicPartition& partition);

  BatchSource& a_;
  BatchSource& b_;
  LagLimit& lag_;
  VerifyReport& report_;
};

}  // namespace slipstream
