#include "tools/backup/read/restore_point_reader.h"

#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

std::vector<RangeList::Cursor> CursorsAt(const RestorePlan& plan, const RestorePointReader::Starts& starts) {
  std::vector<RangeList::Cursor> cursors;
  for (const auto& [name, start] : starts) cursors.push_back(plan.partitions.at(name).ranges.From(start));
  return cursors;
}

}  // namespace

RestorePointReader::RestorePointReader(ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger,
                                       const Starts& starts)
    : passes_damage_(plan.on_damage != nullptr), ranges_(store, plan, CursorsAt(plan, starts)) {
  for (const auto& [name, start] : starts) {
    const auto& [planned_name, partition] = *plan.partitions.find(name);
    partitions_.try_emplace(name, planned_name, partition.mark, ledger, plan.summary.time);
  }
  unfinished_ = partitions_.begin();
}

absl::StatusOr<std::optional<RestorePointReader::Batches>> RestorePointReader::Next() {
  for (;;) {
    if (untaken_ == nullptr) {
      read_.reset();  // so that the next download can use its memory
      SLIP_ASSIGN_OR_RETURN(read_, ranges_.Next());
      if (!read_) return NextLastMarkers();
      if (!passes_damage_) SLIP_RETURN_IF_ERROR(read_->damage);
      PartitionAtRestorePoint& partition = partitions_.at(*read_->range.partition);
      markers_ = partition.PassHole(read_->range, /*is_lost=*/!read_->damage.ok());
      if (!read_->damage.ok()) return Batches{read_->range.partition, markers_, read_->range.from};
      untaken_ = &partition;
      if (!markers_.empty()) return Batches{read_->range.partition, markers_};
    }
    const absl::StatusOr<ByteSpan> bytes = std::exchange(untaken_, nullptr)->Take(read_->bytes, read_->range.end);
    if (!bytes.ok()) return Annotate(bytes.status(), read_->range.partition->ToString());
    if (!bytes->empty()) return Batches{read_->range.partition, *bytes};
  }
}

std::optional<RestorePointReader::Batches> RestorePointReader::NextLastMarkers() {
  while (unfinished_ != partitions_.end()) {
    auto& [partition, at_restore_point] = *unfinished_++;
    markers_ = at_restore_point.Finish();
    if (!markers_.empty()) return Batches{&partition, markers_};
  }
  return std::nullopt;
}

}  // namespace slipstream
