#include "tools/link/records/record_path.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "fetcher/lane/copied_records.h"
#include "fetcher/reading/fetched_batches.h"
#include "log/base/status.h"
#include "log/record/record_batch.h"
#include "tools/mirror/source_consumer.h"

namespace slipstream {
namespace {

// Followers that take less than a quarter of the buffer in this time read from the disk.
constexpr std::chrono::milliseconds kFollowersWait{1'000};

}  // namespace

RecordPath::RecordPath(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source,
                       const CopyLeadership& leadership, LinkedPartitions& partitions, LinkedLogWriter writer,
                       TombstoneWatch& tombstones, const std::function<void(const FollowNotice&)>& notice,
                       std::function<void()> on_metadata_needed)
    : tasks_(tasks),
      config_(config),
      leadership_(leadership),
      partitions_(partitions),
      writer_(writer),
      tombstones_(tombstones),
      notice_(notice),
      on_metadata_needed_(std::move(on_metadata_needed)),
      consumer_(tasks.io(), SourceConsumerOf(config, ReadMode::kExactBatches), source, *this),
      room_pause_(tasks_),
      in_memory_(std::make_shared<HeldBytes>(tasks.io())) {
  tasks_.CloseOnCancel(consumer_);
  tasks_.OnCancel([this] { in_memory_->released.NotifyAll(); });
}

void RecordPath::OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) {
  LinkedPartition& partition = *static_cast<LinkedPartition*>(cursor.owner);
  partition.copy.fetch_refusal = absl::OkStatus();
  partition.NoteSourceEnd(data.high_watermark);
  if (data.log_start_offset >= Offset{0}) partition.copy.source_start = data.log_start_offset;
  const absl::Status taken = TakeBatches(partition, data.records.bytes, memory.frame);
  if (!taken.ok())
    partitions_.Stop(partition, absl::IsFailedPrecondition(taken) ? MirrorState::kDiverged : MirrorState::kFailed,
                     taken);
}

void RecordPath::OnEvent(Cursor& cursor, const ReadEvent& event) {
  LinkedPartition& partition = *static_cast<LinkedPartition*>(cursor.owner);
  switch (event.kind) {
    case ReadEvent::Kind::kInterrupted:
      if (absl::IsUnimplemented(event.why)) return partitions_.Stop(partition, MirrorState::kFailed, event.why);
      if (event.is_throttled) partition.heard_at = std::chrono::system_clock::now();
      partition.copy.fetch_refusal = event.why;
      partition.copy.ForgetSourceEnd();
      if (!cursor.is_fetched()) partition.SearchAgain(event.why);
      return;
    case ReadEvent::Kind::kRefused: return partitions_.Stop(partition, MirrorState::kFailed, event.why);
    case ReadEvent::Kind::kDiverged:
      return partitions_.Stop(
          partition, MirrorState::kDiverged,
          partitions_.AdviseNewCopy(partition.copy.target.topic,
                                    absl::FailedPreconditionError(
                                        absl::StrCat("the source lost records that were copied already, from offset ",
                                                     event.diverging.end_offset.value, " on"))));
    case ReadEvent::Kind::kOutOfRange:
    case ReadEvent::Kind::kUnverified: partition.SearchAgain(event.why); return OnMetadataNeeded();
  }
}

void RecordPath::OnHeldBack(const std::string& line) {
  notice_({.kind = NoticeKind::kLeader, .severity = NoticeSeverity::kWarning, .text = line});
}

absl::Status RecordPath::TakeBatches(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame) {
  Cursor& cursor = partition.copy.cursor;
  const Offset end = std::max(cursor.offset(), partition.copy.copied_to);  // of the log, with what is queued
  BatchWalker walker(batches);
  while (cursor.is_fetched() && walker.Next()) {
    const RecordBatchView batch = walker.batch();
    std::optional<LastBatch>& last = partition.last_batch;
    if (last && !Continues(*last, batch) && !IsRebuilt(*last, batch))
      return partitions_.AdviseNewCopy(
          partition.copy.target.topic,
          absl::FailedPreconditionError(absl::StrCat("the source has other records than the target from offset ",
                                                     last->batch.base_offset.value, " on")));
    const bool is_compared = last.has_value();
    if (last && batch.next_offset() >= last->log_end) last = std::nullopt;
    if (batch.next_offset() <= end) {
      cursor.Advance(std::max(cursor.offset(), batch.next_offset()), batch.partition_leader_epoch());
    } else if (batch.base_offset() >= end || partition.is_empty) {
      Queue(partition, batches.subspan(walker.position().value), frame);
      break;
    } else if (is_compared) {
      SLIP_ASSIGN_OR_RETURN(std::vector<std::byte> rest, CutBatch(batch, end));
      const auto memory = std::make_shared<std::vector<std::byte>>(std::move(rest));
      Queue(partition, *memory, memory);
    } else {
      partition.SearchAgain(
          absl::UnavailableError("a batch of the source overlaps offsets that are already in the target"));
    }
  }
  return CheckFetched(batches, walker);
}

// Stops before anything that is no whole batch. The next response begins with that.
void RecordPath::Queue(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame) {
  Cursor& cursor = partition.copy.cursor;
  LinkedPartition::Received received{.next_offset = std::max(cursor.offset(), partition.copy.copied_to)};
  BatchWalker walker(batches);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    received.has_holes = received.has_holes || ShowsRemovedRecords(batch, received.next_offset);
    received.next_offset = batch.next_offset();
    received.records += static_cast<uint64_t>(batch.record_count());
    received.last_timestamp = batch.max_timestamp();
    cursor.Advance(batch.next_offset(), batch.partition_leader_epoch());
  }
  received.batches = {const_cast<std::byte*>(batches.data()), walker.valid_bytes()};  // the memory is ours
  received.frame = HeldResponse::Hold(in_memory_, frame, received.batches.size());
  partition.is_empty = false;
  partition.bytes_to_append += received.batches.size();
  partition.received.push_back(std::move(received));
  StartAppending(partition);
}

