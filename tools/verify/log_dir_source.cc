#include "tools/verify/log_dir_source.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <thread>

#include "log/base/status.h"
#include "log/dir/directory_lock.h"
#include "log/dir/meta_properties.h"
#include "log/dir/partition_metadata.h"
#include "log/journal/journal_replay.h"
#include "log/segment/batch_header_reader.h"
#include "log/segment/segment_name.h"
#include "log/segment/segment_scan.h"
#include "settings/paths.h"
#include "tools/common/exit_code.h"

namespace slipstream {
namespace {

constexpr size_t kStreamBytes = 2 << 20;
constexpr char kMetadataTopic[] = "__cluster_metadata";  // KRaft's own log, no partition of a broker (LOG-35)

// Returns the base offsets of the segments in a partition's directory, rising.
absl::StatusOr<std::vector<Offset>> FindSegments(FileIo& io, const std::filesystem::path& directory) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(directory, /*directories=*/false));
  std::vector<Offset> bases;
  for (const std::string& name : names) {
    const std::optional<Offset> base = OffsetFromFileName(name);
    if (base && name == SegmentFileName(*base, kLogSuffix)) bases.push_back(*base);
  }
  std::ranges::sort(bases);
  return bases;
}

// How far the files of a log can be trusted.
struct LogCondition {
  bool in_use = false;
  Offset sound_below;  // above this offset a crash may have left damaged batches
};

class LogDirStream final : public BatchStream {
 public:
  LogDirStream(FileIo& io, std::filesystem::path directory, std::vector<Offset> bases, Offset log_start_offset,
               LogCondition condition, std::vector<std::byte>& buffer)
      : io_(io),
        directory_(std::move(directory)),
        bases_(std::move(bases)),
        log_start_offset_(log_start_offset),
        condition_(condition),
        end_(bases_.empty() ? log_start_offset : bases_.front()),
        buffer_(buffer) {}

  Offset start_offset() const override { return log_start_offset_; }

  void SkipTo(Offset offset) override {
    from_ = offset;
    while (segment_ + 1 < bases_.size() && bases_[segment_ + 1] <= offset) ++segment_;
  }

  absl::StatusOr<bool> Next() override {
    while (segment_ < bases_.size()) {
      if (!scan_) {
        SLIP_RETURN_IF_ERROR(OpenSegment());
        if (!scan_) continue;
      }
      const absl::StatusOr<bool> found = scan_->Next();
      if (!found.ok()) {
        SLIP_ASSIGN_OR_RETURN(const bool shorter, HasBecomeShorter());
        if (!shorter) return found.status();
        continue;
      }
      if (!*found) {
        SLIP_RETURN_IF_ERROR(LeaveSegment());
        continue;
      }
      const RecordBatchView batch = scan_->batch();
      if (batch.last_offset() < from_) {
        end_ = batch.next_offset();
        read_to_ = {bases_[segment_], scan_->next_position()};
        continue;
      }
      SetBatch(batch);
      if (!crc_valid() && MayBeWrittenStill()) {
        ReadOnFromEnd();
        continue;
      }
      if (!crc_valid() && (IsUnsound(batch.base_offset()) || (InLastSegment() && !MoreFollow()))) break;
      rereads_ = 0;
      end_ = batch.next_offset();
      read_to_ = {bases_[segment_], scan_->next_position()};
      return true;
    }
    segment_ = bases_.size();
    return false;
  }

  absl::Status Grow(Offset /*enough*/) override {
    SLIP_ASSIGN_OR_RETURN(bases_, FindSegments(io_, directory_));
    scan_.reset();
    segment_ = 0;
    if (bases_.empty()) return absl::OkStatus();
    log_start_offset_ = std::max(log_start_offset_, bases_.front());
    SkipTo(std::max(from_, end_));
    SLIP_RETURN_IF_ERROR(OpenSegment());
    // The cleaner may have replaced a segment that is no longer the last one.
    const auto [base, position] = read_to_;
    const bool is_same_file = scan_ && InLastSegment() && bases_[segment_] == base && position.value <= file_bytes_;
    return is_same_file ? scan_->SkipTo(position) : absl::OkStatus();
  }

  absl::StatusOr<Offset> EndOffset() override {
    if (segment_ + 1 < bases_.size()) {
      scan_.reset();
      segment_ = bases_.size() - 1;
    }
    for (;;) {
      SLIP_ASSIGN_OR_RETURN(const bool found, Next());
      if (!found) return end_;
    }
  }

