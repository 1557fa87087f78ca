#include "tools/backup/read/transaction_outcomes.h"

#include <algorithm>

#include "log/base/status.h"
#include "log/record/control_record.h"

namespace slipstream {

absl::Status TransactionOutcomes::Take(const RangeReader::Read& read) {
  SLIP_RETURN_IF_ERROR(TakeBatches(at_restore_point_.PassHole(read.range, /*is_lost=*/!read.damage.ok())));
  SLIP_ASSIGN_OR_RETURN(const ByteSpan batches, at_restore_point_.TakeUnchanged(read.bytes, read.range.end));
  SLIP_RETURN_IF_ERROR(TakeBatches(batches, /*are_stored=*/true));
  taken_to_ = read.range.end;
  if (++taken_ < planned_.ranges.size()) return absl::OkStatus();
  return TakeBatches(at_restore_point_.Finish());
}

absl::Status TransactionOutcomes::TakeBatches(ByteSpan batches, bool are_stored) {
  if (!at_restore_point_.has_transactions()) return absl::OkStatus();
  for (BatchWalker walker(batches); walker.Next();) {
    const RecordBatchView batch = walker.batch();
    if (!batch.is_transactional()) continue;
    if (!batch.is_control()) {
      open_.try_emplace(batch.producer_id(), batch.base_offset());
      continue;
    }
    SLIP_ASSIGN_OR_RETURN(const std::optional<TransactionMarker> marker, ReadTransactionMarker(batch));
    const auto open = open_.find(batch.producer_id());
    if (open == open_.end()) continue;
    // Compaction empties a marker only after it has removed the records of an aborted transaction.
    if (marker &&
        (marker->type != ControlType::kCommit || (are_stored && at_restore_point_.IsOwnMarker(batch.base_offset()))))
      aborted_.push_back({{open->first, open->second}, batch.base_offset()});
    open_.erase(open);
  }
  return absl::OkStatus();
}

bool TransactionOutcomes::KnowsAllBelow(Offset end) const {
  return taken_to_ >= end && std::ranges::all_of(open_, [end](const auto& open) { return open.second >= end; });
}

std::vector<AbortedTransaction> TransactionOutcomes::AbortedWithin(Offset from, Offset to) const {
  std::vector<AbortedTransaction> within;
  for (auto each = std::ranges::lower_bound(aborted_, from, {}, &Aborted::marker); each != aborted_.end(); ++each)
    if (each->transaction.first_offset < to) within.push_back(each->transaction);
  return within;
}

std::vector<UnendedTransaction> TransactionOutcomes::UnendedWithin(Offset from, Offset to) const {
  std::vector<UnendedTransaction> within;
  for (auto each = std::ranges::lower_bound(aborted_, from, {}, &Aborted::marker); each != aborted_.end(); ++each)
    if (each->transaction.first_offset < to && at_restore_point_.IsOwnMarker(each->marker))
      within.push_back({each->transaction.producer_id, {each->transaction.first_offset, each->marker}});
  return within;
}

}  // namespace slipstream
