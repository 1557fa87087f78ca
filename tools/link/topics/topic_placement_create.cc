// TopicPlacement: new copies, and their new partitions.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "tools/link/topics/source_settings.h"
#include "tools/link/topics/topic_placement.h"

namespace slipstream {
namespace {

constexpr size_t kReplicasAtOthers = 3;  // of each partition, if the user does not say

}  // namespace

std::vector<BrokerId> TopicPlacement::ReplicasOfCopy(const ReplicaPlacer& placer, const TopicPartition& partition,
                                                     std::vector<BrokerId> present, size_t others) const {
  present = placer.WithoutLinks(std::move(present));
  present.resize(std::min(present.size(), others));
  std::vector<BrokerId> replicas = placer.Fill(std::move(present), others, ReplicaPlacer::TurnOf(partition));
  replicas.insert(replicas.begin(), self_);
  return replicas;
}

asio::awaitable<absl::Status> TopicPlacement::CreateTopics(const MirroredTopics& missing) {
  if (missing.empty()) co_return absl::OkStatus();

  // First: from its creation on, nobody else may write to it.
  SLIP_CO_RETURN_IF_ERROR(linked_.BecomeNewCopies(LinksTo(missing)));
  const ReplicaPlacer placer = Placer();
  const bool is_asked = config_.replication_factor > 0;
  const size_t asked = is_asked ? static_cast<size_t>(config_.replication_factor) : kReplicasAtOthers;
  std::vector<CreatableTopic> wanted;
  for (const auto& [from, to] : missing) {
    CreatableTopic& topic = wanted.emplace_back();
    topic.name = to;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    for (const auto& [name, value] : SettingsOfCopies()) topic.configs.push_back({name, value});
    for (const auto& [number, leader] : source_.topics.at(from).partitions)
      topic.assignments.push_back({number, ReplicasOfCopy(placer, {to, number}, {}, asked)});
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreateTopics(std::move(wanted)));
  std::vector<std::string> created, refused;
  for (const CreatableTopicResult& result : results) {
    if (result.error_code == KafkaError::kNone) {
      notice_({.text = absl::StrCat("created topic ", result.name, " at the target")});
      created.push_back(result.name);
    } else if (result.error_code != KafkaError::kTopicAlreadyExists) {  // the next call sees whose it is
      NoteRefusal("create topic", result.name, result.error_code, result.error_message);
      const bool may_exist = IsRetriable(result.error_code) || result.error_code == KafkaError::kUnknownServerError ||
                             image_.FindTopic(result.name) != nullptr;
      if (!may_exist) refused.push_back(result.name);
    }
  }
  // If somebody else creates such a topic, it has to be proven empty.
  SLIP_CO_RETURN_IF_ERROR(linked_.BecomeReleased(refused));
  if (is_asked && placer.CountHosts() < asked && !created.empty())
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("the target has ", placer.CountHosts(), " brokers, so ", NameSomeTopics(created),
                                  " cannot have the ", asked, " replicas of --replication-factor")});
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TopicPlacement::CreatePartitions(const MirroredTopics& grown) {
  if (grown.empty()) co_return absl::OkStatus();
  const ReplicaPlacer placer = Placer();
  std::vector<CreatePartitionsTopic> wanted;
  for (const auto& [from, to] : grown) {
    const AssignedPartition* const first = image_.Find(TopicPartition{to, 0});
    if (first == nullptr || !first->HasReplica(self_)) continue;  // deleted or taken over a moment ago
    CreatePartitionsTopic& topic = wanted.emplace_back();
    topic.name = to;
    topic.count = static_cast<int32_t>(source_.topics.at(from).partitions.size());
    topic.assignments.emplace();
    // Kafka refuses a partition with another number of replicas than the first one has.
    for (auto number = static_cast<int32_t>(image_.FindTopic(to)->partitions.size()); number < topic.count; ++number)
      topic.assignments->push_back({ReplicasOfCopy(placer, {to, number}, {}, first->replicas.size() - 1)});
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreatePartitions(std::move(wanted)));
  // INVALID_PARTITIONS: the topic has them, and the image does not show that yet.
  for (const CreatePartitionsTopicResult& result : results)
    if (result.error_code != KafkaError::kNone && result.error_code != KafkaError::kInvalidPartitions)
      NoteRefusal("add partitions to topic", result.name, result.error_code, result.error_message);
  co_return absl::OkStatus();
}

}  // namespace slipstream
