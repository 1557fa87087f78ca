// CreatePartitions: raises the number of partitions of topics.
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

struct CreatePartitionsResponse;

struct CreatePartitionsAssignment {
  std::vector<BrokerId> broker_ids;

  static void Describe(auto& visitor, auto& m) { visitor.Field("BrokerIds", m.broker_ids); }
  bool operator==(const CreatePartitionsAssignment&) const = default;
};

struct CreatePartitionsTopic {
  std::string name;
  int32_t count = 0;                                                   // of all partitions, old and new
  std::optional<std::vector<CreatePartitionsAssignment>> assignments;  // of the new ones; null: the broker chooses

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Count", m.count);
    visitor.Field("Assignments", m.assignments);
  }
  bool operator==(const CreatePartitionsTopic&) const = default;
};

struct CreatePartitionsRequest {
  static constexpr const char* kName = "CreatePartitionsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kCreatePartitions;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 3, kFlexibleFrom = 2;
  using Response = CreatePartitionsResponse;

  std::vector<CreatePartitionsTopic> topics;
  int32_t timeout_ms = 0;
  bool validate_only = false;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Topics", m.topics);
    visitor.Field("TimeoutMs", m.timeout_ms);
    visitor.Field("ValidateOnly", m.validate_only);
  }
  bool operator==(const CreatePartitionsRequest&) const = default;
};

struct CreatePartitionsTopicResult {
  std::string name;
  KafkaError error_code{};
  std::optional<std::string> error_message;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
  }
  bool operator==(const CreatePartitionsTopicResult&) const = default;
};

struct CreatePartitionsResponse {
  static constexpr const char* kName = "CreatePartitionsResponse";
  using Request = CreatePartitionsRequest;

  int32_t throttle_time_ms = 0;
  std::vector<CreatePartitionsTopicResult> results;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("Results", m.results);
  }
  bool operator==(const CreatePartitionsResponse&) const = default;
};

}  // namespace slipstream
