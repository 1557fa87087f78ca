#include "tools/mirror/settings/flow_properties.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "fetcher/follow/name_pattern.h"
#include "log/base/status.h"
#include "settings/copy_threads.h"
#include "settings/follow_settings.h"
#include "settings/paths.h"
#include "tools/mirror/settings/copy_memory.h"
#include "tools/mirror/settings/start_at_text.h"

namespace slipstream {
namespace {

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

// Adds a setting whose text `parse` turns into fields of the config.
Setting& AddParsedText(PropertyTable& table, const char* name, const char* help, Setting::Setter parse) {
  const auto text = std::make_shared<std::string>();
  const auto set = [text, parse = std::move(parse)](absl::string_view value) {
    SLIP_RETURN_IF_ERROR(parse(value));
    *text = std::string(value);
    return absl::OkStatus();
  };
  return table.Add(name, help, set, [text] { return *text; });
}

Setting& AddTopicPatterns(PropertyTable& table, const char* name, const char* help, TopicPatterns& field) {
  const auto parse = [&field](absl::string_view value) {
    SLIP_ASSIGN_OR_RETURN(field, TopicPatterns::Parse({std::string(value)}));
    return absl::OkStatus();
  };
  return AddParsedText(table, name, help, parse).Holds(ValueKind::kTopics);
}

// Reads "continue", or "orders,audit.*=continue" for some topics.
absl::Status ReadGapChoices(absl::string_view text, MirrorConfig& config) {
  config.gap_policy = MirrorGapPolicy::kStop;
  std::vector<std::string> topics;
  bool lacks_choice = false;
  for (const std::string& part : SplitPatterns(text)) {
    absl::string_view item = part;
    if (IsWord(item, "stop") || IsWord(item, "continue")) {
      config.gap_policy = IsWord(item, "stop") ? MirrorGapPolicy::kStop : MirrorGapPolicy::kContinue;
      continue;
    }
    lacks_choice = !absl::ConsumeSuffix(&item, "=continue") || item.empty();
    topics.emplace_back(item);
  }
  if (lacks_choice) return absl::InvalidArgumentError("must be stop, continue or TOPIC=continue");
  SLIP_ASSIGN_OR_RETURN(config.with_gaps, TopicPatterns::Parse(topics));
  return absl::OkStatus();
}

absl::Status ReadStartPlaces(absl::string_view text, MirrorConfig& config) {
  config.start_at.clear();
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    SLIP_ASSIGN_OR_RETURN(StartAt start, ParseStartAt(absl::StripAsciiWhitespace(item)));
    config.start_at.push_back(std::move(start));
  }
  return absl::OkStatus();
}

std::string WarnOfStartPlaces(absl::string_view text) {
  for (const absl::string_view item : absl::StrSplit(text, ','))
    if (std::string warning = WarnOfStartInUtc(item); !warning.empty()) return warning;
  return "";
}

void AddSelectionOptions(PropertyTable& table, WrittenFlow& flow) {
  const auto check = [](const std::string& text) { return ParseFlowPatterns(text).status(); };
  AddTopicsProperty(table, flow.topics).Live().MayBeEmpty().check = check;
  AddExcludeProperty(table, flow.topics_exclude).Live().MayBeEmpty().check = check;
  table
      .AddText("groups",
               "regular expression for consumer groups whose offsets are copied; a group is skipped while it has "
               "members on the target",
               flow.groups)
      .RepeatedFlag("--group")
      .Holds(ValueKind::kPatterns)
      .Live()
      .MayBeEmpty()
      .check = check;
}

absl::Status CheckTopicPrefix(const std::string& prefix) {
  if (FitsInTopicName(prefix)) return absl::OkStatus();
  return absl::InvalidArgumentError("a prefix may have only letters, digits, '.', '_' and '-'");
}

void AddTargetOptions(PropertyTable& table, WrittenFlow& flow, MirrorConfig& config) {
  table.AddText("topic.prefix", "prefix for topic names on the target, such as 'east.'", flow.topic_prefix)
      .Flag("--topic-prefix")
      .Variable(VariableUse::kNamed)
      .check = CheckTopicPrefix;
  table
      .AddText("topics.rename",
               "rename topics on the target, as OLD=NEW or 'prod-(.*)=$1'; the first matching rule applies; the topic "
               "prefix applies only to topics that match no rule",
               flow.renames)
      .RepeatedFlag("--rename")
      .Variable(VariableUse::kNamed)
      .Holds(ValueKind::kVerbatim)
      .MayBeEmpty()
      .check = [](const std::string& rules) { return ParseFlowRenames(rules, "").status(); };
  table
      .AddBool("sync.topic.acls.enabled", "copy the ACLs of the topics, except for ACLs that allow writing",
               config.copy_acls)
      .Flag("--acls")
      .Variable(VariableUse::kNamed)
      .NotForLinks();
  table
      .AddInt32({"replication.factor", {1, 32'767, -1}},
                "replication factor of new topics on the target; by default (-1) that of the source, or the "
                "target's default if that is higher, and --mode link uses up to 3 replicas",
                flow.replication_factor)
      .Flag("--replication-factor")
      .Variable(VariableUse::kNamed);
  table
      .AddText("topic.configs",
               "topic settings for the target that override the source's values, such as "
               "min.insync.replicas=2 or cleanup.policy=[compact,delete]",
               flow.topic_configs)
      .RepeatedFlag("--topic-config")
      .Variable(VariableUse::kCostsData)
      .NotForLinks()
      .Live();
  // MirrorMaker's files often have a group.id, which is that of Kafka Connect.
  table
      .AddText("mirror.group.id",
               "mirror processes with the same group id share the partitions, and take over the partitions of a "
               "process that fails",
               config.group_id)
      .Flag("--group-id")
      .Variable(VariableUse::kNamed)
      .NotForLinks();
}

void AddRegistryOptions(PropertyTable& table, MirrorConfig& config) {
  const auto add = [&table](const char* name, const char* flag, const char* help, std::string& field) {
    const auto parse = [&field](absl::string_view text) {
      SLIP_ASSIGN_OR_RETURN(field, ParseRegistryUrl(text));
      return absl::OkStatus();
    };
    AddParsedText(table, name, help, parse).Flag(flag).Variable(VariableUse::kNamed);
  };
  add("source.registry", "--source-registry",
      "URL of the source's schema registry; its schemas are copied with their ids, and the topic _schemas is excluded",
      config.source_registry);
  add("target.registry", "--target-registry", "URL of the target's schema registry, which must be in IMPORT mode",
      config.target_registry);
}

void AddLossOptions(PropertyTable& table, WrittenFlow& flow, MirrorConfig& config) {
  AddParsedText(table, "gap.policy",
                "what to do if the source deleted records before they were copied; stop: stop the partition (default); "
                "continue: skip the lost records; TOPIC=continue skips them only in matching topics",
                [&config](absl::string_view text) { return ReadGapChoices(text, config); })
      .RepeatedFlag("--on-gap");
  AddTopicPatterns(table, "follow.deletes",
                   "in these topics, such as '.*-repartition', delete records from the target once the source has "
                   "deleted them; copying continues even if the source deleted records that were not copied yet",
                   config.purged)
      .RepeatedFlag("--follow-deletes");
  AddAcceptKeysProperty(table, flow.accept_keys);
  AddTopicPatterns(table, "repair.keys",
                   "in these compacted topics, delete keys from the target that the source has deleted, but whose "
                   "tombstones expired before they were copied; --dry-run lists these keys",
                   config.repaired_keys)
      .RepeatedFlag("--repair-keys")
      .Variable(VariableUse::kCostsData)
      .NotForLinks(
          ", whose copies keep the source's offsets. If the source still has the topic and --source is the right "
          "cluster, delete the topic at the target: the link copies it again");
  AddTopicPatterns(
      table, "confirm.direction",
      "confirm that source and target are not swapped for these topics; needed once before --follow-deletes or "
      "--repair-keys delete from the target, unless an earlier mirror run recorded which cluster has the original",
      config.confirmed_copies)
      .RepeatedFlag("--confirm-direction")
      .Variable(VariableUse::kCostsData)
      .NotForLinks();
  AddParsedText(table, "start.at",
                "where to start copying a new topic: beginning, end or a time such as 2026-12-22T14:29Z. TOPIC=... and "
                "TOPIC-PARTITION=... apply to one topic or partition, and also take an offset. common-end resumes a "
                "stopped partition after the last record that both clusters have",
                [&config](absl::string_view text) { return ReadStartPlaces(text, config); })
      .RepeatedFlag("--start-at")
      .Variable(VariableUse::kCostsData)
      .NotForLinks()
      .warn = WarnOfStartPlaces;
  AddParsedText(table, "uncopied.dir",
                "directory where a failback saves the old primary cluster's records that were not copied before the "
                "failover; by default 'uncopied' in the systemd service's state directory, or in the working directory",
                [&config](absl::string_view path) {
                  config.uncopied_dir = ExpandHome(path);
                  return absl::OkStatus();
                })
      .Flag("--uncopied-dir")
      .Variable(VariableUse::kNamed)
      .NotForLinks()
      .warn = WarnOfNewDirectory;
}

void AddFlowNames(PropertyTable& table, WrittenFlow& flow) {
  table.AddText("replication.policy.class",
                "DefaultReplicationPolicy prefixes topic names with the source's alias; IdentityReplicationPolicy "
                "keeps the names",
                flow.policy);
  const auto set_separator = [&flow](absl::string_view value) {
    if (!FitsInTopicName(value))
      return absl::InvalidArgumentError("cannot be part of a topic's name; use '.', '_' or '-'");
    flow.separator = std::string(value);
    return absl::OkStatus();
  };
  table
      .Add("replication.policy.separator", "separator between the source's alias and the topic name; may be empty",
           set_separator, [&flow] { return flow.separator; })
      .MayBeEmpty();
  table.AddBool("replication.policy.internal.topic.separator.enabled",
                "whether MirrorMaker's internal topics use replication.policy.separator too; false: they use a dot",
                flow.own_topics_have_separator);
  AddClusterAlias(table, "source.cluster.alias",
                  "alias of the source in the names of copied topics; may be empty; default: the source's name in the "
                  "setting `clusters`",
                  flow.source_alias);
  AddClusterAlias(table, "target.cluster.alias",
                  "alias of the target; topics with this prefix are not copied back to the target", flow.target_alias);
}

void AddFlowTopicSettings(PropertyTable& table, WrittenFlow& flow, MirrorConfig& config) {
  table.AddBool("sync.topic.configs.enabled", "copy the settings of topics", config.copy_settings);
  table
      .AddText("config.properties.exclude",
               "regular expression for topic settings that are not copied; the target's topics keep their own values",
               flow.settings_exclude)
      .Holds(ValueKind::kPatterns)
      .Live()
      .MayBeEmpty();
  table.AddAlias("config.properties.blacklist", "config.properties.exclude");
  table
      .AddText("use.defaults.from",
               "which cluster's broker defaults apply to settings that a source topic does not override: source or "
               "target; by default the target's defaults apply, but retention is at least as long as on the source",
               flow.defaults_from)
      .Live();
}

std::string DefaultUncopiedDir() {
  // systemd names the directories, separated by colons.
  const char* const state = std::getenv("STATE_DIRECTORY");  // NOLINT(concurrency-mt-unsafe): nothing changes it
  const std::string first = state == nullptr ? "" : std::string(state).substr(0, std::string(state).find(':'));
  std::error_code unknown;  // the working directory was removed: the relative path then fails when it is used
  const std::filesystem::path path = std::filesystem::path(first) / "uncopied";
  const std::filesystem::path absolute = std::filesystem::absolute(path, unknown);
  return (unknown ? path : absolute).string();
}

void AddMirrorOptions(PropertyTable& table, WrittenFlow& flow, MirrorConfig& config) {
  config.uncopied_dir = DefaultUncopiedDir();
  AddSelectionOptions(table, flow);
  AddTargetOptions(table, flow, config);
  AddRegistryOptions(table, config);
  AddLossOptions(table, flow, config);
  AddThrottleProperty(table, config.bytes_per_second).Live().help += "; applies to each source->target flow separately";
  AddMemoryProperty(table, config.limits).help += "; applies to each source->target flow separately";
  AddThreadsProperty(table, config.limits.threads).NotForLinks().help +=
      "; applies to each source->target flow separately";
}

}  // namespace

absl::StatusOr<TopicPatterns> ParseFlowPatterns(const std::string& text) {
  if (text.empty()) return TopicPatterns();
  return TopicPatterns::Parse({text});
}

absl::StatusOr<TopicRenaming> ParseFlowRenames(const std::string& text, const std::string& prefix) {
  std::vector<std::string> rules = SplitPatterns(text);
  std::erase(rules, "");
  return TopicRenaming::Parse(rules, prefix);
}

absl::StatusOr<std::string> ParseRegistryUrl(absl::string_view text) {
  if (text.empty()) return "";
  // A table adds the value to an error, unless that begins with a quote.
  if (absl::StrContains(text, '@'))
    return absl::InvalidArgumentError(absl::StrCat("'USER:PASSWORD@' does not belong in the URL; write it as ",
                                                   kRegistryUserInfo, " in this cluster's properties file"));

  while (absl::EndsWith(text, "/")) text.remove_suffix(1);
  const auto is_plain = [](char c) { return absl::ascii_isgraph(c) && !absl::StrContains(",?#", c); };
  if (!(absl::StartsWith(text, "http://") || absl::StartsWith(text, "https://")) ||
      !std::ranges::all_of(text, is_plain))
    return absl::InvalidArgumentError("expected a URL of the form 'http[s]://HOST[:PORT][/PATH]'");
  return std::string(text);
}

absl::Status CompleteRegistries(const MirrorConfig& config, WrittenFlow& flow) {
  if (config.source_registry.empty() != config.target_registry.empty())
    return absl::InvalidArgumentError(
        "only one schema registry is named; give both --source-registry and --target-registry, or in a file "
        "source.registry and target.registry");
  if (config.has_registries())
    absl::StrAppend(&flow.topics_exclude, flow.topics_exclude.empty() ? "" : ",", kSchemasTopic);
  return absl::OkStatus();
}

PropertyTable MirrorOptions(WrittenFlow& flow, MirrorConfig& config, RunOptions& run) {
  flow.topics = flow.topics_exclude = flow.groups = "";
  PropertyTable table;
  AddMirrorOptions(table, flow, config);
  AddRunProperties(table, run);
  table.Declared("dry.run").help = "list the topics that would be copied, run the checks of doctor, and change nothing";
  return table;
}

PropertyTable FlowProperties(WrittenFlow& flow, MirrorConfig& config) {
  config.commit_group_offsets = false;  // MirrorMaker's defaults
  config.copy_acls = true;
  PropertyTable table;
  table.AddBool("enabled", "copy in this direction, as in east->west.enabled=true", flow.enabled);
  AddMirrorOptions(table, flow, config);
  table
      .AddText("groups.exclude", "regular expression for consumer groups whose offsets are not copied",
               flow.groups_exclude)
      .Holds(ValueKind::kExcludedNames)
      .Live()
      .MayBeEmpty();
  table.AddAlias("groups.blacklist", "groups.exclude");
  AddFlowNames(table, flow);
  table.AddText("consumer.auto.offset.reset",
                "where the first run starts copying; earliest: all records; latest: only new records; by_duration:P7D: "
                "the last 7 days. The key needs the prefix FROM->TO. or FROM.",
                flow.offset_reset);
  table
      .AddInt32({"refresh.topics.interval.seconds", {1, 86'400}},
                "how often to look for new topics, partitions and settings", flow.refresh_seconds)
      .Live();
  table.AddBool("sync.group.offsets.enabled",
                "copy the committed offsets of groups; true by default if the file sets groups",
                config.commit_group_offsets);
  table
      .AddInt32({"sync.group.offsets.interval.seconds", {1, 86'400}},
                "how often to copy the committed offsets of groups", flow.group_seconds)
      .Live();
  AddFlowTopicSettings(table, flow, config);
  table.AddBool("emit.checkpoints.enabled", "write translated offsets to MirrorMaker's checkpoints topic",
                config.mirror_maker.checkpoints);
  table.AddBool("emit.heartbeats.enabled", "write MirrorMaker's heartbeats topic", config.mirror_maker.heartbeats);
  AddBootstrapTimeoutProperty(table, flow.bootstrap_timeout);
  table.AddBytes("consumer.fetch.max.bytes", "maximum size of a fetch response; 0: automatic", flow.fetch_bytes_max);
  AddRequestSizeProperty(table, "producer.max.request.size", config.limits.produce_bytes);
  return table;
}

}  // namespace slipstream
