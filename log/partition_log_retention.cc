// PartitionLog: regular maintenance: deletes old segments, hands over their files for removal, forgets idle producers.
#include <absl/cleanup/cleanup.h>
#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/dir/background_spacing.h"
#include "log/dir/reserved_room.h"
#include "log/io/disk_call.h"
#include "log/io/open_files.h"
#include "log/journal/journaled_log.h"
#include "log/partition_log.h"
#include "log/segment/segment.h"

namespace slipstream {
namespace {

// producer.id.expiration.check.interval.ms. Not zero, because records may already be older than
// producer.id.expiration.ms when they are written, and their producer must still be known when it sends a batch again.
constexpr std::chrono::milliseconds kProducerCheckInterval = std::chrono::minutes(10);

}  // namespace

bool PartitionLog::MaintenanceDue(Timestamp now) {
  const bool is_at_rest = healthy() && is_idle_ && end_when_maintained_ == log_end_offset_;
  if (!is_at_rest || !deleted_.empty() || is_damage_unsaved_ || synced_offset_ > recovery_point_) return true;
  if (open_segment_ != nullptr || (shortages_seen_ != DescriptorShortages() && active().is_open())) return true;
  if (segments_.size() > 1 && segments_[1]->base_offset() <= log_start_offset_) return true;
  if (producers_.producers().empty()) producers_checked_ = now;
  if (now.value - producers_checked_.value >= kProducerCheckInterval.count()) return true;
  return RetentionDue(now);
}

bool PartitionLog::RetentionDue(Timestamp now) {
  bool may_delete = true;
  return !TryToRead([&] { may_delete = MayGo(0, size_bytes(), now).value_or(true); }) || may_delete;
}

absl::Status PartitionLog::ApplyRetention(Timestamp now) {
  SLIP_RETURN_IF_ERROR(CheckNoPausedWork());
  SLIP_RETURN_IF_ERROR(Usable());
  return DeleteOldSegments(now);
}

absl::Status PartitionLog::Maintain(Timestamp now) {
  SLIP_RETURN_IF_ERROR(ApplyRetention(now));
  if (producers_checked_ < Timestamp{0}) producers_checked_ = now;
  if (now.value - producers_checked_.value >= kProducerCheckInterval.count()) {
    producers_.ExpireBefore(now, config_.producer_id_expiration);
    producers_checked_ = now;
  }
  // Otherwise appends would go on into a file without a name, and the next start would reuse their offsets.
  if (const Segment& last = active(); last.size_bytes() > 0 && last.is_open() && !io_.Exists(last.path())) {
    const std::string path = last.path();
    SLIP_RETURN_IF_ERROR(RollNow());
    Suspect(*segments_[segments_.size() - 2]);
    if (!is_replica_) return absl::DataLossError(absl::StrCat(path, " was removed, and its records are lost"));
  }
  SaveDamage().IgnoreError();             // or the next call does it
  active().WriteAborted().IgnoreError();  // or the next flush does it, and reports the error
  if (synced_offset_ > recovery_point_) flush_wanted_ = true;
  ReleaseFilesIfIdle();
  if (MustFreeReservedBlocks()) SLIP_RETURN_IF_ERROR(active().FreeReservedBlocks());
  if (reservation_ != nullptr && (active().has_reserved_blocks() || IsRoomTight())) reservation_->room()->CheckSoon();
  return absl::OkStatus();
}

std::shared_ptr<const ReservedRoom> PartitionLog::reserved_room() const {
  return reservation_ != nullptr ? reservation_->room() : nullptr;
}

bool PartitionLog::IsRoomTight() const {
  return !write_error_.ok() || (reservation_ != nullptr && reservation_->room()->is_tight());
}

std::chrono::steady_clock::time_point PartitionLog::BookBackgroundWork(std::chrono::steady_clock::time_point now) {
  return spacing_ == nullptr || IsRoomTight() ? now : spacing_->Book(now);
}

// An idle log keeps the files of its active segment, unless other logs have lacked descriptors since the last call.
void PartitionLog::ReleaseFilesIfIdle() {
  const uint32_t shortages = DescriptorShortages();
  const bool are_descriptors_scarce = std::exchange(shortages_seen_, shortages) != shortages;
  is_idle_ = std::exchange(end_when_maintained_, log_end_offset_) == log_end_offset_ && !active().appending();
  // Seal writes the largest timestamp to the time index, and gives back the room and memory of direct writes.
  if (is_idle_ && active().loaded()) is_idle_ = active().Seal().ok();
  if (!is_idle_) return;
  if (journaled_ != nullptr) journaled_->Pause();

  if (reservation_ != nullptr) reservation_->Cancel();
  if (open_segment_ != nullptr) std::exchange(open_segment_, nullptr)->ReleaseUnlessUnsynced();
  if (!are_descriptors_scarce) return;
  active().ReleaseUnlessUnsynced();
  if (active().is_open()) flush_wanted_ = true;
}

void PartitionLog::ReleaseFilesIfScarce() {
  if (!CheckNoPausedWork().ok()) return;
  active().ReleaseIfScarce();
  if (open_segment_ != nullptr) open_segment_->ReleaseIfScarce();
}

absl::Status PartitionLog::DeleteOldSegments(Timestamp now) {
  SLIP_RETURN_IF_ERROR(RemoveBelowLogStart());  // again, in case it failed when the log start was raised
  size_t count = 0;
  uint64_t bytes_left = size_bytes();
  while (count < segments_.size()) {
    absl::StatusOr<bool> asked = SegmentEnd(count) <= log_start_offset_ && IsClosed(count);
    if (!*asked) asked = MayGo(count, bytes_left, now);
    if (absl::IsNotFound(asked.status()) && CreateIfMissing(count).ok()) asked = MayGo(count, bytes_left, now);
    SLIP_ASSIGN_OR_RETURN(const bool may_go, asked);
    if (!may_go) break;
    bytes_left -= segments_[count++]->size_bytes();
  }
  if (count == 0) return absl::OkStatus();

  // A log always has an active segment, and its end never moves back (LOG-109). If there is no room for a new one, the
  // older segments still go.
  const absl::Status rolled = count == segments_.size() ? RollNow() : absl::OkStatus();
  if (!absl::IsResourceExhausted(rolled)) SLIP_RETURN_IF_ERROR(rolled);
  SLIP_RETURN_IF_ERROR(MaybeIncrementLogStartOffset(segments_[std::min(count, segments_.size() - 1)]->base_offset()));
  return rolled;
}

// Returns whether segment `number` may be deleted. All older ones will be; `bytes_left` is the size of this one and all
// later ones.
absl::StatusOr<bool> PartitionLog::MayGo(size_t number, uint64_t bytes_left, Timestamp now) {
  Segment& segment = *segments_[number];
  const bool is_active = number + 1 == segments_.size();
  // Records above the high watermark stay, whatever the settings say (LOG-106, LOG-181).
  if (high_watermark_ < SegmentEnd(number) || (is_active && segment.size_bytes() == 0)) return false;
  if (!config_.MayDeleteOld()) return false;
  if (config_.retention_bytes >= 0 &&
      bytes_left >= static_cast<uint64_t>(config_.retention_bytes) + segment.size_bytes())
    return true;
  if (config_.retention_ms.count() < 0) return false;
  // Lost records may have been newer than the rest of their segment, but hardly newer than the next one.
  const auto lacks_records = [&] { return !is_active && (segment.size_bytes() == 0 || DamageOf(number)); };
  if (lacks_records() && (SegmentEnd(number) < log_end_offset_ || segment.size_bytes() == 0)) {
    const bool may_next_go = MayGo(number + 1, bytes_left - segment.size_bytes(), now).value_or(false);
    if (may_next_go || is_replica_) return may_next_go;
  }
  SLIP_ASSIGN_OR_RETURN(const Timestamp largest, LargestTimestamp(segment));
  if (now.value - largest.value <= config_.retention_ms.count()) return false;
  if (is_replica_ && !lacks_records()) {
    KeepOpen(segment);
    SLIP_RETURN_IF_ERROR(CheckEndOf(number));
    if (lacks_records()) return false;
  }
  const absl::StatusOr<bool> is_needed = segment.HasRecordFrom(Timestamp{now.value - config_.retention_ms.count()});
  if (segment.is_open()) KeepOpen(segment);
  SLIP_RETURN_IF_ERROR(is_needed.status());
  return !*is_needed;
}

absl::StatusOr<Timestamp> PartitionLog::LargestTimestamp(Segment& segment) {
  if (!segment.knows_max_timestamp()) KeepOpen(segment);
  SLIP_ASSIGN_OR_RETURN(const Timestamp of_records, segment.MaxTimestamp());
  if (of_records >= Timestamp{0}) return of_records;
  KeepOpen(segment);
  SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, segment.LogFile());
  return file->ModifiedAt();  // no record has a timestamp (LOG-108)
}

