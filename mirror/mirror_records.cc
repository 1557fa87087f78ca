// The path of the records through a Mirror: from a fetch response to the target's confirmation.
#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "mirror/mirror.h"
#include "mirror/records/outgoing_records.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kRoomPause{1};
constexpr std::chrono::seconds kTransactionIsLong{10};
// A response stays in memory until the target has confirmed its last record. All of them may take this many times the
// buffer.
constexpr int64_t kHeldBuffersMax = 4;
constexpr size_t kUnderWayMax = 5;             // batches of a partition that are sent before others wait to be joined
constexpr size_t kJoinedBytesNext = 64 << 10;  // after kJoinedBytesMax was too much for the target

}  // namespace

void Mirror::OnFetched(MirroredPartition& partition, const PartitionData& data, const std::shared_ptr<void>& frame) {
  if (data.error_code != KafkaError::kNone) return OnFetchRefused(partition, data);
  if (data.diverging_epoch.end_offset.value >= 0) {
    partition.lost_from = data.diverging_epoch.end_offset;
    partition.question = OpenQuestion::kSourceLostRecords;
    return LookForPosition(partition, absl::OkStatus());
  }
  partition.fetch_refusal = absl::OkStatus();
  partition.NoteSourceEnd(data.high_watermark);
  if (!partition.goal) partition.goal = partition.source_end;
  std::shared_ptr<void> memory;
  if (const size_t bytes = data.records.bytes.size(); bytes > 0)
    memory = {HeldResponse::Hold(in_memory_, frame, bytes), frame.get()};
  partition.limits.only_with_key = partition.fetch_offset < partition.keyless_to;
  absl::StatusOr<OutgoingResponse> prepared =
      PrepareRecords(data, partition.fetch_offset, partition.last_epoch, memory, partition.limits);
  if (!prepared.ok()) return StopPartition(partition, MirrorState::kFailed, prepared.status());
  if (AwaitsNoteOfEpoch(partition, prepared->last_epoch)) return;  // and fetches them again
  partition.fetch_offset = prepared->next_offset;
  partition.last_epoch = prepared->last_epoch;
  for (OutgoingRecords& records : prepared->batches) {
    CountUnconfirmed(partition, static_cast<int64_t>(records.batch.size()));
    partition.waiting.push_back(std::move(records));
  }
  SendWaiting(partition);
  const bool waits = data.last_stable_offset >= Offset{0} && data.last_stable_offset < data.high_watermark &&
                     partition.fetch_offset >= data.last_stable_offset;
  NoteOpenTransaction(partition, waits ? data.last_stable_offset : Offset{});
  if (partition.unconfirmed.empty()) {
    partition.copied_to = partition.fetch_offset;
    partition.copied_epoch = partition.last_epoch;
  }
  if (!IsStuck(partition)) return;
  partition.reader->Withdraw(partition);
  partition.ForgetSourceEnd();
}

void Mirror::NoteOpenTransaction(MirroredPartition& partition, Offset first) {
  const auto now = std::chrono::system_clock::now();
  OpenTransaction& open = partition.open_transaction;
  if (open.first != first) open = {.first = first, .since = now};
  if (first < Offset{0} || open.is_reported || now - open.since < kTransactionIsLong) return;
  open.is_reported = true;
  notice_({.kind = NoticeKind::kPartition,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(partition.source.ToString(), ": ", partition.ReasonToWait().message()),
           .partitions = {partition.source}});
}

void Mirror::CountUnconfirmed(MirroredPartition& partition, int64_t bytes) {
  partition.unconfirmed_bytes += static_cast<size_t>(bytes);
  unconfirmed_bytes_ += bytes;
}

std::vector<OutgoingRecords> Mirror::TakeWaiting(MirroredPartition& partition) {
  for (const OutgoingRecords& records : partition.waiting)
    CountUnconfirmed(partition, -static_cast<int64_t>(records.batch.size()));
  return std::exchange(partition.waiting, {});
}

