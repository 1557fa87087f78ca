#include "backup/source_describer.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/deletion_settings.h"
#include "session/admin/committed_offsets.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/list_groups.h"

namespace slipstream {
namespace {

constexpr size_t kTopicsPerRequest = 500, kGroupsPerRequest = 200;

absl::StatusOr<TopicSettings> SettingsIn(const DescribeConfigsResult& topic) {
  if (topic.error_code != KafkaError::kNone) {
    const std::string text = absl::StrCat("the source responds ", KafkaErrorName(topic.error_code));
    if (IsRetriable(topic.error_code)) return absl::UnavailableError(text);
    return absl::PermissionDeniedError(absl::StrCat(text, "; allow this client DESCRIBE_CONFIGS for the topics"));
  }
  TopicSettings settings;
  for (const DescribeConfigsResourceResult& setting : topic.configs) {
    const auto source = static_cast<ConfigSource>(setting.config_source);
    // Another cluster has other defaults. Kafka also says "default" for what comes from log.retention.hours.
    const bool matters =
        DecidesAboutDeletion(setting.name) || (setting.name == "max.message.bytes" && source != ConfigSource::kDefault);
    if (setting.value && (source == ConfigSource::kTopic || matters)) settings[setting.name] = *setting.value;
  }
  return settings;
}

}  // namespace

std::vector<BrokerId> SourceDescriber::LiveBrokers() const {
  std::vector<BrokerId> brokers;
  for (const auto& [id, endpoint] : metadata_.brokers) brokers.push_back(id);
  return brokers;
}

asio::awaitable<absl::StatusOr<SourceDescriber::SettingsByTopic>> SourceDescriber::SettingsOf(
    std::vector<std::string> topics) {
  SettingsByTopic settings;
  absl::StatusOr<std::shared_ptr<Connection>> broker = absl::UnavailableError("the source has no brokers");
  const std::vector<BrokerId> brokers = LiveBrokers();
  for (size_t i = 0; i < brokers.size() && !broker.ok(); ++i) broker = co_await brokers_.To(brokers[i]);
  if (!broker.ok()) co_return broker.status();
  for (size_t first = 0; first < topics.size(); first += kTopicsPerRequest) {
    DescribeConfigsRequest request;
    for (size_t i = first; i < std::min(topics.size(), first + kTopicsPerRequest); ++i)
      request.resources.push_back({ConfigResourceType::kTopic, topics[i], std::nullopt});
    DescribeConfigsResponse response;
    const absl::Status called = co_await (*broker)->Call(request, response);
    if (!called.ok()) co_return called;
    for (const DescribeConfigsResult& topic : response.results) settings[topic.resource_name] = SettingsIn(topic);
  }
  co_return settings;
}

asio::awaitable<absl::StatusOr<OffsetsByGroup>> SourceDescriber::Groups(TopicPatterns wanted,
                                                                        std::vector<std::string> known) {
  OffsetsByGroup groups;
  const std::vector<BrokerId> brokers = LiveBrokers();
  for (const BrokerId broker : brokers) {
    const absl::Status added = co_await AddGroupsOf(broker, wanted, groups);
    if (!added.ok() && !absl::IsUnimplemented(added)) co_return added;
  }
  for (const std::string& group : known) {
    if (groups.contains(group) || !wanted.Matches(group).value_or(false)) continue;
    const absl::StatusOr<std::shared_ptr<Connection>> coordinator = co_await coordinators_.Of(group);
    absl::Status added = coordinator.status();
    std::vector<std::string> one = {group};
    if (added.ok()) added = co_await AddOffsets(**coordinator, std::move(one), groups);
    if (MayPass(added) || absl::IsCancelled(added)) co_return added;
  }
  std::erase_if(groups, [](const auto& group) { return group.second.empty(); });
  co_return groups;
}

asio::awaitable<absl::Status> SourceDescriber::AddGroupsOf(BrokerId broker, const TopicPatterns& wanted,
                                                           OffsetsByGroup& groups) {
  const absl::StatusOr<std::shared_ptr<Connection>> connection = co_await brokers_.To(broker);
  if (!connection.ok()) co_return connection.status();
  const ListGroupsRequest request;
  ListGroupsResponse listed;
  const absl::Status called = co_await (*connection)->Call(request, listed);
  if (!called.ok()) co_return called;
  if (listed.error_code != KafkaError::kNone) co_return coordinators_.Refused("", "listing groups", listed.error_code);
  std::vector<std::vector<std::string>> requests;
  for (const ListedGroup& group : listed.groups) {
    const absl::StatusOr<bool> matches = wanted.Matches(group.group_id);
    if (!matches.ok()) co_return matches.status();
    if (!*matches) continue;
    if (requests.empty() || requests.back().size() == kGroupsPerRequest) requests.emplace_back();
    requests.back().push_back(group.group_id);
  }
  for (std::vector<std::string>& ids : requests) {
    const absl::Status added = co_await AddOffsets(**connection, std::move(ids), groups);
    if (!added.ok()) co_return added;
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> SourceDescriber::AddOffsets(Connection& coordinator, std::vector<std::string> ids,
                                                          OffsetsByGroup& groups) {
  const absl::StatusOr<std::vector<FetchedOffsetsOfGroup>> fetched =
      co_await FetchCommittedOffsets(coordinator, std::move(ids));
  if (!fetched.ok()) co_return fetched.status();
  for (const FetchedOffsetsOfGroup& group : *fetched) {
    if (group.error_code != KafkaError::kNone) {
      const absl::Status refused = coordinators_.Refused(
          group.group_id, absl::StrCat("reading the offsets of group ", group.group_id), group.error_code);
      if (MayPass(refused)) co_return refused;
      continue;  // it is no consumer group, or this client may not see it
    }
    GroupPositions& offsets = groups[group.group_id];
    for (const FetchedOffsetsOfTopic& topic : group.topics)
      for (const FetchedOffset& each : topic.partitions)
        if (each.error_code == KafkaError::kNone && each.committed_offset >= Offset{0} &&
            ValidateTopicName(topic.name).ok() && each.partition_index >= 0)
          offsets[{topic.name, each.partition_index}] = {each.committed_offset, each.metadata.value_or("")};
  }
  co_return absl::OkStatus();
}

void SourceDescriber::Close() {
  brokers_.Close();
  coordinators_.Close();
}

}  // namespace slipstream
