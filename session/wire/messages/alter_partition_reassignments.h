// AlterPartitionReassignments: gives partitions other replicas, or cancels such a change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct AlterPartitionReassignmentsResponse;

struct ReassignablePartition {
  int32_t partition_index = 0;
  std::optional<std::vector<BrokerId>> replicas;  // null: cancel

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("Replicas", m.replicas);
  }
  bool operator==(const ReassignablePartition&) const = default;
};

struct ReassignableTopic {
  std::string name;
  std::vector<ReassignablePartition> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const ReassignableTopic&) const = default;
};

struct AlterPartitionReassignmentsRequest {
  static constexpr const char* kName = "AlterPartitionReassignmentsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kAlterPartitionReassignments;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  using Response = AlterPartitionReassignmentsResponse;
  static constexpr size_t kItemsMax = kPartitionsRequestItemsMax;

  int32_t timeout_ms = 60'000;
  bool allow_replication_factor_change = true;
  std::vector<ReassignableTopic> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TimeoutMs", m.timeout_ms, {.default_value = 60'000});
    visitor.Field("AllowReplicationFactorChange", m.allow_replication_factor_change, {.from = 1, .default_value = 1});
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const AlterPartitionReassignmentsRequest&) const = default;
};

struct ReassignablePartitionResponse {
  int32_t partition_index = 0;
  KafkaError error_code{};
  std::optional<std::string> error_message;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
  }
  bool operator==(const ReassignablePartitionResponse&) const = default;
};

struct ReassignableTopicResponse {
  std::string name;
  std::vector<ReassignablePartitionResponse> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const ReassignableTopicResponse&) const = default;
};

struct AlterPartitionReassignmentsResponse {
  static constexpr const char* kName = "AlterPartitionReassignmentsResponse";
  using Request = AlterPartitionReassignmentsRequest;

  int32_t throttle_time_ms = 0;
  bool allow_replication_factor_change = true;
  KafkaError error_code{};
  std::optional<std::string> error_message;
  std::vector<ReassignableTopicResponse> responses;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("AllowReplicationFactorChange", m.allow_replication_factor_change, {.from = 1, .default_value = 1});
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
    visitor.Field("Responses", m.responses);
  }
  bool operator==(const AlterPartitionReassignmentsResponse&) const = default;
};

}  // namespace slipstream
