#include "log/partition_log.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/dir/partition_metadata.h"
#include "log/dir/reserved_room.h"
#include "log/dir/write_back_pacer.h"
#include "log/epoch_recovery.h"
#include "log/flush_round.h"
#include "log/io/make_directory.h"
#include "log/io/open_files.h"
#include "log/journal/journaled_log.h"
#include "log/log_recovery.h"
#include "log/producer_snapshot.h"
#include "log/record/record_batch.h"
#include "log/segment/segment.h"
#include "log/segment/segment_name.h"
#include "log/segment/transaction_index.h"

namespace slipstream {
namespace {

constexpr char kLeaderEpochFile[] = "leader-epoch-checkpoint";

}  // namespace

PartitionLog::PartitionLog(FileIo& io, const std::filesystem::path& directory, TopicPartition partition,
                           const LogConfig& config, std::shared_ptr<RecoveryBudget> budget)
    : io_(io),
      directory_(directory),
      partition_(std::move(partition)),
      config_(config),
      shortages_seen_(DescriptorShortages()),
      to_recover_(std::move(budget)) {}

PartitionLog::~PartitionLog() = default;

absl::StatusOr<std::unique_ptr<PartitionLog>> PartitionLog::Open(FileIo& io, std::filesystem::path directory,
                                                                 TopicPartition partition, const LogConfig& config,
                                                                 const LogOpenOptions& options) {
  SLIP_RETURN_IF_ERROR(config.Validate());
  SLIP_RETURN_IF_ERROR(MakeDirectory(io, directory));
  std::shared_ptr<RecoveryBudget> budget = options.recovery_budget;
  if (budget == nullptr) budget = std::make_shared<RecoveryBudget>(config.recovery_bytes_max);
  std::unique_ptr<PartitionLog> log(new PartitionLog(io, directory, std::move(partition), config, std::move(budget)));
  log->health_ = options.health;
  log->file_system_ = options.file_system;
  if (options.pacer != nullptr) log->paced_ = std::make_unique<PacedLog>(options.pacer);
  if (options.room != nullptr) log->reservation_ = std::make_unique<LogReservation>(options.room);
  log->spacing_ = options.spacing;
  if (options.journal != nullptr) {
    const absl::string_view path = log->directory_.native();
    log->journaled_ =
        std::make_unique<JournaledLog>(options.journal, path.substr(path.rfind('/') + 1), log->paced_.get());
  }
  log->stores_local_start_ = options.is_replica;
  const absl::StatusOr<std::optional<Uuid>> topic_id = ReadPartitionMetadata(io, log->directory_);
  if (!absl::IsDataLoss(topic_id.status()) || !options.is_replica) SLIP_RETURN_IF_ERROR(topic_id.status());
  log->topic_id_ = topic_id.value_or(std::nullopt);
  std::string epochs_notice;
  SLIP_ASSIGN_OR_RETURN(log->epochs_, LoadEpochs(io, log->directory_ / kLeaderEpochFile, epochs_notice));
  const bool had_epochs = log->latest_epoch().has_value();
  SLIP_ASSIGN_OR_RETURN(LoadedLog loaded, LoadSegments(io, log->directory_, log->config_, options, *log->epochs_));
  log->segments_ = std::move(loaded.segments);
  log->log_end_offset_ = loaded.log_end_offset;
  log->producers_ = std::move(loaded.producers);
  log->snapshots_ = std::move(loaded.producer_snapshots);
  if (!options.clean) log->to_recover_.Add(loaded.recovered_bytes);
  log->load_notices_ = std::move(loaded.notices);
  if (!epochs_notice.empty()) log->load_notices_.push_back(std::move(epochs_notice));
  if (!topic_id.ok())
    log->load_notices_.push_back(
        absl::StrCat(topic_id.status().message(), "; the log counts as one without a topic id"));
  log->log_start_offset_ = options.log_start_offset;
  if (!options.start_may_be_remote) log->log_start_offset_ = log->local_log_start_offset();
  log->high_watermark_ = std::clamp(options.high_watermark, log->local_log_start_offset(), log->log_end_offset_);
  log->producers_.OnHighWatermark(log->high_watermark_);
  // One outside the log belongs to another log, or to records that were lost since: see LogOpenOptions.
  if (options.first_dirty_offset >= log->local_log_start_offset() && options.first_dirty_offset <= log->log_end_offset_)
    log->first_dirty_offset_ = options.first_dirty_offset;
  // Recovery has seen that batches are whole, not that they are durable, so it does not raise the recovery point
  // (LOG-131). Names that an earlier run changed may not be durable either: it crashed before the fsync, or had no
  // descriptor for it.
  if (!options.clean || loaded.names_unsynced) log->NoteSegmentNamesChanged();
  if (options.clean)
    for (const std::unique_ptr<Segment>& segment : log->segments_) segment->MarkSynced();
  log->begun_ = options.begun || log->log_end_offset_ > Offset{0} || log->latest_epoch();
  log->recovery_point_ = options.clean ? log->log_end_offset_ : std::min(loaded.recovery_point, log->log_end_offset_);
  // A killed process may have left the removal of the oldest segments in memory only.
  log->start_unsynced_ = !options.clean && log->log_start_offset_ > Offset{0};
  log->stored_log_start_ = log->log_start_offset_;
  SLIP_RETURN_IF_ERROR(log->LoadTombstones());
  SLIP_RETURN_IF_ERROR(log->LoadDamage(loaded));
  if (!options.is_replica) return log;

  // Epochs that were read from the batches lack those of a damaged end.
  log->opened_with_wrong_epochs_ = options.clean && !had_epochs && log->latest_epoch();
  SLIP_RETURN_IF_ERROR(log->CheckNewestEpochs());
  return log;
}

absl::Status PartitionLog::AssignTopicId(Uuid topic_id) {
  if (topic_id_ == topic_id) return absl::OkStatus();
  if (topic_id.IsZero())
    return absl::InvalidArgumentError(absl::StrCat(partition_.ToString(), ": the topic id is zero"));
  if (topic_id_)
    return absl::FailedPreconditionError(absl::StrCat(directory_.native(), " belongs to topic id ",
                                                      topic_id_->ToString(), ", not ", topic_id.ToString(),
                                                      ": the topic was deleted and created again"));
  SLIP_RETURN_IF_ERROR(WritePartitionMetadata(io_, directory_, topic_id));
  topic_id_ = topic_id;
  return absl::OkStatus();
}

uint64_t PartitionLog::size_bytes() const {
  uint64_t sum = 0;
  for (const std::unique_ptr<Segment>& segment : segments_) sum += segment->size_bytes();
  return sum;
}

FilePosition PartitionLog::append_position() const { return {segments_.back()->size_bytes()}; }

Offset PartitionLog::active_base_offset() const { return segments_.back()->base_offset(); }

Offset PartitionLog::local_log_start_offset() const {
  return std::max(log_start_offset_, segments_.front()->base_offset());
}

bool PartitionLog::OffsetsAreInOrder() const {
  return log_start_offset_ <= high_watermark_ && std::max(high_watermark_, synced_offset()) <= log_end_offset_;
}

void PartitionLog::CheckOffsets(bool were_in_order) const {
  if (!were_in_order) return;
  SLIP_CHECK_LE(log_start_offset_, high_watermark_);
  SLIP_CHECK_LE(high_watermark_, log_end_offset_);
  SLIP_CHECK_LE(synced_offset(), log_end_offset_);
}

bool PartitionLog::log_start_needs_checkpoint() const {
  return start_unsynced_ || log_start_offset_ != segments_.front()->base_offset();
}

size_t PartitionLog::FloorSegment(Offset offset) const {
  const auto above =
      std::ranges::upper_bound(segments_, offset, {}, [](const auto& segment) { return segment->base_offset(); });
  return above == segments_.begin() ? 0 : static_cast<size_t>(above - segments_.begin()) - 1;
}

Offset PartitionLog::SegmentEnd(size_t number) const {
  return number + 1 < segments_.size() ? segments_[number + 1]->base_offset() : log_end_offset_;
}

absl::Status PartitionLog::Usable() const {
  if (healthy()) return absl::OkStatus();
  return failure_.ok() ? Annotate(health_->cause(), "log dir is offline") : failure_;
}

absl::Status PartitionLog::FailUnlessOk(const absl::Status& status, absl::string_view what) {
  if (status.ok()) return failure_;
  failure_ = Annotate(status, absl::StrCat(partition_.ToString(), ": ", what));
  if (IsDiskFailure(status)) health_->TakeOffline(failure_);
  failed_for_lack_of_room_ = absl::IsResourceExhausted(status) && !health_->offline();
  return failure_;
}

void PartitionLog::FailAsBrokenOff(absl::string_view what) {
  (void)FailUnlessOk(absl::InternalError("broken off by an exception"), what);
}

}  // namespace slipstream
