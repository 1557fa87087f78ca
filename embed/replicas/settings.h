// The options and properties of slipstream::Replicas as the engine's settings.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <vector>

#include "broker/replica_manager.h"
#include "broker/topic_settings.h"
#include "log/compaction/compaction_limits.h"
#include "log/log_manager.h"
#include "session/security/security_config.h"
#include "slipstream/replicas.h"

namespace slipstream {

inline constexpr int32_t kLeaderThreadsMax = 64;

struct ReplicasSettings {
  LogManagerConfig logs;
  CompactionLimits compaction;
  ReplicaManagerConfig replicas;
  TopicConfig topics;                // of topics without settings of their own
  bool has_written_min_isr = false;  // the properties name min.insync.replicas
  Endpoint listen;                   // of the first thread
  std::string listen_ip;             // of its host
  std::string advertised_host;       // in Replicas::address
  size_t threads = 1;
  std::string log_level = "info";
  std::optional<TlsConfig> tls;      // between brokers; nullopt: none
  std::vector<std::string> notices;  // about the properties, to report once
};

// Fills in the defaults, then the options. kInvalidArgument names the option or property.
absl::StatusOr<ReplicasSettings> ReadSettings(const Replicas::Options& options);
// Returns `defaults` with the settings of a topic. `notices` gets a line for each that has no effect here.
absl::StatusOr<TopicConfig> ReadTopicSettings(const std::string& topic, const TopicSettings& wanted,
                                              const TopicConfig& defaults, std::vector<std::string>& notices);

}  // namespace slipstream
