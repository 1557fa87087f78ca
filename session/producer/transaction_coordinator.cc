#include "session/producer/transaction_coordinator.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "log/base/kernel_random.h"
#include "log/base/status.h"
#include "session/client/backoff.h"
#include "session/client/coordinator.h"
#include "session/wire/messages/add_partitions_to_txn.h"
#include "session/wire/messages/end_txn.h"
#include "session/wire/messages/init_producer_id.h"

namespace slipstream {
namespace {

bool CoordinatorHasMoved(KafkaError error) {
  return error == KafkaError::kNotCoordinator || error == KafkaError::kCoordinatorNotAvailable ||
         error == KafkaError::kNetworkException;
}

absl::Status TransactionStatus(KafkaError error, absl::string_view request) {
  const std::string text = absl::StrCat(request, ": ", KafkaErrorName(error));
  switch (error) {
    case KafkaError::kProducerFenced:
    case KafkaError::kInvalidProducerEpoch:
      return absl::FailedPreconditionError(
          absl::StrCat(text,
                       ": another producer has this transactional.id now, or the transaction took longer than "
                       "transaction.timeout.ms"));
    case KafkaError::kTransactionalIdAuthorizationFailed:
    case KafkaError::kClusterAuthorizationFailed: return absl::PermissionDeniedError(text);
    case KafkaError::kInvalidTransactionTimeout:
      return absl::InvalidArgumentError(
          absl::StrCat(text, ": transaction.timeout.ms is above the brokers' transaction.max.timeout.ms"));
    default: return absl::AbortedError(text);
  }
}

// Returns an error that no retry mends, if there is one, else any. If one partition fails, none is added.
KafkaError WorstOf(const AddPartitionsToTxnResponse& response) {
  KafkaError worst = KafkaError::kNone;
  for (const AddPartitionsToTxnTopicResult& topic : response.results_by_topic) {
    for (const AddPartitionsToTxnPartitionResult& partition : topic.results_by_partition) {
      const KafkaError error = partition.partition_error_code;
      if (error == KafkaError::kNone || error == KafkaError::kOperationNotAttempted) continue;
      if (worst == KafkaError::kNone || IsRetriable(worst)) worst = error;
    }
  }
  return worst;
}

}  // namespace

TransactionCoordinator::TransactionCoordinator(asio::io_context& io, const ProducerConfig& config)
    : config_(config), io_(io), cluster_(io, config.bootstrap, config.client), sleep_(io.get_executor()) {}

asio::awaitable<absl::Status> TransactionCoordinator::Find() {
  if (connection_ != nullptr && !connection_->IsStale()) co_return absl::OkStatus();
  const absl::StatusOr<std::shared_ptr<Connection>> broker = co_await cluster_.AnyBroker();
  if (!broker.ok()) co_return broker.status();
  const absl::StatusOr<Coordinator> found =
      co_await LookUpCoordinator(*broker, CoordinatorType::kTransaction, *config_.transactional_id);
  if (!found.ok()) co_return found.status();
  if (found->error_code != KafkaError::kNone) {
    if (IsRetriable(found->error_code))
      co_return absl::UnavailableError(absl::StrCat("FindCoordinator: ", KafkaErrorName(found->error_code)));
    const absl::Status refused = TransactionStatus(found->error_code, "FindCoordinator");
    if (!found->error_message || found->error_message->empty()) co_return refused;
    co_return absl::Status(refused.code(), absl::StrCat(refused.message(), ": ", *found->error_message));
  }
  connection_ =
      Connection::Create(io_.get_executor(), {found->host, static_cast<uint16_t>(found->port)}, config_.client);
  const std::shared_ptr<Connection> opening = connection_;
  co_return co_await opening->Open();
}

template <class Request>
asio::awaitable<absl::Status> TransactionCoordinator::Call(Request request, typename Request::Response& response,
                                                           TimePoint deadline,
                                                           KafkaError (*error_of)(const typename Request::Response&)) {
  for (int failures = 1;; ++failures) {
    absl::Status called = co_await Find();
    const bool hopeless = !called.ok() && !absl::IsUnavailable(called) && !absl::IsDeadlineExceeded(called);
    if (hopeless || closed_) co_return called;
    KafkaError error = KafkaError::kNetworkException;
    if (called.ok()) {
      const std::shared_ptr<Connection> coordinator = connection_;
      called = co_await coordinator->Call(request, response);
      if (closed_ || absl::IsUnimplemented(called)) co_return called;
      if (called.ok()) error = error_of(response);
    }
    if (error == KafkaError::kNone) co_return absl::OkStatus();
    if (!IsRetriable(error)) co_return TransactionStatus(error, ApiKeyName(Request::kApiKey));
    if (called.ok()) called = absl::UnavailableError(KafkaErrorName(error));
    if (CoordinatorHasMoved(error) && connection_ != nullptr) std::exchange(connection_, nullptr)->Close();
    const auto wait = BackoffAfter(failures, config_.retry_backoff / 5, config_.retry_backoff_max, KernelRandom()());
    if (std::chrono::steady_clock::now() + wait >= deadline)
      co_return absl::DeadlineExceededError(
          absl::StrCat(ApiKeyName(Request::kApiKey), " timed out: ", called.message()));
    co_await sleep_.For(wait);
    if (closed_) co_return absl::CancelledError("the producer is closed");
  }
}

asio::awaitable<absl::StatusOr<ProducerIdAndEpoch>> TransactionCoordinator::InitProducerId(ProducerIdAndEpoch current,
                                                                                           TimePoint deadline) {
  InitProducerIdRequest request;
  request.transactional_id = config_.transactional_id;
  request.transaction_timeout_ms = static_cast<int32_t>(config_.transaction_timeout.count());
  request.producer_id = current.id;
  request.producer_epoch = current.epoch;
  InitProducerIdResponse response;
  const absl::Status called = co_await Call(
      request, response, deadline, +[](const InitProducerIdResponse& done) { return done.error_code; });
  if (!called.ok()) co_return called;
  co_return ProducerIdAndEpoch{response.producer_id, response.producer_epoch};
}

asio::awaitable<absl::Status> TransactionCoordinator::AddPartitions(ProducerIdAndEpoch producer,
                                                                    std::vector<TopicPartition> partitions,
                                                                    TimePoint deadline) {
  std::map<std::string, std::vector<int32_t>> topics;
  for (const TopicPartition& partition : partitions) topics[partition.topic].push_back(partition.partition);
  AddPartitionsToTxnRequest request{
      .transactional_id = *config_.transactional_id, .producer_id = producer.id, .producer_epoch = producer.epoch};
  for (auto& [name, numbers] : topics) request.topics.push_back({.name = name, .partitions = std::move(numbers)});
  AddPartitionsToTxnResponse response;
  co_return co_await Call(std::move(request), response, deadline, &WorstOf);
}

asio::awaitable<absl::Status> TransactionCoordinator::End(ProducerIdAndEpoch producer, bool commit,
                                                          TimePoint deadline) {
  EndTxnRequest request{.transactional_id = *config_.transactional_id,
                        .producer_id = producer.id,
                        .producer_epoch = producer.epoch,
                        .committed = commit};
  EndTxnResponse response;
  co_return co_await Call(
      std::move(request), response, deadline, +[](const EndTxnResponse& done) { return done.error_code; });
}

void TransactionCoordinator::Close() {
  closed_ = true;
  cluster_.Close();
  sleep_.Interrupt();
  if (connection_ != nullptr) connection_->Close();
}

}  // namespace slipstream
