// AssignReplicasToDirs: a broker tells the controller which of its log dirs hold its replicas.
#pragma once

#include <cstdint>
#include <vector>

#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct AssignReplicasToDirsResponse;

struct ReplicaInDir {
  int32_t partition_index = 0;

  static void Describe(auto& visitor, auto& m) { visitor.Field("PartitionIndex", m.partition_index); }
  bool operator==(const ReplicaInDir&) const = default;
};

struct TopicInDir {
  Uuid topic_id;
  std::vector<ReplicaInDir> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const TopicInDir&) const = default;
};

struct AssignedDir {
  Uuid id;
  std::vector<TopicInDir> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Id", m.id);
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const AssignedDir&) const = default;
};

struct AssignReplicasToDirsRequest {
  static constexpr const char* kName = "AssignReplicasToDirsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kAssignReplicasToDirs;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  using Response = AssignReplicasToDirsResponse;

  BrokerId broker_id;
  int64_t broker_epoch = -1;
  std::vector<AssignedDir> directories;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("BrokerEpoch", m.broker_epoch, {.default_value = -1});
    visitor.Field("Directories", m.directories);
  }
  bool operator==(const AssignReplicasToDirsRequest&) const = default;
};

struct ReplicaInDirResult {
  int32_t partition_index = 0;
  KafkaError error_code{};

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
  }
  bool operator==(const ReplicaInDirResult&) const = default;
};

struct TopicInDirResult {
  Uuid topic_id;
  std::vector<ReplicaInDirResult> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const TopicInDirResult&) const = default;
};

struct AssignedDirResult {
  Uuid id;
  std::vector<TopicInDirResult> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Id", m.id);
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const AssignedDirResult&) const = default;
};

struct AssignReplicasToDirsResponse {
  static constexpr const char* kName = "AssignReplicasToDirsResponse";
  using Request = AssignReplicasToDirsRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::vector<AssignedDirResult> directories;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("Directories", m.directories);
  }
  bool operator==(const AssignReplicasToDirsResponse&) const = default;
};

}  // namespace slipstream
