#include "tools/backup/read/restored_logs.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <exception>
#include <optional>
#include <utility>

#include "audit/judge.h"
#include "broker/groups/group_offsets.h"
#include "broker/topic_settings_file.h"
#include "fetcher/wait_clock.h"
#include "log/base/machine_limits.h"
#include "log/base/status.h"
#include "log/dir/directory_lock.h"
#include "log/io/direct_appender.h"
#include "log/io/io_ring.h"
#include "log/segment/batch_header_reader.h"
#include "tools/backup/read/log_dir_facts.h"

namespace slipstream {
namespace {

// A disk reaches its rate only with large writes, or with several at a time. As much again is being written meanwhile.
constexpr uint64_t kGatheredBytesMax = 16 << 20;
constexpr int kWritesAtOnceMax = 8;
// After a crash the next run checks the segments since the last checkpoint.
constexpr uint64_t kBytesPerCheckpoint = 1 << 30;

LogDirectoryConfig ConfigOfRestored(const std::filesystem::path& log_dir) {
  LogDirectoryConfig config{.log_dir = log_dir, .log = {.keep_all_records = true}, .own_directory = kUnfinishedRestore};
  config.log.file_delete_delay = {};
  config.log.producer_id_expiration = std::chrono::years(1000);  // ResumesAt needs all producers
  return config;
}

// Moves the bytes to an address from which the disk takes them in one write, and returns them.
ByteSpan ShiftFor(FilePosition at, std::string& bytes) {
  bytes.reserve(bytes.size() + kDirectAlignmentMax);
  const size_t shift = (CongruentShift(at) - reinterpret_cast<uintptr_t>(bytes.data())) % kDirectAlignmentMax;
  bytes.insert(0, shift, '\0');
  return AsBytes(bytes).subspan(shift);
}

}  // namespace

RestoredLogs::RestoredLogs(FileIo& io, const RestorePlan& plan, std::unique_ptr<LogDirectory> directory)
    : io_(io),
      plan_(plan),
      source_{.topics = plan.source.topics, .groups = {}},
      queue_(MakeIoQueue(context_)),
      directory_(std::move(directory)),
      unfinished_(io, directory_->path()) {}

absl::StatusOr<std::unique_ptr<RestoredLogs>> RestoredLogs::Open(FileIo& io, const std::filesystem::path& log_dir,
                                                                 const RestorePlan& plan, const NotedPoint& point) {
  SLIP_RETURN_IF_ERROR(UnfinishedRestore(io, log_dir).Begin(point));
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<LogDirectory> directory, LogDirectory::Open(io, ConfigOfRestored(log_dir)));
  std::unique_ptr<RestoredLogs> logs(new RestoredLogs(io, plan, std::move(directory)));
  SLIP_RETURN_IF_ERROR(logs->DeleteUnusable());
  SLIP_RETURN_IF_ERROR(logs->OpenLogs());
  return logs;
}

absl::Status RestoredLogs::DeleteUnusable() {
  for (const TopicPartition& name : directory_->partitions()) {
    const auto planned = plan_.partitions.find(name);
    if (planned == plan_.partitions.end() || !planned->second.mark.is_whole() || unfinished_.HasHole(name))
      SLIP_RETURN_IF_ERROR(directory_->Delete(name));
    else if (const std::optional<Uuid> id = directory_->Find(name)->topic_id())
      source_.topics.at(name.topic).id = *id;
  }
  return directory_->RemoveDeleted(SystemClock().WallTime());
}

absl::Status RestoredLogs::OpenLogs() {
  std::vector<NewLog> wanted;
  for (const auto& [name, partition] : plan_.partitions) {
    if (IsInternalTopic(name.topic)) continue;
    Uuid& id = source_.topics.at(name.topic).id;
    if (id.IsZero()) id = Uuid::Random();
    wanted.push_back({.partition = name, .topic_id = id, .log_dir = {}});
    SLIP_RETURN_IF_ERROR(unfinished_.SetHole(name, !partition.mark.is_whole()));
  }
  directory_->CreateMissing(wanted);
  for (const NewLog& each : wanted) {
    SLIP_ASSIGN_OR_RETURN(PartitionLog* const log, directory_->GetOrCreate(each.partition, each.topic_id));
    logs_[each.partition] = {log, log->size_bytes() > 0 ? log->log_end_offset() : Offset{0}};
    kept_bytes_ += log->size_bytes();
  }
  return absl::OkStatus();
}

