// DescribeCluster: the cluster's id and its nodes. Controllers respond to it too, and then name the active one.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct DescribeClusterResponse;

enum class EndpointType : int8_t { kBrokers = 1, kControllers = 2 };

struct DescribeClusterRequest {
  static constexpr const char* kName = "DescribeClusterRequest";
  static constexpr ApiKey kApiKey = ApiKey::kDescribeCluster;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 2, kFlexibleFrom = 0;
  using Response = DescribeClusterResponse;

  bool include_cluster_authorized_operations = false;
  EndpointType endpoint_type = EndpointType::kBrokers;  // a controller refuses kBrokers
  bool include_fenced_brokers = false;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("IncludeClusterAuthorizedOperations", m.include_cluster_authorized_operations);
    visitor.Field("EndpointType", m.endpoint_type, {.from = 1, .default_value = 1});
    visitor.Field("IncludeFencedBrokers", m.include_fenced_brokers, {.from = 2});
  }
  bool operator==(const DescribeClusterRequest&) const = default;
};

struct DescribeClusterBroker {
  BrokerId broker_id;
  std::string host;
  int32_t port = 0;
  std::optional<std::string> rack;
  bool is_fenced = false;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("Host", m.host, {.bytes_max = kHostBytesMax});
    visitor.Field("Port", m.port);
    visitor.Field("Rack", m.rack);
    visitor.Field("IsFenced", m.is_fenced, {.from = 2});
  }
  bool operator==(const DescribeClusterBroker&) const = default;
};

struct DescribeClusterResponse {
  static constexpr const char* kName = "DescribeClusterResponse";
  using Request = DescribeClusterRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::optional<std::string> error_message;
  EndpointType endpoint_type = EndpointType::kBrokers;
  std::string cluster_id;
  BrokerId controller_id{-1};  // from a controller: the active one; from a broker: any live broker
  std::vector<DescribeClusterBroker> brokers;
  int32_t cluster_authorized_operations = std::numeric_limits<int32_t>::min();

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
    visitor.Field("EndpointType", m.endpoint_type, {.from = 1, .default_value = 1});
    visitor.Field("ClusterId", m.cluster_id);
    visitor.Field("ControllerId", m.controller_id, {.default_value = -1});
    visitor.Field("Brokers", m.brokers);
    visitor.Field("ClusterAuthorizedOperations", m.cluster_authorized_operations,
                  {.default_value = std::numeric_limits<int32_t>::min()});
  }
  bool operator==(const DescribeClusterResponse&) const = default;
};

}  // namespace slipstream
