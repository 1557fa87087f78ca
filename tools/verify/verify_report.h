// Collects what a comparison finds, and passes it on to a listener.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "audit/batch_difference.h"
#include "log/base/topic_partition.h"
#include "log/record/record_batch.h"

namespace slipstream {

// Records of one side that were not compared, because the other side starts after them.
struct OlderRecords {
  enum class Unit : uint8_t { kRecords, kOffsets, kKeys };

  TopicPartition partition;
  bool in_a = true;
  Offset from;  // the first of them, at their side
  int64_t count = 0;
  Unit unit = Unit::kRecords;
  bool are_all = false;  // no record of the partition was compared
  Timestamp newest{-1};  // of them, if they are all and in A; -1: unknown

  absl::string_view UnitName() const;  // "record"
  std::string CountInText() const;     // "90 records"
};

struct VerifyTotals {
  struct Behind {
    size_t partitions = 0;
    int64_t lag = 0, lag_max = 0;
    TopicPartition furthest;
  };

  size_t partitions_total = 0;
  size_t partitions = 0, begin_later_in_a = 0, begin_later_in_b = 0;
  int64_t batches = 0, records = 0, bytes = 0, offsets = 0, differences = 0;
  std::vector<OlderRecords> older;
  Behind behind_in_a, behind_in_b;
  std::vector<std::pair<TopicPartition, absl::Status>> not_compared;
  std::vector<std::string> left_out;  // internal topics
};

// Is called by any thread, one at a time, and never after OnEnd. It must not call the report.
class VerifyListener {
 public:
  virtual ~VerifyListener() = default;

  virtual void OnCosts(const std::string& /*line*/) {}
  virtual void OnProgress(const TopicPartition&, const VerifyTotals&) {}
  virtual void OnOlder(const OlderRecords&) {}
  virtual void OnBehind(const TopicPartition&, bool /*in_a*/, Offset /*end*/, int64_t /*lag*/) {}
  virtual void OnNotCompared(const TopicPartition&, const absl::Status& /*why*/) {}
  virtual void OnDifference(const Difference&) {}
  virtual void OnEnd(absl::string_view /*outcome*/, const VerifyTotals&) {}
};

// Any thread may call it, since a signal may end the comparison at any time.
class VerifyReport {
 public:
  explicit VerifyReport(VerifyListener& listener) : listener_(listener) {}  // it outlives this

  void AnnounceCosts(const std::string& line);  // of reading a backup
  // Sets how many partitions will be compared, and the internal topics that are left out because only one side has
  // them.
  void Begin(size_t partitions, std::vector<std::string> left_out);
  void CountPartition(const TopicPartition& partition);  // it was compared to the end
  void CountStart(bool a_begins_later, bool b_begins_later);
  void CountBatch(const TopicPartition& partition, const RecordBatchView& batch);
  // If single records are compared, whatever their batches. `bytes` are those of keys and values.
  void CountRecords(const TopicPartition& partition, int64_t records, int64_t bytes);
  void CountOffsets(int64_t offsets);  // if only starts and ends are compared
  void AddOlder(const OlderRecords& older);
  // One side ends at `end`, `lag` offsets before the other one.
  void AddBehind(const TopicPartition& partition, bool in_a, Offset end, int64_t lag);
  void AddNotCompared(const TopicPartition& partition, const absl::Status& why);
  void AddDifference(const Difference& difference);

  // Gives the listener the totals, once.
  void Finish(absl::string_view outcome);

  // Returns the outcome of a comparison without a difference or a failure.
  absl::string_view GoodOutcome() const;
  bool IsBehind(bool in_a) const;                    // this side lacks the newest offsets of a partition
  std::vector<OlderRecords> FindEmptiedInB() const;  // partitions of which B has none of A's records
  // Returns true if the partition was compared without a finding, and A has no record that was left out.
  bool IsWhole(const TopicPartition& partition) const;
  // Returns OK if there is no difference; else the first one, as an error with ExitCode::kDivergence that is marked as
  // reported.
  absl::Status difference() const;
  // Returns OK if every partition was compared; else an error with the code of the first failure, which names all of
  // them.
  absl::Status not_compared() const;

 private:
  mutable std::mutex mutex_;  // guards everything below
  VerifyListener& listener_;
  VerifyTotals totals_;
  std::set<TopicPartition> compared_, not_whole_;
  absl::Status first_difference_;
  int64_t progress_at_ = 0;  // bytes
  bool finished_ = false;
};

}  // namespace slipstream