 private:
  bool InLastSegment() const { return segment_ + 1 == bases_.size(); }

  // Opens the segment segment_. If scan_ is not set afterwards, the segment was deleted meanwhile, and segment_ is the
  // first remaining one.
  absl::Status OpenSegment() {
    const Offset base = bases_[segment_];
    absl::StatusOr<std::unique_ptr<File>> file =
        io_.Open(directory_ / SegmentFileName(base, kLogSuffix), OpenMode::kRead);
    if (absl::IsNotFound(file.status())) return SkipDeleted(file.status());
    if (!file.ok()) return file.status();
    file_ = *std::move(file);
    SLIP_ASSIGN_OR_RETURN(file_bytes_, file_->Size());
    scan_.emplace(*file_, file_bytes_, buffer_);
    end_ = std::max(end_, base);
    return absl::OkStatus();
  }

  absl::Status SkipDeleted(const absl::Status& why) {
    SLIP_ASSIGN_OR_RETURN(std::vector<Offset> left, FindSegments(io_, directory_));
    if (left.empty() || left.front() <= bases_[segment_]) return why;
    bases_ = std::move(left);
    segment_ = 0;
    log_start_offset_ = std::max(log_start_offset_, bases_.front());
    return absl::OkStatus();
  }

  // Returns true after a pause if the batch may still be written: a large write of a log in use arrives in pieces, in
  // any order, and may look damaged meanwhile.
  bool MayBeWrittenStill() {
    constexpr int kRereadsMax = 20;
    constexpr std::chrono::milliseconds kPause{50};
    if (!condition_.in_use || !InLastSegment() || rereads_ == kRereadsMax) return false;
    ++rereads_;
    std::this_thread::sleep_for(kPause);
    return true;
  }

  // Returns true if the next start will truncate the log here: after a crash it does so at the first damaged batch
  // above the recovery point.
  bool IsUnsound(Offset offset) const { return !condition_.in_use && offset >= condition_.sound_below; }

  void ReadOnFromEnd() {
    from_ = std::max(from_, end_);
    scan_.emplace(*file_, file_bytes_, buffer_);
  }

  // Returns true if a log in use has truncated the space that it had allocated ahead. The rest is then read again.
  absl::StatusOr<bool> HasBecomeShorter() {
    SLIP_ASSIGN_OR_RETURN(const uint64_t bytes, file_->Size());
    if (!InLastSegment() || bytes >= file_bytes_) return false;
    file_bytes_ = bytes;
    ReadOnFromEnd();
    return true;
  }

  // Moves to the next segment. Bytes after the last whole batch are fine at the end of the log: they come from a crash,
  // or were allocated ahead. Elsewhere they are damage, unless the next segment begins right where the batches end.
  absl::Status LeaveSegment() {
    const FilePosition at = scan_->next_position();
    if (!InLastSegment() && at.value < file_bytes_ && end_ != bases_[segment_ + 1]) {
      return WithExitCode(absl::DataLossError(absl::StrCat("in ", file_->path().string(), " at byte ", at.value,
                                                           ", where offset ", end_.value, " should follow")),
                          ExitCode::kDivergence);
    }
    scan_.reset();
    ++segment_;
    return absl::OkStatus();
  }

  // Returns true if another batch follows the damaged one: then this is not a torn end.
  bool MoreFollow() {
    BatchHeaderReader rest(*file_, scan_->next_position(), FilePosition{file_bytes_});
    const absl::StatusOr<bool> found = rest.Next();
    return found.ok() && *found;
  }

