#include "tools/mirror/position/uncopied_records.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "fetcher/client/aborted_batches.h"
#include "fetcher/reading/same_topic.h"
#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/dir/checkpoint_text.h"
#include "log/dir/directory_lock.h"
#include "log/dir/meta_properties.h"
#include "log/log_offsets.h"

namespace slipstream {
namespace {

constexpr char kRenamedTopicsFile[] = "renamed-topics";  // in each log dir; an entry is a topic and its other name
constexpr char kUnprovenDirectory[] = "unproven";

absl::StatusOr<OtherTopicNames> ReadOtherNames(FileIo& io, const std::filesystem::path& log_dir) {
  OtherTopicNames names;
  SLIP_RETURN_IF_ERROR(ReadCheckpointText(io, log_dir / kRenamedTopicsFile, 2, [&](CheckpointFields fields) {
    names[std::string(fields[0])] = std::string(fields[1]);
    return absl::OkStatus();
  }));
  return names;
}

bool IsEmptyLog(const PartitionLog& log) { return log.log_end_offset() == log.local_log_start_offset(); }

// Returns true if the log has this batch. REQUIRES: the batch ends at or below the log end.
absl::StatusOr<bool> HasBatch(PartitionLog& log, const RecordBatchView& batch) {
  // The log may start within its first batch.
  const Offset at = std::max(batch.base_offset(), log.local_log_start_offset());
  if (at >= batch.next_offset()) return false;
  SLIP_ASSIGN_OR_RETURN(const LogSlice slice, log.Read(at, log.log_end_offset(), 1));
  std::array<std::byte, kBatchHeaderBytes> header{};
  if (slice.file == nullptr) return false;
  SLIP_ASSIGN_OR_RETURN(const size_t read, slice.file->ReadAt(header, slice.position));
  const RecordBatchView stored(header);
  return read == header.size() && stored.base_offset() == batch.base_offset() &&
         stored.next_offset() == batch.next_offset() && stored.crc() == batch.crc();
}

// Stores one range in one log.
class RangeWriter {
 public:
  RangeWriter(LogManager& logs, PartitionLog& log, IoQueue& queue, const UncopiedRange& range)
      : logs_(logs), log_(log), queue_(queue), range_(range) {
    for (const LostCommit& lost : range.lost_commits) first_offsets_[lost.producer_id] = lost.first_offset;
  }

  // Returns the number of records; nullopt: the log has others at these offsets, so they belong elsewhere.
  asio::awaitable<absl::StatusOr<std::optional<int64_t>>> Write(PartitionReader& reader) {
    FetchExchange exchange;
    const Offset first = range_.lost_commits.empty() ? range_.start : range_.lost_commits.front().first_offset;
    for (Offset at = first; at < range_.end;) {
      const absl::StatusOr<const PartitionData*> data =
          co_await reader.Read(range_.partition, at, exchange, kReadBytes);
      if (!data.ok()) co_return data.status();
      const Offset before = at;
      const absl::StatusOr<std::optional<ByteSpan>> added = Choose(**data, at);
      if (!added.ok()) co_return NotStored(added.status());
      if (!*added) co_return std::nullopt;
      if (!(*added)->empty()) {
        const absl::Status appended = co_await log_.AppendAsFollower(queue_, **added, WriteHint::kUncached);
        if (!appended.ok()) co_return NotStored(appended);
      }
      if (at > before) continue;
      if ((*data)->last_stable_offset >= Offset{0} && (*data)->last_stable_offset < range_.end)
        co_return absl::UnavailableError(absl::StrCat("a transaction is still open in ", range_.partition.ToString(),
                                                      ", after the last copied record"));
      break;  // the rest has been compacted away
    }
    const absl::Status durable = co_await Finish();
    if (!durable.ok()) co_return NotStored(durable);
    co_return records_;
  }

 private:
  absl::Status NotStored(const absl::Status& why) const {
    return Restate(why, absl::StatusCode::kFailedPrecondition,
                   absl::StrCat("cannot write to ", log_.directory().native(), ": ", why.message()));
  }

  bool IsInRange(const RecordBatchView& batch) const {
    if (range_.unproven_to >= Offset{0} && batch.base_offset() >= range_.unproven_to) return batch.is_control();
    if (batch.next_offset() > range_.start) return true;
    const auto first = first_offsets_.find(batch.producer_id());
    return batch.is_transactional() && first != first_offsets_.end() && batch.next_offset() > first->second;
  }

