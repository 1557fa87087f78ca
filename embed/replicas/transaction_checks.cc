#include "embed/replicas/transaction_checks.h"

#include "embed/replicas/this_process.h"

namespace slipstream {

asio::awaitable<std::vector<KafkaError>> TransactionChecks::OfAppend::TakePart(TransactionalProducer producer,
                                                                               std::vector<TopicPartition> partitions,
                                                                               bool add) {
  std::vector<KafkaError> errors;
  for (const TopicPartition& partition : partitions) {
    const uint64_t id = checks_.last_id_ += kLeaderThreadsMax;
    OpenCheck check;
    checks_.ask_({.id = id,
                  .partition = {partition.topic, partition.partition},
                  .transactional_id = producer.transactional_id,
                  .producer_id = producer.id,
                  .producer_epoch = producer.epoch,
                  .add = add});
    checks_.open_.emplace(id, &check);
    ThisProcess client;
    co_await checks_.delayed_.Wait(check.answered, checks_.delayed_.clock().Now() + timeout_, client);
    checks_.open_.erase(id);
    errors.push_back(check.error);
  }
  co_return errors;
}

void TransactionChecks::Answer(uint64_t id, KafkaError error) {
  const auto open = open_.find(id);
  if (open != open_.end() && open->second->answered.Complete(Completion::kDone)) open->second->error = error;
}

}  // namespace slipstream
