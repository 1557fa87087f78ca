#include "session/producer/delivery.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include "log/base/check.h"
#include "session/producer/record_fate.h"

namespace slipstream {
namespace {

BatchSenderConfig SenderConfigOf(const ProducerConfig& config) {
  return {.acks = config.acks,
          .max_in_flight_requests = config.max_in_flight_requests,
          .retries = config.retries,
          .max_request_size = config.max_request_size,
          .request_timeout = config.client.request_timeout,
          .retry_backoff = config.retry_backoff,
          .retry_backoff_max = config.retry_backoff_max,
          .transactional_id = config.transactional_id};
}

// The leader's records of this producer do not continue where the batch begins: it has lost some, or forgotten them.
bool LeaderLostTrack(KafkaError error) {
  return error == KafkaError::kOutOfOrderSequenceNumber || error == KafkaError::kUnknownProducerId ||
         error == KafkaError::kInvalidProducerEpoch;
}

bool IsTooLarge(KafkaError error) {
  return error == KafkaError::kMessageTooLarge || error == KafkaError::kRecordListTooLarge;
}

ProducerStamp StampOf(const PendingBatch& batch) {
  const RecordBatchView view(batch.sealed);
  return {view.producer_id(), view.producer_epoch(), view.base_sequence()};
}

absl::Status RefusalStatus(const TopicPartition& partition, KafkaError error, const std::string& why) {
  const std::string text =
      absl::StrCat(partition.ToString(), ": ", KafkaErrorName(error), why.empty() ? "" : ": ", why);
  if (error == KafkaError::kTopicAuthorizationFailed)
    return absl::PermissionDeniedError(absl::StrCat(text, "; allow this client to WRITE to topic ", partition.topic));
  if (error == KafkaError::kClusterAuthorizationFailed) return absl::PermissionDeniedError(text);
  if (IsRetriable(error)) return absl::UnavailableError(text);
  return absl::InvalidArgumentError(text);
}

}  // namespace

Delivery::Delivery(asio::io_context& io, const ProducerConfig& config, const Interceptors& interceptors,
                   const BatchMemory& memory, DeliveryEvents& events)
    : io_(io),
      config_(config),
      interceptors_(interceptors),
      memory_(memory),
      events_(events),
      sender_(io, config.client, SenderConfigOf(config), *this),
      linger_timer_(io),
      expiry_timer_(io) {}

void Delivery::SetProducer(int64_t producer_id, int16_t producer_epoch) {
  producer_ = ProducerStamp{producer_id, producer_epoch, producer_id < 0 ? -1 : 0};
  for (RecordQueue* queue : queues_)
    if (BatchSender::Unfinished(*queue->sender) == 0) sender_.Restart(*queue->sender, *producer_);
  DrainAll();
}

// A batch may be taken before OnOpened is called for it.
bool Delivery::See(const Batch& batch) {
  if (batch->place) return false;
  batch->place = unfinished_.insert(unfinished_.end(), batch);
  ArmExpiry();
  return true;
}

void Delivery::UpdateMetadata(const ClusterMetadata& metadata) {
  metadata_ = &metadata;
  sender_.UpdateMetadata(metadata);
}

void Delivery::OnMetadataNeeded() {
  if (!telling_leaders_) events_.OnMetadataNeeded();
}

// The sender learns the leaders of new partitions from the metadata that is there, and of all new ones at once.
void Delivery::AddToSender(RecordQueue& queue) {
  if (!std::exchange(telling_leaders_, true)) {
    asio::post(io_, [this] {
      telling_leaders_ = false;
      if (!closed_) sender_.UpdateMetadata(*metadata_);
    });
  }
  queue.sender = &sender_.Add(queue.name(), *producer_, &queue);
  queues_.push_back(&queue);
}

void Delivery::OnOpened(std::shared_ptr<PendingBatch> batch) {
  if (See(batch) && config_.linger.count() > 0) {
    lingering_.push_back({batch->created + config_.linger, &batch->queue});
    ArmLinger();
  }
  Drain(batch->queue);
}

// Returns when the open batches that are due now were opened at the latest.
Delivery::TimePoint Delivery::OpenBefore() const {
  if (!flushes_.empty() || memory_.short_of()) return TimePoint::max();
  return std::chrono::steady_clock::now() - config_.linger;
}

void Delivery::Drain(RecordQueue& queue) {
  if (closed_ || !producer_ || !events_.MaySend(queue)) return;
  if (queue.sender == nullptr) AddToSender(queue);
  // As long as requests are in flight, an open batch may as well take more records.
  const bool busy = BatchSender::Unfinished(*queue.sender) >= static_cast<size_t>(config_.max_in_flight_requests);
  for (Batch& batch : queue.Take(busy ? TimePoint::min() : OpenBefore())) {
    See(batch);
    const std::span<std::byte> bytes(batch->sealed);
    const bool may_be_appended = batch->may_be_written;
    sender_.Send(*queue.sender, {.bytes = bytes, .memory = std::move(batch), .may_be_appended = may_be_appended});
  }
}

void Delivery::DrainAll() {
  for (const Batch& batch : unfinished_) Drain(batch->queue);
}

void Delivery::ArmLinger() {
  if (lingering_.empty() || std::exchange(linger_armed_, true)) return;
  linger_timer_.expires_at(lingering_.front().until);
  linger_timer_.async_wait([this](const boost::system::error_code& error) {
    linger_armed_ = false;
    if (error || closed_) return;
    const TimePoint now = std::chrono::steady_clock::now();
    while (!lingering_.empty() && lingering_.front().until <= now) {
      RecordQueue& queue = *lingering_.front().queue;
      lingering_.pop_front();
      Drain(queue);
    }
    ArmLinger();
  });
}

void Delivery::ArmExpiry() {
  if (unfinished_.empty() || std::exchange(expiry_armed_, true)) return;
  expiry_timer_.expires_at(unfinished_.front()->created + config_.delivery_timeout);
  expiry_timer_.async_wait([this](const boost::system::error_code& error) {
    expiry_armed_ = false;
    if (error || closed_) return;
    const TimePoint due = std::chrono::steady_clock::now() - config_.delivery_timeout;
    while (!unfinished_.empty() && unfinished_.front()->created <= due) {
      const Batch first = unfinished_.front();
      Expire(first->queue);
      SLIP_CHECK(unfinished_.empty() || unfinished_.front() != first);
    }
    ArmExpiry();
  });
}

void Delivery::Expire(RecordQueue& queue) {
  const TimePoint due = std::chrono::steady_clock::now() - config_.delivery_timeout;
  std::string why;
  size_t in_flight = 0;
  Batches batches;
  if (queue.sender != nullptr) {
    why = std::string(BatchSender::LastFailure(*queue.sender).message());
    batches = TakeBack(queue, &in_flight);
  }
  const auto is_due = [&](const Batch& batch) { return batch->created <= due; };
  Batches expired(batches.begin(), std::ranges::find_if_not(batches, is_due));
  if (queue.sender != nullptr) Continue(queue, batches, in_flight, expired.size());
  if (expired.size() == batches.size()) {  // else those behind them are newer
    Batches waiting = queue.Take(due);
    for (const Batch& batch : waiting) See(batch);
    const auto newer = std::ranges::find_if_not(waiting, is_due);
    expired.insert(expired.end(), waiting.begin(), newer);
    queue.PutBack({newer, waiting.end()});
  }
  const absl::Status timeout = absl::DeadlineExceededError(
      absl::StrCat(queue.name().ToString(), ": not delivered within ", config_.delivery_timeout.count(),
                   " ms (delivery.timeout.ms)", why.empty() ? "" : ": ", why));
  for (const Batch& batch : expired) Fail(batch, timeout);
  Drain(queue);
}

Delivery::Batches Delivery::TakeBack(RecordQueue& queue, size_t* in_flight) {
  Batches batches;
  taking_back_ = true;
  for (OutgoingBatch& batch : sender_.TakeBack(*queue.sender, in_flight)) {
    batches.push_back(std::static_pointer_cast<PendingBatch>(std::move(batch.memory)));
    batches.back()->may_be_written = batch.may_be_appended;
  }
  taking_back_ = false;
  return batches;
}

void Delivery::Continue(RecordQueue& queue, const Batches& taken, size_t in_flight, size_t failed) {
  ProducerStamp producer = BatchSender::Producer(*queue.sender);
  // The sequence continues with the first batch that the leader lacks. If it may have the failed ones, the next one has
  // its turn as it is: the leader accepts it, or its refusal shows that they are missing (see OnRefused).
  const size_t next = in_flight == 0 ? 0 : failed;
  if (producer.producer_id >= 0 && next < taken.size()) producer = StampOf(*taken[next]);
  sender_.Restart(*queue.sender, producer);
  queue.PutBack({taken.begin() + static_cast<std::ptrdiff_t>(failed), taken.end()});
}

void Delivery::BeginEpoch(RecordQueue& queue) {
  const ProducerStamp producer = BatchSender::Producer(*queue.sender);
  if (producer.producer_epoch < std::numeric_limits<int16_t>::max() - 1) {
    sender_.Restart(*queue.sender,
                    {producer.producer_id, static_cast<int16_t>(producer.producer_epoch + 1), /*base_sequence=*/0});
    return;
  }
  sender_.Remove(*queue.sender);
  queue.sender = nullptr;
  std::erase(queues_, &queue);
  producer_.reset();
  events_.OnProducerNeeded();
}

void Delivery::OnSent(BatchSender::Partition& partition, OutgoingBatch batch, Offset base_offset) {
  Finish(std::static_pointer_cast<PendingBatch>(std::move(batch.memory)), base_offset);
  if (!taking_back_) Drain(*static_cast<RecordQueue*>(BatchSender::Owner(partition)));
}

void Delivery::OnRefused(BatchSender::Partition& partition, KafkaError error, const std::string& why) {
  RecordQueue& queue = *static_cast<RecordQueue*>(BatchSender::Owner(partition));
  size_t in_flight = 0;
  const Batches batches = TakeBack(queue, &in_flight);
  SLIP_CHECK(!batches.empty());
  const bool idempotent = BatchSender::Producer(partition).producer_id >= 0;
  if (idempotent && !config_.transactional_id && LeaderLostTrack(error)) {
    queue.PutBack(batches);
    BeginEpoch(queue);
  } else {
    const Batch& first = batches.front();
    const bool splits = first->receipts.size() > 1 && IsTooLarge(error);
    Continue(queue, batches, splits ? 0 : in_flight, 1);  // its halves go on with its sequence
    if (splits)
      Split(first);
    else
      Fail(first, RefusalStatus(queue.name(), error, why));
  }
  Drain(queue);
}

// The topic takes smaller batches only: max.message.bytes.
void Delivery::Split(const Batch& batch) {
  const Batches halves = batch->queue.Split(*batch);
  for (const Batch& half : halves) {
    half->place = unfinished_.insert(*batch->place, half);
    half->may_be_written = batch->may_be_written;
  }
  unfinished_.erase(*batch->place);
  batch->queue.PutBack(halves);
}

void Delivery::Fail(const Batch& batch, const absl::Status& why) {
  const absl::Status failure = batch->may_be_written ? WithUnknownFate(why) : why;
  events_.OnFailed(failure);
  Finish(batch, failure);
}

void Delivery::Finish(const Batch& batch, const absl::StatusOr<Offset>& base_offset) {
  unfinished_.erase(*batch->place);
  const TopicPartition& partition = batch->queue.name();
  RecordMetadata metadata{.topic = partition.topic, .partition = partition.partition};
  absl::StatusOr<RecordMetadata> result = metadata;
  if (!base_offset.ok()) result = base_offset.status();
  for (int64_t i = 0; PendingBatch::Receipt & receipt : batch->receipts) {
    if (base_offset.ok()) {
      metadata.offset = *base_offset < Offset{0} ? Offset{-1} : *base_offset + i++;
      metadata.timestamp = receipt.timestamp;
      result = metadata;
    }
    interceptors_.OnAcknowledgement(result);
    if (receipt.callback) CallGuarded([&] { receipt.callback(result); }, "a callback", config_.on_trouble);
  }
  while (!flushes_.empty() && (unfinished_.empty() || unfinished_.front()->created > flushes_.front().until)) {
    const std::function<void()> done = std::move(flushes_.front().done);
    flushes_.pop_front();
    done();
  }
}

void Delivery::Flush(std::function<void()> done) {
  if (unfinished_.empty()) return done();
  flushes_.push_back({std::chrono::steady_clock::now(), std::move(done)});
  DrainAll();
}

void Delivery::FailAll(const absl::Status& why) {
  producer_.reset();
  for (RecordQueue* queue : queues_) {
    const ProducerStamp producer = BatchSender::Producer(*queue->sender);
    TakeBack(*queue, nullptr);
    sender_.Restart(*queue->sender, producer);
  }
  while (!unfinished_.empty()) {
    const Batch first = unfinished_.front();
    for (const Batch& batch : first->queue.Take(TimePoint::max())) See(batch);
    Fail(first, why);
  }
}

bool Delivery::AnyInFlight() const {
  return std::ranges::any_of(queues_,
                             [](const RecordQueue* queue) { return BatchSender::InFlight(*queue->sender) > 0; });
}

void Delivery::Close() {
  closed_ = true;
  sender_.Close();
  linger_timer_.cancel();
  expiry_timer_.cancel();
}

}  // namespace slipstream
