// `slipstream lead`: serves a log dir to Kafka clients, alone or as one broker of a cluster.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "broker/groups/group_timeouts.h"
#include "broker/hosted_partition.h"
#include "broker/record_generator.h"
#include "broker/replica_manager.h"
#include "broker/requests/broker_settings.h"
#include "broker/topic_settings.h"
#include "controller/topic_rules.h"
#include "log/compaction/compaction_limits.h"
#include "log/partition_log.h"
#include "session/endpoint.h"
#include "throttle/replication_quota.h"
#include "tools/kraft/settings/connection_settings.h"
#include "tools/kraft/settings/server_security.h"

namespace slipstream {

// The cluster of several `slipstream lead` processes that this one belongs to.
struct LeadClusterOptions {
  bool is_controller = false;
  std::optional<Endpoint> join;  // the controller's address; neither this nor is_controller: a cluster of one
  int32_t broker_id = -1;        // -1: not given
  int32_t default_replication_factor = kDefaultReplicationFactor;
  int32_t min_insync_replicas = SafeTopicDefaults().min_isr;
  bool has_written_min_isr = false;
  std::chrono::milliseconds replica_lag_time_max{30'000};
  std::chrono::milliseconds scrub_period = ReplicaManagerConfig().scrub_period;
  std::chrono::milliseconds broker_session_timeout{3'000};
  int32_t offsets_retention_minutes = 10'080;  // for a process that runs alone too

  bool has_several() const { return is_controller || join.has_value(); }
};

struct LeadListener {
  std::string name = "PLAINTEXT";      // in front of the address in --listen
  Endpoint listen{"127.0.0.1", 9092};  // port 0: any free one
  // The address that its clients connect to; nullopt: `listen`. Every client gets it, so it must not be a wildcard.
  std::optional<Endpoint> advertise;
  bool uses_tls = false, uses_sasl = false;
};

struct LeadOptions {
  std::filesystem::path log_dir;
  std::vector<LeadListener> listeners = {{}};  // a member of a cluster has one
  ServerSecurity security;
  ConnectionSettings connections;
  LogConfig log = SafeTopicDefaults().log;
  CompactionLimits compaction;
  int64_t quota_bytes_per_second = kUnlimitedRate;           // leader.replication.throttled.rate
  int64_t follower_quota_bytes_per_second = kUnlimitedRate;  // follower.replication.throttled.rate
  std::string throttled_topics;                              // leader.replication.throttled.replicas
  std::string http;                                          // "" or HOST:PORT of the status page
  LeadClusterOptions cluster;
  GroupTimeouts groups{.session_timeout_min = std::chrono::seconds(6)};
  bool delete_topic_enable = true;     // false: clients may not delete topics
  int32_t num_partitions = 1;          // of a new topic, if the client does not say how many
  bool auto_create = false;            // create a topic that a client asks for, if the client allows it
  std::vector<CutSpec> cut;            // applied first: truncates as an unclean election does
  std::vector<GenerateSpec> generate;  // applied second: what the new leader writes
  GenerateOptions generate_options;    // first_timestamp is set by RunLead

  BrokerId broker() const { return cluster.has_several() ? BrokerId{cluster.broker_id} : kLeaderBrokerId; }
};

// Serves until SIGINT or SIGTERM, then closes the logs cleanly. Once it is ready it prints "listening on HOST:PORT" on
// stdout, a line for each listener.
absl::Status RunLead(const LeadOptions& options);

// Returns the settings as admin clients get them with DescribeConfigs: sorted by name, without those of TLS and SASL.
// `listening`: the addresses with the ports that were bound.
std::vector<BrokerSetting> BrokerSettingsOf(const LeadOptions& options, const std::vector<Endpoint>& listening);

}  // namespace slipstream
