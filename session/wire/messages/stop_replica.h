// StopReplica: the controller takes partitions from a broker. Kafka 4 has it no more.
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

namespace slipstream {

struct StopReplicaResponse;

struct StopReplicaPartitionState {
  int32_t partition_index = 0;
  LeaderEpoch leader_epoch;  // -1: unknown; -2: the topic is being deleted
  bool delete_partition = false;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("LeaderEpoch", m.leader_epoch, {.default_value = -1});
    visitor.Field("DeletePartition", m.delete_partition);
  }
  bool operator==(const StopReplicaPartitionState&) const = default;
};

struct StopReplicaTopicState {
  std::string topic_name;
  std::vector<StopReplicaPartitionState> partition_states;
  Uuid topic_id = {};  // between `lead` processes only

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicName", m.topic_name);
    visitor.Field("PartitionStates", m.partition_states);
    visitor.Field("TopicId", m.topic_id, {.tag = 100});
  }
  bool operator==(const StopReplicaTopicState&) const = default;
};

struct StopReplicaRequest {
  static constexpr const char* kName = "StopReplicaRequest";
  static constexpr ApiKey kApiKey = ApiKey::kStopReplica;
  static constexpr int16_t kVersionMin = 4, kVersionMax = 4, kFlexibleFrom = 2;
  using Response = StopReplicaResponse;
  static constexpr size_t kItemsMax = kBrokerRequestItemsMax;

  BrokerId controller_id;
  bool is_kraft_controller = false;
  int32_t controller_epoch = 0;
  int64_t broker_epoch = -1;
  std::vector<StopReplicaTopicState> topic_states;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ControllerId", m.controller_id);
    visitor.Field("isKRaftController", m.is_kraft_controller);
    visitor.Field("ControllerEpoch", m.controller_epoch);
    visitor.Field("BrokerEpoch", m.broker_epoch, {.default_value = -1});
    visitor.Field("TopicStates", m.topic_states);
  }
  bool operator==(const StopReplicaRequest&) const = default;
};

struct StopReplicaPartitionError {
  std::string topic_name;
  int32_t partition_index = 0;
  KafkaError error_code{};

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicName", m.topic_name);
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
  }
  bool operator==(const StopReplicaPartitionError&) const = default;
};

struct StopReplicaResponse {
  static constexpr const char* kName = "StopReplicaResponse";
  using Request = StopReplicaRequest;

  KafkaError error_code{};
  std::vector<StopReplicaPartitionError> partition_errors;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("PartitionErrors", m.partition_errors);
  }
  bool operator==(const StopReplicaResponse&) const = default;
};

}  // namespace slipstream