// Earlier markers decide how the last transactions end. Without any, the last batch is enough to learn the end.
Offset RestoredLogs::ResumesAt(const TopicPartition& partition) const {
  const Log& restored = logs_.at(partition);
  const bool has_transactions = std::ranges::any_of(restored.log->producers().producers(), [](const auto& each) {
    return each.second.transaction_first_offset || each.second.coordinator_epoch >= 0;
  });
  if (has_transactions || restored.kept_end == Offset{0}) return Offset{0};
  return {std::min(restored.kept_end, plan_.partitions.at(partition).mark.end).value - 1};
}

absl::StatusOr<ByteSpan> RestoredLogs::Gather(const RestorePointReader::Batches& batches) {
  Log& restored = logs_.at(*batches.partition);
  if (batches.lost) SLIP_RETURN_IF_ERROR(unfinished_.SetHole(*batches.partition, true));
  if (batches.lost && *batches.lost < restored.kept_end)
    return absl::AbortedError(absl::StrCat("the store has lost offset ", batches.lost->value,
                                           " since an earlier run wrote it. Save the partition's files if you need "
                                           "them: the next run restores the partition from the start"));
  SLIP_RETURN_IF_ERROR(CheckKeptEnd(restored, batches.bytes));
  ByteSpan bytes = batches.bytes;
  for (BatchWalker walker(bytes); walker.Next() && walker.batch().base_offset() < restored.kept_end;)
    bytes = batches.bytes.subspan(walker.valid_bytes());
  restored.gathered.append(AsText(bytes).data(), bytes.size());
  gathered_bytes_ += bytes.size();
  return bytes;
}

absl::Status RestoredLogs::KeepWriting() {
  if (gathered_bytes_ >= static_cast<uint64_t>(FitToMemory(kGatheredBytesMax))) SLIP_RETURN_IF_ERROR(StartWrites());
  context_.restart();
  context_.poll();
  return written_;
}

absl::Status RestoredLogs::CheckKeptEnd(Log& restored, ByteSpan batches) {
  if (restored.kept_end == Offset{0} || restored.is_kept_end_checked) return absl::OkStatus();
  for (BatchWalker walker(batches); walker.Next();) {
    const RecordBatchView wanted = walker.batch();
    if (wanted.next_offset() < restored.kept_end) continue;
    restored.is_kept_end_checked = true;
    if (restored.log->log_start_offset() >= restored.kept_end) break;  // the audit names a start that is too late
    SLIP_ASSIGN_OR_RETURN(const LogSlice last, restored.log->Read(restored.kept_end + -1, restored.kept_end, 1));
    if (last.file == nullptr) break;  // an empty segment begins after offsets that compaction has removed
    BatchHeaderReader kept(*last.file, last.position, FilePosition{last.position.value + last.bytes});
    SLIP_ASSIGN_OR_RETURN(const bool has_batch, kept.Next());
    if (has_batch && kept.header().base_offset() == wanted.base_offset() && kept.header().crc() == wanted.crc()) break;
    SLIP_RETURN_IF_ERROR(unfinished_.SetHole(restored.log->partition(), true));
    return absl::AbortedError(absl::StrCat("the restored log and the backup differ in the batch before offset ",
                                           restored.kept_end.value,
                                           ". Save the partition's files if you need them: the next "
                                           "run restores the partition from the start"));
  }
  return absl::OkStatus();
}

asio::awaitable<absl::Status> RestoredLogs::Write(PartitionLog& log, std::string batches) {
  const Offset first =
      std::min(RecordBatchView(AsBytes(batches)).base_offset(), plan_.partitions.at(log.partition()).mark.start);
  if (log.size_bytes() == 0 && first != log.log_end_offset())
    SLIP_CO_RETURN_IF_ERROR(log.TruncateFullyAndStartAt(first));
  if (batches.size() < kUncachedBytesMin)
    co_return co_await log.AppendAsFollower(*queue_, AsBytes(batches), WriteHint::kCached);
  co_return co_await log.AppendAsFollower(*queue_, ShiftFor(log.append_position(), batches), WriteHint::kBulk);
}

void RestoredLogs::AwaitWrites(int left_max) {
  const WaitTimer writing(WaitClockOf(WaitCause::kDisk));
  for (; writes_under_way_ > left_max; context_.run_one()) context_.restart();
}

