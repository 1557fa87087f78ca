#include "tools/copies/copied_settings.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "log/base/status.h"
#include "log/deletion_settings.h"
#include "session/admin/setting_values.h"

namespace slipstream {
namespace {

// With LogAppendTime the target would overwrite the timestamps, and the next run could not find the copied records in
// the source.
constexpr char kTimestampType[] = "message.timestamp.type", kCreateTime[] = "CreateTime";

// Of one cluster, whatever the rules say: lists of its brokers, and tiered storage, which the target may lack.
constexpr std::array<absl::string_view, 7> kNeverCopied = {"follower.replication.throttled.replicas",
                                                           "leader.replication.throttled.replicas",
                                                           "local.retention.bytes",
                                                           "local.retention.ms",
                                                           "remote.log.copy.disable",
                                                           "remote.log.delete.on.disable",
                                                           "remote.storage.enable"};

// Limits of what a topic accepts. Somebody may have raised them at the target to let records in.
constexpr std::array<absl::string_view, 3> kLimits = {"max.message.bytes", "message.timestamp.after.max.ms",
                                                      "message.timestamp.before.max.ms"};

// DescribeConfigsResourceResult::config_source of values that were set with kafka-configs for the topic, for a broker
// and for all brokers.
constexpr int8_t kOfTopic = 1, kOfAllBrokers = 3;

template <typename Names>
bool IsAmong(const Names& names, absl::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

// What the plan wants for one setting.
struct Wish {
  enum class Kind : uint8_t { kLeave, kSet, kInherit } kind = Kind::kLeave;
  std::optional<std::string> value;  // afterwards; nullopt also if that is not known
};

// `was_given`: the target's value is from the mirror.
Wish WishFor(const std::string& name, const DescribedSetting& source, const DescribedSetting& target, bool was_given,
             DefaultsFrom defaults_from) {
  // The default of flush.messages suits the brokers that have it: `lead` syncs each batch, which would slow Kafka down.
  const bool copies_default = defaults_from == DefaultsFrom::kSource && name != "flush.messages";
  if (source.is_dynamic || copies_default) return {Wish::Kind::kSet, source.value};
  const Wish inherit{target.is_own ? Wish::Kind::kInherit : Wish::Kind::kLeave, target.inherited};
  if (!DecidesAboutDeletion(name)) return inherit;
  const bool is_ours = !target.is_own || was_given;
  if (defaults_from == DefaultsFrom::kTarget) return is_ours ? inherit : Wish{};
  if (!is_ours && !DeletesMore(name, target.value, source.value)) return {};  // somebody else's, and long enough
  const bool is_long_enough = target.inherited && !DeletesMore(name, target.inherited, source.value);
  return is_long_enough ? inherit : Wish{Wish::Kind::kSet, source.value};
}

bool Changes(const Wish& wish, const DescribedSetting& source, const DescribedSetting& target) {
  if (wish.kind != Wish::Kind::kSet) return wish.kind == Wish::Kind::kInherit;
  // The topic's own value stays when the brokers' changes.
  return wish.value != target.value || (source.is_own && !target.is_own);
}

// A default that the target does not show counts as lower.
bool LowersLimit(const std::string& name, const Wish& wish, const DescribedSetting& target) {
  return IsAmong(kLimits, name) && LimitOf(wish.value) < LimitOf(target.value);
}

// Returns the source's deletion settings that the rules leave to the source, and that `topic` uses.
absl::StatusOr<DescribedSettings> FollowedLimits(const DescribedSettings& source, const DescribedSettings& topic,
                                                 const SettingRules& rules) {
  const auto policy = topic.find(kCleanupPolicy);
  const std::set<std::string> policies = PoliciesOf(policy == topic.end() ? std::nullopt : policy->second.value);
  DescribedSettings followed;
  for (const auto& [name, setting] : source) {
    if (!DecidesAboutDeletion(name) || !setting.value || !AppliesToPolicies(name, policies) ||
        rules.of_target.contains(name))
      continue;
    SLIP_ASSIGN_OR_RETURN(const bool is_copied, IsCopied(name, rules));
    if (is_copied && (setting.is_dynamic || rules.defaults_from != DefaultsFrom::kTarget)) followed[name] = setting;
  }
  return followed;
}

// Returns true if no rule can change the setting. That holds for most, and saves matching their names with patterns.
bool IsSettled(const std::string& name, const DescribedSetting& at_source, const DescribedSettings& target) {
  if (at_source.is_own || DecidesAboutDeletion(name)) return false;
  const auto there = target.find(name);
  return there == target.end() || (!there->second.is_own && there->second.value == at_source.value);
}

// Collects a plan, a setting at a time.
class Planner {
 public:
  // All outlive this.
  Planner(const DescribedSettings& target, const TargetTopic& topic, DefaultsFrom defaults_from)
      : target_(target), topic_(topic), defaults_from_(defaults_from) {}

  struct Rule {
    bool is_copied = true, may_lower_limit = false;
  };
  void Add(const std::string& name, const DescribedSetting& at_source, Rule rule) {
    const auto found = target_.find(name);
    if (found == target_.end()) {  // the target will refuse it, and say so
      if (rule.is_copied && at_source.is_own) Set(name, at_source.value);
      return;
    }
    const DescribedSetting& at_target = found->second;
    const auto given = topic_.given.find(name);
    const bool was_given = given != topic_.given.end() && given->second == at_target.value;
    const bool may_delete_more = was_given || (topic_.is_empty && !at_target.is_own);
    const Wish wish = rule.is_copied ? WishFor(name, at_source, at_target, was_given, defaults_from_) : Wish{};
    const bool decides = DecidesAboutDeletion(name);
    std::optional<std::string> after = at_target.value;  // nullopt: not known
    if (!Changes(wish, at_source, at_target) || (!rule.may_lower_limit && LowersLimit(name, wish, at_target))) {
      // as it is
    } else if (decides && !may_delete_more && (!wish.value || DeletesMore(name, wish.value, at_target.value))) {
      plan_.kept_longer[name] = at_target.value;
    } else {
      after = wish.value;
      if (wish.kind == Wish::Kind::kSet)
        Set(name, wish.value);
      else
        plan_.changes.push_back({name, ConfigOperation::kDelete, std::nullopt});
    }
    if (!decides || !after) return;
    if (name == kCleanupPolicy) policies_ = PoliciesOf(after);
    if (DeletesMore(name, after, at_source.value)) plan_.kept_shorter[name] = after;
    if (rule.is_copied && (was_given || after != at_target.value || after == at_source.value))
      plan_.given[name] = after;
  }

  SettingPlan Finish() && {
    for (CopiedSettings* const differences : {&plan_.kept_shorter, &plan_.kept_longer})
      std::erase_if(*differences, [this](const auto& setting) { return !AppliesToPolicies(setting.first, policies_); });
    const auto type = target_.find(kTimestampType);
    if (type == target_.end() || type->second.value != kCreateTime) Set(kTimestampType, kCreateTime);
    return std::move(plan_);
  }

 private:
  void Set(const std::string& name, std::optional<std::string> value) {
    plan_.changes.push_back({.name = name, .config_operation = ConfigOperation::kSet, .value = std::move(value)});
  }

  const DescribedSettings& target_;
  const TargetTopic& topic_;
  const DefaultsFrom defaults_from_;
  std::set<std::string> policies_;  // of the target's topic, afterwards
  SettingPlan plan_;
};

}  // namespace

DescribedSettings ReadSettings(const DescribeConfigsResult& topic) {
  DescribedSettings settings;
  for (const DescribeConfigsResourceResult& config : topic.configs) {
    // A retention that nobody can change still deletes records.
    if (config.is_sensitive || (config.read_only && !DecidesAboutDeletion(config.name))) continue;
    DescribedSetting& setting = settings[config.name];
    setting.value = AsValueOfKafka(config.name, config.value);
    setting.is_own = config.config_source == kOfTopic;
    setting.is_dynamic = config.config_source >= kOfTopic && config.config_source <= kOfAllBrokers;
    if (!setting.is_own) setting.inherited = setting.value;
    const auto below = std::ranges::find_if(config.synonyms, [](const auto& each) { return each.source > kOfTopic; });
    if (setting.is_own && below != config.synonyms.end()) setting.inherited = AsValueOfKafka(config.name, below->value);
  }
  return settings;
}

std::optional<std::string> ValueAfter(const IncrementalAlterableConfig& change, const DescribedSetting& before) {
  return change.config_operation == ConfigOperation::kSet ? change.value : before.inherited;
}

absl::StatusOr<CopiedSettings> InheritedToCreateWith(const DescribedSettings& source, const DescribedSettings& defaults,
                                                     const SettingRules& rules) {
  SLIP_ASSIGN_OR_RETURN(const DescribedSettings followed, FollowedLimits(source, source, rules));
  CopiedSettings inherited;
  for (const auto& [name, setting] : followed) {
    if (setting.is_own) continue;
    const auto there = defaults.find(name);
    if (there == defaults.end() ||
        Changes(WishFor(name, setting, there->second, /*was_given=*/false, rules.defaults_from), setting,
                there->second))
      inherited[name] = setting.value;
  }
  return inherited;
}

absl::StatusOr<CopiedSettings> FindKeptLess(const DescribedSettings& source, const DescribedSettings& target,
                                            const SettingRules& rules) {
  SLIP_ASSIGN_OR_RETURN(const DescribedSettings followed, FollowedLimits(source, target, rules));
  CopiedSettings less;
  for (const auto& [name, setting] : followed)
    if (const auto there = target.find(name);
        there != target.end() && there->second.value && DeletesMore(name, there->second.value, setting.value))
      less[name] = there->second.value;
  return less;
}

absl::StatusOr<bool> IsCopied(const std::string& setting, const SettingRules& rules) {
  if (setting == kTimestampType || IsAmong(kNeverCopied, setting)) return false;
  SLIP_ASSIGN_OR_RETURN(const bool excluded, rules.exclude.Matches(setting));
  return !excluded;
}

absl::StatusOr<SettingPlan> PlanSettings(const DescribedSettings& source, const DescribedSettings& target,
                                         const TargetTopic& topic, const SettingRules& rules) {
  Planner planner(target, topic, rules.defaults_from);
  if (topic.may_be_original) {
    SettingPlan plan = std::move(planner).Finish();
    plan.given = topic.given;
    return plan;
  }
  for (const auto& [name, at_source] : source) {
    if (rules.of_target.contains(name) || IsSettled(name, at_source, target)) continue;
    SLIP_ASSIGN_OR_RETURN(const bool is_copied, IsCopied(name, rules));
    planner.Add(name, at_source, {.is_copied = is_copied});
  }
  for (const auto& [name, value] : rules.of_target)
    planner.Add(name, {.value = value, .is_own = true, .is_dynamic = true}, {.may_lower_limit = true});
  return std::move(planner).Finish();
}

}  // namespace slipstream
