#include "mirror/records/record_pump.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "log/check.h"
#include "log/machine_limits.h"
#include "mirror/records/source_consumer.h"
#include "session/wire/error_status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kRoomPause{1};
constexpr std::chrono::milliseconds kLookForDrained{5};
constexpr std::chrono::milliseconds kLastBatchesMax{
    2'500};  // with the last notes, less than a group waits for a member
// For a leader to wait for its followers. Its other partitions wait meanwhile, since a request has some of each.
constexpr std::chrono::milliseconds kFollowersTimeout{5'000};
// A response stays in memory until the target has confirmed its last record. All of them may take this many times the
// buffer.
constexpr int64_t kHeldBuffersMax = 4;
constexpr size_t kJoinedBytesLast = 64 << 10;  // if the target refuses even that, nothing is joined
constexpr size_t kAroundBatchBytes = 1 << 10;  // in a request: headers, the client's id and the topic's name

size_t JoinThreadsOf(const MirrorConfig& config) {
  const size_t spare_cores = std::max<size_t>(UsableCores(), 2) - 1;
  return std::min(config.limits.join_threads_max, spare_cores);
}

ConsumerConfig PumpConsumerOf(asio::io_context& io, const MirrorConfig& config, const RecordPump::Clusters& clusters) {
  ConsumerConfig consumer = SourceConsumerOf(config, ReadMode::kCommittedRecords);
  consumer.shared_rate = clusters.rate;
  consumer.is_fixed_source = clusters.fixed_source != nullptr;
  if (FixedSource* const fixed_source = clusters.fixed_source)
    consumer.connect = [fixed_source, &io](BrokerId) { return fixed_source->Connect(io); };
  return consumer;
}

BatchSenderConfig SenderConfig(const MirrorConfig& config) {
  return {.max_request_size = std::min(config.limits.produce_bytes, kProduceBytesMax),
          .request_timeout = std::min(config.target.client.request_timeout, kFollowersTimeout),
          .keeps_timestamps = true,
          .owner_finds_position = true,
          .connections_per_broker = 2,
          .adapts_to_link = true};
}

}  // namespace

RecordPump::RecordPump(asio::io_context& io, const MirrorConfig& config, const Clusters& clusters,
                       const MirrorNotices& notice, Owner& owner)
    : buffer_bytes_(config.limits.buffer_bytes),
      target_(clusters.target),
      notice_(notice),
      owner_(owner),
      workers_(io, JoinThreadsOf(config)),
      consumer_(io, PumpConsumerOf(io, config, clusters), clusters.source, *this),
      sender_(io, config.target.client, SenderConfig(config), *this),
      in_memory_(std::make_shared<HeldBytes>(io)),
      pause_(io.get_executor()) {}

void RecordPump::Seek(MirroredPartition& partition, const MirrorPosition& position) {
  SLIP_CHECK(position.question == OpenQuestion::kNone);
  Flow& flow = flows_.try_emplace(partition.source, *this, partition).first->second;
  // Counts the batches that did arrive. After a jump the position does not tell which ones.
  for (const Unconfirmed& batch : std::exchange(flow.in_doubt, {})) {
    if (position.is_jump || batch.source_next > position.source_next) break;
    partition.bytes += batch.bytes;
    partition.records += static_cast<uint64_t>(batch.records);
  }
  flow.allowed_epoch = LeaderEpoch{-1};
  partition.cursor.owner = &flow;
  partition.cursor.Seek(partition.source_topic_id, position.source_next, position.last_epoch);
  partition.copied_to = position.source_next;
  partition.copied_epoch = position.last_epoch;
  partition.target_end = position.target_end;
  partition.offsets.Begin(position.source_next, position.target_end);
}

void RecordPump::Attach(MirroredPartition& partition, const ProducerStamp& producer) {
  partition.sender = &sender_.Add(partition.target, producer, &flows_.at(partition.source));
}

void RecordPump::Detach(MirroredPartition& partition) {
  partition.StopFetching();
  if (partition.sender == nullptr) return;
  Flow& flow = flows_.at(partition.source);
  sender_.Remove(*std::exchange(partition.sender, nullptr));
  flow.in_doubt = std::exchange(flow.unconfirmed, {});
  flow.waiting.Clear();
  flow.awaits_note = flow.is_drained = false;
  CountUnconfirmed(flow);
  in_memory_->released.NotifyAll();
}

void RecordPump::UseLeaders() {
  if (closed_) return;
  for (auto& [name, flow] : flows_) {
    MirroredPartition& partition = flow.partition;
    if (is_drained_ || !flow.MayBeFetched() || partition.IsStuck()) continue;
    if (!consumer_.Assign(partition.cursor) && !partition.cursor.is_fetched())
      partition.fetch_refusal = absl::OkStatus();  // it was that of the leader before
    if (partition.knows_lag() && partition.open_transaction.TakeIfLong())
      Warn(partition, partition.open_transaction.Describe(name));
  }
  sender_.UpdateMetadata(target_);
}

asio::awaitable<void> RecordPump::Drain() {
  is_drained_ = true;
  for (auto& [name, flow] : flows_) {
    flow.partition.cursor.Withdraw();
    DropWaiting(flow);
  }
  co_await sender_.AwaitResponses(kLastBatchesMax);
}

asio::awaitable<void> RecordPump::Drain(std::vector<MirroredPartition*> partitions) {
  std::vector<TopicPartition> busy;  // by name, because the owner may forget a partition meanwhile
  for (MirroredPartition* const partition : partitions) {
    if (partition->sender == nullptr) continue;
    Flow& flow = flows_.at(partition->source);
    flow.is_drained = true;
    partition->StopFetching();
    DropWaiting(flow);
    if (!flow.IsAllConfirmed()) busy.push_back(partition->source);
  }
  InterruptibleSleep pause(co_await asio::this_coro::executor);
  const auto end = std::chrono::steady_clock::now() + kLastBatchesMax;
  while (!closed_ && !busy.empty() && std::chrono::steady_clock::now() < end) {
    const auto flow = flows_.find(busy.back());
    if (flow == flows_.end() || flow->second.IsAllConfirmed())
      busy.pop_back();
    else
      co_await pause.For(kLookForDrained);
  }
}

void RecordPump::DropWaiting(Flow& flow) {
  if (flow.waiting.empty()) return;
  flow.waiting.Clear();
  CountUnconfirmed(flow);
  if (flow.unconfirmed.empty())
    flow.partition.cursor.Advance(flow.partition.copied_to, flow.partition.copied_epoch);
  else
    flow.partition.cursor.Advance(flow.unconfirmed.back().source_next, flow.unconfirmed.back().source_epoch);
  in_memory_->released.NotifyAll();  // other partitions may wait for this room
}

asio::awaitable<void> RecordPump::Run() {
  while (!closed_) {
    co_await pause_.For(kRoomPause);
    if (!IsFull()) continue;
    for (auto& [name, flow] : flows_)
      if (flow.partition.IsStuck())
        owner_.LookForPosition(flow.partition, {.why = BatchSender::LastFailure(*flow.partition.sender)});
  }
  co_await consumer_.WaitForEnd();
  co_await workers_.WaitForAll();
}

void RecordPump::Close() {
  closed_ = true;
  sender_.Close();
  consumer_.Close();
  in_memory_->released.NotifyAll();
  pause_.Interrupt();
}

void RecordPump::OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) {
  Flow& flow = *static_cast<Flow*>(cursor.owner);
  MirroredPartition& partition = flow.partition;
  owner_.OnChanging(partition);
  partition.fetch_refusal = absl::OkStatus();
  partition.NoteSourceEnd(data.high_watermark);
  std::shared_ptr<void> held;
  if (const size_t bytes = data.records.bytes.size(); bytes > 0)
    held = {HeldResponse::Hold(in_memory_, memory.frame, bytes), memory.frame.get()};
  flow.limits.only_with_key = cursor.offset() < flow.keyless_to;
  absl::StatusOr<OutgoingResponse> prepared =
      PrepareRecords(data, cursor.offset(), cursor.last_epoch(), held, LimitsOf(flow));
  if (!prepared.ok()) return owner_.StopPartition(partition, MirrorState::kFailed, prepared.status());
  flow.awaits_note = prepared->last_epoch > flow.allowed_epoch && !owner_.MaySendEpoch(partition, prepared->last_epoch);
  if (flow.awaits_note) return partition.StopFetching();  // these records are fetched again
  flow.allowed_epoch = prepared->last_epoch;
  if (prepared->has_holes) owner_.OnHole(partition);
  cursor.Advance(prepared->next_offset, prepared->last_epoch);
  for (OutgoingRecords& records : prepared->batches) flow.waiting.Add(std::move(records));
  SendWaiting(flow);
  partition.open_transaction.Note(data, cursor.offset());
  if (flow.IsAllConfirmed()) {
    partition.copied_to = cursor.offset();
    partition.copied_epoch = cursor.last_epoch();
  }
  if (partition.IsStuck()) partition.StopFetching();
}

