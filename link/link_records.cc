// The path of the records through a Link: from a fetch response to the log that this broker leads.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fetcher/client/fetched_batches.h"
#include "fetcher/lane/copied_records.h"
#include "link/link.h"
#include "log/record_batch.h"
#include "log/status.h"
#include "mirror/advice.h"

namespace slipstream {
namespace {

// Followers that take less than a quarter of the buffer in this time read from the disk.
constexpr std::chrono::milliseconds kFollowersWait{1'000};

}  // namespace

void Link::OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) {
  LinkedPartition& partition = *static_cast<LinkedPartition*>(cursor.owner);
  partition.copy.fetch_refusal = absl::OkStatus();
  partition.NoteSourceEnd(data.high_watermark);
  if (data.log_start_offset >= Offset{0}) partition.source_start = data.log_start_offset;
  const absl::Status taken = TakeBatches(partition, data.records.bytes, memory.frame);
  if (!taken.ok())
    StopPartition(partition, absl::IsFailedPrecondition(taken) ? MirrorState::kDiverged : MirrorState::kFailed, taken);
}

void Link::OnEvent(Cursor& cursor, const ReadEvent& event) {
  LinkedPartition& partition = *static_cast<LinkedPartition*>(cursor.owner);
  switch (event.kind) {
    case ReadEvent::Kind::kInterrupted:
      if (absl::IsUnimplemented(event.why)) return StopPartition(partition, MirrorState::kFailed, event.why);
      if (event.is_throttled) partition.heard_at = std::chrono::system_clock::now();
      partition.copy.fetch_refusal = event.why;
      partition.copy.ForgetSourceEnd();
      if (!cursor.is_fetched()) SearchAgain(partition, event.why);
      return;
    case ReadEvent::Kind::kRefused: return StopPartition(partition, MirrorState::kFailed, event.why);
    case ReadEvent::Kind::kDiverged:
      return StopPartition(
          partition, MirrorState::kDiverged,
          absl::FailedPreconditionError(absl::StrCat(
              "the source lost records that were copied already, from offset ", event.diverging.end_offset.value,
              " on; ", HowToCopyAgain(partition.copy.target.topic, target_->metadata()))));
    case ReadEvent::Kind::kOutOfRange:
    case ReadEvent::Kind::kUnverified: SearchAgain(partition, event.why); return OnMetadataNeeded();
  }
}

void Link::OnHeldBack(const std::string& line) {
  notice_({.kind = NoticeKind::kLeader, .severity = NoticeSeverity::kWarning, .text = line});
}

absl::Status Link::TakeBatches(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame) {
  Cursor& cursor = partition.copy.cursor;
  const Offset end = std::max(cursor.offset(), partition.copy.copied_to);  // of the log, with what is queued
  BatchWalker walker(batches);
  while (cursor.is_fetched() && walker.Next()) {
    const RecordBatchView batch = walker.batch();
    std::optional<LastBatch>& last = partition.last_batch;
    if (last && !Continues(*last, batch) && !IsRebuilt(*last, partition.last_record, batch))
      return absl::FailedPreconditionError(
          absl::StrCat("the source has other records than the target from offset ", last->base_offset.value, " on; ",
                       HowToCopyAgain(partition.copy.target.topic, target_->metadata())));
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
      SearchAgain(partition, absl::UnavailableError("a batch of the source overlaps the copy"));
    }
  }
  return CheckFetched(batches, walker);
}

// Stops before anything that is no whole batch. The next response begins with that.
void Link::Queue(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame) {
  Cursor& cursor = partition.copy.cursor;
  LinkedPartition::Received received{.next_offset = std::max(cursor.offset(), partition.copy.copied_to)};
  BatchWalker walker(batches);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    received.has_holes = received.has_holes || LacksOffsets(batch, received.next_offset);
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

void Link::StartAppending(LinkedPartition& partition) {
  if (!std::exchange(partition.is_appending, true)) tasks_.Spawn(AppendReceived(partition));
}

std::optional<FilePosition> Link::PlaceOfRecords(const Cursor& cursor) {
  const auto& partition = *static_cast<const LinkedPartition*>(cursor.owner);
  const HostedPartition* const hosted = Led(partition.copy.target);
  if (hosted == nullptr) return std::nullopt;
  return hosted->log.append_position() + partition.bytes_to_append;
}

void Link::OnMetadataNeeded() {
  refresh_wanted_ = true;
  wake_.Interrupt();
}

asio::awaitable<void> Link::WaitForRoom(size_t /*bytes*/) {
  while (!stopping_ && in_memory_->count >= config_.buffer_bytes) {
    if (!std::exchange(is_freeing_room_, true)) tasks_.Spawn(FreeRoom());
    co_await in_memory_->released.Wait();
  }
}

// The copying goes no faster than followers that are about as fast: else they would read all records from the disk.
// Those that are down or slow do not hold it up.
asio::awaitable<void> Link::FreeRoom() {
  while (!stopping_ && in_memory_->count >= config_.buffer_bytes) {
    const int64_t released = in_memory_->released_bytes;
    co_await room_pause_.For(kFollowersWait);
    if (stopping_ || in_memory_->released_bytes - released > config_.buffer_bytes / 4) continue;
    for (const auto& [name, partition] : partitions_)
      if (HostedPartition* const hosted = Led(partition->copy.target)) hosted->recent.Clear();
  }
  is_freeing_room_ = false;
}

// Returns true if the log has records that the source has deleted, and is known to be a copy.
bool Link::HasDeletedRecords(const LinkedPartition& partition) const {
  const bool is_copy = partition.copy.state() == MirrorState::kRunning && !partition.last_batch;
  const HostedPartition* const hosted = is_copy ? Led(partition.copy.target) : nullptr;
  return hosted != nullptr &&
         std::min(partition.source_start, hosted->log.high_watermark()) > hosted->log.log_start_offset();
}

asio::awaitable<void> Link::AppendReceived(LinkedPartition& partition) {
  while (!stopping_ && (!partition.received.empty() || HasDeletedRecords(partition))) {
    absl::Status changed;
    if (partition.received.empty()) {
      HostedPartition& hosted = *Led(partition.copy.target);
      const PartitionUse use(hosted.users);
      changed = co_await writer_.RaiseLogStart(hosted, partition.source_start);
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
      SearchAgain(partition, changed);
    else
      StopPartition(partition, MirrorState::kFailed, changed);
  }
  partition.is_appending = false;
}

asio::awaitable<absl::Status> Link::AppendNext(LinkedPartition& partition, LinkedPartition::Received next) {
  HostedPartition* const hosted = Led(partition.copy.target);
  if (hosted == nullptr || hosted->log.topic_id() != partition.copy.target_topic_id)
    co_return absl::AbortedError("this broker does not lead the partition now");
  const PartitionUse use(hosted->users);
  partition.has_changed = true;
  if (next.has_holes) tombstones_.OnHole(partition.copy.source, ProducerOpenAtHole(hosted->log, next.batches));
  SLIP_CO_RETURN_IF_ERROR(
      co_await writer_.Append(*hosted, partition.source_start, next.batches, next.frame->memory(), next.frame));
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