// A Produce request takes one batch of a partition, and few requests are in flight. So small batches that came while
// enough were under way are joined: else a distant target would get fewer records than the source.
void Mirror::SendWaiting(MirroredPartition& partition) {
  if (partition.waiting.empty() || partition.unconfirmed.size() >= kUnderWayMax) return;
  for (OutgoingRecords& records : JoinWaiting(TakeWaiting(partition), partition.limits.joined_bytes_max)) {
    CountUnconfirmed(partition, static_cast<int64_t>(records.batch.size()));
    partition.unconfirmed.push_back({std::move(records.source_runs), records.source_next, records.source_epoch,
                                     records.record_count, records.batch.size()});
    sender_.Send(*partition.sender, {.bytes = records.batch, .memory = std::move(records.memory)});
  }
}

void Mirror::OnFetchRefused(MirroredPartition& partition, const PartitionData& data) {
  if (data.error_code == KafkaError::kOffsetOutOfRange && !partition.unconfirmed.empty()) {
    partition.reader->Withdraw(partition);  // the source no longer has what waits for the target here
    return;
  }
  if (data.error_code == KafkaError::kOffsetOutOfRange)
    return LookForPosition(partition, absl::OutOfRangeError(absl::StrCat("the source no longer has offset ",
                                                                         partition.fetch_offset.value)));
  const std::string why = absl::StrCat("the source's leader responds ", KafkaErrorName(data.error_code));
  const bool has_moved = NeedsMetadataRefresh(data.error_code);
  if (!has_moved && !IsRetriable(data.error_code))
    return StopPartition(partition, MirrorState::kFailed, absl::FailedPreconditionError(why));
  partition.fetch_refusal = absl::UnavailableError(why);
  partition.ForgetSourceEnd();
  if (!has_moved) return;
  partition.reader->Withdraw(partition);
  WantRefresh();
}

bool Mirror::IsFull() const {
  return unconfirmed_bytes_ >= config_.buffer_bytes || in_memory_->count >= kHeldBuffersMax * config_.buffer_bytes;
}

asio::awaitable<void> Mirror::WaitForRoom() {
  while (!stopping_ && IsFull()) co_await in_memory_->released.Wait();
}

bool Mirror::IsStuck(const MirroredPartition& partition) {
  return !partition.unconfirmed.empty() && !BatchSender::LastFailure(*partition.sender).ok();
}

asio::awaitable<void> Mirror::FreeRoom() {
  while (!stopping_) {
    co_await room_pause_.For(kRoomPause);
    if (!IsFull()) continue;
    for (const auto& [name, partition] : partitions_)
      if (IsStuck(*partition)) LookForPosition(*partition, BatchSender::LastFailure(*partition->sender));
  }
}

void Mirror::OnSent(BatchSender::Partition& sender, OutgoingBatch batch, Offset base_offset) {
  MirroredPartition& partition = *static_cast<MirroredPartition*>(BatchSender::Owner(sender));
  if (base_offset.value >= 0 && base_offset != partition.target_end)
    return LookForPosition(partition,
                           absl::AbortedError(absl::StrCat("the target appended a batch at offset ", base_offset.value,
                                                           " instead of ", partition.target_end.value)));
  const MirroredPartition::Unconfirmed sent = std::move(partition.unconfirmed.front());
  partition.unconfirmed.pop_front();
  Offset target = partition.target_end;
  for (const SourceRun& run : sent.source_runs) {
    partition.offsets.Add({run.first, target, run.count});
    target = target + run.count;
  }
  CountUnconfirmed(partition, -static_cast<int64_t>(sent.bytes));
  SendWaiting(partition);
  partition.target_end = partition.target_end + sent.records;
  const bool has_all = partition.unconfirmed.empty();
  partition.copied_to = has_all ? partition.fetch_offset : sent.source_next;
  partition.copied_epoch = has_all ? partition.last_epoch : sent.source_epoch;
  partition.NoteCopied(sent.bytes, static_cast<uint64_t>(sent.records), RecordBatchView(batch.bytes).max_timestamp());
  in_memory_->released.NotifyAll();
  if (partition.reader == nullptr && partition.MayBeFetched()) WantRefresh();  // it was stuck
  if (partition.reported_trouble.ok()) return;
  partition.reported_trouble = absl::OkStatus();
  notice_({.kind = NoticeKind::kPartition,
           .text = absl::StrCat(partition.source.ToString(), " is mirrored again"),
           .partitions = {partition.source},
           .ends_trouble = true});
}

