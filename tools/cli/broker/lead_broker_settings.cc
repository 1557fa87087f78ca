#include "tools/cli/broker/lead.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "broker/topic_settings_table.h"
#include "controller/lead/controller_service.h"
#include "tools/cli/broker/lead_command.h"

namespace slipstream {
namespace {

// Returns the settings that have a default, always in the same order.
std::vector<BrokerSetting> SettingsWithDefaults(const LeadOptions& options) {
  const auto number = [](const char* name, ConfigType type, int64_t value) {
    return BrokerSetting{name, type, absl::StrCat(value)};
  };
  const auto flag = [](const char* name, bool value) {
    return BrokerSetting{name, ConfigType::kBoolean, value ? "true" : "false"};
  };
  using enum ConfigType;
  const LeadClusterOptions& cluster = options.cluster;
  std::vector<BrokerSetting> settings = {
      flag("auto.create.topics.enable", options.auto_create),
      flag("delete.topic.enable", options.delete_topic_enable),
      flag("log.cleaner.enable", options.log.cleaner_enabled),
      number("broker.session.timeout.ms", kInt, cluster.broker_session_timeout.count()),
      number("connections.max.idle.ms", kLong, options.connections.idle_max.count()),
      number("default.replication.factor", kInt, cluster.has_several() ? cluster.default_replication_factor : 1),
      number("follower.replication.throttled.rate", kLong, options.follower_quota_bytes_per_second),
      number("group.initial.rebalance.delay.ms", kInt, options.groups.initial_rebalance_delay.count()),
      number("group.max.session.timeout.ms", kInt, options.groups.session_timeout_max.count()),
      number("group.min.session.timeout.ms", kInt, options.groups.session_timeout_min.count()),
      number("leader.replication.throttled.rate", kLong, options.quota_bytes_per_second),
      number("log.cleaner.backoff.ms", kLong, options.compaction.backoff.count()),
      number("log.cleaner.dedupe.buffer.size", kLong, options.compaction.dedupe_buffer_bytes),
      number("num.partitions", kInt, options.num_partitions),
      number("offsets.retention.minutes", kInt, cluster.offsets_retention_minutes),
      number("replica.lag.time.max.ms", kLong, cluster.replica_lag_time_max.count()),
      number("socket.request.max.bytes", kInt, options.connections.request_bytes_max),
  };
  // Tools that copy this setting to Kafka must not get a 2 for topics with one replica.
  const int32_t min_isr = cluster.has_several() || cluster.has_written_min_isr ? cluster.min_insync_replicas : 1;
  for (const TopicSettingInfo& info : AllTopicSettings({.log = options.log, .min_isr = min_isr}))
    for (const auto& [of_topic, of_broker] : kTopicDefaultNames)
      if (info.name == of_topic) settings.push_back({of_broker, info.type, info.default_value});
  return settings;
}

}  // namespace

std::vector<BrokerSetting> BrokerSettingsOf(const LeadOptions& options, const std::vector<Endpoint>& listening) {
  std::vector<BrokerSetting> settings = SettingsWithDefaults(options);
  LeadOptions plain;
  plain.cluster.is_controller = options.cluster.has_several();
  const std::vector<BrokerSetting> defaults = SettingsWithDefaults(plain);
  const std::vector<SettingDescription> descriptions = DescribeLeadSettings();
  for (size_t i = 0; i < settings.size(); ++i) {
    BrokerSetting& setting = settings[i];
    setting.is_default = setting.value == defaults[i].value;
    for (const SettingDescription& description : descriptions)
      if (description.name == setting.name || std::ranges::count(description.aliases, setting.name) > 0)
        setting.documentation = description.help;
  }
  std::vector<std::string> advertised, listeners;
  for (size_t i = 0; i < listening.size(); ++i) {
    const LeadListener& listener = options.listeners.at(i);
    advertised.push_back(absl::StrCat(listener.name, "://", listener.advertise.value_or(listening[i]).ToString()));
    listeners.push_back(absl::StrCat(listener.name, "://", listening[i].ToString()));
  }
  settings.push_back({"advertised.listeners", ConfigType::kList, absl::StrJoin(advertised, ",")});
  settings.push_back({"listeners", ConfigType::kList, absl::StrJoin(listeners, ",")});
  settings.push_back({"log.dirs", ConfigType::kList, options.log_dir.native()});
  for (const char* name : {"broker.id", "node.id"})
    settings.push_back({name, ConfigType::kInt, absl::StrCat(options.broker().value)});
  std::ranges::sort(settings, {}, &BrokerSetting::name);
  return settings;
}

}  // namespace slipstream