// The lists shrink once at the end, also after an error: erasing from their front each time would take quadratic time.
absl::Status PartitionLog::DeleteFirstSegments(size_t count) {
  if (count == 0) return absl::OkStatus();

  std::vector<Offset> renamed;
  renamed.reserve(count);
  const absl::Cleanup forget = [&] {
    std::erase_if(snapshots_, [&](Offset snapshot) { return std::ranges::binary_search(renamed, snapshot); });
    segments_.erase(segments_.begin(), segments_.begin() + std::ssize(renamed));
  };
  for (size_t number = 0; number < count; ++number) {
    const Segment& segment = *segments_[number];
    if (open_segment_ == &segment) open_segment_ = nullptr;
    SLIP_RETURN_IF_ERROR(RenameToDeleted(segment.base_offset()));
    renamed.push_back(segment.base_offset());
    start_unsynced_ = true;
  }
  return absl::OkStatus();
}

absl::Status PartitionLog::MarkDeleted(Offset base_offset) {
  SLIP_RETURN_IF_ERROR(RenameToDeleted(base_offset));
  const auto snapshot = std::ranges::equal_range(snapshots_, base_offset);  // renamed with its segment
  snapshots_.erase(snapshot.begin(), snapshot.end());
  return absl::OkStatus();
}

