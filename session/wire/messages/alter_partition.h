// AlterPartition: a leader proposes a new ISR to the controller, which compares the epochs and sets it.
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

struct AlterPartitionResponse;

struct AlterPartitionIsrMember {
  BrokerId broker_id;
  int64_t broker_epoch = -1;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("BrokerEpoch", m.broker_epoch, {.default_value = -1});
  }
  bool operator==(const AlterPartitionIsrMember&) const = default;
};

struct AlterPartitionChange {
  int32_t partition_index = 0;
  LeaderEpoch leader_epoch;
  std::vector<AlterPartitionIsrMember> new_isr_with_epochs;
  int8_t leader_recovery_state = 0;
  int32_t partition_epoch = 0;  // that the leader knows

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("LeaderEpoch", m.leader_epoch);
    visitor.Field("NewIsrWithEpochs", m.new_isr_with_epochs);
    visitor.Field("LeaderRecoveryState", m.leader_recovery_state);
    visitor.Field("PartitionEpoch", m.partition_epoch);
  }
  bool operator==(const AlterPartitionChange&) const = default;
};

struct AlterPartitionTopic {
  Uuid topic_id;
  std::vector<AlterPartitionChange> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const AlterPartitionTopic&) const = default;
};

struct AlterPartitionRequest {
  static constexpr const char* kName = "AlterPartitionRequest";
  static constexpr ApiKey kApiKey = ApiKey::kAlterPartition;
  static constexpr int16_t kVersionMin = 3, kVersionMax = 3, kFlexibleFrom = 0;
  using Response = AlterPartitionResponse;
  static constexpr size_t kItemsMax = kBrokerRequestItemsMax;

  BrokerId broker_id;
  int64_t broker_epoch = -1;
  std::vector<AlterPartitionTopic> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("BrokerEpoch", m.broker_epoch, {.default_value = -1});
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const AlterPartitionRequest&) const = default;
};

struct AlteredPartition {
  int32_t partition_index = 0;
  KafkaError error_code{};
  BrokerId leader_id;
  LeaderEpoch leader_epoch;
  std::vector<BrokerId> isr;
  int8_t leader_recovery_state = 0;
  int32_t partition_epoch = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("LeaderId", m.leader_id);
    visitor.Field("LeaderEpoch", m.leader_epoch);
    visitor.Field("Isr", m.isr);
    visitor.Field("LeaderRecoveryState", m.leader_recovery_state);
    visitor.Field("PartitionEpoch", m.partition_epoch);
  }
  bool operator==(const AlteredPartition&) const = default;
};

struct AlteredTopic {
  Uuid topic_id;
  std::vector<AlteredPartition> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const AlteredTopic&) const = default;
};

struct AlterPartitionResponse {
  static constexpr const char* kName = "AlterPartitionResponse";
  using Request = AlterPartitionRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::vector<AlteredTopic> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const AlterPartitionResponse&) const = default;
};

}  // namespace slipstream
