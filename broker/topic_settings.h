// The settings of a topic: their names, defaults and bounds as Kafka 4.4 has them, and what they change here. Pure.
#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "log/log_config.h"
#include "session/wire/messages/describe_configs.h"

namespace slipstream {

inline constexpr char kLeaderThrottledReplicas[] = "leader.replication.throttled.replicas";
inline constexpr char kFollowerThrottledReplicas[] = "follower.replication.throttled.replicas";

// The settings that were set for a topic, by name. For all others the defaults of the process apply.
using TopicSettings = std::map<std::string, std::string, std::less<>>;

// The settings that have an effect here, as values.
struct TopicConfig {
  LogConfig log;
  int32_t message_bytes_max = 1'048'588;  // max.message.bytes, of a batch
  int32_t min_isr = 1;                    // min.insync.replicas, in a cluster of several brokers
};

// Returns the defaults of the library and of `lead`: an acknowledged record is on the disks of two brokers, and is
// kept. `join` and links have their cluster's defaults instead.
TopicConfig SafeTopicDefaults();

// --- for settings that somebody wants to give a topic
// Returns `defaults` with `settings` applied. kInvalidArgument names an unknown setting, or the values that are
// allowed.
absl::StatusOr<TopicConfig> ApplyTopicSettings(const TopicSettings& settings, const TopicConfig& defaults);
// Returns such an error if `wanted` cannot replace `before`. Values that the topic has already are not blamed.
absl::Status CheckTopicSettings(const TopicSettings& wanted, const TopicSettings& before, const TopicConfig& defaults);

// --- for settings that a topic has: another release, or Kafka's controller, has accepted them
// Returns `defaults` with `settings` applied, one by one. One that cannot be read leaves the others as they are and
// never lets more be deleted: unless it has no part in deletion, the topic keeps all its records. `problems` gets a
// line for each, which says so.
TopicConfig ReadTopicConfig(const TopicSettings& settings, const TopicConfig& defaults,
                            std::vector<std::string>& problems);

// Reads settings as ReadTopicConfig does, and tells the user of each problem once.
class TopicConfigReader {
 public:
  explicit TopicConfigReader(std::function<void(const std::string&)> notice) : notice_(std::move(notice)) {}
  // `whose`: begins the lines, such as "topic orders".
  TopicConfig Read(const std::string& whose, const TopicSettings& settings, const TopicConfig& defaults);

 private:
  std::function<void(const std::string&)> notice_;
  std::map<std::string, std::vector<std::string>> told_;
};

struct TopicSettingInfo {
  absl::string_view name;
  ConfigType type{};
  std::string default_value;
  bool changes_something = true;  // false: stored and shown, without an effect here
};
// Returns all settings that a topic can have in today's Kafka, sorted by name.
std::vector<TopicSettingInfo> AllTopicSettings(const TopicConfig& defaults);

}  // namespace slipstream