void RecordPump::OnEvent(Cursor& cursor, const ReadEvent& event) {
  const Flow& flow = *static_cast<Flow*>(cursor.owner);
  MirroredPartition& partition = flow.partition;
  owner_.OnChanging(partition);
  switch (event.kind) {
    case ReadEvent::Kind::kInterrupted: partition.fetch_refusal = event.why; return partition.ForgetSourceEnd();
    case ReadEvent::Kind::kRefused: return owner_.StopPartition(partition, MirrorState::kFailed, event.why);
    case ReadEvent::Kind::kDiverged:
      return owner_.LookForPosition(
          partition, {.question = OpenQuestion::kSourceLostRecords, .lost_from = event.diverging.end_offset});
    case ReadEvent::Kind::kOutOfRange:
    case ReadEvent::Kind::kUnverified:
      // The source may no longer have what waits for the target here. The event comes again once that has arrived.
      if (!flow.IsAllConfirmed()) return partition.StopFetching();
      return owner_.LookForPosition(partition,
                                    {.why = event.why, .must_compare = event.kind == ReadEvent::Kind::kUnverified});
  }
}

void RecordPump::OnHeldBack(const std::string& line) {
  notice_({.kind = NoticeKind::kLeader, .severity = NoticeSeverity::kWarning, .text = line});
}