void Mirror::OnRefused(BatchSender::Partition& sender, KafkaError error, const std::string& why) {
  MirroredPartition& partition = *static_cast<MirroredPartition*>(BatchSender::Owner(sender));
  const std::string text = absl::StrCat("the target responds ", KafkaErrorName(error), why.empty() ? "" : ": ", why);
  switch (error) {
    // A request of an earlier mirror arrived late, or two mirrors write to the partition.
    case KafkaError::kOutOfOrderSequenceNumber: return LookForPosition(partition, absl::AbortedError(text));
    case KafkaError::kInvalidProducerEpoch:
      LookForPosition(partition, absl::AbortedError(text));
      partition.note = std::nullopt;  // the other mirror has written a newer one
      notes_are_read_ = false;
      return;
    case KafkaError::kUnknownProducerId:  // from brokers before Kafka 2.5, once its records have expired
      partition.must_jump = true;
      return LookForPosition(partition, absl::AbortedError(text));
    case KafkaError::kMessageTooLarge:
    case KafkaError::kRecordListTooLarge:
      // The source's own batches may be smaller than those that were made of them.
      if (const size_t refused = partition.unconfirmed.empty() ? 0 : partition.unconfirmed.front().bytes;
          refused <= partition.limits.joined_bytes_max && partition.limits.joined_bytes_max > 0) {
        partition.limits.joined_bytes_max = refused > kJoinedBytesNext ? kJoinedBytesNext : 0;
        return LookForPosition(partition, absl::ResourceExhaustedError(text));
      }
      partition.limits.joined_bytes_max = kJoinedBytesMax;
      return StopPartition(
          partition, MirrorState::kFailed,
          absl::ResourceExhaustedError(absl::StrCat(
              text, "; raise ", error == KafkaError::kRecordListTooLarge ? "segment.bytes" : "max.message.bytes",
              " of topic ", partition.target.topic, " there")));
    case KafkaError::kInvalidRecord:
      if (!absl::StrContains(absl::AsciiStrToLower(why), "compacted topic") ||
          partition.fetch_offset <= partition.keyless_to)
        break;
      partition.keyless_to = partition.fetch_offset;
      if (!std::exchange(partition.reported_keyless, true))
        notice_({.kind = NoticeKind::kPartition,
                 .severity = NoticeSeverity::kWarning,
                 .text = absl::StrCat(partition.source.ToString(), ": ", text,
                                      "; records without a key are left out, because ",
                                      "the cleaner of a compacted topic removes them"),
                 .partitions = {partition.source}});
      return LookForPosition(partition, absl::AbortedError(text));
    case KafkaError::kInvalidTimestamp:
      return StopPartition(
          partition, MirrorState::kFailed,
          absl::FailedPreconditionError(
              absl::StrCat(text, "; raise message.timestamp.before.max.ms and message.timestamp.after.max.ms of topic ",
                           partition.target.topic, " there")));
    default:
      // The target may have the batch, and have forgotten who wrote it: see section 3 of the README.
      if (IsRetriable(error)) return LookForPosition(partition, absl::UnavailableError(text));
  }
  StopPartition(partition, MirrorState::kFailed, absl::FailedPreconditionError(text));
}

}  // namespace slipstream