absl::Status RestoredLogs::StartWrites() {
  AwaitWrites(0);  // a log takes one append at a time
  SLIP_RETURN_IF_ERROR(written_);
  if (bytes_since_checkpoint_ >= kBytesPerCheckpoint) {
    bytes_since_checkpoint_ = 0;
    std::vector<LogOffsets> offsets;
    for (const auto& [name, each] : logs_) offsets.push_back(OffsetsOf(*each.log));
    SLIP_RETURN_IF_ERROR(directory_->WriteCheckpoints(offsets));
  }

  bytes_since_checkpoint_ += std::exchange(gathered_bytes_, 0);
  for (auto& [name, restored] : logs_) {
    if (restored.gathered.empty()) continue;
    AwaitWrites(kWritesAtOnceMax - 1);
    ++writes_under_way_;
    asio::co_spawn(context_, Write(*restored.log, std::exchange(restored.gathered, {})),
                   [this, log = restored.log](const std::exception_ptr& thrown, const absl::Status& status) {
                     --writes_under_way_;
                     if (thrown) std::rethrow_exception(thrown);
                     if (!status.ok()) written_.Update(Annotate(status, log->partition().ToString()));
                   });
  }
  return absl::OkStatus();
}

absl::Status RestoredLogs::WriteAll() {
  SLIP_RETURN_IF_ERROR(StartWrites());
  AwaitWrites(0);
  return written_;
}

void RestoredLogs::BreakOff() {
  WriteAll().IgnoreError();
  directory_->Close().IgnoreError();
}

absl::StatusOr<AuditReport> RestoredLogs::Finish(OffsetsByGroup groups, const std::map<TopicPartition, Offset>& ends) {
  SLIP_RETURN_IF_ERROR(WriteAll());
  std::map<TopicPartition, ExpectedLog> expected;
  for (const auto& [name, restored] : logs_) {
    PartitionLog& log = *restored.log;
    const Offset start = plan_.partitions.at(name).mark.start;
    if (log.size_bytes() == 0 && start != log.log_end_offset())
      SLIP_RETURN_IF_ERROR(log.TruncateFullyAndStartAt(start));
    log.MarkBegun();
    log.UpdateHighWatermark(log.log_end_offset());
    SLIP_RETURN_IF_ERROR(log.MaybeIncrementLogStartOffset(start));
    expected[name] = {{start, ends.at(name)}, log.size_bytes()};
  }
  source_.groups = std::move(groups);
  SLIP_RETURN_IF_ERROR(WriteFilesOfLead());
  SLIP_RETURN_IF_ERROR(WriteRetentionScript(io_, directory_->path(), source_));
  SLIP_RETURN_IF_ERROR(WriteSourceDescription(io_, directory_->path(), source_));
  SLIP_RETURN_IF_ERROR(directory_->Close());
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<DirectoryLock> lock, DirectoryLock::Acquire(io_, directory_->path()));
  AuditReport report = Judge(ReadLogDirFacts(io_, directory_->path(), source_, expected));
  for (const AuditItem& item : report.items())
    if (item.fails && item.kind == ItemKind::kPartition)
      SLIP_RETURN_IF_ERROR(unfinished_.SetHole({item.name, item.partition}, true));
  if (report.holds()) SLIP_RETURN_IF_ERROR(unfinished_.Finish());
  return report;
}

absl::Status RestoredLogs::WriteFilesOfLead() {
  const std::filesystem::path& log_dir = directory_->path();
  TopicSettingsById settings;
  for (const auto& [name, topic] : source_.topics) settings[topic.id] = {name, SettingsToBeginWith(topic)};
  SLIP_RETURN_IF_ERROR(WriteTopicSettings(io_, log_dir, settings));
  if (source_.groups.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<GroupOffsets> stored, GroupOffsets::Open(io_, log_dir));
  for (const auto& [group, offsets] : source_.groups) {
    GroupOffsets::OfGroup of_group;
    for (const auto& [partition, committed] : offsets)
      of_group[partition] = {.offset = committed.offset, .leader_epoch = {}, .metadata = committed.metadata};
    // As if it had members until `lead` starts: offsets.retention.minutes then count from there, not from the restore.
    SLIP_RETURN_IF_ERROR(stored->Commit(group, of_group, /*has_members=*/true));
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                        io_.Open(log_dir / GroupOffsets::kFile, OpenMode::kReadWrite));
  return file->Sync();
}

}  // namespace slipstream