  // Returns the batches of a response that are still to be appended; nullopt: the log has others in their place.
  absl::StatusOr<std::optional<ByteSpan>> Choose(const PartitionData& data, Offset& at) {
    AbortedBatches aborted(data);
    chosen_.clear();
    Offset log_end = log_.log_end_offset();
    BatchWalker walker(data.records.bytes);
    while (at < range_.end && walker.Next()) {
      const RecordBatchView batch = walker.batch();
      const bool is_copied = !aborted.Contains(batch) && !batch.is_control();
      if (batch.next_offset() <= at) continue;
      if (!IsInRange(batch)) {
        at = batch.next_offset();
        continue;
      }
      if (IsEmptyLog(log_) && chosen_.empty()) {
        SLIP_RETURN_IF_ERROR(StartAt(batch.base_offset()));
        log_end = batch.base_offset();
      }
      if (batch.next_offset() <= log_end) {
        SLIP_ASSIGN_OR_RETURN(const bool has_it, HasBatch(log_, batch));
        if (!has_it) return std::nullopt;
      } else if (batch.base_offset() < log_end) {
        return std::nullopt;
      } else {
        const bool is_first = log_.local_log_start_offset() == batch.base_offset();
        // Part of it was copied. Only a log start offset can tell that.
        if (batch.base_offset() < range_.start && !is_first && first_offsets_.empty()) return std::nullopt;
        const ByteSpan bytes = batch.bytes();
        chosen_.insert(chosen_.end(), bytes.begin(), bytes.end());
        log_end = batch.next_offset();
      }
      if (is_copied)
        records_ += std::min<int64_t>(batch.record_count(), batch.next_offset() - std::max(batch.base_offset(), at));
      at = batch.next_offset();
    }
    SLIP_RETURN_IF_ERROR(walker.status());
    return ByteSpan(chosen_);
  }

  absl::Status StartAt(Offset offset) {
    if (log_.log_end_offset() == offset) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(logs_.WriteCheckpoints({OffsetsForStartAnew(log_, offset)}));
    return log_.TruncateFullyAndStartAt(offset);
  }

  asio::awaitable<absl::Status> Finish() {
    log_.UpdateHighWatermark(log_.log_end_offset());
    const absl::StatusOr<LogSlice> first = log_.Read(log_.local_log_start_offset(), log_.log_end_offset(), 1);
    if (!first.ok()) co_return first.status();
    std::array<std::byte, kBatchHeaderBytes> header{};
    if (first->file != nullptr) {
      const absl::StatusOr<size_t> read = first->file->ReadAt(header, first->position);
      if (!read.ok()) co_return read.status();
      const RecordBatchView batch(header);
      if (batch.base_offset() < range_.start && range_.start < batch.next_offset())
        SLIP_CO_RETURN_IF_ERROR(log_.MaybeIncrementLogStartOffset(range_.start));
    }
    SLIP_CO_RETURN_IF_ERROR(co_await log_.Flush(queue_));
    co_return logs_.WriteCheckpoints({OffsetsOf(log_)});
  }

  LogManager& logs_;
  PartitionLog& log_;
  IoQueue& queue_;
  const UncopiedRange& range_;
  std::map<int64_t, Offset> first_offsets_;  // of the lost commits, by producer
  std::vector<std::byte> chosen_;
  int64_t records_ = 0;
};

}  // namespace

absl::StatusOr<OtherTopicNames> ReadTopicNamesIn(const std::string& cluster_id, const std::filesystem::path& log_dir) {
  SLIP_ASSIGN_OR_RETURN(OtherTopicNames names, ReadOtherNames(SystemFileIo(), log_dir));
  if (names.empty()) return names;
  SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> properties, ReadMetaProperties(SystemFileIo(), log_dir));
  if (properties && properties->cluster_id == cluster_id) names.clear();
  return names;
}

absl::StatusOr<std::optional<std::string>> ReadClusterOfSavedRecords(const std::filesystem::path& log_dir) {
  if (!SystemFileIo().Exists(log_dir / kRenamedTopicsFile)) return std::nullopt;
  SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> properties, ReadMetaProperties(SystemFileIo(), log_dir));
  if (!properties) return std::nullopt;
  return properties->cluster_id;
}

