#include "tools/verify/verify_report.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "log/base/wording.h"
#include "tools/common/exit_code.h"

namespace slipstream {
namespace {

constexpr int64_t kBytesPerProgress = 4 << 20;

}  // namespace

absl::string_view OlderRecords::UnitName() const {
  if (unit == OlderRecords::Unit::kOffsets) return "offset";
  return unit == OlderRecords::Unit::kKeys ? "key" : "record";
}

std::string OlderRecords::CountInText() const { return Counted(count, UnitName(), absl::StrCat(UnitName(), "s")); }

void VerifyReport::AnnounceCosts(const std::string& line) {
  const std::lock_guard guard(mutex_);
  if (!finished_) listener_.OnCosts(line);
}

void VerifyReport::Begin(size_t partitions, std::vector<std::string> left_out) {
  const std::lock_guard guard(mutex_);
  totals_.partitions_total = partitions;
  totals_.left_out = std::move(left_out);
}

void VerifyReport::CountPartition(const TopicPartition& partition) {
  const std::lock_guard guard(mutex_);
  ++totals_.partitions;
  compared_.insert(partition);
}

void VerifyReport::CountStart(bool a_begins_later, bool b_begins_later) {
  const std::lock_guard guard(mutex_);
  totals_.begin_later_in_a += a_begins_later ? 1 : 0;
  totals_.begin_later_in_b += b_begins_later ? 1 : 0;
}

void VerifyReport::CountBatch(const TopicPartition& partition, const RecordBatchView& batch) {
  const std::lock_guard guard(mutex_);
  ++totals_.batches;
  totals_.records += batch.record_count();
  totals_.bytes += static_cast<int64_t>(batch.bytes().size());

  if (finished_ || totals_.bytes < progress_at_) return;
  progress_at_ = totals_.bytes + kBytesPerProgress;
  listener_.OnProgress(partition, totals_);
}

void VerifyReport::CountRecords(const TopicPartition& partition, int64_t records, int64_t bytes) {
  const std::lock_guard guard(mutex_);
  totals_.records += records;
  totals_.bytes += bytes;
  if (!finished_) listener_.OnProgress(partition, totals_);
}

void VerifyReport::CountOffsets(int64_t offsets) {
  const std::lock_guard guard(mutex_);
  totals_.offsets += offsets;
}

void VerifyReport::AddOlder(const OlderRecords& older) {
  const std::lock_guard guard(mutex_);
  if (older.count <= 0) return;
  totals_.older.push_back(older);
  if (older.in_a) not_whole_.insert(older.partition);
  if (!finished_) listener_.OnOlder(older);
}

void VerifyReport::AddBehind(const TopicPartition& partition, bool in_a, Offset end, int64_t lag) {
  const std::lock_guard guard(mutex_);
  not_whole_.insert(partition);
  VerifyTotals::Behind& behind = in_a ? totals_.behind_in_a : totals_.behind_in_b;
  ++behind.partitions;
  behind.lag += lag;
  if (lag > std::exchange(behind.lag_max, std::max(behind.lag_max, lag))) behind.furthest = partition;
  if (!finished_) listener_.OnBehind(partition, in_a, end, lag);
}

void VerifyReport::AddNotCompared(const TopicPartition& partition, const absl::Status& why) {
  const std::lock_guard guard(mutex_);
  totals_.not_compared.emplace_back(partition, why);
  not_whole_.insert(partition);
  if (!finished_) listener_.OnNotCompared(partition, why);
}

void VerifyReport::AddDifference(const Difference& difference) {
  const std::lock_guard guard(mutex_);
  if (finished_) return;
  not_whole_.insert(difference.partition);
  const std::string text = difference.Describe();
  if (totals_.differences++ == 0)
    first_difference_ = MarkReported(WithExitCode(absl::DataLossError(text), ExitCode::kDivergence));
  listener_.OnDifference(difference);
}

void VerifyReport::Finish(absl::string_view outcome) {
  const std::lock_guard guard(mutex_);
  if (std::exchange(finished_, true)) return;
  listener_.OnEnd(outcome, totals_);
}

absl::string_view VerifyReport::GoodOutcome() const {
  const std::lock_guard guard(mutex_);
  if (totals_.behind_in_a.partitions + totals_.behind_in_b.partitions > 0) return "behind";
  return totals_.records + totals_.offsets == 0 && !totals_.older.empty() ? "disjoint" : "identical";
}

bool VerifyReport::IsBehind(bool in_a) const {
  const std::lock_guard guard(mutex_);
  return (in_a ? totals_.behind_in_a : totals_.behind_in_b).partitions > 0;
}

std::vector<OlderRecords> VerifyReport::FindEmptiedInB() const {
  const std::lock_guard guard(mutex_);
  std::vector<OlderRecords> emptied;
  std::ranges::copy_if(totals_.older, std::back_inserter(emptied),
                       [](const OlderRecords& older) { return older.in_a && older.are_all; });
  return emptied;
}

bool VerifyReport::IsWhole(const TopicPartition& partition) const {
  const std::lock_guard guard(mutex_);
  return compared_.contains(partition) && !not_whole_.contains(partition);
}

absl::Status VerifyReport::difference() const {
  const std::lock_guard guard(mutex_);
  return first_difference_;
}

absl::Status VerifyReport::not_compared() const {
  constexpr size_t kNamed = 100;
  const std::lock_guard guard(mutex_);
  if (totals_.not_compared.empty()) return absl::OkStatus();
  const absl::Status& first = totals_.not_compared.front().second;
  if (totals_.not_compared.size() == 1) return first;  // it names the partition
  std::string message =
      absl::StrCat(totals_.not_compared.size(), " partitions could not be compared: ", first.message());
  for (size_t i = 1; i < std::min(totals_.not_compared.size(), kNamed); ++i)
    absl::StrAppend(&message, i == 1 ? "; and " : ", ", totals_.not_compared[i].first.ToString());
  message += AndMore(totals_.not_compared.size(), kNamed);
  return WithExitCode(absl::Status(first.code(), message), ExitCodeOf(first));
}

}  // namespace slipstream
