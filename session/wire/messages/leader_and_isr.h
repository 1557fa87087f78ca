// LeaderAndIsr: the controller tells a broker which partitions it leads and follows. Kafka 4 has it no more.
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
#include "session/wire/messages/topic_setting.h"

namespace slipstream {

struct LeaderAndIsrResponse;

struct LeaderAndIsrPartitionState {
  int32_t partition_index = 0;
  int32_t controller_epoch = 0;
  BrokerId leader;  // -1: none
  LeaderEpoch leader_epoch;
  std::vector<BrokerId> isr;
  int32_t partition_epoch = 0;
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> adding_replicas;
  std::vector<BrokerId> removing_replicas;
  bool is_new = false;               // the replica has no log yet
  int8_t leader_recovery_state = 0;  // 1: recovering from an unclean election
  int32_t earlier_replicas = 0;      // not in Kafka's request: see AssignedPartition

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ControllerEpoch", m.controller_epoch);
    visitor.Field("Leader", m.leader);
    visitor.Field("LeaderEpoch", m.leader_epoch);
    visitor.Field("Isr", m.isr);
    visitor.Field("PartitionEpoch", m.partition_epoch);
    visitor.Field("Replicas", m.replicas);
    visitor.Field("AddingReplicas", m.adding_replicas);
    visitor.Field("RemovingReplicas", m.removing_replicas);
    visitor.Field("IsNew", m.is_new);
    visitor.Field("LeaderRecoveryState", m.leader_recovery_state);
    visitor.Field("EarlierReplicas", m.earlier_replicas, {.tag = 0});
  }
  bool operator==(const LeaderAndIsrPartitionState&) const = default;
};

struct LeaderAndIsrTopicState {
  std::string topic_name;
  Uuid topic_id;
  std::vector<LeaderAndIsrPartitionState> partition_states;
  std::vector<TopicSettingState> settings;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicName", m.topic_name);
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("PartitionStates", m.partition_states);
    visitor.Field("Settings", m.settings, {.tag = 0});
  }
  bool operator==(const LeaderAndIsrTopicState&) const = default;
};

struct LeaderAndIsrLiveLeader {
  BrokerId broker_id;
  std::string host_name;
  int32_t port = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("HostName", m.host_name, {.bytes_max = kHostBytesMax});
    visitor.Field("Port", m.port);
  }
  bool operator==(const LeaderAndIsrLiveLeader&) const = default;
};

struct LeaderAndIsrRequest {
  static constexpr const char* kName = "LeaderAndIsrRequest";
  static constexpr ApiKey kApiKey = ApiKey::kLeaderAndIsr;
  static constexpr int16_t kVersionMin = 7, kVersionMax = 7, kFlexibleFrom = 4;
  using Response = LeaderAndIsrResponse;
  static constexpr size_t kItemsMax = kBrokerRequestItemsMax;

  BrokerId controller_id;
  bool is_kraft_controller = false;
  int32_t controller_epoch = 0;
  int64_t broker_epoch = -1;  // of the broker that gets it
  int8_t type = 0;            // 0: unknown, 1: incremental, 2: full
  std::vector<LeaderAndIsrTopicState> topic_states;
  std::vector<LeaderAndIsrLiveLeader> live_leaders;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ControllerId", m.controller_id);
    visitor.Field("isKRaftController", m.is_kraft_controller);
    visitor.Field("ControllerEpoch", m.controller_epoch);
    visitor.Field("BrokerEpoch", m.broker_epoch, {.default_value = -1});
    visitor.Field("Type", m.type);
    visitor.Field("TopicStates", m.topic_states);
    visitor.Field("LiveLeaders", m.live_leaders);
  }
  bool operator==(const LeaderAndIsrRequest&) const = default;
};

struct LeaderAndIsrEpochStart {
  LeaderEpoch leader_epoch;
  Offset start_offset;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("LeaderEpoch", m.leader_epoch);
    visitor.Field("StartOffset", m.start_offset);
  }
  bool operator==(const LeaderAndIsrEpochStart&) const = default;
};

struct LeaderAndIsrPartitionError {
  int32_t partition_index = 0;
  KafkaError error_code{};
  // Between `lead` processes only: what the broker's log holds. -1: it does not say.
  Offset log_end_offset = {};
  std::vector<LeaderAndIsrEpochStart> epoch_starts = {};
  Offset high_watermark = {};

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("LogEndOffset", m.log_end_offset, {.tag = 100});
    visitor.Field("EpochStarts", m.epoch_starts, {.tag = 101});
    visitor.Field("HighWatermark", m.high_watermark, {.tag = 102});
  }
  bool operator==(const LeaderAndIsrPartitionError&) const = default;
};

struct LeaderAndIsrTopicError {
  Uuid topic_id;
  std::vector<LeaderAndIsrPartitionError> partition_errors;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("PartitionErrors", m.partition_errors);
  }
  bool operator==(const LeaderAndIsrTopicError&) const = default;
};

struct LeaderAndIsrResponse {
  static constexpr const char* kName = "LeaderAndIsrResponse";
  using Request = LeaderAndIsrRequest;

  KafkaError error_code{};
  std::vector<LeaderAndIsrTopicError> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const LeaderAndIsrResponse&) const = default;
};

}  // namespace slipstream
