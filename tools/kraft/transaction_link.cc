#include "tools/kraft/transaction_link.h"

#include <utility>

#include "session/wire/messages/broker_add_partitions_to_txn.h"
#include "tools/kraft/requests/client_requests.h"

namespace slipstream {

void TransactionLink::Close() {
  closed_ = true;
  for (auto& [broker, connection] : coordinators_) connection.Close();
}

asio::awaitable<std::shared_ptr<Connection>> TransactionLink::Reach(std::string transactional_id) {
  const AssignedPartition* const state = FindCoordinatorState(image_, CoordinatorType::kTransaction, transactional_id);
  if (closed_ || state == nullptr) co_return nullptr;
  const std::map<BrokerId, Endpoint> others = LiveBrokers(image_, listener_, self_);
  const auto coordinator = others.find(state->leader);
  if (coordinator == others.end()) co_return nullptr;
  ReopeningConnection& connection = coordinators_.try_emplace(coordinator->first, io_, client_).first->second;
  const absl::StatusOr<std::shared_ptr<Connection>> opened = co_await connection.To(coordinator->second);
  co_return opened.value_or(nullptr);
}

asio::awaitable<std::vector<KafkaError>> TransactionLink::TakePart(TransactionalProducer producer,
                                                                   std::vector<TopicPartition> partitions, bool add) {
  std::vector<KafkaError> errors(partitions.size(), KafkaError::kCoordinatorNotAvailable);
  const std::shared_ptr<Connection> coordinator = co_await Reach(producer.transactional_id);
  if (coordinator == nullptr) co_return errors;
  std::map<std::string, std::vector<int32_t>> topics;
  for (const TopicPartition& partition : partitions) topics[partition.topic].push_back(partition.partition);
  BrokerAddPartitionsToTxnRequest request;
  AddPartitionsToTxnTransaction& transaction = request.transactions.emplace_back();
  transaction.transactional_id = producer.transactional_id;
  transaction.producer_id = producer.id;
  transaction.producer_epoch = producer.epoch;
  transaction.verify_only = !add;
  for (auto& [name, numbers] : topics) transaction.topics.push_back({.name = name, .partitions = std::move(numbers)});
  BrokerAddPartitionsToTxnResponse response;
  const absl::Status called = co_await coordinator->Call(request, response);
  if (!called.ok()) response.error_code = KafkaError::kNetworkException;
  std::map<TopicPartition, KafkaError> of;
  for (const AddPartitionsToTxnTransactionResult& result : response.results_by_transaction)
    for (const AddPartitionsToTxnTopicResult& topic : result.topic_results)
      for (const AddPartitionsToTxnPartitionResult& partition : topic.results_by_partition)
        of[{topic.name, partition.partition_index}] = partition.partition_error_code;
  for (size_t i = 0; i < partitions.size(); ++i) {
    const auto found = of.find(partitions[i]);
    if (response.error_code != KafkaError::kNone)
      errors[i] = response.error_code;
    else if (found != of.end())
      errors[i] = found->second;
  }
  co_return errors;
}

}  // namespace slipstream
