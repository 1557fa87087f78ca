#include "tests/sim/kafka/model_broker.h"

#include <algorithm>

#include "session/wire/entry_of.h"

namespace slipstream::kafka_sim {

void ModelBroker::Fill(const MetadataRequest& request, MetadataResponse& response) {
  response.cluster_id = state_.cluster_id;
  response.controller_id = id_;
  response.brokers = ListBrokers();

  std::vector<MetadataRequestTopic> wanted = request.topics.value_or(std::vector<MetadataRequestTopic>());
  if (!request.topics)
    for (const auto& [name, topic] : state_.topics) wanted.push_back({topic.id, name});
  for (const MetadataRequestTopic& asked : wanted) {
    MetadataResponseTopic& described = response.topics.emplace_back();
    described.name = state_.NameOf(asked.name.value_or(""), asked.topic_id);
    const auto topic = state_.topics.find(*described.name);
    if (topic == state_.topics.end()) {
      described.error_code = KafkaError::kUnknownTopicOrPartition;
      continue;
    }
    described.topic_id = topic->second.id;
    described.is_internal = described.name == kOffsetsTopic;
    for (const PartitionState& state : topic->second.partitions)
      described.partitions.push_back(
          {.error_code = state.leader == kNoLeader ? KafkaError::kLeaderNotAvailable : KafkaError::kNone,
           .partition_index = static_cast<int32_t>(described.partitions.size()),
           .leader_id = state.leader,
           .leader_epoch = state.leader_epoch,
           .replica_nodes = state.replicas,
           .isr_nodes = state.isr});
  }
}

void ModelBroker::Fill(const DescribeConfigsRequest& request, DescribeConfigsResponse& response) {
  constexpr auto kFromTopic = static_cast<int8_t>(ConfigSource::kTopic);
  constexpr auto kFromDefaults = static_cast<int8_t>(ConfigSource::kDefault);
  for (const DescribeConfigsResource& resource : request.resources) {
    DescribeConfigsResult& result = response.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    if (resource.resource_type != ConfigResourceType::kTopic) continue;
    const auto topic = state_.topics.find(resource.resource_name);
    if (topic == state_.topics.end()) {
      result.error_code = KafkaError::kUnknownTopicOrPartition;
      continue;
    }
    for (const auto& [name, inherited] : state_.defaults) {
      if (resource.configuration_keys && std::ranges::count(*resource.configuration_keys, name) == 0) continue;
      DescribeConfigsResourceResult& setting = result.configs.emplace_back();
      setting.name = name;
      setting.value = state_.SettingOf(topic->first, name);
      setting.config_source = topic->second.settings.contains(name) ? kFromTopic : kFromDefaults;
      if (!request.include_synonyms) continue;
      if (setting.config_source == kFromTopic) setting.synonyms.push_back({name, setting.value, kFromTopic});
      setting.synonyms.push_back({name, inherited, kFromDefaults});
    }
  }
}

KafkaError ModelBroker::CheckLeads(const TopicPartition& name, LeaderEpoch epoch) const {
  const PartitionState* const state = state_.Find(name);
  if (state == nullptr) return KafkaError::kUnknownTopicOrPartition;
  if (!Has(state->replicas, id_) || !is_registered()) return KafkaError::kNotLeaderOrFollower;
  if (epoch >= LeaderEpoch{0} && epoch < state->leader_epoch) return KafkaError::kFencedLeaderEpoch;
  return state->leader == id_ ? KafkaError::kNone : KafkaError::kNotLeaderOrFollower;
}

EpochEndOffset ModelBroker::EndOfEpoch(const TopicPartition& name, LeaderEpoch epoch) const {
  const ModelLog& log = LogOf(name);
  return epoch == state_.Find(name)->leader_epoch ? EpochEndOffset{epoch, log.end()} : log.EndOfEpoch(epoch);
}

// It keeps no fetch sessions, as a leader whose cache is full, so each fetch names all partitions.
void ModelBroker::Fill(const FetchRequest& request, FetchResponse& response) {
  fetched_.clear();
  for (const FetchTopic& topic : request.topics) {
    response.responses.push_back({topic.topic, topic.topic_id, {}});
    const std::string name = state_.NameOf(topic.topic, topic.topic_id);
    for (const FetchPartition& from : topic.partitions) {
      PartitionData& data = response.responses.back().partitions.emplace_back();
      data.partition_index = from.partition;
      Read(request, {name, from.partition}, from, data);
    }
  }
}

// A leader of the model has all its records below the high watermark.
void ModelBroker::Read(const FetchRequest& request, const TopicPartition& name, const FetchPartition& from,
                       PartitionData& data) {
  data.error_code = CheckLeads(name, from.current_leader_epoch);
  if (data.error_code != KafkaError::kNone) return;

  const ModelLog& log = LogOf(name);
  data.high_watermark = log.end();
  data.last_stable_offset = log.last_stable();
  data.log_start_offset = log.start();
  if (from.last_fetched_epoch >= LeaderEpoch{0}) {
    const auto [epoch, end] = EndOfEpoch(name, from.last_fetched_epoch);
    if (epoch != from.last_fetched_epoch || end < from.fetch_offset) {
      data.diverging_epoch = {epoch, end};
      return;
    }
  }

  ModelLog::ReadLimit limit = fetch_limit_;
  limit.bytes_max = std::min(limit.bytes_max, static_cast<size_t>(from.partition_max_bytes));
  log.Read(from.fetch_offset, limit, /*committed_only=*/request.isolation_level != 0, AddFetchMemory(), data);
}

bool ModelBroker::HasNews(const FetchRequest& request) {
  FetchResponse response;
  Fill(request, response);
  return std::ranges::any_of(response.responses, [](const FetchableTopicResponse& topic) {
    return std::ranges::any_of(topic.partitions, [](const PartitionData& data) {
      return data.error_code != KafkaError::kNone || !data.records.bytes.empty() ||
             data.diverging_epoch.end_offset >= Offset{0};
    });
  });
}

Offset ModelBroker::OffsetAt(const ModelLog& log, Timestamp timestamp) const {
  if (timestamp == kEarliestTimestamp || timestamp == kEarliestLocalTimestamp) return log.start();
  return log.OffsetAt(timestamp).value_or(Offset{-1});
}

void ModelBroker::Fill(const ListOffsetsRequest& request, ListOffsetsResponse& response) {
  for (const ListOffsetsTopic& topic : request.topics) {
    response.topics.push_back({topic.name, {}});
    for (const ListOffsetsPartition& asked : topic.partitions) {
      const TopicPartition name{topic.name, asked.partition_index};
      ListOffsetsPartitionResponse& result = response.topics.back().partitions.emplace_back();
      result.partition_index = asked.partition_index;
      result.error_code = CheckLeads(name, asked.current_leader_epoch);
      if (result.error_code != KafkaError::kNone) continue;
      const ModelLog& log = LogOf(name);
      const Offset end = request.isolation_level == 0 ? log.end() : log.last_stable();
      result.offset = asked.timestamp == kLatestTimestamp ? end : OffsetAt(log, asked.timestamp);
      result.leader_epoch = state_.Find(name)->leader_epoch;
    }
  }
}

void ModelBroker::Fill(const OffsetForLeaderEpochRequest& request, OffsetForLeaderEpochResponse& response) {
  for (const OffsetForLeaderTopic& topic : request.topics) {
    response.topics.push_back({topic.topic, {}});
    for (const OffsetForLeaderPartition& asked : topic.partitions) {
      const TopicPartition name{topic.topic, asked.partition};
      const KafkaError error = CheckLeads(name, asked.current_leader_epoch);
      const EpochEndOffset end = error == KafkaError::kNone ? EndOfEpoch(name, asked.leader_epoch) : EpochEndOffset();
      response.topics.back().partitions.push_back({error, asked.partition, end.leader_epoch, end.end_offset});
    }
  }
}

KafkaError ModelBroker::CheckCoordinates() const {
  return FindCoordinator().node_id == id_ && is_registered() ? KafkaError::kNone : KafkaError::kNotCoordinator;
}

void ModelBroker::Fill(const FindCoordinatorRequest& request, FindCoordinatorResponse& response) {
  const MetadataResponseBroker broker = FindCoordinator();
  const KafkaError error = broker.node_id == kNoLeader ? KafkaError::kCoordinatorNotAvailable : KafkaError::kNone;
  for (const std::string& key : request.coordinator_keys)
    response.coordinators.push_back({key, broker.node_id, broker.host, broker.port, error, {}});
}

void ModelBroker::Fill(const ListGroupsRequest&, ListGroupsResponse& response) {
  if (CheckCoordinates() != KafkaError::kNone) return;
  for (const auto& [id, offsets] : state_.groups)
    response.groups.push_back({id, "", state_.groups_with_members.contains(id) ? "Stable" : "Empty", "classic"});
}

void ModelBroker::Fill(const OffsetFetchRequest& request, OffsetFetchResponse& response) {
  const KafkaError error = CheckCoordinates();
  for (const OffsetFetchGroup& group : request.groups) {
    response.groups.push_back({group.group_id, {}, error});
    const auto known = state_.groups.find(group.group_id);
    if (error != KafkaError::kNone || known == state_.groups.end()) continue;
    for (const auto& [name, committed] : known->second) {
      if (group.topics && std::ranges::count(*group.topics, name.topic, &OffsetFetchTopic::name) == 0) continue;
      EntryOf(name.topic, response.groups.back().topics)
          .partitions.push_back({.partition_index = name.partition,
                                 .committed_offset = committed.offset,
                                 .committed_leader_epoch = committed.leader_epoch,
                                 .metadata = committed.metadata});
    }
  }
}

void ModelBroker::Fill(const OffsetCommitRequest& request, OffsetCommitResponse& response) {
  const auto check = [&](const TopicPartition& name) {
    if (state_.groups_with_members.contains(request.group_id)) return KafkaError::kUnknownMemberId;
    return state_.Find(name) == nullptr ? KafkaError::kUnknownTopicOrPartition : CheckCoordinates();
  };
  for (const OffsetCommitTopic& topic : request.topics) {
    response.topics.push_back({topic.name, {}});
    for (const OffsetCommitPartition& commit : topic.partitions) {
      const TopicPartition name{topic.name, commit.partition_index};
      const KafkaError error = check(name);
      response.topics.back().partitions.push_back({name.partition, error});
      if (error != KafkaError::kNone) continue;
      state_.groups[request.group_id][name] = {commit.committed_offset, commit.committed_metadata.value_or(""),
                                               commit.committed_leader_epoch};
      OnCommitted(request.group_id, name);
    }
  }
}

}  // namespace slipstream::kafka_sim
