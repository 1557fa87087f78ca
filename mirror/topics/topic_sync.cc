#include "mirror/topics/topic_sync.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "fetcher/client/topic_filter.h"
#include "log/deletion_settings.h"
#include "log/status.h"
#include "session/reopening_connection.h"

namespace slipstream {
namespace {

constexpr size_t kTopicsNamed = 3;

TopicFilter FilterOf(const MirrorConfig& config) { return {config.topics, config.exclude}; }

std::string Shown(const std::optional<std::string>& value) { return value.value_or("(none)"); }

// Returns what a change means for the records, such as ": retention.ms=60000 instead of 86400000"; empty: nothing.
std::string DescribeChanges(const std::vector<IncrementalAlterableConfig>& changes, const DescribedSettings& before) {
  std::vector<std::string> parts;
  for (const IncrementalAlterableConfig& change : changes) {
    const auto was = before.find(change.name);
    if (was == before.end() || !DecidesAboutDeletion(change.name)) continue;
    const std::optional<std::string> is =
        change.config_operation == ConfigOperation::kSet ? change.value : was->second.inherited;
    if (is != was->second.value)
      parts.push_back(absl::StrCat(change.name, "=", Shown(is), " instead of ", Shown(was->second.value)));
  }
  return parts.empty() ? "" : absl::StrCat(": ", absl::StrJoin(parts, ", "));
}

// "a, b, c and 7 more topics"
std::string NameSome(const std::vector<std::string>& topics) {
  const size_t named = std::min(topics.size(), kTopicsNamed);
  std::string text = absl::StrJoin(topics.begin(), topics.begin() + static_cast<ptrdiff_t>(named), ", ");
  if (named < topics.size()) absl::StrAppend(&text, " and ", topics.size() - named, " more topics");
  return text;
}

}  // namespace

absl::StatusOr<bool> IsWanted(const std::string& topic, const MirrorConfig& config) {
  return FilterOf(config).Matches(topic);
}

absl::StatusOr<MirroredTopics> SelectTopics(const ClusterMetadata& source, const MirrorConfig& config) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, FilterOf(config).Select(source));
  MirroredTopics selected;
  for (const std::string& name : names) selected.emplace(name, absl::StrCat(config.topic_prefix, name));
  return selected;
}

absl::Status ReportMisses(const ClusterMetadata& source, const MirrorConfig& config,
                          const std::function<void(const FollowNotice&)>& notice) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> misses, FilterOf(config).ExplainMisses(source));
  if (!misses.empty())
    notice({.severity = NoticeSeverity::kWarning, .text = absl::StrCat("source: ", absl::StrJoin(misses, "; "))});
  return absl::OkStatus();
}

absl::StatusOr<std::string> ExplainNoTopics(const ClusterMetadata& source, const MirrorConfig& config) {
  if (config.topics.size() == 0) return "source: the pattern for topics is empty, so it matches none";
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> misses, FilterOf(config).ExplainMisses(source));
  if (misses.size() < config.topics.size()) return "source: every topic that matches is excluded";
  return absl::StrCat("source: ", absl::StrJoin(misses, "; "));
}

