// Decides what goes into one admin request. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/offset_commit.h"

namespace slipstream {

// Kafka's controller refuses a request that makes it write more than 10,000 records. Each topic, partition, setting,
// ACL, reassignment and election takes one.
inline constexpr size_t kCreatedAtOnce = 1'000;

// Topics are described, and their settings planned, this many at a time. The settings of 5,000 would take 100 MiB.
inline constexpr size_t kTopicsAtOnce = 500;

template <class Item>
size_t WeightInRequest(const Item& /*item*/) {
  return 1;
}
// A change of min.insync.replicas takes one more record.
inline size_t WeightInRequest(const IncrementalAlterConfigsResource& topic) { return 1 + topic.configs.size(); }
inline size_t WeightInRequest(const AlterConfigsResource& topic) { return 1 + topic.configs.size(); }
inline size_t WeightInRequest(const CreatePartitionsTopic& topic) { return 1 + static_cast<size_t>(topic.count); }
inline size_t WeightInRequest(const CreatableTopic& topic) {
  return 1 + static_cast<size_t>(std::max(topic.num_partitions, 0)) + topic.assignments.size() + topic.configs.size();
}
// The coordinator writes a request as one batch, and the metadata of an offset has up to 4 kB.
inline size_t WeightInRequest(const OffsetCommitTopic& topic) {
  size_t weight = 1;
  for (const OffsetCommitPartition& offset : topic.partitions)
    weight += 1 + offset.committed_metadata.value_or("").size() / 200;
  return weight;
}

// Keeps the order. An item that is heavier than `weight_max` gets a request of its own.
template <class Item>
std::vector<std::vector<Item>> DivideAmongRequests(std::vector<Item> items, size_t weight_max = kCreatedAtOnce) {
  std::vector<std::vector<Item>> requests;
  size_t weight = weight_max;
  for (Item& item : items) {
    if (weight + WeightInRequest(item) > weight_max) {
      requests.emplace_back();
      weight = 0;
    }
    weight += WeightInRequest(item);
    requests.back().push_back(std::move(item));
  }
  return requests;
}

// Returns all settings that the topic has of its own after these changes. REQUIRES: each one sets or deletes.
inline std::vector<AlterableConfig> OwnSettingsAfter(const DescribeConfigsResult& topic,
                                                     const std::vector<IncrementalAlterableConfig>& changes) {
  std::vector<AlterableConfig> settings;
  for (const DescribeConfigsResourceResult& setting : topic.configs)
    if (static_cast<ConfigSource>(setting.config_source) == ConfigSource::kTopic)
      settings.push_back({setting.name, setting.value});
  for (const IncrementalAlterableConfig& change : changes) {
    std::erase_if(settings, [&](const AlterableConfig& setting) { return setting.name == change.name; });
    if (change.config_operation == ConfigOperation::kSet) settings.push_back({change.name, change.value});
  }
  return settings;
}

}  // namespace slipstream