void RecordPath::StartAppending(LinkedPartition& partition) {
  if (!std::exchange(partition.is_appending, true)) tasks_.Spawn(AppendReceived(partition));
}

std::optional<FilePosition> RecordPath::PlaceOfRecords(const Cursor& cursor) {
  const auto& partition = *static_cast<const LinkedPartition*>(cursor.owner);
  const HostedPartition* const hosted = leadership_.Led(partition.copy.target);
  if (hosted == nullptr) return std::nullopt;
  return hosted->log.append_position() + partition.bytes_to_append;
}

asio::awaitable<void> RecordPath::WaitForRoom(size_t /*bytes*/) {
  if (!slow_->empty()) *slow_ = followers_.At(std::chrono::steady_clock::now());
  while (!tasks_.cancelled() && in_memory_->count >= config_.limits.buffer_bytes) {
    if (!std::exchange(is_freeing_room_, true)) tasks_.Spawn(FreeRoom());
    co_await in_memory_->released.Wait();
  }
}

// The copying goes no faster than followers that are about as fast: else they would read all records from the disk.
// Those that are down or slow do not hold it up.
asio::awaitable<void> RecordPath::FreeRoom() {
  while (!tasks_.cancelled() && in_memory_->count >= config_.limits.buffer_bytes) {
    const int64_t released = in_memory_->released_bytes;
    for (auto left = kFollowersWait; left.count() > 0 && !tasks_.cancelled(); left -= SlowFollowers::kLookEvery) {
      co_await room_pause_.For(SlowFollowers::kLookEvery);
      if (!tasks_.cancelled()) LookForSlowFollowers();
    }
    if (tasks_.cancelled() || in_memory_->released_bytes - released > config_.limits.buffer_bytes / 4) continue;
    for (const auto& [name, partition] : partitions_.all())
      if (HostedPartition* const hosted = leadership_.Led(partition->copy.target)) hosted->recent.Clear();
  }
  is_freeing_room_ = false;
}

