// BrokerRegistration: a broker that starts tells the controller where it listens.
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

struct BrokerRegistrationResponse;

struct BrokerListener {
  std::string name;
  std::string host;
  uint16_t port = 0;
  int16_t security_protocol = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Host", m.host, {.bytes_max = kHostBytesMax});
    visitor.Field("Port", m.port);
    visitor.Field("SecurityProtocol", m.security_protocol);
  }
  bool operator==(const BrokerListener&) const = default;
};

struct BrokerFeature {
  std::string name;
  int16_t min_supported_version = 0;
  int16_t max_supported_version = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("MinSupportedVersion", m.min_supported_version);
    visitor.Field("MaxSupportedVersion", m.max_supported_version);
  }
  bool operator==(const BrokerFeature&) const = default;
};

struct BrokerRegistrationRequest {
  static constexpr const char* kName = "BrokerRegistrationRequest";
  static constexpr ApiKey kApiKey = ApiKey::kBrokerRegistration;
  static constexpr int16_t kVersionMin = 4, kVersionMax = 4, kFlexibleFrom = 0;
  using Response = BrokerRegistrationResponse;

  BrokerId broker_id;
  std::string cluster_id;
  Uuid incarnation_id;  // of this run of the broker
  std::vector<BrokerListener> listeners;
  std::vector<BrokerFeature> features;
  std::optional<std::string> rack;
  bool is_migrating_zk_broker = false;
  std::vector<Uuid> log_dirs;
  int64_t previous_broker_epoch = -1;
  // Between `lead` processes only. There previous_broker_epoch is of the last registration of the same process.
  int64_t clean_stop_epoch = -1;  // with which the process before stopped cleanly; -1: it did not
  int32_t min_isr = 1;            // min.insync.replicas of the topics that have no such setting
  Uuid state_run;                 // the newest state of the controller that this broker has heard of
  int64_t state_changes = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("ClusterId", m.cluster_id);
    visitor.Field("IncarnationId", m.incarnation_id);
    visitor.Field("Listeners", m.listeners);
    visitor.Field("Features", m.features);
    visitor.Field("Rack", m.rack);
    visitor.Field("IsMigratingZkBroker", m.is_migrating_zk_broker);
    visitor.Field("LogDirs", m.log_dirs);
    visitor.Field("PreviousBrokerEpoch", m.previous_broker_epoch, {.default_value = -1});
    visitor.Field("CleanStopEpoch", m.clean_stop_epoch, {.tag = 100, .default_value = -1});
    visitor.Field("MinIsr", m.min_isr, {.tag = 101, .default_value = 1});
    visitor.Field("StateRun", m.state_run, {.tag = 102});
    visitor.Field("StateChanges", m.state_changes, {.tag = 103});
  }
  bool operator==(const BrokerRegistrationRequest&) const = default;
};

struct BrokerRegistrationResponse {
  static constexpr const char* kName = "BrokerRegistrationResponse";
  using Request = BrokerRegistrationRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  int64_t broker_epoch = -1;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("BrokerEpoch", m.broker_epoch, {.default_value = -1});
  }
  bool operator==(const BrokerRegistrationResponse&) const = default;
};

}  // namespace slipstream