  FileIo& io_;
  const std::filesystem::path directory_;
  std::vector<Offset> bases_;
  Offset log_start_offset_;
  const LogCondition condition_;
  int rereads_ = 0;  // of the present batch
  Offset from_;
  size_t segment_ = 0;                       // bases_.size(): at the end
  Offset end_;                               // after the last batch read, at least the segment's base
  std::pair<Offset, FilePosition> read_to_;  // the base of that batch's segment, and the batch's end in the file
  std::vector<std::byte>& buffer_;
  std::unique_ptr<File> file_;  // of segment_ while scan_ is set
  uint64_t file_bytes_ = 0;
  std::optional<SegmentScan> scan_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<LogDirSource>> LogDirSource::Open(FileIo& io, const std::string& log_dirs) {
  std::unique_ptr<LogDirSource> source(new LogDirSource(io, log_dirs));
  std::vector<std::string> paths = SplitPaths(io, log_dirs);
  for (const std::string& path : paths) {
    if (const absl::Status added = source->AddPartitionsOf(path); !added.ok())
      return WithExitCode(added, ExitCode::kCannotStart);
  }
  if (source->log_dirs_.empty())
    return WithExitCode(absl::NotFoundError(absl::StrCat(log_dirs, " holds no partition")), ExitCode::kCannotStart);
  for (const auto& [partition, log_dir] : source->log_dirs_) source->partitions_.push_back(partition);
  source->buffer_.resize(kStreamBytes);
  source->paths_ = std::move(paths);
  return source;
}

absl::Status LogDirSource::AddPartitionsOf(const std::filesystem::path& log_dir) {
  if (!io_.Exists(log_dir)) return absl::NotFoundError(absl::StrCat(log_dir.native(), " does not exist"));
  SLIP_RETURN_IF_ERROR(CheckJournalIsReplayed(io_, log_dir));
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io_.List(log_dir, /*directories=*/true));
  const size_t known = log_dirs_.size();
  for (const std::string& name : names) {
    // Directories that are being deleted or moved have a suffix, so they do not parse as a partition's name (LOG-34).
    const absl::StatusOr<TopicPartition> partition = ParsePartitionDirectoryName(name);
    if (!partition.ok() || partition->topic == kMetadataTopic) continue;
    const auto [home, added] = log_dirs_.try_emplace(*partition, log_dir);
    if (!added)
      return absl::FailedPreconditionError(
          absl::StrCat(log_dir.native(), " and ", home->second.native(), " both hold ", name));
  }
  // One of several log dirs may have no partition yet.
  SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> properties, ReadMetaProperties(io_, log_dir));
  if (properties || log_dirs_.size() > known) return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat(
      log_dir.native(), " is not a log dir: it holds no partition, which would be a directory named TOPIC-NUMBER"));
}

absl::StatusOr<std::unique_ptr<BatchStream>> LogDirSource::Open(const TopicPartition& partition) {
  // Reads the checkpoint before it lists the files. If the log start rises in between, the files from the older one on
  // are looked for, and Next() skips deleted ones.
  const std::filesystem::path& log_dir = log_dirs_.at(partition);
  SLIP_ASSIGN_OR_RETURN(const OffsetCheckpoint log_starts, ReadOffsetCheckpoint(io_, log_dir / kLogStartCheckpoint));
  const std::filesystem::path directory = log_dir / partition.ToString();
  SLIP_ASSIGN_OR_RETURN(std::vector<Offset> bases, FindSegments(io_, directory));
  const auto checkpointed = log_starts.find(partition);
  Offset log_start_offset = bases.empty() ? Offset{0} : bases.front();
  if (checkpointed != log_starts.end()) log_start_offset = std::max(log_start_offset, checkpointed->second);
  LogCondition condition{.in_use = DirectoryLock::IsHeld(io_, log_dir),
                         .sound_below = Offset{std::numeric_limits<int64_t>::max()}};
  if (!HasCleanShutdownMark(io_, log_dir)) {
    SLIP_ASSIGN_OR_RETURN(const OffsetCheckpoint recovery,
                          ReadOffsetCheckpoint(io_, log_dir / kRecoveryPointCheckpoint));
    const auto recovery_point = recovery.find(partition);
    condition.sound_below = recovery_point == recovery.end() ? Offset{0} : recovery_point->second;
  }
  SLIP_ASSIGN_OR_RETURN(opened_topic_id_, ReadPartitionMetadata(io_, directory));
  return std::make_unique<LogDirStream>(io_, directory, std::move(bases), log_start_offset, condition, buffer_);
}

bool LogDirSource::live() const {
  return std::ranges::any_of(paths_, [this](const std::string& path) { return DirectoryLock::IsHeld(io_, path); });
}

absl::Status LogDirSource::StillThere(const TopicPartition& partition) {
  const std::filesystem::path directory = log_dirs_.at(partition) / partition.ToString();
  if (!io_.Exists(directory)) return absl::NotFoundError("was deleted meanwhile");
  const absl::StatusOr<std::optional<Uuid>> topic_id = ReadPartitionMetadata(io_, directory);
  if (topic_id.ok() && opened_topic_id_ && *topic_id != opened_topic_id_)
    return absl::NotFoundError("was deleted and created again meanwhile");
  return absl::OkStatus();
}

}  // namespace slipstream
