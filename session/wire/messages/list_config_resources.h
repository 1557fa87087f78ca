// ListConfigResources: the topics, brokers and so on that can have settings (KIP-1142).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/describe_configs.h"

namespace slipstream {

struct ListConfigResourcesResponse;

struct ListConfigResourcesRequest {
  static constexpr const char* kName = "ListConfigResourcesRequest";
  static constexpr ApiKey kApiKey = ApiKey::kListConfigResources;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  using Response = ListConfigResourcesResponse;

  std::vector<ConfigResourceType> resource_types;  // empty: all. Version 0 asks for kClientMetrics.

  static void Describe(auto& visitor, auto& m) { visitor.Field("ResourceTypes", m.resource_types, {.from = 1}); }
  bool operator==(const ListConfigResourcesRequest&) const = default;
};

struct ListedConfigResource {
  std::string resource_name;
  ConfigResourceType resource_type = ConfigResourceType::kClientMetrics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ResourceName", m.resource_name);
    visitor.Field("ResourceType", m.resource_type, {.from = 1, .default_value = 16});
  }
  bool operator==(const ListedConfigResource&) const = default;
};

struct ListConfigResourcesResponse {
  static constexpr const char* kName = "ListConfigResourcesResponse";
  using Request = ListConfigResourcesRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::vector<ListedConfigResource> config_resources;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ConfigResources", m.config_resources);
  }
  bool operator==(const ListConfigResourcesResponse&) const = default;
};

}  // namespace slipstream