asio::awaitable<absl::StatusOr<KeptRecords>> UncopiedRecords::Keep(PartitionReader& reader, UncopiedRange range) {
  ++callers_;
  co_await turn_.Take();
  const TurnRelease release(turn_);
  absl::StatusOr<KeptRecords> kept = co_await KeepInOrder(reader, range);
  if (--callers_ > 0) co_return kept;
  const absl::Status closed = CloseAll();
  if (kept.ok() && !closed.ok()) co_return Restate(closed, absl::StatusCode::kFailedPrecondition);
  co_return kept;
}

asio::awaitable<absl::StatusOr<KeptRecords>> UncopiedRecords::KeepInOrder(PartitionReader& reader,
                                                                          const UncopiedRange& range) {
  const std::string name = range.cluster_id.empty() ? "cluster" : range.cluster_id;  // old brokers name none
  const std::filesystem::path parent = range.unproven_to >= Offset{0} ? directory_ / kUnprovenDirectory : directory_;
  // A topic that was created again has other records at the same offsets, and gets a log dir of its own.
  for (int number = 1;; ++number) {
    const std::filesystem::path log_dir = parent / (number == 1 ? name : absl::StrCat(name, "-", number));
    const absl::StatusOr<LogManager*> logs = Open(log_dir, range.cluster_id);
    if (!logs.ok() && DirectoryLock::IsHeld(io_, log_dir))
      co_return Restate(logs.status(), absl::StatusCode::kUnavailable);
    if (!logs.ok()) co_return Restate(logs.status(), absl::StatusCode::kFailedPrecondition);
    if (const PartitionLog* const there = (*logs)->Find(range.partition);
        there != nullptr && there->topic_id() && AreDifferentTopics(*there->topic_id(), range.topic_id))
      continue;
    if (const absl::Status noted = NoteOtherName(log_dir, range); !noted.ok())
      co_return Restate(noted, absl::StatusCode::kFailedPrecondition);
    const absl::StatusOr<PartitionLog*> log = (*logs)->GetOrCreate(range.partition, range.topic_id);
    if (!log.ok()) co_return Restate(log.status(), absl::StatusCode::kFailedPrecondition);
    RangeWriter writer(**logs, **log, queue_, range);
    SLIP_CO_ASSIGN_OR_RETURN(const std::optional<int64_t> records, co_await writer.Write(reader));
    if (records) co_return KeptRecords{log_dir, *records};
  }
}

absl::StatusOr<LogManager*> UncopiedRecords::Open(const std::filesystem::path& log_dir, const std::string& cluster_id) {
  std::unique_ptr<LogManager>& logs = open_[log_dir];
  if (logs != nullptr) return logs.get();
  LogManagerConfig config;
  config.log_dirs = {log_dir};
  config.cluster_id = cluster_id;
  SLIP_ASSIGN_OR_RETURN(logs, LogManager::Open(io_, config));
  return logs.get();
}

absl::Status UncopiedRecords::NoteOtherName(const std::filesystem::path& log_dir, const UncopiedRange& range) {
  if (!other_names_.contains(log_dir)) {
    SLIP_ASSIGN_OR_RETURN(OtherTopicNames stored, ReadOtherNames(io_, log_dir));
    other_names_[log_dir] = std::move(stored);
  }
  OtherTopicNames& names = other_names_[log_dir];
  const std::string& topic = range.partition.topic;
  const auto noted = names.find(topic);
  if (noted != names.end() && noted->second == range.other_name) return absl::OkStatus();
  names[topic] = range.other_name;
  std::vector<std::string> entries;
  entries.reserve(names.size());
  for (const auto& [name, other] : names) entries.push_back(absl::StrCat(name, " ", other));
  const absl::Status written = WriteCheckpointText(io_, log_dir / kRenamedTopicsFile, entries);
  if (!written.ok()) other_names_.erase(log_dir);
  return written;
}

absl::Status UncopiedRecords::CloseAll() {
  absl::Status closed;
  for (const auto& [log_dir, logs] : open_)
    if (logs != nullptr) closed.Update(logs->Close());
  open_.clear();
  other_names_.clear();
  return closed;
}

}  // namespace slipstream
