#include "session/producer/transactions.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <memory>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kInFlightCheckInterval{5};

}  // namespace

Transactions::Transactions(asio::io_context& io, const ProducerConfig& config, Delivery& delivery)
    : io_(io), config_(config), delivery_(delivery), coordinator_(io, config), changed_(io.get_executor()) {}

Transactions::State Transactions::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

void Transactions::Become(State state, absl::Status why) {
  const std::lock_guard lock(mutex_);
  if (state_ == State::kFenced) return;
  state_ = state;
  why_ = std::move(why);
}

absl::Status Transactions::CheckSend() const {
  const std::lock_guard lock(mutex_);
  if (state_ == State::kOpen) return absl::OkStatus();
  if (!why_.ok()) return why_;
  return absl::FailedPreconditionError("no transaction is open: call BeginTransaction first");
}

absl::Status Transactions::Require(State state, absl::string_view what) const {
  const std::lock_guard lock(mutex_);
  if (state_ == state) return absl::OkStatus();
  if (!why_.ok()) return why_;
  return absl::FailedPreconditionError(what);
}

absl::Status Transactions::Note(absl::Status failure) {
  if (absl::IsDeadlineExceeded(failure) || absl::IsCancelled(failure)) return failure;
  Become(absl::IsAborted(failure) ? State::kMustAbort : State::kFenced, failure);
  return failure;
}

std::chrono::steady_clock::time_point Transactions::Deadline() const {
  return std::chrono::steady_clock::now() + config_.max_block;
}

asio::awaitable<absl::Status> Transactions::Init() {
  SLIP_CO_RETURN_IF_ERROR(Require(State::kNotReady, "InitTransactions was called before"));
  const absl::Status renewed = co_await Renew();
  co_return renewed;
}

// Gets the next epoch, which fences all older ones.
asio::awaitable<absl::Status> Transactions::Renew() {
  const absl::StatusOr<ProducerIdAndEpoch> producer = co_await coordinator_.InitProducerId(producer_, Deadline());
  if (closed_) co_return absl::CancelledError("the producer is closed");
  if (!producer.ok()) co_return state() == State::kNotReady ? producer.status() : Note(producer.status());
  producer_ = *producer;
  Become(State::kReady);
  delivery_.SetProducer(producer_.id, producer_.epoch);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Transactions::Begin() {
  SLIP_CO_RETURN_IF_ERROR(Require(State::kReady, state() == State::kOpen
                                                     ? "a transaction is open already"
                                                     : "call InitTransactions before the first transaction"));
  Become(State::kOpen);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Transactions::Commit() {
  if (state() != State::kCommitting) {  // else an earlier call has timed out
    SLIP_CO_RETURN_IF_ERROR(Require(State::kOpen, "no transaction is open"));
    co_await WaitForRecords();
    if (closed_) co_return absl::CancelledError("the producer is closed");
    SLIP_CO_RETURN_IF_ERROR(Require(State::kOpen, "no transaction is open"));
    Become(State::kCommitting);
  }
  if (!partitions_.empty()) {
    const absl::Status ended = co_await coordinator_.End(producer_, /*commit=*/true, Deadline());
    if (!ended.ok()) co_return Note(ended);
  }
  partitions_.clear();
  Become(State::kReady);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Transactions::Abort() {
  if (state() != State::kMustAbort)
    SLIP_CO_RETURN_IF_ERROR(Require(State::kOpen, state() == State::kCommitting
                                                      ? "the transaction may be committed already: commit again"
                                                      : "no transaction is open"));
  const absl::Status aborted = absl::AbortedError("the transaction was aborted");
  Become(State::kMustAbort, aborted);
  delivery_.FailAll(aborted);
  co_await WaitForRequests();
  if (closed_) co_return absl::CancelledError("the producer is closed");
  to_add_.clear();
  if (!partitions_.empty()) {
    const absl::Status ended = co_await coordinator_.End(producer_, /*commit=*/false, Deadline());
    // kAborted: the coordinator has ended it already, for its age.
    if (!ended.ok() && !absl::IsAborted(ended)) co_return Note(ended);
  }
  partitions_.clear();
  const absl::Status renewed = co_await Renew();
  co_return renewed;
}

asio::awaitable<void> Transactions::WaitForRecords() {
  const auto delivered = std::make_shared<bool>(false);
  delivery_.Flush([this, delivered] {
    *delivered = true;
    changed_.NotifyAll();
  });
  while (!closed_ && (!*delivered || adding_)) co_await changed_.Wait();
}

// Waits until no batch is on its way: the leader would take one that comes after the end of the transaction for the
// beginning of another.
asio::awaitable<void> Transactions::WaitForRequests() {
  while (!closed_ && adding_) co_await changed_.Wait();
  const auto until = std::chrono::steady_clock::now() + config_.client.request_timeout;
  InterruptibleSleep pause(io_.get_executor());
  while (!closed_ && delivery_.AnyInFlight() && std::chrono::steady_clock::now() < until)
    co_await pause.For(kInFlightCheckInterval);
}

bool Transactions::MaySend(RecordQueue& queue) {
  if (state() != State::kOpen) return false;
  if (partitions_.contains(&queue)) return true;
  if (std::ranges::find(to_add_, &queue) == to_add_.end()) to_add_.push_back(&queue);
  if (!std::exchange(adding_, true)) asio::co_spawn(io_, AddPartitions(), RethrowException{});
  return false;
}

asio::awaitable<void> Transactions::AddPartitions() {
  while (!closed_ && !to_add_.empty() && state() == State::kOpen) {
    const std::vector<RecordQueue*> queues = std::exchange(to_add_, {});
    std::vector<TopicPartition> names;
    for (const RecordQueue* queue : queues) names.push_back(queue->name());
    const absl::Status added = co_await coordinator_.AddPartitions(producer_, std::move(names), Deadline());
    if (closed_) co_return;
    if (added.ok()) {
      partitions_.insert(queues.begin(), queues.end());
      for (RecordQueue* queue : queues) delivery_.Drain(*queue);
    } else {
      const absl::Status why = absl::IsDeadlineExceeded(added) ? absl::AbortedError(added.message()) : added;
      (void)Note(why);
      delivery_.FailAll(why);
    }
  }
  adding_ = false;
  changed_.NotifyAll();
}

void Transactions::OnFailed(const absl::Status& why) {
  if (state() == State::kOpen)
    Become(State::kMustAbort, absl::AbortedError(absl::StrCat("a record of the transaction failed: ", why.message())));
}

void Transactions::Close() {
  closed_ = true;
  coordinator_.Close();
  changed_.NotifyAll();
}

}  // namespace slipstream
