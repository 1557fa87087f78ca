#include "tools/mirror/settings/mirror_properties.h"

#include <absl/hash/hash.h>
#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>
#include <absl/time/clock.h>
#include <absl/time/time.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "log/base/nearest.h"
#include "log/base/split_list.h"
#include "log/base/status.h"
#include "log/io/file_io.h"
#include "session/client/response_limits.h"
#include "session/http/registry_settings.h"
#include "settings/client_settings.h"
#include "settings/file_kinds.h"
#include "settings/follow_settings.h"
#include "settings/java_properties.h"
#include "settings/log_level.h"
#include "settings/password_login.h"
#include "settings/paths.h"
#include "settings/printable.h"
#include "settings/security_properties.h"
#include "settings/units.h"
#include "tools/mirror/settings/disjoint_topics.h"
#include "tools/mirror/settings/flow_properties.h"
#include "tools/mirror/settings/inert_keys.h"
#include "tools/mirror/settings/mirror_maker_file.h"
#include "tools/mirror/settings/mirror_maker_settings.h"
#include "tools/mirror/settings/topic_configs.h"

namespace slipstream {
namespace {

constexpr uint64_t kFileBytesMax = 1 << 20;

// Returns false for what must not be shown: a part of a key or password, of which a backslash at the end of the line
// before is missing.
bool LooksLikeASetting(absl::string_view key, const std::vector<std::string>& known) {
  const auto is_of_a_name = [](char c) { return absl::ascii_isalnum(c) || absl::StrContains("._->", c); };
  const auto is_like = [key](const std::string& name) { return key.size() > 4 && EditDistance(key, name) <= 1; };
  return key == "listeners" || key == "transforms" || key == "whitelist" || std::ranges::any_of(known, is_like) ||
         (absl::StrContains(key, '.') && std::ranges::all_of(key, is_of_a_name));
}

// MirrorMaker's own topics, as patterns.
std::string OwnTopics(absl::string_view separator) {
  return absl::StrCat("mm2.*\\Q", separator, "internal\\E, .*\\Q", separator, "checkpoints", separator, "internal\\E");
}

bool IsOfConsumers(const Setting& setting) { return absl::StartsWith(setting.name, "consumer."); }
bool IsOfClients(const Setting& setting) {
  return IsOfConsumers(setting) || absl::StartsWith(setting.name, "producer.");
}

bool ChoosesPrefix(const Setting& setting) {
  return setting.name == "replication.policy.class" || setting.name == "replication.policy.separator" ||
         setting.name == "source.cluster.alias";
}

// Reads a duration as Java writes it: "P7D", "PT1H30M".
std::optional<std::chrono::milliseconds> ParseIsoDuration(absl::string_view text) {
  std::chrono::milliseconds all{0};
  absl::string_view units = "D";
  if (!absl::ConsumePrefix(&text, "P") || text.empty()) return std::nullopt;
  while (!text.empty()) {
    if (absl::ConsumePrefix(&text, "T")) units = "HMS";
    const size_t unit = text.find_first_not_of("0123456789.");
    if (unit == absl::string_view::npos || !absl::StrContains(units, text[unit])) return std::nullopt;
    const absl::StatusOr<std::chrono::milliseconds> part =
        ParseDuration(absl::AsciiStrToLower(text.substr(0, unit + 1)));
    if (!part.ok()) return std::nullopt;
    all += *part;
    text.remove_prefix(unit + 1);
  }
  return all;
}

CopyNames NamesOfCopies(const WrittenFlow& flow, const std::string& source) {
  const std::string of_policy = flow.keeps_names() ? "" : source + flow.separator;
  return {
      .topic_prefix = flow.topic_prefix.empty() ? of_policy : flow.topic_prefix,
      .checkpoint_topic = absl::StrCat(source, flow.own_separator(), "checkpoints", flow.own_separator(), "internal")};
}

// Returns the keys under which a file may have a setting. Earlier ones win, as in MirrorMaker 2.
std::vector<std::string> KeysOf(const WrittenFlow& flow, const PropertyTable& table, const Setting& setting) {
  const std::string own = absl::StrCat(flow.name(), ".", setting.name);
  absl::string_view of_producers = setting.name;
  if (IsOfConsumers(setting)) {
    std::vector<std::string> keys = {absl::StrCat(flow.name(), ".source.", setting.name),
                                     absl::StrCat(flow.from, ".", setting.name), own};
    if (setting.name == "consumer.fetch.max.bytes")
      keys.insert(keys.end(), {flow.from + ".fetch.max.bytes", setting.name, "fetch.max.bytes"});
    return keys;
  }
  if (absl::ConsumePrefix(&of_producers, "producer."))
    return {absl::StrCat(flow.name(), ".producer.override.", of_producers),
            absl::StrCat(flow.name(), ".target.", setting.name),
            absl::StrCat(flow.to, ".", setting.name),
            own,
            absl::StrCat(flow.to, ".", of_producers),
            setting.name,
            std::string(of_producers)};
  if (setting.name == "source.cluster.alias") return {own, flow.from + ".alias", setting.name};
  if (setting.name == "target.cluster.alias") return {own, flow.to + ".alias", setting.name};
  std::vector<std::string> keys = {own, setting.name};
  for (const std::string& alias : table.AliasesOf(setting.name))
    keys.insert(keys.end(), {absl::StrCat(flow.name(), ".", alias), alias});
  return keys;
}

// Sets a value. Returns the rest of a sentence that begins with it; empty: it is valid.
std::string SetOfFlow(const Setting& setting, const std::string& value) {
  const absl::Status set = setting.set(value);
  if (!setting.bounds || (set.ok() && setting.CheckBounds().ok())) return std::string(set.message());
  const auto& [low, high, special] = *setting.bounds;
  return absl::StrCat(special ? absl::StrCat("is neither ", *special, " nor ") : "is not a number from ", low, " to ",
                      high);
}

// Returns a line about the topics that MirrorMaker 2 writes by default, and this mirror only if the file says so.
std::string DescribeOtherDefaults(const std::vector<SettingInUse>& settings) {
  std::vector<std::string> topics, lines;
  for (const char* topic : {"checkpoints", "heartbeats"}) {
    const std::string key = absl::StrCat("emit.", topic, ".enabled");
    if (std::ranges::none_of(
            settings, [&](const SettingInUse& each) { return each.name.ends_with(key) && each.origin == "default"; }))
      continue;
    topics.emplace_back(topic);
    lines.push_back(key);
  }
  if (topics.empty()) return "";
  return absl::StrCat("this mirror does not need MirrorMaker 2's topics for ", absl::StrJoin(topics, " and "),
                      ", so they are off; set ", absl::StrJoin(lines, " and "),
                      " to true if other tools read them, else to false");
}

class FlowReader {
 public:
  FlowReader(MirrorMakerFile file, const MirrorOverrides& overrides) : file_(std::move(file)), overrides_(overrides) {}

