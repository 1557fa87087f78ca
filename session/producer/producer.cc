#include "session/producer/producer.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include <future>
#include <thread>
#include <utility>

#include "log/base/block_signals.h"
#include "log/base/clock.h"
#include "log/base/status.h"
#include "session/producer/delivery.h"
#include "session/producer/producer_cluster.h"
#include "session/producer/producer_topics.h"
#include "session/producer/transactions.h"

namespace slipstream {
namespace {

BatchOptions BatchOptionsOf(const ProducerConfig& config) {
  BatchOptions options{.compression = config.compression};
  if (config.transactional_id) {  // the sender replaces the producer's numbers
    options.producer_id = 0;
    options.producer_epoch = 0;
    options.base_sequence = 0;
    options.is_transactional = true;
  }
  return options;
}

}  // namespace

// The parts of a producer. Its thread runs io_.
class Producer::Engine final : private DeliveryEvents, private ProducerCluster::Events {
 public:
  explicit Engine(ProducerConfig config);
  ~Engine() override { Close(std::chrono::milliseconds(0)); }

  absl::Status Send(ProducerRecord record, SendCallback callback);
  void Flush() { (void)FlushFor(std::chrono::hours(24 * 365)); }
  bool FlushFor(std::chrono::milliseconds timeout);
  absl::StatusOr<int32_t> PartitionCount(const std::string& topic) {
    return topics_.PartitionCount(topic, std::chrono::steady_clock::now() + config_.max_block);
  }
  void Close(std::chrono::milliseconds timeout);

  // Runs a step of a transaction on the producer's thread and waits for its end.
  absl::Status Transact(asio::awaitable<absl::Status> (Transactions::*step)());

 private:
  absl::Status Accept(ProducerRecord& record, SendCallback& callback);
  absl::Status CheckSize(size_t bytes) const;
  void Run();
  // Ends everything with this error.
  void Stop(const absl::Status& why);

  void OnMetadataNeeded() override { cluster_.NeedMetadata(); }
  void OnProducerNeeded() override { cluster_.NeedProducerId(); }
  bool MaySend(RecordQueue& queue) override { return !transactions_ || transactions_->MaySend(queue); }
  void OnFailed(const absl::Status& why) override {
    if (transactions_) transactions_->OnFailed(why);
  }
  void OnMetadata(const ClusterMetadata& metadata) override { delivery_.UpdateMetadata(metadata); }
  void OnProducerId(int64_t id, int16_t epoch) override { delivery_.SetProducer(id, epoch); }
  void OnNoProducerId(const absl::Status& why) override { Stop(why); }

