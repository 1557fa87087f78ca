#include "tools/backup/read/partition_at_restore_point.h"

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "log/record/control_record.h"
#include "log/record/record_batch_writer.h"

namespace slipstream {
namespace {

constexpr size_t kMarkersKept = 32;  // of each producer: enough to find out by how much two clocks differ

}  // namespace

bool FollowsGap(const PlannedRange& range, const PartitionMark& mark, Offset reached) {
  return std::ranges::any_of(mark.gaps, [&](const OffsetRange& gap) { return gap.to > reached && gap.to < range.end; });
}

std::vector<std::byte> PartitionAtRestorePoint::PassHole(const PlannedRange& range, bool is_lost) {
  std::vector<std::byte> markers;
  if (!is_lost && !FollowsGap(range, mark_, end_)) return markers;
  for (auto& [id, producer] : producers_) {
    if (!producer.open_epoch) continue;
    producer.must_abort = true;
    if (end_ < (is_lost ? range.end : range.from)) AddMarker(id, producer, nullptr, markers);
  }
  return markers;
}

absl::StatusOr<ByteSpan> PartitionAtRestorePoint::Take(std::span<std::byte> bytes, Offset range_end) {
  return Walk(bytes, range_end, bytes);
}

absl::StatusOr<ByteSpan> PartitionAtRestorePoint::Walk(ByteSpan bytes, Offset range_end,
                                                       std::span<std::byte> writable) {
  size_t first = 0, end = 0;
  BatchWalker walker(bytes);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    if (batch.base_offset() >= range_end) return bytes.subspan(first, end - first);
    end = walker.valid_bytes();
    if (batch.last_offset() < mark_.start) {
      first = end;
      continue;
    }
    if (batch.is_transactional())
      SLIP_RETURN_IF_ERROR(
          TakeTransactional(batch, writable.empty() ? writable : writable.subspan(walker.position().value)));
    end_ = batch.next_offset();
    leader_epoch_ = batch.partition_leader_epoch();
  }
  SLIP_RETURN_IF_ERROR(walker.status());
  if (end != bytes.size()) return absl::DataLossError("the backed-up data ends in the middle of a record batch");
  return bytes.subspan(first);
}

absl::Status PartitionAtRestorePoint::TakeTransactional(const RecordBatchView& batch, std::span<std::byte> writable) {
  has_transactions_ = true;
  Producer& producer = producers_[batch.producer_id()];
  if (!batch.is_control()) {
    producer.open_epoch = batch.producer_epoch();
    return absl::OkStatus();
  }
  producer.open_epoch = std::nullopt;
  SLIP_ASSIGN_OR_RETURN(const std::optional<TransactionMarker> marker, ReadTransactionMarker(batch));
  if (!marker) return absl::OkStatus();
  producer.coordinator_epoch = marker->coordinator_epoch;
  if (producer.markers.size() == kMarkersKept) producer.markers.erase(producer.markers.begin());
  producer.markers.push_back({.epoch = batch.producer_epoch(),
                              .commits = marker->type == ControlType::kCommit,
                              .time = batch.max_timestamp(),
                              .may_be_later = batch.base_offset() >= mark_.earlier_end});
  const bool is_cut = std::exchange(producer.must_abort, false) && marker->type == ControlType::kCommit;
  if (!is_cut && !ledger_.CommitsTooLate(batch.producer_id(), partition_, producer.markers)) return absl::OkStatus();
  const std::vector<std::byte> abort =
      BuildEndTransactionMarker({.base_offset = batch.base_offset(),
                                 .partition_leader_epoch = batch.partition_leader_epoch(),
                                 .producer_id = batch.producer_id(),
                                 .producer_epoch = batch.producer_epoch()},
                                ControlType::kAbort, marker->coordinator_epoch, batch.max_timestamp());
  if (abort.size() != batch.bytes().size()) return absl::DataLossError("a transaction marker has an unknown format");
  own_markers_.push_back(batch.base_offset());
  ++aborted_;
  if (!writable.empty()) std::ranges::copy(abort, writable.begin());
  return absl::OkStatus();
}

std::vector<std::byte> PartitionAtRestorePoint::Finish() {
  std::vector<std::byte> markers;
  const bool ends_early = end_ < mark_.end || mark_.end_is_unknown;
  for (auto& [id, producer] : producers_) {
    if (!producer.open_epoch) continue;
    const Decision* commit = mark_.is_last() ? nullptr : ledger_.FindCommit(id, partition_, producer.markers);
    // Records of a later epoch belong to a later transaction. After a gap, records of this one may be missing.
    if (commit != nullptr && (commit->epoch < *producer.open_epoch || ends_early || producer.must_abort))
      commit = nullptr;
    AddMarker(id, producer, commit, markers);
  }
  producers_.clear();
  return markers;
}

void PartitionAtRestorePoint::AddMarker(int64_t id, Producer& producer, const Decision* commit,
                                        std::vector<std::byte>& markers) {
  ++(commit != nullptr ? committed_ : aborted_);
  const Offset offset = std::exchange(end_, end_ + 1);
  const std::vector<std::byte> marker = BuildEndTransactionMarker(
      {.base_offset = offset,
       .partition_leader_epoch = leader_epoch_,
       .producer_id = id,
       .producer_epoch = commit != nullptr ? commit->epoch : *producer.open_epoch},
      commit != nullptr ? ControlType::kCommit : ControlType::kAbort, producer.coordinator_epoch, time_);
  markers.insert(markers.end(), marker.begin(), marker.end());
  own_markers_.push_back(offset);
  producer.open_epoch = std::nullopt;
  producer.must_abort = false;
}

bool PartitionAtRestorePoint::IsOwnMarker(Offset offset) const {
  return std::ranges::binary_search(own_markers_, offset);
}

}  // namespace slipstream