void RecordPump::Warn(const MirroredPartition& partition, absl::string_view what) {
  notice_({.kind = NoticeKind::kPartition,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(partition.source.ToString(), ": ", what),
           .partitions = {partition.source}});
}

void RecordPump::CountUnconfirmed(Flow& flow) {
  owner_.OnChanging(flow.partition);
  size_t bytes = flow.waiting.bytes();
  for (const Unconfirmed& batch : flow.unconfirmed) bytes += batch.bytes;
  unconfirmed_bytes_ +=
      static_cast<int64_t>(bytes) - static_cast<int64_t>(std::exchange(flow.partition.unconfirmed_bytes, bytes));
}

OutgoingLimits RecordPump::LimitsOf(const Flow& flow) const {
  OutgoingLimits limits = flow.limits;
  const size_t request_bytes = sender_.request_bytes_max();
  // With the default limit no batch is split: a larger one gets a request of its own.
  if (request_bytes < kProduceBytesMax)
    limits.batch_bytes_max = request_bytes - std::min(kAroundBatchBytes, request_bytes / 2);
  limits.joined_bytes_max = std::min(limits.joined_bytes_max, limits.batch_bytes_max);
  return limits;
}

void RecordPump::SendWaiting(Flow& flow) {
  while (!closed_ && !flow.waiting.empty() && flow.unconfirmed.size() < kUnderWayMax) {
    std::optional<OutgoingRecords> next = flow.waiting.Next(LimitsOf(flow).joined_bytes_max);
    if (!next) break;
    flow.unconfirmed.push_back({std::move(next->source_runs), next->source_next, next->source_epoch, next->record_count,
                                next->batch.size(), next->is_final,
                                RecordBatchView(next->batch).compression_code() != 0});
    sender_.Send(*flow.partition.sender, {.bytes = next->batch, .memory = std::move(next->memory)});
  }
  CountUnconfirmed(flow);
}

