#include "embed/c/cluster_types.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <set>

#include "session/wire/kafka_error.h"

namespace slipstream::c {

Cluster::Settings ReadSettings(const slipstream_setting* settings, size_t count, const char* name) {
  Cluster::Settings read;
  for (const slipstream_setting& setting : ReadArray(settings, count, name))
    read[ReadText(setting.name, "a setting's name")] = ReadText(setting.value, "a setting's value");
  return read;
}

Cluster::SettingChanges ReadSettingChanges(const slipstream_setting* settings, size_t count) {
  Cluster::SettingChanges changes;
  for (const slipstream_setting& setting : ReadArray(settings, count, "settings"))
    changes[ReadText(setting.name, "a setting's name")] =
        setting.value == nullptr ? std::nullopt : std::optional<std::string>(setting.value);
  return changes;
}

Cluster::NewTopic ReadNewTopic(const slipstream_new_topic& given) {
  CheckFlags(given.flags, SLIPSTREAM_VALIDATE_ONLY, "topic");
  const int32_t factor = given.replication_factor;
  if (factor < -1 || factor > SLIPSTREAM_REPLICAS_MAX)
    throw Failure{SLIPSTREAM_INVALID_ARGUMENT, static_cast<int32_t>(KafkaError::kInvalidReplicationFactor),
                  absl::StrCat("replication_factor is ", factor, ", but must be 1 to ", SLIPSTREAM_REPLICAS_MAX)};

  Cluster::NewTopic topic;
  topic.name = ReadText(given.name, "name");
  topic.settings = ReadSettings(given.settings, given.setting_count, "settings");
  topic.validate_only = (given.flags & SLIPSTREAM_VALIDATE_ONLY) != 0;
  if (given.partitions != 0) topic.partitions = given.partitions;
  if (factor != 0) topic.replication_factor = static_cast<int16_t>(factor);
  for (const slipstream_ids& ids : ReadArray(given.replicas, given.replicas_count, "replicas"))
    topic.replicas.push_back(ReadIds(ids, "replicas"));
  return topic;
}

Cluster::Adoption ReadAdoption(const slipstream_adoption& given) {
  CheckFlags(given.flags, SLIPSTREAM_VALIDATE_ONLY, "adoption");
  const std::span brokers = ReadArray(given.brokers, given.broker_count, "brokers");
  Cluster::Adoption adoption{.brokers = {brokers.begin(), brokers.end()},
                             .validate_only = (given.flags & SLIPSTREAM_VALIDATE_ONLY) != 0};
  for (const slipstream_topic_from& from : ReadArray(given.topics_from, given.topics_from_count, "topics_from"))
    adoption.topics_from[ReadText(from.topic, "a topic of topics_from")] = from.broker_id;
  return adoption;
}

Cluster::Election ReadElection(int32_t election) {
  const bool is_unclean = election == SLIPSTREAM_ELECT_UNCLEAN;
  if (!is_unclean && election != SLIPSTREAM_ELECT_PREFERRED)
    RefuseArgument(absl::StrCat("election is ", election, ", but must be one of SLIPSTREAM_ELECT_*"));
  return is_unclean ? Cluster::Election::kUnclean : Cluster::Election::kPreferred;
}

std::vector<int32_t> ReadNewReplicas(const controller::View& view, const Replicas::Partition& name,
                                     const slipstream_ids* replicas) {
  std::vector<int32_t> wanted = ReadIds(Need(replicas, "replicas"), "replicas");
  Cluster::Partition partition;
  if (!view.DescribePartition(name, partition).ok()) return wanted;
  std::set<int32_t> all(wanted.begin(), wanted.end());
  all.insert_range(partition.state.replicas);
  ShowIds({all.begin(), all.end()});
  return wanted;
}

slipstream_adopted_list* ShowAdopted(const std::vector<Cluster::Adopted>& partitions) {
  auto owner = std::make_unique<AllocatedList<slipstream_adopted_list, PlainItem<slipstream_adopted>>>();
  for (const Cluster::Adopted& adopted : partitions) {
    slipstream_adopted& shown = owner->Add().shown;
    shown = {.size = sizeof shown,
             .most_complete = adopted.most_complete,
             .log_end = adopted.log_end,
             .partition = ShowPartition(adopted.partition.topic, adopted.partition.index),
             .replicas = ShowIds(adopted.replicas),
             .set_aside = ShowIds(adopted.set_aside)};
    std::ranges::copy(adopted.topic_id, shown.topic_id);
  }
  return owner.release()->shown();
}

}  // namespace slipstream::c
