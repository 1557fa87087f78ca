// UnregisterBroker: the controller forgets a broker that will not come back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "log/base/offset.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct UnregisterBrokerResponse;

struct UnregisterBrokerRequest {
  static constexpr const char* kName = "UnregisterBrokerRequest";
  static constexpr ApiKey kApiKey = ApiKey::kUnregisterBroker;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  using Response = UnregisterBrokerResponse;

  BrokerId broker_id;

  static void Describe(auto& visitor, auto& m) { visitor.Field("BrokerId", m.broker_id); }
  bool operator==(const UnregisterBrokerRequest&) const = default;
};

struct UnregisterBrokerResponse {
  static constexpr const char* kName = "UnregisterBrokerResponse";
  using Request = UnregisterBrokerRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::optional<std::string> error_message;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
  }
  bool operator==(const UnregisterBrokerResponse&) const = default;
};

}  // namespace slipstream