void RecordPath::LookForSlowFollowers() {
  std::map<BrokerId, bool> lags;
  std::vector<HostedPartition*> busy;
  for (const auto& [name, partition] : partitions_.all()) {
    HostedPartition* const hosted = leadership_.Led(partition->copy.target);
    if (hosted == nullptr || (hosted->recent.empty() && partition->copy.lag() == 0)) continue;
    busy.push_back(hosted);
    for (const auto& [follower, end] : hosted->replicas.LogEnds())
      if (hosted->is_alive(follower)) lags[follower] |= end < hosted->log.log_end_offset();
  }
  const auto now = std::chrono::steady_clock::now();
  followers_.Look(lags, now);
  *slow_ = followers_.At(now);
  for (HostedPartition* const hosted : busy) hosted->recent.ForgetBelow(hosted->LowestAwaited());
}

bool RecordPath::HasDeletedRecords(const LinkedPartition& partition) const {
  if (partition.copy.source_start <= Offset{0}) return false;  // spares the search for its log
  const bool is_copy = partition.copy.state() == MirrorState::kRunning && !partition.last_batch;
  const HostedPartition* const hosted = is_copy ? leadership_.Led(partition.copy.target) : nullptr;
  return hosted != nullptr &&
         std::min(partition.copy.source_start, hosted->log.high_watermark()) > hosted->log.log_start_offset();
}

asio::awaitable<void> RecordPath::AppendReceived(LinkedPartition& partition) {
  while (!tasks_.cancelled() && (!partition.received.empty() || HasDeletedRecords(partition))) {
    absl::Status changed;
    if (partition.received.empty()) {
      HostedPartition& hosted = *leadership_.Led(partition.copy.target);
      const PartitionUse use(hosted.users);
      changed = co_await writer_.RaiseLogStart(hosted, partition.copy.source_start);
    } else {
      LinkedPartition::Received next = std::move(partition.received.front());
      partition.received.pop_front();
      const size_t bytes = next.batches.size();
      changed = co_await AppendNext(partition, std::move(next));
      partition.bytes_to_append -= std::min<uint64_t>(partition.bytes_to_append, bytes);
    }
    if (changed.ok()) continue;
    // A full disk: it goes on once there is room.
    if (absl::IsAborted(changed) || absl::IsResourceExhausted(changed))
      partition.SearchAgain(changed);
    else
      partitions_.Stop(partition, MirrorState::kFailed, changed);
  }
  partition.is_appending = false;
}

asio::awaitable<absl::Status> RecordPath::AppendNext(LinkedPartition& partition, LinkedPartition::Received next) {
  HostedPartition* const hosted = leadership_.Led(partition.copy.target);
  if (hosted == nullptr || hosted->log.topic_id() != partition.copy.target_topic_id)
    co_return absl::AbortedError("this broker does not lead the partition now");
  const PartitionUse use(hosted->users);
  partition.has_changed = true;
  hosted->slow_followers = slow_;
  if (next.has_holes) {
    tombstones_.OnHole(partition.copy.source, ProducerOpenAtHole(hosted->log, next.batches));
    co_await tombstones_.AwaitMark(partition.copy.source);
    if (tasks_.cancelled() || leadership_.Led(partition.copy.target) != hosted)
      co_return absl::AbortedError("this broker does not lead the partition now");
  }
  const bool has_backlog =
      partition.copy.source_end > next.next_offset || 2 * in_memory_->count >= config_.limits.buffer_bytes;
  const WaitTimer writing(has_backlog ? disk_clock_ : nullptr);
  SLIP_CO_RETURN_IF_ERROR(
      co_await writer_.Append(*hosted, partition.copy.source_start, next.batches, next.frame->memory(), next.frame));
  partition.copy.copied_to = next.next_offset;
  partition.copy.NoteCopied(next.batches.size(), next.records, next.last_timestamp);
  if (!partition.copy.needs_help() && partition.copy.IsNewsToUser(absl::OkStatus()))
    notice_({.kind = NoticeKind::kPartition,
             .text = absl::StrCat(partition.copy.source.ToString(), " is mirrored again"),
             .partitions = {partition.copy.source},
             .ends_trouble = true});
  co_return absl::OkStatus();
}

}  // namespace slipstream
