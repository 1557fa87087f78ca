// ListPartitionReassignments: the partitions whose replicas are being changed.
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

struct ListPartitionReassignmentsResponse;

struct ListPartitionReassignmentsTopic {
  std::string name;
  std::vector<int32_t> partition_indexes;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("PartitionIndexes", m.partition_indexes);
  }
  bool operator==(const ListPartitionReassignmentsTopic&) const = default;
};

struct ListPartitionReassignmentsRequest {
  static constexpr const char* kName = "ListPartitionReassignmentsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kListPartitionReassignments;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  using Response = ListPartitionReassignmentsResponse;

  int32_t timeout_ms = 60'000;
  std::optional<std::vector<ListPartitionReassignmentsTopic>> topics;  // null: all

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TimeoutMs", m.timeout_ms, {.default_value = 60'000});
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const ListPartitionReassignmentsRequest&) const = default;
};

struct OngoingPartitionReassignment {
  int32_t partition_index = 0;
  std::vector<BrokerId> replicas;  // old and new ones
  std::vector<BrokerId> adding_replicas;
  std::vector<BrokerId> removing_replicas;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("Replicas", m.replicas);
    visitor.Field("AddingReplicas", m.adding_replicas);
    visitor.Field("RemovingReplicas", m.removing_replicas);
  }
  bool operator==(const OngoingPartitionReassignment&) const = default;
};

struct OngoingTopicReassignment {
  std::string name;
  std::vector<OngoingPartitionReassignment> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const OngoingTopicReassignment&) const = default;
};

struct ListPartitionReassignmentsResponse {
  static constexpr const char* kName = "ListPartitionReassignmentsResponse";
  using Request = ListPartitionReassignmentsRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::optional<std::string> error_message;
  std::vector<OngoingTopicReassignment> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const ListPartitionReassignmentsResponse&) const = default;
};

}  // namespace slipstream