  const ProducerConfig config_;
  const Interceptors interceptors_;
  BatchMemory memory_;
  ProducerTopics topics_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  Delivery delivery_;
  ProducerCluster cluster_;
  std::optional<Transactions> transactions_;
  std::thread thread_;
};

Producer::Engine::Engine(ProducerConfig config)
    : config_(std::move(config)),
      interceptors_(config_.interceptors, config_.on_trouble),
      memory_(static_cast<size_t>(config_.buffer_memory), static_cast<size_t>(config_.batch_size),
              [this] { asio::post(io_, [this] { delivery_.DrainAll(); }); }),
      topics_({.batch = BatchOptionsOf(config_),
               .batch_bytes = static_cast<size_t>(config_.batch_size),
               .ignore_keys = config_.partitioner_ignore_keys},
              [this] { asio::post(io_, [this] { cluster_.OnNewTopic(); }); }),
      delivery_(io_, config_, interceptors_, memory_, *this),
      cluster_(io_, config_, topics_, *this) {
  if (config_.transactional_id)
    transactions_.emplace(io_, config_, delivery_);
  else if (config_.idempotent())
    cluster_.NeedProducerId();
  else
    delivery_.SetProducer(-1, -1);
  thread_ = std::thread([this] { Run(); });
}

void Producer::Engine::Run() {
  BlockSignals();
  asio::co_spawn(io_, cluster_.Run(), RethrowException{});
  io_.run();
}

absl::Status Producer::Engine::Send(ProducerRecord record, SendCallback callback) {
  interceptors_.OnSend(record);
  absl::Status accepted = Accept(record, callback);
  if (!accepted.ok()) interceptors_.OnAcknowledgement(accepted);
  return accepted;
}

absl::Status Producer::Engine::CheckSize(size_t bytes) const {
  for (const auto& [name, limit] :
       {std::pair("max.request.size", int64_t{config_.max_request_size}), {"buffer.memory", config_.buffer_memory}})
    if (static_cast<int64_t>(bytes) > limit)
      return absl::InvalidArgumentError(
          absl::StrCat("a record of ", bytes, " bytes is larger than ", name, " = ", limit));
  return absl::OkStatus();
}

static size_t GrownBatchBytes(const ProducerConfig& config) {
  if (!config.idempotent() || config.grown_batch_size <= 0) return 0;
  return static_cast<size_t>(
      std::min<int64_t>({config.grown_batch_size, config.max_request_size / 32 * 31, config.buffer_memory / 16}));
}

absl::Status Producer::Engine::Accept(ProducerRecord& record, SendCallback& callback) {
  if (transactions_) SLIP_RETURN_IF_ERROR(transactions_->CheckSend());
  const auto now = std::chrono::steady_clock::now();
  const auto deadline = std::this_thread::get_id() == thread_.get_id() ? now : now + config_.max_block;
  if (record.timestamp < Timestamp{0}) record.timestamp = SystemClock().WallTime();
  const size_t bytes = RecordQueue::BytesMax(record);
  SLIP_RETURN_IF_ERROR(CheckSize(kBatchHeaderBytes + bytes));
  SLIP_ASSIGN_OR_RETURN(RecordQueue * queue, topics_.QueueFor(record, bytes, deadline));
  if (queue->Append(record, bytes, callback)) return absl::OkStatus();
  queue = topics_.QueueForNewBatch(record, bytes, queue);
  if (queue->Append(record, bytes, callback)) return absl::OkStatus();
  const size_t batch_bytes = queue->NextBatchBytes(
      std::max(static_cast<size_t>(config_.batch_size), kBatchHeaderBytes + bytes), GrownBatchBytes(config_));
  SLIP_ASSIGN_OR_RETURN(BatchMemory::Bytes memory, memory_.Take(batch_bytes, deadline));
  const auto batch = std::make_shared<PendingBatch>(*queue, memory_, batch_bytes, queue->options(), std::move(memory));
  queue->AppendToNew(record, bytes, callback, batch,
                     [&] { asio::post(io_, [this, batch] { delivery_.OnOpened(batch); }); });
  return absl::OkStatus();
}

bool Producer::Engine::FlushFor(std::chrono::milliseconds timeout) {
  if (!thread_.joinable()) return true;
  const auto flushed = std::make_shared<std::promise<void>>();
  asio::post(io_, [this, flushed] { delivery_.Flush([flushed] { flushed->set_value(); }); });
  return flushed->get_future().wait_for(timeout) == std::future_status::ready;
}

absl::Status Producer::Engine::Transact(asio::awaitable<absl::Status> (Transactions::*step)()) {
  if (!transactions_) return absl::FailedPreconditionError("the producer has no transactional.id");
  if (!thread_.joinable()) return absl::CancelledError("the producer is closed");
  std::promise<absl::Status> ended;
  asio::post(io_, [&] {
    asio::co_spawn(io_, ((*transactions_).*step)(), [&ended](const std::exception_ptr& thrown, absl::Status status) {
      if (thrown) std::rethrow_exception(thrown);
      ended.set_value(std::move(status));
    });
  });
  return ended.get_future().get();
}

void Producer::Engine::Stop(const absl::Status& why) {
  topics_.Close(why);
  memory_.Close();
  delivery_.FailAll(why);
}

void Producer::Engine::Close(std::chrono::milliseconds timeout) {
  if (!thread_.joinable()) return;
  const absl::Status closed = absl::CancelledError("the producer is closed");
  topics_.Close(closed);
  memory_.Close();
  if (transactions_)
    (void)Transact(&Transactions::Abort);  // an error if none is open
  else if (timeout.count() > 0)
    (void)FlushFor(timeout);
  asio::post(io_, [this, closed] {
    delivery_.FailAll(closed);
    delivery_.Close();
    cluster_.Close();
    if (transactions_) transactions_->Close();
    io_.stop();
  });
  thread_.join();
}

Producer::Producer(std::unique_ptr<Engine> engine) : engine_(std::move(engine)) {}
Producer::~Producer() { Close(); }

absl::StatusOr<std::unique_ptr<Producer>> Producer::Create(ProducerConfig config) {
  SLIP_RETURN_IF_ERROR(config.Validate());
  return std::unique_ptr<Producer>(new Producer(std::make_unique<Engine>(std::move(config))));
}

absl::Status Producer::Send(ProducerRecord record, SendCallback callback) {
  return engine_->Send(std::move(record), std::move(callback));
}
void Producer::Flush() { engine_->Flush(); }
bool Producer::FlushFor(std::chrono::milliseconds timeout) { return engine_->FlushFor(timeout); }
absl::StatusOr<int32_t> Producer::PartitionCount(const std::string& topic) { return engine_->PartitionCount(topic); }
absl::Status Producer::InitTransactions() { return engine_->Transact(&Transactions::Init); }
absl::Status Producer::BeginTransaction() { return engine_->Transact(&Transactions::Begin); }
absl::Status Producer::CommitTransaction() { return engine_->Transact(&Transactions::Commit); }
absl::Status Producer::AbortTransaction() { return engine_->Transact(&Transactions::Abort); }
void Producer::Close(std::chrono::milliseconds timeout) { engine_->Close(timeout); }

}  // namespace slipstream
