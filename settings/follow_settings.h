// The settings of `slipstream follow`, from its flags, a properties file and the defaults.
#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "fetcher/topic_follower.h"
#include "settings/follow_options.h"
#include "settings/properties.h"
#include "settings/security_properties.h"
#include "throttle/byte_rate_limit.h"
#include "throttle/throttled_replicas.h"

namespace slipstream {

struct FollowSettings {
  FollowSettings();

  FollowConfig follow;
  LogManagerConfig logs;
  std::chrono::milliseconds progress_interval{1000};
  int32_t progress_partitions_max = 100;
  int64_t bytes_per_second = kUnlimitedRate;       // limit for all fetches together
  int64_t move_bytes_per_second = kUnlimitedRate;  // limit for all moves between log dirs together
  // follower.replication.throttled.rate and .replicas, and the windows over which the rate is counted.
  int64_t quota_bytes_per_second = kUnlimitedRate;
  std::string throttled_topics;                      // the setting's text
  ThrottledReplicas throttled_replicas{BrokerId{}};  // its meaning for this replica.id
  QuotaWindows quota_windows;
  std::string remote_log_storage_dir;                                     // "": none
  std::string bootstrap_servers, topics, exclude, accept_keys, log_dirs;  // as written
  RunOptions run;
  WrittenSecurity written_security;  // emptied by ReadSettings

  std::map<std::string, std::string> values;  // of all properties, to find what a reload has changed
  std::vector<std::string> notices;           // remarks about the settings, to print once
};

// Flags win over properties, those over the config file, and that over variables. kInvalidArgument names what is wrong,
// and where.
absl::Status ReadSettings(const FollowOptions& options, FollowSettings& settings);
// Does the same if brokers, topics or log dirs may be missing. Without topics all are meant.
absl::Status ReadSomeSettings(const FollowOptions& options, FollowSettings& settings);
// Returns what ReadSomeSettings reads, and where from.
absl::StatusOr<std::vector<SettingInUse>> ListSettings(const FollowOptions& options);
// REQUIRES: `settings` outlives the table.
PropertyTable FollowProperties(FollowSettings& settings);
// Adds the options that `mirror` and `backup` have too. REQUIRES: `run` outlives the table.
void AddRunProperties(PropertyTable& table, RunOptions& run);
bool IsRunProperty(const std::string& name);
// Refuses --timeout without `until`. A file or a variable may have it for the runs that are given --until.
absl::Status CheckRunOptions(const GivenFlags& given, RunOptions& run);
// These add an option of several commands. REQUIRES: the field outlives the table.
Setting& AddBrokersProperty(PropertyTable& table, std::string& servers);
Setting& AddTopicsProperty(PropertyTable& table, std::string& patterns);
Setting& AddExcludeProperty(PropertyTable& table, std::string& patterns);
Setting& AddAcceptKeysProperty(PropertyTable& table, std::string& patterns);
Setting& AddThrottleProperty(PropertyTable& table, int64_t& bytes_per_second);
// Adds those of its settings that say how to connect to a cluster.
void AddFollowClientProperties(PropertyTable& table, FollowSettings& settings);
// Adds max.request.size of a mirror under this name. REQUIRES: `bytes` outlives the table.
void AddRequestSizeProperty(PropertyTable& table, const char* name, int32_t& bytes);
// Returns the changed properties that apply only after a restart.
std::vector<std::string> HeldUntilRestart(const FollowSettings& running, const FollowSettings& read);
// Adds the settings of connections that every client has. REQUIRES: `client` outlives the table.
void AddConnectionProperties(PropertyTable& table, ClientConfig& client);
void AddBootstrapTimeoutProperty(PropertyTable& table, std::chrono::milliseconds& timeout);
// Adds the settings of fetches that `join` has too. REQUIRES: `fetcher` outlives the table.
void AddFetchProperties(PropertyTable& table, FetcherConfig& fetcher);
// For docs/reference/settings.md.
std::vector<SettingDescription> DescribeFollowSettings();

}  // namespace slipstream
