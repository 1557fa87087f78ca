// What `verify` prints: each difference as it is found, one live line on a terminal, and the totals at the end. Any
// thread may call it, since a signal may end the comparison at any time.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <chrono>
#include <cstdint>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "audit/batch_difference.h"
#include "log/record_batch.h"
#include "log/topic_partition.h"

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

  std::string CountInText() const;  // "90 records"
};

class VerifyReport {
 public:
  explicit VerifyReport(bool json);

  // Sets how many partitions will be compared, and the internal topics that are left out because only one side has
  // them.
  void Begin(size_t partitions, std::vector<std::string> left_out);
  void CountPartition(const TopicPartition& partition);  // it was compared to the end
  void CountStart(bool a_begins_later, bool b_begins_later);
  void CountBatch(const TopicPartition& partition, const RecordBatchView& batch);  // sometimes prints the live line
  // If single records are compared, whatever their batches. `bytes` are those of keys and values.
  void CountRecords(const TopicPartition& partition, int64_t records, int64_t bytes);
  void CountOffsets(int64_t offsets);  // if only starts and ends are compared
  void AddOlder(const OlderRecords& older);
  // One side ends at `end`, `lag` offsets before the other one.
  void AddBehind(const TopicPartition& partition, bool in_a, Offset end, int64_t lag);
  void AddNotCompared(const TopicPartition& partition, const absl::Status& why);
  // Prints it on stderr, and with --format json on stdout too.
  void AddDifference(const Difference& difference);

  // Prints the totals. Nothing is printed after them.
  void Finish(absl::string_view outcome);

  // Returns the outcome of a comparison without a difference or a failure.
  absl::string_view GoodOutcome() const;
  std::vector<OlderRecords> FindEmptiedInB() const;  // partitions of which B has none of A's records
  // Returns true if the partition was compared without a finding, and A has no record that was left out.
  bool IsWhole(const TopicPartition& partition) const;
  // Returns OK if there is no difference; else the first one, as an error with ExitCode::kDivergence that was printed
  // already.
  absl::Status difference() const;
  // Returns OK if every partition was compared; else an error with the code of the first failure, which names all of
  // them.
  absl::Status not_compared() const;

 private:
  struct Behind {
    size_t partitions = 0;
    int64_t lag = 0, lag_max = 0;
    TopicPartition furthest;
  };
  void PrintLive(const TopicPartition& partition);
  void PrintTotals(const std::string& outcome) const;
  void PrintNotes() const;
  void PrintOlder(bool in_a) const;
  int64_t CountOlder(bool in_a) const;
  double Seconds() const;

  const bool json_, live_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();

  mutable std::mutex mutex_;  // guards everything below
  size_t partitions_total_ = 0;
  size_t partitions_ = 0, begin_later_in_a_ = 0, begin_later_in_b_ = 0;
  int64_t batches_ = 0, records_ = 0, bytes_ = 0, offsets_ = 0;
  std::vector<OlderRecords> older_;
  std::set<TopicPartition> compared_, not_whole_;
  Behind behind_in_a_, behind_in_b_;
  absl::Status first_difference_;
  int64_t differences_ = 0;
  std::vector<std::pair<TopicPartition, absl::Status>> not_compared_;
  std::vector<std::string> left_out_;  // internal topics
  std::chrono::steady_clock::time_point print_at_;
  int64_t look_again_at_;  // bytes
  bool finished_ = false;
};

}  // namespace slipstream