  absl::StatusOr<MirrorFlows> Read() {
    absl::StatusOr<MirrorFlows> flows = ReadFlows();
    SLIP_RETURN_IF_ERROR(file_.CheckReferences());  // first, as it may be the cause of the other error
    return flows;
  }

 private:
  absl::StatusOr<MirrorFlows> ReadFlows() {
    MirrorFlows result;
    const SettingInUse clusters = file_.Find("clusters", {"clusters"}, "");
    const std::vector<std::string> names = SplitList(clusters.value);
    if (names.size() < 2)
      return absl::InvalidArgumentError(
          absl::StrCat(file_.path(),
                       ": 'clusters' names fewer than two clusters; list at least two, such as clusters = east, west"));
    found_ = {Show(clusters)};
    PropertyTable of_run;
    AddRunProperties(of_run, result.run);
    SLIP_RETURN_IF_ERROR(ReadValues(of_run, nullptr, result.fingerprints));
    SLIP_RETURN_IF_ERROR(CheckRunOptions(overrides_.given, result.run));
    result.settings = found_;
    AddWarnings(result.settings, result);
    for (const std::string& from : names) {
      file_.Take(from + ".alias");
      if (!file_.Has("enabled") && !file_.HasKeysAfter(from + "->")) continue;
      for (const std::string& to : names) {
        if (from == to || (!file_.Has("enabled") && !file_.HasKeysAfter(absl::StrCat(from, "->", to, ".")))) continue;
        SLIP_ASSIGN_OR_RETURN(std::optional<MirrorFlow> flow, ReadFlow(from, to));
        AddWarnings(found_, result);
        if (!flow) continue;
        result.flows.push_back(*std::move(flow));
        for (SettingInUse& setting : found_)  // two flows may have a cluster in common
          if (std::ranges::find(result.settings, setting.name, &SettingInUse::name) == result.settings.end())
            result.settings.push_back(std::move(setting));
      }
    }
    for (const PropertyLine& line : file_.Unused())
      SLIP_RETURN_IF_ERROR(Annotate(RefuseUnlistedCluster(line.key, names), file_.PlaceOf(line)));
    if (result.flows.empty())
      return absl::InvalidArgumentError(absl::StrCat(file_.path(), ": no flow is enabled; add a line such as ",
                                                     names[0], "->", names[1], ".enabled = true"));
    SLIP_RETURN_IF_ERROR(RefuseReplicationLoops(result.flows));
    NoteOppositeFlows(result.flows);
    SLIP_RETURN_IF_ERROR(ExplainOthers(names, result));
    if (overrides_.reader != VariableReader::kLibrary)
      for (const std::string& variable : FindClientVariables())
        if (!file_.RefersTo(variable))
          result.notices.push_back(absl::StrCat(variable, " has no effect, because ", file_.path(),
                                                " says how to connect; write ${env:", variable, "} there"));
    result.other_defaults = DescribeOtherDefaults(result.settings);
    return result;
  }

