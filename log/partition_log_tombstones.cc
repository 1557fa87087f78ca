// PartitionLog: keeping its TombstoneState in memory and on the disk.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cstdlib>

#include "log/base/status.h"
#include "log/partition_log.h"

namespace slipstream {

absl::Status PartitionLog::LoadTombstones() {
  const absl::StatusOr<TombstoneState> read = ReadTombstoneState(io_, directory_);
  if (absl::IsDataLoss(read.status())) {
    load_notices_.push_back(absl::StrCat(read.status().message(), "; it is written again, and no record is affected"));
    tombstones_due_ = true;
  } else {
    SLIP_ASSIGN_OR_RETURN(tombstones_, read);
  }

  // Kafka and earlier releases leave no state, and have removed tombstones wherever they have compacted.
  if (tombstones_ == TombstoneState{}) tombstones_.bound = compacted_offset();
  saved_tombstones_ = tombstones_;
  if (tombstones_.may_have_missed) load_notices_.push_back(MissedTombstonesLine(partition_.ToString()));
  return absl::OkStatus();
}

Offset PartitionLog::compacted_offset() const {
  return std::max(first_dirty_offset_.value_or(Offset{0}), std::min(tombstones_.bound, log_end_offset_));
}

void PartitionLog::SetTombstones(const TombstoneState& state) {
  tombstones_ = state;

  // The time changes with each response, and each save costs a flush.
  const auto precision = std::clamp<std::chrono::milliseconds>(config_.delete_retention / 16, std::chrono::minutes(1),
                                                               std::chrono::hours(1));
  const bool is_time_outdated = log_end_offset_ > log_start_offset_ &&
                                std::abs(state.whole_at.value - saved_tombstones_.whole_at.value) >= precision.count();
  tombstones_due_ |= state.bound != saved_tombstones_.bound ||
                     state.may_have_missed != saved_tombstones_.may_have_missed || is_time_outdated;
}

bool PartitionLog::MustSaveTombstonesFirst() const {
  if (!tombstones_due_) return false;
  const auto [lower, higher] = std::minmax(tombstones_.bound, saved_tombstones_.bound);
  return (lower != higher && higher > log_end_offset_) ||
         tombstones_.may_have_missed != saved_tombstones_.may_have_missed;
}

asio::awaitable<absl::Status> PartitionLog::SaveTombstones(IoQueue& queue, TombstoneState state) {
  const std::function<absl::Status()> write = [&] { return WriteTombstoneState(io_, directory_, state); };
  const absl::Status written = co_await queue.DoBlocking(write);
  // On a full disk the next flush tries again. Until then compaction goes by the old bound.
  if (absl::IsResourceExhausted(written) && !MustSaveTombstonesFirst()) co_return absl::OkStatus();
  if (!written.ok()) co_return written;

  saved_tombstones_ = state;
  tombstones_due_ = false;
  SetTombstones(tombstones_);  // they may have changed meanwhile
  co_return absl::OkStatus();
}

}  // namespace slipstream
