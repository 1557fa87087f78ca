#include "session/producer/producer_topics.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/kernel_random.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

// Returns an error that waiting does not mend.
absl::Status HopelessTopic(const std::string& name, KafkaError error) {
  const std::string text = absl::StrCat("topic ", name, ": ", KafkaErrorName(error));
  if (error == KafkaError::kTopicAuthorizationFailed)
    return absl::PermissionDeniedError(text + "; allow this client to WRITE to the topic");
  if (error == KafkaError::kInvalidTopicException) return absl::InvalidArgumentError(text);
  return absl::OkStatus();
}

}  // namespace

ProducerTopics::ProducerTopics(Options options, std::function<void()> on_new_topic)
    : options_(options), on_new_topic_(std::move(on_new_topic)) {}

absl::StatusOr<ProducerTopics::Topic*> ProducerTopics::Wait(std::unique_lock<std::mutex>& lock, const std::string& name,
                                                            std::chrono::steady_clock::time_point deadline) {
  auto found = topics_.find(name);
  if (found == topics_.end()) {
    SLIP_RETURN_IF_ERROR(ValidateTopicName(name));
    found = topics_.emplace(name, std::make_unique<Topic>(Topic{.sticky = StickyPartition(KernelRandom()())})).first;
    lock.unlock();
    on_new_topic_();
    lock.lock();
  }
  Topic& topic = *topics_.at(name);
  // A login that has worked before may work again, once its password is renewed.
  const auto is_refused = [this] {
    return absl::IsUnauthenticated(last_failure_) &&
           std::ranges::all_of(topics_, [](const auto& each) { return each.second->queues.empty(); });
  };
  const auto settled = [&] {
    return !closed_.ok() || !topic.queues.empty() || is_refused() || !HopelessTopic(name, topic.error).ok();
  };
  const bool in_time = changed_.wait_until(lock, deadline, settled);
  if (!closed_.ok()) return closed_;
  if (!topic.queues.empty()) return &topic;
  if (is_refused()) return last_failure_;
  if (in_time) return HopelessTopic(name, topic.error);
  const std::string why = topic.error == KafkaError::kUnknownTopicOrPartition
                              ? "UNKNOWN_TOPIC_OR_PARTITION: create the topic first"
                          : topic.error != KafkaError::kNone ? KafkaErrorName(topic.error)
                          : last_failure_.ok()               ? "no response yet"
                                                             : std::string(last_failure_.message());
  return absl::UnavailableError(absl::StrCat("the partitions of topic ", name, " are still unknown: ", why));
}

absl::StatusOr<RecordQueue*> ProducerTopics::QueueFor(const ProducerRecord& record, size_t bytes,
                                                      std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  SLIP_ASSIGN_OR_RETURN(Topic* const topic, Wait(lock, record.topic, deadline));
  const auto count = static_cast<int32_t>(topic->queues.size());
  int32_t partition = record.partition.value_or(0);
  if (partition < 0 || partition >= count)
    return absl::InvalidArgumentError(
        absl::StrCat("topic ", record.topic, " has no partition ", partition, ", only 0 to ", count - 1));
  if (MayGoAnywhere(record))
    partition = topic->sticky.Add(bytes, topic->with_leader);
  else if (!record.partition)
    partition = PartitionOfKey(AsBytes(*record.key), count);
  return topic->queues[static_cast<size_t>(partition)].get();
}

RecordQueue* ProducerTopics::QueueForNewBatch(const ProducerRecord& record, size_t bytes, RecordQueue* queue) {
  if (!MayGoAnywhere(record)) return queue;
  const std::lock_guard lock(mutex_);
  Topic& topic = *topics_.at(record.topic);
  if (!topic.sticky.MoveOn(options_.batch_bytes, topic.with_leader)) return queue;
  return topic.queues[static_cast<size_t>(topic.sticky.Add(bytes, topic.with_leader))].get();
}

absl::StatusOr<int32_t> ProducerTopics::PartitionCount(const std::string& topic,
                                                       std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  SLIP_ASSIGN_OR_RETURN(Topic* const found, Wait(lock, topic, deadline));
  return static_cast<int32_t>(found->queues.size());
}

std::vector<std::string> ProducerTopics::Names() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> names;
  for (const auto& [name, topic] : topics_) names.push_back(name);
  return names;
}

absl::Status ProducerTopics::Update(const ClusterMetadata& metadata) {
  absl::Status missing;
  {
    const std::lock_guard lock(mutex_);
    last_failure_ = absl::OkStatus();
    for (const auto& [name, known] : metadata.topics) {
      const auto found = topics_.find(name);
      if (found == topics_.end()) continue;
      Topic& topic = *found->second;
      topic.error = known.error;
      if (known.partitions.empty()) continue;
      const auto count = static_cast<size_t>(known.partitions.rbegin()->first) + 1;
      if (count != known.partitions.size()) continue;  // one is missing: the broker is about to learn of it
      topic.with_leader.clear();
      for (const auto& [partition, leader] : known.partitions)
        if (leader.leader >= BrokerId{0}) topic.with_leader.push_back(partition);
      for (size_t next = topic.queues.size(); next < count; ++next)
        topic.queues.push_back(
            std::make_unique<RecordQueue>(TopicPartition{name, static_cast<int32_t>(next)}, options_.batch));
      // Without any leader, records wait in some partition.
      if (topic.with_leader.empty())
        for (const auto& [partition, leader] : known.partitions) topic.with_leader.push_back(partition);
    }
    for (const auto& [name, topic] : topics_)
      if (topic->queues.empty() && HopelessTopic(name, topic->error).ok())
        missing = absl::NotFoundError(absl::StrCat("topic ", name, ": ", KafkaErrorName(topic->error)));
  }
  changed_.notify_all();
  return missing;
}

void ProducerTopics::NoteFailure(const absl::Status& why) {
  const std::lock_guard lock(mutex_);
  last_failure_ = why;
  changed_.notify_all();
}

void ProducerTopics::Close(const absl::Status& why) {
  {
    const std::lock_guard lock(mutex_);
    closed_ = why;
  }
  changed_.notify_all();
}

}  // namespace slipstream