asio::awaitable<absl::StatusOr<bool>> TopicSync::Create(const MirroredTopics& topics) {
  std::vector<std::string> missing;
  for (const auto& [from, to] : topics)
    if (!target_.metadata().topics.contains(to)) missing.push_back(from);
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await source_.DescribeSettings(std::move(missing)));
  std::vector<CreatableTopic> wanted;
  for (const DescribeConfigsResult& result : described) {
    const auto found = source_.metadata().topics.find(result.resource_name);
    if (found == source_.metadata().topics.end()) continue;
    if (result.error_code != KafkaError::kNone) {
      ReportOnce(topics.at(result.resource_name),
                 absl::FailedPreconditionError(
                     absl::StrCat("topic ", result.resource_name,
                                  " is not created at the target: the source refuses to describe its "
                                  "settings: ",
                                  KafkaErrorName(result.error_code))));
      continue;
    }
    CreatableTopic& topic = wanted.emplace_back();
    topic.name = topics.at(result.resource_name);
    topic.num_partitions = static_cast<int32_t>(found->second.partitions.size());
    topic.replication_factor = config_.replication_factor;
    const DescribedSettings settings = ReadSettings(result);
    const absl::StatusOr<SettingPlan> plan = PlanSettings(settings, {}, {}, config_.setting_rules);
    if (!plan.ok()) co_return plan.status();
    for (const IncrementalAlterableConfig& config : plan->changes)
      if (!unknown_settings_.contains(config.name)) topic.configs.push_back({config.name, config.value});
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto created, co_await target_.CreateTopics(wanted));
  bool changed = false;
  for (const CreatableTopicResult& result : created) {
    if (result.error_code == KafkaError::kNone || result.error_code == KafkaError::kTopicAlreadyExists) {
      changed = true;
      refused_.erase(result.name);
      if (result.error_code == KafkaError::kNone) {
        created_.insert(result.name);
        notice_({.text = absl::StrCat("created topic ", result.name, " at the target")});
      }
    } else {
      const auto asked = std::ranges::find(wanted, result.name, &CreatableTopic::name);
      if (asked != wanted.end() && NoteUnknown(asked->configs, result.error_code, result.error_message))
        changed = true;
      else
        Refused(result.name, "to create topic", result.error_code, result.error_message);
    }
  }
  co_return changed;
}

asio::awaitable<absl::StatusOr<bool>> TopicSync::AddPartitions(const MirroredTopics& topics) {
  std::vector<CreatePartitionsTopic> grown;
  for (const auto& [from, to] : topics) {
    const size_t count = source_.metadata().topics.at(from).partitions.size();
    const auto there = target_.metadata().topics.find(to);
    if (there != target_.metadata().topics.end() && there->second.partitions.size() < count)
      grown.push_back({.name = to, .count = static_cast<int32_t>(count)});
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreatePartitions(std::move(grown)));
  bool changed = false;
  for (const CreatePartitionsTopicResult& result : results) {
    if (result.error_code == KafkaError::kNone) {
      changed = true;
      refused_.erase(result.name);
      notice_({.text = absl::StrCat("added partitions to topic ", result.name, " at the target")});
    } else {
      Refused(result.name, "to add partitions to topic", result.error_code, result.error_message);
    }
  }
  co_return changed;
}

asio::awaitable<absl::StatusOr<std::map<std::string, DescribedSettings>>> TopicSync::SettingsOf(
    Admin& cluster, std::vector<std::string> topics) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await cluster.DescribeSettings(std::move(topics)));
  std::map<std::string, DescribedSettings> settings;
  for (const DescribeConfigsResult& result : described)
    if (result.error_code == KafkaError::kNone) settings[result.resource_name] = ReadSettings(result);
  co_return settings;
}

asio::awaitable<absl::StatusOr<std::map<std::string, CopiedSettings>>> TopicSync::SyncSettings(
    const MirroredTopics& topics, const TargetTopics& known) {
  std::map<std::string, CopiedSettings> given;
  if (topics.empty()) co_return given;
  std::vector<std::string> here, there;
  for (const auto& [from, to] : topics) {
    here.push_back(from);
    there.push_back(to);
  }
  const absl::StatusOr<std::map<std::string, DescribedSettings>> source = co_await SettingsOf(source_, here);
  if (!source.ok()) co_return source.status();
  const absl::StatusOr<std::map<std::string, DescribedSettings>> target = co_await SettingsOf(target_, there);
  if (!target.ok()) co_return target.status();
  Admin::SettingChanges changes;
  Differences differences;
  for (const auto& [from, wanted] : *source) {
    const std::string& to = topics.at(from);
    const auto present = target->find(to);
    if (present == target->end()) continue;
    absl::StatusOr<SettingPlan> plan = PlanSettings(wanted, present->second, known.at(to), config_.setting_rules);
    if (!plan.ok()) co_return plan.status();
    given[to] = std::move(plan->given);
    NoteDifferences(to, *plan, wanted, differences);
    std::erase_if(plan->changes, [this](const auto& change) { return unknown_settings_.contains(change.name); });
    changes[to] = std::move(plan->changes);
  }
  for (const auto& [text, named] : differences.longer) notice_({.text = absl::StrCat(NameSome(named), text)});
  for (const auto& [text, named] : differences.shorter)
    notice_({.severity = NoticeSeverity::kWarning, .text = absl::StrCat(NameSome(named), text)});
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.ChangeSettings(changes));
  for (const AlterConfigsResourceResponse& result : results) {
    const auto changed = changes.find(result.resource_name);
    if (changed == changes.end()) continue;
    if (result.error_code == KafkaError::kNone) {
      refused_.erase(result.resource_name);
      notice_({.text = absl::StrCat("changed settings of topic ", result.resource_name, " at the target",
                                    DescribeChanges(changed->second, target->at(result.resource_name)))});
    } else {
      given.erase(result.resource_name);
      if (NoteUnknown(changed->second, result.error_code, result.error_message)) continue;
      Refused(result.resource_name, "the settings of topic", result.error_code, result.error_message);
    }
  }
  co_return given;
}