bool RecordPump::IsFull() const {
  return unconfirmed_bytes_ >= buffer_bytes_ || in_memory_->count >= kHeldBuffersMax * buffer_bytes_;
}

asio::awaitable<void> RecordPump::WaitForRoom(size_t /*bytes*/) {
  while (!closed_ && IsFull()) co_await in_memory_->released.Wait();
}

void RecordPump::OnSent(BatchSender::Partition& sender, OutgoingBatch batch, Offset base_offset) {
  Flow& flow = *static_cast<Flow*>(BatchSender::Owner(sender));
  MirroredPartition& partition = flow.partition;
  if (base_offset.value >= 0 && base_offset != partition.target_end)
    return owner_.LookForPosition(
        partition, {.why = absl::AbortedError(absl::StrCat("the target appended a batch at offset ", base_offset.value,
                                                           " instead of ", partition.target_end.value))});
  const Unconfirmed sent = std::move(flow.unconfirmed.front());
  flow.unconfirmed.pop_front();
  Offset target = partition.target_end;
  for (const SourceRun& run : sent.source_runs) {
    partition.offsets.Add({run.first, target, run.count});
    owner_.OnCopied(partition, {run.first, target, run.count});
    target = target + run.count;
  }
  const RecordBatchView header(batch.bytes);
  if (!sent.is_final && !flow.waiting.empty())
    workers_.choice.OnConfirmed(static_cast<Compression>(header.compression_code()), sent.bytes,
                                std::chrono::steady_clock::now());
  SendWaiting(flow);
  partition.target_end = partition.target_end + sent.records;
  const bool has_all = flow.IsAllConfirmed();
  partition.copied_to = has_all ? partition.cursor.offset() : sent.source_next;
  partition.copied_epoch = has_all ? partition.cursor.last_epoch() : sent.source_epoch;
  partition.NoteCopied(sent.bytes, static_cast<uint64_t>(sent.records), header.max_timestamp());
  in_memory_->released.NotifyAll();
  if (!partition.cursor.is_fetched() && flow.MayBeFetched()) owner_.OnMetadataNeeded();  // it was stuck
  if (!partition.IsNewsToUser(absl::OkStatus())) return;
  notice_({.kind = NoticeKind::kPartition,
           .text = absl::StrCat(partition.source.ToString(), " is mirrored again"),
           .partitions = {partition.source},
           .ends_trouble = true});
}

void RecordPump::OnRequestsTooLarge() {
  const std::string why = absl::StrCat("the target closes connections at large requests, so the mirror sends at most ",
                                       sender_.request_bytes_max(), " bytes; max.request.size avoids these tries");
  notice_({.kind = NoticeKind::kLeader, .text = why});
  for (auto& [name, flow] : flows_)  // their batches were made for larger requests
    if (!flow.IsAllConfirmed()) owner_.LookForPosition(flow.partition, {.why = absl::ResourceExhaustedError(why)});
}

