#include "tools/verify/backup_source.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <ranges>
#include <utility>
#include "tools/verify/lag_limit.h"

#include "log/base/status.h"
#include "settings/time/point_in_time.h"
#include "tools/backup/read/coordinator_state.h"
#include "tools/backup/read/restore_point_reader.h"
#include "tools/backup/scrub/damage_search.h"
#include "tools/common/amounts.h"
#include "tools/common/exit_code.h"

namespace slipstream {
namespace {

class BackupStream final : public BatchStream {
 public:
  // Without a reader it has no batches.
  BackupStream(const PartitionMark& mark, bool is_compacted, std::unique_ptr<RestorePointReader> reader)
      : mark_(mark), is_compacted_(is_compacted), reader_(std::move(reader)) {}

  Offset start_offset() const override { return mark_.start; }
  void SkipTo(Offset offset) override { from_ = offset; }

  absl::StatusOr<bool> Next() override {
    while (reader_ != nullptr) {
      while (walker_.Next()) {
        if (walker_.batch().last_offset() < from_) continue;
        SetBatch(walker_.batch());
        return true;
      }
      SLIP_ASSIGN_OR_RETURN(const std::optional<RestorePointReader::Batches> next,
                            WithBackupExitCode(reader_->Next(), ExitCode::kRuntime));
      if (!next) break;
      walker_ = BatchWalker(next->bytes);
    }
    return false;
  }

  absl::StatusOr<Offset> EndOffset() override {
    if (reader_ == nullptr && !mark_.gaps.empty())
      return WithExitCode(absl::DataLossError(absl::StrCat("lacks offsets ", mark_.gaps.front().from.value, " to ",
                                                           mark_.gaps.front().to.value - 1)),
                          ExitCode::kDivergence);
    return reader_ == nullptr ? mark_.end : std::max(mark_.end, at_restore_point().end());
  }

  bool has_batches() const override { return reader_ != nullptr; }
  bool keeps_compacted_records() const override { return is_compacted_; }
  Origin origin() const override {
    if (!at_restore_point().IsOwnMarker(batch().base_offset())) return Origin::kCopied;
    return batch().base_offset() < mark_.end ? Origin::kReplacedMarker : Origin::kAddedMarker;
  }

 private:
  const PartitionAtRestorePoint& at_restore_point() const { return reader_->partitions().begin()->second; }

  const PartitionMark& mark_;
  const bool is_compacted_;
  const std::unique_ptr<RestorePointReader> reader_;
  BatchWalker walker_{ByteSpan()};
  Offset from_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<BackupSource>> BackupSource::Open(OpenedBackup backup, const std::string& at,
                                                                 bool reads_records, bool checks_all) {
  std::optional<DamageSearch> search;
  if (checks_all) {
    const DamageOptions options{.known = backup.catalog.head().scrub.damaged};
    SLIP_ASSIGN_OR_RETURN(search, WithBackupExitCode(DamageSearch::Begin(backup.catalog, options), ExitCode::kRuntime));
  }
  const auto on_part = [&search](const CatalogEntry& entry, CatalogPart part) {
    if (search) search->Take(entry, part);
  };
  SLIP_ASSIGN_OR_RETURN(RestorePlan plan, backup.Plan(at, AnyPartition, on_part));
  SLIP_ASSIGN_OR_RETURN(const BackupDamage damage,
                        search ? WithBackupExitCode(std::move(*search).Finish(), ExitCode::kRuntime) : BackupDamage());
  std::unique_ptr<BackupSource> source(new BackupSource(std::move(backup), std::move(plan)));
  for (const auto& [name, partition] : source->plan_.partitions)
    if (!IsInternalTopic(name.topic)) source->partitions_.push_back(name);
  source->damage_ = WithExitCode(DamageAsError(source->backup_.catalog, damage), ExitCode::kDivergence);
  source->is_spoiled_ = damage.restore_points.contains(source->plan_.summary.entry);
  source->reads_records_ = reads_records;
  source->is_latest_ = at.empty();
  return source;
}

// A backup does not store its schedule, which may be cron's. So its last restore points show when the next one is due.
absl::Status BackupSource::CheckKeepsUpWith(const std::string& cluster_id) const {
  constexpr size_t kPausesOfSchedule = 3;
  constexpr std::chrono::seconds kPauseMin{30};  // a run may store several restore points in a row
  constexpr std::chrono::days kUnknownSchedule{1};
  if (cluster_id != backup_.catalog.head().header.cluster_id) return absl::OkStatus();

  std::vector<std::chrono::milliseconds> pauses;
  for (const auto& [later, earlier] : backup_.history.restore_points | std::views::reverse | std::views::pairwise) {
    if (const std::chrono::milliseconds pause(later.time.value - earlier.time.value); pause >= kPauseMin)
      pauses.push_back(pause);
    if (pauses.size() == kPausesOfSchedule) break;
  }
  const std::chrono::milliseconds interval =
      pauses.size() == kPausesOfSchedule ? std::ranges::max(pauses) : kUnknownSchedule;
  if (backup_.age() <= 2 * interval + LagLimit::kStallMax) return absl::OkStatus();
  return WithExitCode(
      absl::FailedPreconditionError(
          absl::StrCat("the backup lacks records of its source, and its next restore point is overdue; check that the "
                       "backup to ",
                       name(), " is running, or accept its age with --max-age")),
      ExitCode::kDivergence);
}

void BackupSource::StageInOrder(const std::vector<TopicPartition>& partitions) const {
  if (name().starts_with("s3://")) staged_->Expect(partitions);
}

std::string BackupSource::DescribeCosts(const std::vector<TopicPartition>& partitions) const {
  uint64_t bytes = 0;
  size_t requests = 0;
  for (const auto& [name, partition] : plan_.partitions) {
    if (name.topic != kTransactionsTopic && !std::ranges::binary_search(partitions, name)) continue;
    bytes += partition.ranges.bytes();
    for (RangeList::Cursor each = partition.ranges.From(size_t{0}); !each.at_end(); each.Advance())
      requests += RequestsForDownload(each.range().size);
  }
  if (name().starts_with("s3://")) requests = std::min<size_t>(requests, plan_.requests);
  return absl::StrCat(name(), " at ", FormatPointInTime(plan_.summary.time), ": ",
                      reads_records_ ? "downloading " : "comparing names, sizes and offsets; --records would download ",
                      HumanBytes(static_cast<double>(bytes)), " in ", requests, " requests");
}

absl::StatusOr<std::unique_ptr<BatchStream>> BackupSource::Open(const TopicPartition& partition) {
  std::unique_ptr<RestorePointReader> reader;
  if (reads_records_) {
    if (!ledger_) {
      SLIP_ASSIGN_OR_RETURN(ledger_, WithBackupExitCode(ReadLedger(*backup_.store, plan_), ExitCode::kRuntime));
    }
    staged_->Prepare(partition);
    reader = std::make_unique<RestorePointReader>(*staged_, plan_, *ledger_,
                                                  RestorePointReader::Starts{{partition, Offset{0}}});
  }
  return std::make_unique<BackupStream>(plan_.partitions.at(partition).mark,
                                        IsCompacted(plan_.source.topics.at(partition.topic)), std::move(reader));
}

}  // namespace slipstream
