// DescribeTopicPartitions: topics and their partitions as in Metadata, a page at a time (KIP-966).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {

struct DescribeTopicPartitionsResponse;

struct TopicToDescribe {
  std::string name;

  static void Describe(auto& visitor, auto& m) { visitor.Field("Name", m.name); }
  bool operator==(const TopicToDescribe&) const = default;
};

// The first partition of a page. Topics are sorted by name.
struct PartitionCursor {
  std::string topic_name;
  int32_t partition_index = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicName", m.topic_name);
    visitor.Field("PartitionIndex", m.partition_index);
  }
  bool operator==(const PartitionCursor&) const = default;
};

struct DescribeTopicPartitionsRequest {
  static constexpr const char* kName = "DescribeTopicPartitionsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kDescribeTopicPartitions;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  using Response = DescribeTopicPartitionsResponse;

  std::vector<TopicToDescribe> topics;  // empty: all
  int32_t response_partition_limit = 2000;
  std::optional<PartitionCursor> cursor;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Topics", m.topics);
    visitor.Field("ResponsePartitionLimit", m.response_partition_limit, {.default_value = 2000});
    visitor.Field("Cursor", m.cursor);
  }
  bool operator==(const DescribeTopicPartitionsRequest&) const = default;
};

struct DescribeTopicPartitionsPartition {
  KafkaError error_code{};
  int32_t partition_index = 0;
  BrokerId leader_id;
  LeaderEpoch leader_epoch;
  std::vector<BrokerId> replica_nodes;
  std::vector<BrokerId> isr_nodes;
  std::optional<std::vector<BrokerId>> eligible_leader_replicas;
  std::optional<std::vector<BrokerId>> last_known_elr;
  std::vector<BrokerId> offline_replicas;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("LeaderId", m.leader_id);
    visitor.Field("LeaderEpoch", m.leader_epoch);
    visitor.Field("ReplicaNodes", m.replica_nodes);
    visitor.Field("IsrNodes", m.isr_nodes);
    visitor.Field("EligibleLeaderReplicas", m.eligible_leader_replicas);
    visitor.Field("LastKnownElr", m.last_known_elr);
    visitor.Field("OfflineReplicas", m.offline_replicas);
  }
  bool operator==(const DescribeTopicPartitionsPartition&) const = default;
};

struct DescribeTopicPartitionsTopic {
  KafkaError error_code{};
  std::optional<std::string> name;
  Uuid topic_id;
  bool is_internal = false;
  std::vector<DescribeTopicPartitionsPartition> partitions;
  int32_t topic_authorized_operations = kAuthorizedOperationsNotAsked;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("Name", m.name);
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("IsInternal", m.is_internal);
    visitor.Field("Partitions", m.partitions);
    visitor.Field("TopicAuthorizedOperations", m.topic_authorized_operations,
                  {.default_value = kAuthorizedOperationsNotAsked});
  }
  bool operator==(const DescribeTopicPartitionsTopic&) const = default;
};

struct DescribeTopicPartitionsResponse {
  static constexpr const char* kName = "DescribeTopicPartitionsResponse";
  using Request = DescribeTopicPartitionsRequest;

  int32_t throttle_time_ms = 0;
  std::vector<DescribeTopicPartitionsTopic> topics;
  std::optional<PartitionCursor> next_cursor;  // null: this is the last page

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("Topics", m.topics);
    visitor.Field("NextCursor", m.next_cursor);
  }
  bool operator==(const DescribeTopicPartitionsResponse&) const = default;
};

}  // namespace slipstream