template <class Settings>
bool TopicSync::NoteUnknown(const Settings& settings, KafkaError error, const std::optional<std::string>& why) {
  if (error != KafkaError::kInvalidConfig || !why) return false;
  bool has_new = false;
  for (const auto& setting : settings) {
    if (!absl::StrContains(*why, setting.name) || !absl::StrContains(absl::AsciiStrToLower(*why), "unknown")) continue;
    if (!unknown_settings_.insert(setting.name).second) continue;
    has_new = true;
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("the target does not know the topic setting ", setting.name,
                                  "; topics there go without it")});
  }
  return has_new;
}

void TopicSync::NoteDifferences(const std::string& topic, const SettingPlan& plan, const DescribedSettings& source,
                                Differences& differences) {
  CopiedSettings all = plan.kept_longer;
  all.insert(plan.kept_shorter.begin(), plan.kept_shorter.end());
  if (std::exchange(told_differences_[topic], all) == all) return;
  const std::map<std::string, std::string>& of_target = config_.setting_rules.of_target;
  for (const auto& [name, value] : plan.kept_longer)
    differences
        .longer[absl::StrCat(": the target keeps ", name, "=", Shown(value),
                             of_target.contains(name)
                                 ? absl::StrCat(", though the mirror is to set ", of_target.at(name))
                                 : absl::StrCat(", though the source has ", Shown(source.at(name).value)),
                             ", because the mirror did not set it; kafka-configs.sh changes it there")]
        .push_back(topic);
  for (const auto& [name, value] : plan.kept_shorter)
    differences
        .shorter[absl::StrCat(": the target deletes records that the source keeps (", name, "=", Shown(value),
                              " there, ", Shown(source.at(name).value), " at the source); if no record of a partition ",
                              "is left there, the next start copies all of it again; kafka-configs.sh changes it")]
        .push_back(topic);
}

absl::Status TopicSync::RefusalOf(const std::string& topic_at_target) const {
  const auto refused = refused_.find(topic_at_target);
  return refused == refused_.end() || absl::IsUnavailable(refused->second) ? absl::OkStatus() : refused->second;
}

void TopicSync::Refused(const std::string& topic, absl::string_view what, KafkaError error,
                        const std::optional<std::string>& why) {
  const std::string text = absl::StrCat("the target refuses ", what, " ", topic, ": ", KafkaErrorName(error),
                                        why.value_or("").empty() ? "" : absl::StrCat(": ", *why));
  ReportOnce(topic, IsRetriable(error) ? absl::UnavailableError(text) : absl::FailedPreconditionError(text));
}

void TopicSync::ReportOnce(const std::string& topic, const absl::Status& refusal) {
  if (std::exchange(refused_[topic], refusal) == refusal) return;
  const bool may_pass = absl::IsUnavailable(refusal);
  notice_({.kind = NoticeKind::kPartition,
           .severity = may_pass ? NoticeSeverity::kWarning : NoticeSeverity::kError,
           .text = absl::StrCat(refusal.message(), may_pass ? "; trying again" : "")});
}

}  // namespace slipstream