absl::Status PartitionLog::RenameToDeleted(Offset base_offset) {
  FinishNamingSnapshot().IgnoreError();  // the flush reports it
  const auto marked = CallDisk([&] { return Segment::MarkDeleted(io_, directory_, base_offset); });
  if (TroubleOf(marked.status()) == TroubleKind::kDiskFull) {  // no room for the longer names
    SLIP_RETURN_IF_ERROR(CallDisk([&] { return Segment::RemoveFiles(io_, directory_, base_offset); }));
    RemoveLater({directory_ / SegmentFileName(base_offset, absl::StrCat(kLogSuffix, kDeletedMark))});
  } else {
    SLIP_RETURN_IF_ERROR(marked.status());
    RemoveLater(*marked);
  }
  NoteSegmentNamesChanged();
  return absl::OkStatus();
}

void PartitionLog::RemoveLater(const std::vector<std::filesystem::path>& deleted) {
  for (const std::filesystem::path& path : deleted) deleted_.push_back({path, Timestamp{}});
}

bool PartitionLog::HasFilesToRemove(Timestamp now) {
  if (deleted_.empty()) return false;
  if (reservation_ != nullptr) reservation_->room()->CheckSoon();  // for the next call

  const bool is_room_tight = IsRoomTight();
  for (DeletedFile& file : deleted_) {
    if (file.due < Timestamp{0}) file.due = Later(now, config_.file_delete_delay);
    if (is_room_tight) file.due = std::min(file.due, now);
  }
  return std::ranges::any_of(deleted_, [now](const DeletedFile& file) { return file.due <= now; });
}

DeletedFiles PartitionLog::TakeDeletedFiles(Timestamp now) {
  // If a segment with the same base was deleted before, the newer files have replaced its files.
  absl::flat_hash_set<std::string> newer;
  for (auto file = deleted_.rbegin(); file != deleted_.rend(); ++file)
    if (!newer.insert(file->path.native()).second) file->path.clear();
  std::erase_if(deleted_, [](const DeletedFile& file) { return file.path.empty(); });

  DeletedFiles due{.io = &io_, .health = health_, .paths = {}};
  if (!HasFilesToRemove(now)) return due;
  std::erase_if(deleted_, [&](DeletedFile& file) {
    if (file.due > now) return false;
    due.paths.push_back(std::move(file.path));
    return true;
  });
  return due;
}

}  // namespace slipstream
