#include "settings/mirror/flow_properties.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <utility>

#include "settings/follow_settings.h"

namespace slipstream {
namespace {

// Any other word means false, with a warning: files with such words have been running.
void AddFlowSwitch(PropertyTable& table, std::string name, std::string help, bool& field) {
  Setting& added = table.AddBool(std::move(name), std::move(help), field);
  added.set = [&field](absl::string_view value) {
    field = absl::EqualsIgnoreCase(value, "true");
    return absl::OkStatus();
  };
  added.find_doubt = [](absl::string_view value) -> std::optional<Doubt> {
    if (absl::EqualsIgnoreCase(value, "true") || absl::EqualsIgnoreCase(value, "false")) return std::nullopt;
    return Doubt{"false", "true", "write true or false, without quotes or a comment"};
  };
}

bool FitsInTopicName(absl::string_view text) {
  return std::ranges::all_of(
      text, [](unsigned char c) { return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-'; });
}

void AddClusterAlias(PropertyTable& table, std::string name, std::string help, std::string& field) {
  Setting& added = table.AddText(std::move(name), std::move(help), field).MayBeEmpty();
  added.set = [&field](absl::string_view value) {
    if (FitsInTopicName(value)) field = std::string(value);
    return absl::OkStatus();
  };
  added.find_doubt = [](absl::string_view value) -> std::optional<Doubt> {
    if (FitsInTopicName(value)) return std::nullopt;
    return Doubt{"the name in 'clusters'", "an alias", "write only letters, digits, '.', '_' and '-', or nothing"};
  };
}

void AddFlowSelection(PropertyTable& table, WrittenFlow& flow) {
  const auto add = [&table](const char* name, const char* help, std::string& field, ValueKind kind) {
    table.AddText(name, help, field).Holds(kind).Live().MayBeEmpty();  // an empty pattern matches nothing
  };
  add("topics", "topics to copy: names or patterns", flow.topics, ValueKind::kTopics);
  add("topics.exclude", "topics to leave out", flow.topics_exclude, ValueKind::kExcludedTopics);
  table.AddAlias("topics.blacklist", "topics.exclude");
  add("groups", "groups whose offsets are copied", flow.groups, ValueKind::kPatterns);
  add("groups.exclude", "groups to leave out", flow.groups_exclude, ValueKind::kPatterns);
  table.AddAlias("groups.blacklist", "groups.exclude");
}

void AddFlowNames(PropertyTable& table, WrittenFlow& flow) {
  table.AddText("replication.policy.class",
                "names at the target: DefaultReplicationPolicy puts the source's name in front, "
                "IdentityReplicationPolicy keeps them",
                flow.policy);
  const auto set_separator = [&flow](absl::string_view value) {
    if (!FitsInTopicName(value))
      return absl::InvalidArgumentError("cannot be part of a topic's name; use '.', '_' or '-'");
    flow.separator = std::string(value);
    return absl::OkStatus();
  };
  table
      .Add("replication.policy.separator", "between the source's name and the topic's; may be empty", set_separator,
           [&flow] { return flow.separator; })
      .MayBeEmpty();
  AddFlowSwitch(table, "replication.policy.internal.topic.separator.enabled",
                "whether names of MirrorMaker's own topics have this separator too; false: a point",
                flow.own_topics_have_separator);
  AddClusterAlias(table, "source.cluster.alias",
                  "the source's name in the names of copies; may be empty; default: its name in clusters",
                  flow.source_alias);
  AddClusterAlias(table, "target.cluster.alias",
                  "another name of the target: topics with this prefix are not copied back to it", flow.target_alias);
  table.AddText("topics.rename", "rules as for --rename, separated by commas; they win over the policy", flow.renames)
      .Holds(ValueKind::kVerbatim)
      .MayBeEmpty();
}

void AddFlowTopicSettings(PropertyTable& table, WrittenFlow& flow, MirrorConfig& config) {
  AddFlowSwitch(table, "sync.topic.configs.enabled", "copy the settings of topics", config.copy_settings);
  table
      .AddText("config.properties.exclude", "settings of topics that are not copied: the target's topics keep theirs",
               flow.settings_exclude)
      .Holds(ValueKind::kPatterns)
      .Live()
      .MayBeEmpty();
  table.AddAlias("config.properties.blacklist", "config.properties.exclude");
  table
      .AddText("topic.configs",
               "settings of the target's topics that win over the source's, such as "
               "retention.ms=86400000,cleanup.policy=[compact,delete]",
               flow.topic_configs)
      .Live();
  table
      .AddText(
          "use.defaults.from",
          "where topics get settings from that the source's topic has from its brokers; target: the target's brokers; "
          "source: the source's; without it the target's, but records are kept at least as long as at the source",
          flow.defaults_from)
      .Live();
}

}  // namespace

PropertyTable FlowProperties(WrittenFlow& flow, MirrorConfig& config) {
  config.commit_group_offsets = false;  // MirrorMaker's defaults
  config.copy_acls = true;
  PropertyTable table;
  AddFlowSwitch(table, "enabled", "copy from the first cluster to the second", flow.enabled);
  AddFlowSelection(table, flow);
  table.AddInt32({"replication.factor", {1, 32'767, -1}}, "of topics that the mirror creates; -1: the target's default",
                 flow.replication_factor);
  AddFlowNames(table, flow);
  table.AddText("consumer.auto.offset.reset",
                "where the first run begins new copies; earliest; latest: only records from now on; by_duration:P7D: "
                "those of the last 7 days. Only for one flow or source: FROM->TO.consumer... or FROM.consumer...",
                flow.offset_reset);
  table
      .AddInt32({"refresh.topics.interval.seconds", {1, 86'400}},
                "how often to look for new topics, partitions and settings", flow.refresh_seconds)
      .Live();
  AddFlowSwitch(table, "sync.group.offsets.enabled", "copy the committed offsets of groups",
                config.commit_group_offsets);
  table.AddInt32({"sync.group.offsets.interval.seconds", {1, 86'400}}, "how often to copy them", flow.group_seconds)
      .Live();
  AddFlowSwitch(table, "sync.topic.acls.enabled", "let clients read at the target what they may read at the source",
                config.copy_acls);
  AddFlowTopicSettings(table, flow, config);
  AddFlowSwitch(table, "emit.checkpoints.enabled", "write MirrorMaker's topic of translated offsets",
                config.mirror_maker.checkpoints);
  AddFlowSwitch(table, "emit.heartbeats.enabled", "write MirrorMaker's topic of heartbeats",
                config.mirror_maker.heartbeats);
  AddBootstrapTimeoutProperty(table, flow.bootstrap_timeout);
  AddRequestSizeProperty(table, "producer.max.request.size", config.produce_bytes);
  table
      .AddByteRate("throttle", "average rate limit of the flow, such as 50MB/s; --throttle wins",
                   config.bytes_per_second)
      .Live();
  return table;
}

}  // namespace slipstream
