// What this broker has learned from Kafka's own nodes, beyond the metadata log. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/topic_settings.h"
#include "session/wire/messages/api_versions.h"
#include "tools/kraft/cluster_image.h"

namespace slipstream {

// Whether and how a broker creates a topic that a client asks for.
struct AutoCreation {
  bool is_enabled = true;           // auto.create.topics.enable
  int32_t partitions = -1;          // num.partitions; -1: as the controller says
  int32_t replication_factor = -1;  // default.replication.factor; likewise
};

// The last response of a broker that is not marked as Slipstream.
struct SurveyedBroker {
  int64_t epoch = 0;  // of the registration that has responded
  std::vector<ApiVersion> apis = {};
  std::optional<TopicSettings> topic_defaults = {};  // nullopt: it has refused the request, or was not asked
  TopicSettings dynamic_defaults = {};  // those that are set for this broker alone, and so override those for all
  AutoCreation creation = {};
};

struct KafkaFacts {
  std::optional<ApiVersionsResponse> controller;  // nullopt: none has responded yet
  std::map<BrokerId, SurveyedBroker> brokers;     // only those that are registered, and have no mark
  std::map<BrokerId, std::string> errors;         // of the requests that have failed in the last round
};

enum class BrokerKind { kKafka, kSlipstream, kUnknown };

inline BrokerKind KindOf(BrokerId id, const ClusterImage& image, const KafkaFacts& facts) {
  const auto registered = image.brokers().find(id);
  if (registered == image.brokers().end()) return BrokerKind::kUnknown;
  const bool is_passive = registered->second.listeners.empty();
  if (registered->second.is_marked || is_passive) return BrokerKind::kSlipstream;
  return facts.brokers.contains(id) ? BrokerKind::kKafka : BrokerKind::kUnknown;
}

}  // namespace slipstream
