// AllocateProducerIds: a block of producer ids, which the controller gives to a broker.
#pragma once

#include <cstdint>

#include "log/base/offset.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct AllocateProducerIdsResponse;

struct AllocateProducerIdsRequest {
  static constexpr const char* kName = "AllocateProducerIdsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kAllocateProducerIds;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  using Response = AllocateProducerIdsResponse;

  BrokerId broker_id;
  int64_t broker_epoch = -1;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("BrokerEpoch", m.broker_epoch);
  }
  bool operator==(const AllocateProducerIdsRequest&) const = default;
};

struct AllocateProducerIdsResponse {
  static constexpr const char* kName = "AllocateProducerIdsResponse";
  using Request = AllocateProducerIdsRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  int64_t producer_id_start = 0;
  int32_t producer_id_len = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ProducerIdStart", m.producer_id_start);
    visitor.Field("ProducerIdLen", m.producer_id_len);
  }
  bool operator==(const AllocateProducerIdsResponse&) const = default;
};

}  // namespace slipstream
