#include "broker/partition/append_group.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "session/producer/record_fate.h"

namespace slipstream {
namespace {

// Batches up to this size are copied together: that costs less than a write for each. Larger ones are copied only if
// they are borrowed, since the log writes offsets and its leader epoch into a run.
constexpr size_t kGroupedBatchBytesMax = 64 << 10;
constexpr size_t kRunBytesMax = 256 << 10;
constexpr size_t kKeptBufferBytesMax = 2 << 20;

// Returns kNone if the batch can be appended as far as transactions are concerned.
KafkaError CheckTransaction(const HostedPartition& partition, const BatchAppend& append, const ProducerState* known) {
  const RecordBatchView batch(append.batch());
  if (!batch.is_transactional())
    return known != nullptr && known->transaction_first_offset ? KafkaError::kInvalidTxnState : KafkaError::kNone;
  if (IsInTransaction(known, batch.producer_epoch())) return KafkaError::kNone;

  // This batch has overtaken one that the client will send again. CheckSequence sees that only of a known producer.
  const TransactionBeginning& beginning = append.beginning;
  if (beginning.is_added_by_leader && known == nullptr && batch.base_sequence() != 0)
    return KafkaError::kOutOfOrderSequenceNumber;
  // Without a ticket the transaction was open when the request came, and has ended since: the coordinator must say what
  // that means for these records.
  return beginning.ticket ? partition.beginning.MayBegin(batch, *beginning.ticket) : KafkaError::kNotEnoughReplicas;
}

// Refuses a batch with the right sequence that has no transaction, or may have overtaken its producer's first batch.
void RefuseIfOutOfPlace(const HostedPartition& partition, BatchAppend& append, const ProducerState* known,
                        Offset log_end) {
  const KafkaError error = CheckTransaction(partition, append, known);
  if (error == KafkaError::kNotEnoughReplicas)
    return append.Refuse(error, "the transaction has ended since the batch arrived");
  if (error != KafkaError::kNone) return append.Refuse(error);

  const FirstBatches::Verdict first = partition.first_batches.Check(RecordBatchView(append.batch()), log_end);
  if (first == FirstBatches::Verdict::kMustRetry) append.Refuse(KafkaError::kNotEnoughReplicas, kLacksEarlierBatches);
  if (first == FirstBatches::Verdict::kOutOfOrder) append.Refuse(KafkaError::kOutOfOrderSequenceNumber);
}

// Only leaders refuse: followers store whatever their leader has accepted. Markers never come here, so every
// transaction can end.
absl::Status ExplainTooManyProducers(const PartitionLog& log) {
  return absl::ResourceExhaustedError(absl::StrCat(
      "the partition has reached its limit of ", log.config().producer_ids_max,
      " producer ids, and takes no new one until others expire; reuse producers, or lower producer.id.expiration.ms"));
}

Offset BaseOffsetOf(ByteSpan batch, Offset end) {
  return end + -(int64_t{RecordBatchView(batch).last_offset_delta()} + 1);
}

}  // namespace

AppendGroup::~AppendGroup() {
  if (partition_ == nullptr) return;
  for (Appends* const appends : {&admitted_, &waiting_})
    while (!appends->empty()) appends->front().Refuse(KafkaError::kUnknownServerError);
  End();
}

AppendGroup* AppendGroup::JoinableOf(const HostedPartition& partition) {
  AppendGroup* const group = partition.joinable_group;
  return group != nullptr && group->turn_requests_ == partition.append_turn.requests() ? group : nullptr;
}

void AppendGroup::Begin(HostedPartition& partition) {
  partition_ = &partition;
  use_ = UsePartition(partition.users);
  turn_ = partition.append_turn.TakeIfFree();
  partition.joinable_group = this;
  turn_requests_ = partition.append_turn.requests() + (has_turn() ? 0 : 1);
}

asio::awaitable<void> AppendGroup::TakeTurn() {
  co_await partition_->append_turn.Take();
  turn_ = Turn::Held(&partition_->append_turn);
}

void AppendGroup::Add(BatchAppend& append) {
  waiting_.push_back(append);
  append.BecomeWriting(*partition_);
}

void AppendGroup::StopBeingJoinable() {
  if (partition_->joinable_group == this) partition_->joinable_group = nullptr;
}

void AppendGroup::End() {
  StopBeingJoinable();
  partition_ = nullptr;
  turn_.reset();
  use_.reset();
}

bool AppendGroup::Admit() {
  StopBeingJoinable();  // or a steady stream of batches would keep the turn for ever
  if (!admitted_.empty()) return true;

  if (!scratch_.producers.empty()) scratch_.producers.clear();
  scratch_.new_producers = 0;
  Offset run_end = partition_->log.log_end_offset();
  while (!waiting_.empty() && HasRoomFor(waiting_.front()))
    if (!TakeNext(waiting_.front(), run_end)) return !admitted_.empty();
  return true;
}

// A batch above segment.bytes gets a run of its own, because the log refuses the whole run.
bool AppendGroup::HasRoomFor(const BatchAppend& append) const {
  if (run_.empty()) return true;
  const size_t bytes_max = std::min(kGroupedBatchBytesMax, static_cast<size_t>(partition_->log.config().segment_bytes));
  const size_t bytes = append.batch().size();
  return std::max(bytes, first_bytes_) <= bytes_max && run_.size() + bytes <= kRunBytesMax;
}

asio::awaitable<void> AppendGroup::ReadSequence(IoQueue& queue) {
  const RecordBatchView batch(waiting_.front().batch());
  const auto check = [&] { read_sequence_ = CheckSequence(partition_->log, batch); };
  co_await partition_->log.ReadFiles(queue, check);
}

bool AppendGroup::TakeNext(BatchAppend& append, Offset& run_end) {
  const RecordBatchView batch(append.batch());
  const int64_t producer = batch.producer_id();
  absl::StatusOr<SequenceVerdict> sequence = SequenceVerdict{};
  const ProducerState* known = nullptr;
  bool is_in_run = false;
  if (producer >= 0) {
    const auto in_run = scratch_.producers.find(producer);
    is_in_run = in_run != scratch_.producers.end();
    known = is_in_run ? &in_run->second : partition_->log.producers().Find(producer);
  }

  if (is_in_run) {
    // The write of the earlier batches may fail, and this one then gets another error. So it is refused only
    // afterwards.
    sequence = CheckSequence(known, batch);
    if (sequence->error != KafkaError::kNone) return false;
    if (sequence->IsNext() && CheckTransaction(*partition_, append, known) != KafkaError::kNone) return false;
  } else if (read_sequence_) {
    sequence = *std::exchange(read_sequence_, std::nullopt);
  } else if (producer >= 0) {
    if (!partition_->log.TryToRead([&] { sequence = CheckSequence(partition_->log, batch); })) return false;
  }
  if (Refuses(append, sequence, known, is_in_run, run_end)) return true;

  const Offset base_offset = sequence->duplicate_of.value_or(run_end);
  append.set_offset(base_offset + batch.last_offset_delta() + 1);
  append.is_duplicate_ = sequence->duplicate_of.has_value();
  admitted_.splice(admitted_.end(), waiting_, waiting_.begin());
  if (append.is_duplicate_) return true;

  run_end = append.end();
  AddToRun(append);
  if (producer >= 0 && known == nullptr) ++scratch_.new_producers;
  if (producer >= 0 && !waiting_.empty()) {
    ProducerState after = known == nullptr ? ProducerState{} : *known;
    after.Apply(batch, base_offset);
    scratch_.producers.insert_or_assign(producer, after);
  }
  return true;
}

bool AppendGroup::Refuses(BatchAppend& append, const absl::StatusOr<SequenceVerdict>& sequence,
                          const ProducerState* known, bool is_in_run, Offset run_end) {
  HostedPartition& partition = *partition_;
  const RecordBatchView batch(append.batch());
  const bool is_first_of_producer = batch.producer_id() >= 0 && !is_in_run;
  const absl::Status earlier = is_first_of_producer ? partition.failed_batches.Check(batch) : absl::OkStatus();
  const bool is_new_producer = is_first_of_producer && known == nullptr;
  const size_t producers = partition.log.producers().producers().size() + scratch_.new_producers;

  if (partition.leaving) {
    const TopicPartition& name = partition.log.partition();
    append.Refuse(catalog_.ErrorOfAbsent(name.topic, {}, name.partition));
  } else if (const KafkaError fenced = partition.CheckEpoch(append.terms.leader_epoch); fenced != KafkaError::kNone) {
    append.Refuse(fenced);
  } else if (partition.replicas.is_giving_way()) {  // the next leader would lack the batch
    append.Refuse(KafkaError::kNotEnoughReplicas, "no follower reaches this leader, so it has asked for another one");
  } else if (is_new_producer && producers >= partition.log.config().producer_ids_max) {
    const absl::Status too_many = ExplainTooManyProducers(partition.log);
    if (earlier.ok()) partition.failed_batches.OnFailed(batch, too_many);  // or its next batch could overtake it
    append.Refuse(KafkaError::kPolicyViolation, too_many.message());
  } else if (!earlier.ok()) {
    append.Refuse(KafkaError::kKafkaStorageError, earlier.message());
  } else if (!partition.epoch_error.ok()) {
    if (sequence.ok() && sequence->IsNext()) partition.failed_batches.OnFailed(batch, partition.epoch_error);
    append.Refuse(KafkaError::kKafkaStorageError, partition.epoch_error.message());
  } else if (!sequence.ok()) {
    append.Refuse(KafkaError::kKafkaStorageError, sequence.status().message());
  } else if (sequence->error != KafkaError::kNone) {
    append.Refuse(sequence->error);
  } else if (is_first_of_producer && sequence->IsNext()) {
    RefuseIfOutOfPlace(partition, append, known, run_end);
  }
  return append.stage() == BatchAppend::Stage::kEnded;
}

void AppendGroup::AddToRun(BatchAppend& append) {
  const ByteSpan batch = append.batch();
  if (run_.empty()) first_bytes_ = batch.size();
  if (run_.empty() && !append.is_borrowed()) {
    run_ = append.Writable();
    return;
  }

  if (buffer_.empty()) {
    buffer_.swap(scratch_.buffer);
    buffer_.assign(run_.begin(), run_.end());
  }
  buffer_.insert(buffer_.end(), batch.begin(), batch.end());
  run_ = buffer_;
}

void AppendGroup::OnWritten(const absl::Status& written, const asio::any_io_executor& executor) {
  HostedPartition& partition = *partition_;
  // A write that fails after a roll leaves the batches before the roll in the log. A failed log vouches for none.
  const bool has_failed_log = !written.ok() && !partition.log.failure().ok();
  const auto is_in_log = [&](const BatchAppend& append) {
    return !has_failed_log && append.end() <= partition.log.log_end_offset();
  };

  size_t bytes = 0;
  for (BatchAppend& append : admitted_) {
    if (!is_in_log(append)) continue;
    OnInLog(append);
    if (!append.is_duplicate_) bytes += append.batch().size();
    // Before the partition hears of the batches, because a flush holds the high watermark back.
    append.awaits_flush_ = flushes_.StartIfDue(partition, append.end(), append.terms.flush, executor);
  }
  if (bytes > 0) partition.OnBatchesAppended(run_.first(bytes));

  while (!admitted_.empty()) {
    BatchAppend& append = admitted_.front();
    append.awaits_replicas_ = append.terms.acks == -1 && !append.IsReplicated();
    if (!is_in_log(append)) {
      OnNotWritten(append, written);
    } else if (append.awaits_flush_) {
      partition.flush_waits.Add(append);
      append.Become(BatchAppend::Stage::kFlushing);
    } else {
      append.AfterFlush();
    }
  }

  run_ = {};
  if (buffer_.capacity() > scratch_.buffer.capacity() && buffer_.capacity() <= kKeptBufferBytesMax)
    buffer_.swap(scratch_.buffer);
  buffer_ = std::vector<std::byte>();
  if (!written.ok() && !absl::IsInvalidArgument(written)) partition.on_write_failed();
}

void AppendGroup::OnInLog(BatchAppend& append) {
  HostedPartition& partition = *partition_;
  const RecordBatchView batch(append.batch());
  append.answer->base_offset = BaseOffsetOf(append.batch(), append.end());
  if (append.terms.acks != -1) partition.confirmed_end = std::max(partition.confirmed_end, append.end());
  if (append.is_duplicate_) {
    append.answer->log_append_time_ms = batch.max_timestamp();  // with which Kafka tells that it had the batch already
    return;
  }

  if (batch.producer_id() < 0) return;
  if (append.beginning.ticket) partition.beginning.Leave(batch.producer_id());
  partition.first_batches.OnAppended(batch);
  partition.failed_batches.OnAppended(batch);
}

void AppendGroup::OnNotWritten(BatchAppend& append, const absl::Status& why) {
  if (absl::IsInvalidArgument(why))  // it is larger than segment.bytes
    return append.Refuse(KafkaError::kRecordListTooLarge, why.message());

  const RecordBatchView batch(append.batch());
  FailedBatches& failed = partition_->failed_batches;
  if (!append.is_duplicate_ && failed.Check(batch).ok()) failed.OnFailed(batch, why);  // the first of its producer
  append.Refuse(KafkaError::kKafkaStorageError, why.message());
}

}  // namespace slipstream