void RecordPump::OnRefused(BatchSender::Partition& sender, KafkaError error, const std::string& why) {
  Flow& flow = *static_cast<Flow*>(BatchSender::Owner(sender));
  MirroredPartition& partition = flow.partition;
  const std::string text = absl::StrCat("the target responds ", KafkaErrorName(error), why.empty() ? "" : ": ", why);
  switch (error) {
    // A request of an earlier mirror arrived late, or two mirrors write to the partition.
    case KafkaError::kOutOfOrderSequenceNumber: {
      // Twice at one offset: the target remembers this epoch from records that have expired.
      const bool is_again = std::exchange(flow.out_of_order_at, partition.target_end) == partition.target_end;
      return owner_.LookForPosition(partition, {.why = absl::AbortedError(text), .must_jump = is_again});
    }
    case KafkaError::kInvalidProducerEpoch:
      return owner_.LookForPosition(partition, {.why = absl::AbortedError(text), .is_fenced = true});
    case KafkaError::kUnknownProducerId:  // from brokers before Kafka 2.5, once its records have expired
      return owner_.LookForPosition(partition, {.why = absl::AbortedError(text), .must_jump = true});
    case KafkaError::kMessageTooLarge:
    case KafkaError::kRecordListTooLarge:
      // The source's own batches may be smaller than those that were made of them.
      if (const size_t refused = flow.unconfirmed.empty() ? 0 : flow.unconfirmed.front().bytes;
          refused <= flow.limits.joined_bytes_max && flow.limits.joined_bytes_max > 0) {
        flow.limits.joined_bytes_max = refused > kJoinedBytesLast ? std::max(refused / 2, kJoinedBytesLast) : 0;
        return owner_.LookForPosition(partition, {.why = WithKafkaError(absl::ResourceExhaustedError(text), error)});
      }
      flow.limits.joined_bytes_max = kJoinedBytesMax;
      return owner_.StopPartition(
          partition, MirrorState::kFailed,
          WithKafkaError(
              absl::ResourceExhaustedError(absl::StrCat(
                  text, "; raise ", error == KafkaError::kRecordListTooLarge ? "segment.bytes" : "max.message.bytes",
                  " of topic ", partition.target.topic, " there")),
              error));
    case KafkaError::kInvalidRecord:
      if (!absl::StrContains(absl::AsciiStrToLower(why), "compacted") || partition.cursor.offset() <= flow.keyless_to)
        break;
      if (std::exchange(flow.keyless_to, partition.cursor.offset()) < Offset{0})
        Warn(partition,
             absl::StrCat(
                 text, "; records without a key are left out, because the cleaner of a compacted topic removes them"));
      return owner_.LookForPosition(partition, {.why = absl::AbortedError(text)});
    // Event Hubs takes gzip or no codec at all, and Kafka before 2.1 takes no zstd.
    case KafkaError::kUnsupportedCompressionType:
    case KafkaError::kUnsupportedForMessageFormat:
      if (flow.unconfirmed.empty() || !flow.unconfirmed.front().is_compressed) break;
      flow.limits.without_compression = true;
      if (!std::exchange(has_reported_codec_, true))
        Warn(partition, absl::StrCat(text, "; partitions whose codec it refuses are written without compression"));
      return owner_.LookForPosition(partition, {.why = absl::AbortedError(text)});
    case KafkaError::kInvalidTimestamp:
      return owner_.StopPartition(
          partition, MirrorState::kFailed,
          absl::FailedPreconditionError(
              absl::StrCat(text, "; raise message.timestamp.before.max.ms and message.timestamp.after.max.ms of topic ",
                           partition.target.topic, " there")));
    case KafkaError::kTopicAuthorizationFailed:
      return owner_.StopPartition(
          partition, MirrorState::kFailed,
          WithKafkaError(absl::PermissionDeniedError(absl::StrCat(text, "; allow this client to WRITE to topic ",
                                                                  partition.target.topic, " there")),
                         error));
    default:
      // The target may have the batch, and have forgotten who wrote it: see section 3 of the README.
      if (IsRetriable(error)) return owner_.LookForPosition(partition, {.why = absl::UnavailableError(text)});
  }
  owner_.StopPartition(partition, MirrorState::kFailed, WithKafkaError(absl::FailedPreconditionError(text), error));
}

}  // namespace slipstream