  static void AddWarnings(const std::vector<SettingInUse>& settings, MirrorFlows& result) {
    for (const SettingInUse& setting : settings)
      if (!setting.warning.empty() && std::ranges::count(result.notices, setting.warning) == 0)
        result.notices.push_back(setting.warning);
  }

  absl::Status RefuseWrongSelection(const SettingInUse& found, const Setting& declared) const {
    if (declared.FindWrongSelection(found.value, found.value).empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(Show(found, declared).warning);
  }

  // Adds one notice about all settings without effect, and another for each likely mistake, or refuses a setting.
  absl::Status ExplainOthers(const std::vector<std::string>& clusters, MirrorFlows& result) const {
    std::vector<std::string> flows, known = {"clusters"};
    for (const auto& [name, fingerprint] : result.fingerprints) known.push_back(name);
    for (const MirrorFlow& flow : result.flows) flows.push_back(flow.name);
    for (const SettingDescription& setting : DescribeMirrorMakerSettings()) known.emplace_back(setting.name);
    std::set<std::string> brokers;
    for (const std::string& cluster : clusters) brokers.insert(cluster + ".bootstrap.servers");
    std::vector<PropertyLine> unused = file_.Unused();
    std::ranges::sort(unused, {}, &PropertyLine::line);
    std::vector<std::string> listed;
    std::set<absl::string_view> remarks = {""};  // each is said once
    for (const PropertyLine& setting : unused) {
      UnsupportedSetting unsupported{.text = "this line is not a known setting"};
      if (brokers.contains(setting.key))
        unsupported.text = absl::StrCat(setting.key, " has no effect: no flow of this cluster is enabled");
      else if (LooksLikeASetting(setting.key, known))
        unsupported = ExplainUnsupported(setting.key, setting.value, flows, known);
      const std::string text = absl::StrCat(file_.PlaceOf(setting), ": ", unsupported.text);
      if (unsupported.is_refused) return absl::InvalidArgumentError(text);
      SLIP_RETURN_IF_ERROR(Annotate(RefuseInertKey(setting, clusters, without_protocol_), file_.PlaceOf(setting)));
      if (!unsupported.text.empty()) result.notices.push_back(text);
      if (unsupported.is_listed) {
        const bool has_remark = remarks.insert(unsupported.remark).second;
        listed.push_back(absl::StrCat(setting.key, " (line ", setting.line,
                                      has_remark ? absl::StrCat(": ", unsupported.remark) : "", ")"));
      }
      result.settings.push_back(
          {.name = setting.key, .value = "", .origin = absl::StrCat(file_.path(), ":", setting.line), .ignored = true});
    }
    if (!listed.empty())
      result.notices.push_back(
          absl::StrCat(file_.path(), ": these settings have no effect here: ", absl::StrJoin(listed, ", ")));
    return absl::OkStatus();
  }

  // Returns a setting as `slipstream config` shows it. It has a warning if its value may be a mistake.
  SettingInUse Show(const SettingInUse& found, const Setting& declared) const {
    SettingInUse shown = file_.Show(found);
    const std::string warning = found.origin == "default" ? "" : declared.WarnOf(found.value, shown.value);
    if (declared.is_secret() || LooksLikeSecret(shown.value)) shown.value = "(hidden)";
    if (!warning.empty() && shown.warning.empty())
      shown.warning = absl::StrCat(shown.origin, ": ", shown.name, " = '", shown.value, "' ", warning);
    return shown;
  }
  // The same for a setting outside of the flow's table.
  SettingInUse Show(const SettingInUse& found) const {
    return Show(found, Setting().Holds(IsSecretSetting(found.name) ? ValueKind::kSecret : ValueKind::kPlain));
  }

  // Sets the fields of a flow's table, or of the run's if `flow` is nullptr. Of a flow that is not enabled, any value
  // is accepted.
  absl::Status ReadValues(PropertyTable& table, const WrittenFlow* flow, std::map<std::string, size_t>& fingerprints) {
    const std::string prefix = flow == nullptr ? "" : flow->name() + ".";
    const auto is_in_use = [flow] { return flow == nullptr || flow->enabled; };
    overridden_.clear();
    SLIP_RETURN_IF_ERROR(table.ApplyGivenFlags(overrides_.given));
    std::set<std::string> left_to_variables;
    for (const Setting& setting : table.settings()) {
      if (IsOfClients(setting) && !is_in_use()) continue;  // they may belong to another flow
      const std::vector<std::string> keys = flow == nullptr ? std::vector{setting.name} : KeysOf(*flow, table, setting);
      SettingInUse found = file_.Find(prefix + setting.name, keys, setting.by_default);
      if (found.value.empty() && !setting.may_be_empty) found.value = setting.by_default;

      const bool is_from_file = found.value != setting.by_default && table.PlaceOf(setting.name).empty();
      if (is_from_file && is_in_use()) SLIP_RETURN_IF_ERROR(RefuseWrongSelection(found, setting));
      const std::string why = is_from_file ? SetOfFlow(setting, found.value) : "";
      if (!why.empty() && setting.name == kLogLevel) {  // MirrorMaker 2 ignores a line such as log.level=WARN
        found.warning = absl::StrCat(found.origin, ": log.level has no effect unless it is info or debug");
      } else if (!why.empty() && (is_in_use() || setting.name == "enabled")) {
        return Wrong(flow, setting.name, absl::StartsWith(why, "'") ? why : absl::StrCat("'", found.value, "' ", why),
                     found.origin.substr(0, found.origin.find(", ", file_.path().size())));
      }

      if (setting.flag_repeats && !table.PlaceOf(setting.name).empty()) setting.set(found.value).IgnoreError();
      if (found.origin == "default" && !setting.flags.empty()) left_to_variables.insert(setting.name);
      if (found.origin != "default" && ChoosesPrefix(setting)) left_to_variables.erase("topic.prefix");
      fingerprints[setting.name] = absl::HashOf(found.value);
      if (is_in_use() || setting.name == "enabled") found_.push_back(Show(found, setting));
    }
    if (!is_in_use()) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(table.ApplyGivenFlags(overrides_.given));  // again, now that it sees the file's lists
    if (overrides_.reader == VariableReader::kRun || (overrides_.reader == VariableReader::kDoctor && flow != nullptr))
      SLIP_RETURN_IF_ERROR(ApplyVariablesTo(table, left_to_variables));
    for (const SettingInUse& other : table.SettingsInUse()) {
      SettingInUse& shown = *std::ranges::find(found_, prefix + other.name, &SettingInUse::name);
      if (!other.warning.empty()) shown.warning = other.warning;
      if (other.origin == "default") continue;
      shown = {.name = shown.name, .value = other.value, .origin = other.origin, .warning = other.warning};
      overridden_[other.name] = other.origin;
      fingerprints[other.name] = absl::HashOf(other.value);
    }
    return table.CheckBounds();
  }

  // Earlier releases read no variables together with a file, so each one is named.
  static absl::Status ApplyVariablesTo(PropertyTable& table, const std::set<std::string>& names) {
    for (const std::string& name : names)
      if (Setting& setting = table.Declared(name); setting.variable == VariableUse::kTaken)
        setting.Variable(VariableUse::kNamed);
    return table.ApplyVariables({"", "source."}, [&names](const std::string& name) { return names.contains(name); });
  }

  absl::Status Wrong(const WrittenFlow* flow, const std::string& key, absl::string_view what,
                     std::string line = "") const {
    if (const auto place = overridden_.find(key); place != overridden_.end())
      return absl::InvalidArgumentError(absl::StrCat(place->second, ": ", what));
    if (line.empty()) line = file_.path();
    if (flow == nullptr)
      return absl::InvalidArgumentError(absl::StrCat(line, ": ", key, ": ", file_.Explain(key, what)));
    const std::string name = flow->name();
    return absl::InvalidArgumentError(
        absl::StrCat(line, ": ", key, " of ", name, ": ", file_.Explain(absl::StrCat(name, ".", key), what)));
  }

  absl::StatusOr<MirroredCluster> ReadCluster(const std::string& name, bool has_registry) {
    const std::string key = name + ".bootstrap.servers";
    const std::string servers = file_.Take(key);
    if (servers.empty()) return absl::InvalidArgumentError(absl::StrCat(file_.path(), ": ", key, " is missing"));
    absl::StatusOr<std::vector<Endpoint>> endpoints = ParseEndpoints(servers);
    if (!endpoints.ok())
      return absl::InvalidArgumentError(
          absl::StrCat(file_.path(), ": ", key, ": ", file_.Explain(key, endpoints.status().message())));
    MirroredCluster cluster{*std::move(endpoints), {}};
    const WrittenSecurity written = TakeSecurity(file_, name, has_registry);
    if (ValueOf(written, "security.protocol").empty()) without_protocol_.insert(name);
    if (const std::string inert = FindSecurityWithoutProtocol(written); !inert.empty()) {
      const SettingInUse found = file_.Find(inert, {absl::StrCat(name, ".", inert), inert}, "");
      return absl::InvalidArgumentError(absl::StrCat(found.origin == "default" ? file_.path() : found.origin, ": ",
                                                     inert, " has no effect on cluster ", name, ", ",
                                                     ExplainRefusal(KeyPurpose::kConnection)));
    }
    absl::StatusOr<SecurityConfig> security = ParseSecurityConfig(written);
    if (!security.ok()) return Annotate(security.status(), absl::StrCat(file_.path(), ": cluster ", name));
    cluster.client.security = *std::move(security);
    cluster.client.security.written_in = absl::StrCat("the --config file, with '", name, ".' before it");
    RenewRefusedPassword(cluster.client.security, {.path = file_.path(), .prefixes = {"", name + "."}});
    SLIP_RETURN_IF_ERROR(Annotate(CheckListenerProtocols(servers, cluster.client.security), file_.path()));

    // Without a registry in the flow, the login may be meant for a converter of Connect, so its errors do not count.
    // It is still read, from a copy of the file, because `verify` may name the registries by flags.
    MirrorMakerFile copy = file_;
    const absl::StatusOr<RegistryLogin> login = ParseRegistryLogin(TakeSecurity(copy, name, /*with_registry=*/true));
    if (!login.ok() && has_registry) return Annotate(login.status(), absl::StrCat(file_.path(), ": cluster ", name));
    if (login.ok() && copy.CheckReferences().ok()) cluster.registry_login = *login;
    return cluster;
  }

  // A cluster's own "east.security.protocol" wins over "security.protocol", which counts for all.
  static std::map<std::string, std::string> TakeSecurity(MirrorMakerFile& file, const std::string& cluster,
                                                         bool with_registry) {
    std::map<std::string, std::string> found;
    const auto take_as = [&](absl::string_view setting, const std::string& key) {
      if (!file.Has(key)) return;
      found[std::string(setting)] = absl::EndsWith(setting, ".location") ? ExpandHome(file.Take(key)) : file.Take(key);
    };
    const auto take = [&](absl::string_view setting) {
      for (const std::string& key : {std::string(setting), absl::StrCat(cluster, ".", setting)}) take_as(setting, key);
    };
    for (const SecuritySetting& setting : SecuritySettings()) {
      take(setting.name);
      for (const absl::string_view alias : absl::StrSplit(setting.aliases, ' ', absl::SkipEmpty())) take(alias);
    }
    if (with_registry)
      for (const SecuritySetting& setting : ListRegistrySettings())
        for (const std::string& key : KeysOfRegistry(cluster, setting)) take_as(setting.name, key);
    return found;
  }

  // Later keys win.
  static std::vector<std::string> KeysOfRegistry(const std::string& cluster, const SecuritySetting& setting) {
    std::vector<std::string> keys = SpellingsOf(setting);
    for (const std::string& spelling : SpellingsOf(setting)) keys.push_back(absl::StrCat(cluster, ".", spelling));
    return keys;
  }

  absl::StatusOr<TopicPatterns> ReadPatterns(const WrittenFlow& flow, const char* key, const std::string& text) {
    absl::StatusOr<TopicPatterns> patterns = ParseFlowPatterns(text);
    if (!patterns.ok()) return Wrong(&flow, key, patterns.status().message());
    return patterns;
  }

  absl::StatusOr<std::optional<MirrorFlow>> ReadFlow(const std::string& from, const std::string& to) {
    WrittenFlow written{.from = from, .to = to};
    MirrorFlow flow{.name = written.name(), .config = {}, .fingerprints = {}};
    found_.clear();
    PropertyTable table = FlowProperties(written, flow.config);
    SLIP_RETURN_IF_ERROR(ReadValues(table, &written, flow.fingerprints));
    if (!written.enabled) return std::nullopt;
    const bool has_registries = flow.config.has_registries();
    for (const std::string& cluster : {from, to}) FindCluster(cluster, has_registries, flow.fingerprints);
    MirrorConfig& config = flow.config;
    SLIP_ASSIGN_OR_RETURN(config.source, ReadCluster(from, has_registries));
    SLIP_ASSIGN_OR_RETURN(config.target, ReadCluster(to, has_registries));
    config.source.client.bootstrap_timeout = config.target.client.bootstrap_timeout = written.bootstrap_timeout;
    if (written.fetch_bytes_max > 0) {
      config.source.client.fetch_bytes_max = written.fetch_bytes_max;
      config.source.client.response_bytes_max = ResponseBytesMaxFor(written.fetch_bytes_max);
    }
    SLIP_RETURN_IF_ERROR(Annotate(ReadRegistries(written, config), absl::StrCat(file_.path(), ": ", flow.name)));
    SLIP_RETURN_IF_ERROR(ReadTopics(written, config));
    SLIP_RETURN_IF_ERROR(ReadSettingsOfTopics(written, config));
    SLIP_RETURN_IF_ERROR(ReadStart(written, config));
    const CopyNames names = NamesOfCopies(written, written.source_alias);
    if (!written.topic_prefix.empty()) with_own_prefix_.insert(flow.name);
    if (written.source_alias != from) config.names_without_alias = NamesOfCopies(written, from);
    absl::StatusOr<TopicRenaming> renaming = ParseFlowRenames(written.renames, names.topic_prefix);
    if (!renaming.ok()) return Wrong(&written, "topics.rename", renaming.status().message());
    config.names = *std::move(renaming);
    config.mirror_maker.checkpoint_topic = names.checkpoint_topic;
    config.mirror_maker.source = written.source_alias.empty() ? from : written.source_alias;
    config.mirror_maker.target = written.target_alias.empty() ? to : written.target_alias;
    SLIP_ASSIGN_OR_RETURN(config.accepted_keys, ReadPatterns(written, "accept.keys", written.accept_keys));
    if (!config.group_id.empty()) absl::StrAppend(&config.group_id, ".", flow.name);
    // Naming groups asks for their offsets, unless the file turns that off.
    constexpr char kSync[] = "sync.group.offsets.enabled";
    SettingInUse& sync = *std::ranges::find(found_, absl::StrCat(flow.name, ".", kSync), &SettingInUse::name);
    const SettingInUse& groups = *std::ranges::find(found_, flow.name + ".groups", &SettingInUse::name);
    const bool names_groups = groups.origin != "default" && !written.groups.empty();
    if (overrides_.given.contains("--group") || (names_groups && sync.origin == "default")) {
      config.commit_group_offsets = true;
      sync = {.name = sync.name, .value = "true", .origin = groups.origin};
    }
    flow.has_default_group_sync = sync.origin == "default";
    if (config.commit_group_offsets || config.mirror_maker.checkpoints) {
      SLIP_ASSIGN_OR_RETURN(config.groups, ReadPatterns(written, "groups", written.groups));
      SLIP_ASSIGN_OR_RETURN(config.groups_exclude, ReadPatterns(written, "groups.exclude", written.groups_exclude));
      config.has_default_groups_exclude = HasDefault(written, "groups.exclude");
    }
    config.intervals.refresh = std::chrono::seconds(written.refresh_seconds);
    config.intervals.groups = std::chrono::seconds(written.group_seconds);
    return flow;
  }

  // REQUIRES: this flow was read last.
  bool HasDefault(const WrittenFlow& flow, const char* key) const {
    const auto setting = std::ranges::find(found_, absl::StrCat(flow.name(), ".", key), &SettingInUse::name);
    return setting != found_.end() && setting->origin == "default";
  }

  // Adds how to reach a cluster to what `slipstream config` shows.
  void FindCluster(const std::string& cluster, bool has_registry, std::map<std::string, size_t>& fingerprints) {
    const std::string servers = cluster + ".bootstrap.servers";
    const SettingInUse found = file_.Find(servers, {servers}, "");
    fingerprints[servers] = absl::HashOf(found.value);
    found_.push_back(Show(found));
    for (const auto& [key, value] : TakeSecurity(file_, cluster, has_registry)) {
      const std::string own = absl::StrCat(cluster, ".", key);
      fingerprints[own] = absl::HashOf(value);
      const SecuritySetting* const of_registry = FindRegistrySetting(key);
      std::vector<std::string> keys =
          of_registry == nullptr ? std::vector{key, own} : KeysOfRegistry(cluster, *of_registry);
      std::ranges::reverse(keys);

      SettingInUse& shown = found_.emplace_back(Show(file_.Find(own, keys, "")));
      if (key == kRegistryBearerSource && !ExplainRegistryBearerSource(value).empty())
        shown.warning = absl::StrCat(shown.origin, ": ", ExplainRegistryBearerSource(value));
    }
  }

  // A flag, or a setting without a flow's name, applies to all flows. A registry would then get another one's login.
  absl::Status ReadRegistries(WrittenFlow& flow, const MirrorConfig& config) {
    SLIP_RETURN_IF_ERROR(CompleteRegistries(config, flow));
    if (config.source_registry == config.target_registry) return absl::OkStatus();

    for (const auto& [url, cluster] :
         {std::pair(config.source_registry, flow.from), std::pair(config.target_registry, flow.to)})
      if (const std::string& owner = registry_owners_.try_emplace(url, cluster).first->second; owner != cluster)
        return absl::InvalidArgumentError(absl::StrCat(url, " is named as the registry of both ", owner, " and ",
                                                       cluster, "; name registries for one flow, as in ",
                                                       "FROM->TO.source.registry"));
    return absl::OkStatus();
  }

  // Reads which topics are copied.
  absl::Status ReadTopics(const WrittenFlow& flow, MirrorConfig& config) {
    const std::string &policy = flow.policy, &separator = flow.separator;
    if (!flow.keeps_names() && !absl::EndsWith(policy, "DefaultReplicationPolicy"))
      return Wrong(
          &flow, "replication.policy.class",
          absl::StrCat("'", policy, "' is not supported; use DefaultReplicationPolicy or IdentityReplicationPolicy"));
    SLIP_ASSIGN_OR_RETURN(config.topics, ReadPatterns(flow, "topics", flow.topics));
    // MirrorMaker's own topics and those that it takes for Kafka's are never copied, whatever the file says. Its own
    // may be older than the separator.
    std::vector<std::string> excluded = {"__.*, \\..*", OwnTopics("."), OwnTopics(flow.own_separator())};
    if (!flow.topics_exclude.empty()) excluded.insert(excluded.begin(), flow.topics_exclude);
    // What came from the target is not sent back to it. Without a separator its names do not tell: "western" may be a
    // topic of the source.
    if (!flow.keeps_names() && !separator.empty())
      for (const std::string& target : std::set{flow.to, flow.target_alias})
        excluded.push_back(absl::StrCat("\\Q", target, separator, "\\E.*"));
    // The mirror itself writes the copy of this topic.
    if (config.mirror_maker.heartbeats) excluded.emplace_back("heartbeats");
    SLIP_ASSIGN_OR_RETURN(config.exclude, ReadPatterns(flow, "topics.exclude", absl::StrJoin(excluded, ", ")));
    config.selection = absl::StrCat(flow.topics, "\n", absl::StrJoin(excluded, ", "));
    config.has_default_exclude = HasDefault(flow, "topics.exclude");
    config.may_share = true;
    config.replication_factor = static_cast<int16_t>(flow.replication_factor);
    return absl::OkStatus();
  }

  absl::Status ReadSettingsOfTopics(const WrittenFlow& flow, MirrorConfig& config) {
    SLIP_ASSIGN_OR_RETURN(config.setting_rules.exclude,
                          ReadPatterns(flow, "config.properties.exclude", flow.settings_exclude));
    absl::StatusOr<std::map<std::string, std::string>> of_target = ParseTopicConfigs(flow.topic_configs);
    if (!of_target.ok()) return Wrong(&flow, "topic.configs", of_target.status().message());
    config.setting_rules.of_target = *std::move(of_target);
    const std::string& defaults = flow.defaults_from;
    if (absl::EqualsIgnoreCase(defaults, "source"))
      config.setting_rules.defaults_from = DefaultsFrom::kSource;
    else if (absl::EqualsIgnoreCase(defaults, "target"))
      config.setting_rules.defaults_from = DefaultsFrom::kTarget;
    else if (!defaults.empty())
      return Wrong(&flow, "use.defaults.from", absl::StrCat("'", defaults, "' is neither source nor target"));
    return absl::OkStatus();
  }

  absl::Status ReadStart(const WrittenFlow& flow, MirrorConfig& config) const {
    constexpr char kReset[] = "consumer.auto.offset.reset";
    absl::string_view reset = flow.offset_reset;
    if (absl::EqualsIgnoreCase(reset, "earliest")) return absl::OkStatus();
    StartAt start{.name = "", .place = StartPlace::kEnd};
    if (absl::ConsumePrefix(&reset, "by_duration:")) {
      const std::optional<std::chrono::milliseconds> age = ParseIsoDuration(reset);
      if (!age) return Wrong(&flow, kReset, absl::StrCat("'", reset, "' is not a duration such as P7D or PT12H"));
      start.place = StartPlace::kTime;
      start.value = absl::ToUnixMillis(absl::Now()) - age->count();
    } else if (!absl::EqualsIgnoreCase(reset, "latest")) {
      return Wrong(&flow, kReset, absl::StrCat("'", reset, "' is none of earliest, latest and by_duration:P7D"));
    }
    if (config.start_at.empty()) config.start_at.push_back(std::move(start));  // start.at wins
    return absl::OkStatus();
  }

  static std::string NameOfOpposite(const MirrorFlow& flow) {
    const std::vector<std::string> ends = absl::StrSplit(flow.name, "->");
    return absl::StrCat(ends[1], "->", ends[0]);
  }

  static void NoteOppositeFlows(std::vector<MirrorFlow>& flows) {
    for (MirrorFlow& flow : flows) {
      const auto other = std::ranges::find(flows, NameOfOpposite(flow), &MirrorFlow::name);
      if (other == flows.end()) continue;
      const MirrorConfig& back = other->config;
      flow.config.opposite_groups =
          back.commit_group_offsets ? CommittedGroups{back.groups, back.groups_exclude} : CommittedGroups();
      flow.config.opposite_topics = {back.topics, back.exclude, back.names};
    }
  }

  // Two flows that keep the name of a common topic would send each other's records back and forth for ever.
  absl::Status RefuseReplicationLoops(const std::vector<MirrorFlow>& flows) const {
    for (const MirrorFlow& flow : flows) {
      const std::string back = NameOfOpposite(flow);
      const auto other = std::ranges::find(flows, back, &MirrorFlow::name);
      if (other == flows.end()) continue;
      if (with_own_prefix_.contains(flow.name))
        return absl::InvalidArgumentError(
            absl::StrCat(file_.path(), ": ", back, " would copy the topics of ", flow.name,
                         " back, since it does not know their prefix; use source.cluster.alias instead of topic.prefix "
                         "or --topic-prefix"));

      const MirrorConfig &there = flow.config, &home = other->config;
      const bool keep_names = there.names.prefix().empty() && home.names.prefix().empty();
      const bool has_rules = there.names.has_rules() || home.names.has_rules();
      if (keep_names && (has_rules || !AreDisjoint(there.topics, home.topics)))
        return absl::InvalidArgumentError(
            absl::StrCat(file_.path(), ": ", flow.name, " and ", back,
                         " both keep the names of topics: that is a replication loop; enable one of them, give them "
                         "different topics, or "
                         "remove replication.policy.class or the empty source.cluster.alias"));
    }
    return absl::OkStatus();
  }

  MirrorMakerFile file_;
  const MirrorOverrides& overrides_;
  std::vector<SettingInUse> found_;                     // of the flow that was read last
  std::map<std::string, std::string> overridden_;       // of the same flow: the flag or variable that gave a setting
  std::set<std::string> with_own_prefix_;               // flows with a topic.prefix
  std::set<std::string> without_protocol_;              // clusters of the flows that have no security.protocol
  std::map<std::string, std::string> registry_owners_;  // clusters by URL
};

}  // namespace

std::vector<std::string> SettingsForNextStart(const MirrorFlow& before, const MirrorFlow& after) {
  std::map<std::string, size_t> all = before.fingerprints;
  all.insert(after.fingerprints.begin(), after.fingerprints.end());
  WrittenFlow defaults;
  MirrorConfig config;
  const PropertyTable table = FlowProperties(defaults, config);
  std::vector<std::string> changed;
  for (const auto& [key, fingerprint] : all) {
    const auto was = before.fingerprints.find(key), is = after.fingerprints.find(key);
    const bool is_same =
        was != before.fingerprints.end() && is != after.fingerprints.end() && was->second == is->second;
    const Setting* const setting = table.Find(key);
    if (!is_same && (setting == nullptr || !setting->is_live)) changed.push_back(key);
  }
  return changed;
}

bool IsMirrorFile(const std::string& path) {
  std::error_code unreadable;  // reading the settings gives a better error
  if (!std::filesystem::is_regular_file(path, unreadable)) return false;
  const absl::StatusOr<std::string> text = ReadUserFile(path, kFileBytesMax);
  if (!text.ok()) return false;
  const absl::StatusOr<std::vector<PropertyLine>> lines = ParseJavaProperties(*text);
  return lines.ok() && std::ranges::any_of(*lines, [](const PropertyLine& line) {
           return line.key == "clusters" || absl::StrContains(line.key, "->");
         });
}

absl::StatusOr<MirrorFlows> ParseMirrorProperties(absl::string_view text, absl::string_view path,
                                                  const MirrorOverrides& overrides) {
  absl::StatusOr<std::vector<PropertyLine>> lines = ParseJavaProperties(text);
  if (!lines.ok()) return Annotate(lines.status(), path);
  const auto names_clusters = [](const PropertyLine& line) {
    return line.key == "clusters" && SplitList(line.value).size() > 1;
  };
  const bool has_clusters = std::ranges::any_of(*lines, names_clusters);
  absl::StatusOr<MirrorFlows> flows = FlowReader(MirrorMakerFile(path, *std::move(lines)), overrides).Read();
  if (!flows.ok() && !has_clusters) SLIP_RETURN_IF_ERROR(RefuseOtherKindOfFile(path, text, WantedFile::kMirrorMaker));
  return flows;
}

absl::StatusOr<MirrorFlows> ReadMirrorProperties(const std::string& path, const MirrorOverrides& overrides) {
  SLIP_ASSIGN_OR_RETURN(const std::string text, ReadUserFile(path, kFileBytesMax));
  return ParseMirrorProperties(text, path, overrides);
}

std::vector<SettingDescription> DescribeMirrorMakerSettings() {
  WrittenFlow flow;
  MirrorConfig config;
  return FlowProperties(flow, config).Describe();
}

}  // namespace slipstream
