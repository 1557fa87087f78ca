#include "mirror/topics/topic_sync.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <array>
#include <utility>

#include "fetcher/client/topic_filter.h"
#include "log/deletion_settings.h"
#include "log/status.h"
#include "mirror/topics/setting_changes.h"
#include "session/reopening_connection.h"

namespace slipstream {
namespace {

constexpr size_t kTopicsNamed = 3;

TopicFilter FilterOf(const MirrorConfig& config) { return {config.topics, config.exclude}; }

// Hosted clusters refuse settings. So each further try asks for fewer, and SettingSync then sends the rest singly.
// First goes the setting that the refusal names, and last the cleanup policy. Returns false if none is left to drop.
bool DropSomeSettings(CreatableTopic& topic, const std::string& refusal) {
  const auto drop = [&](const auto& is_dropped) {
    return std::erase_if(topic.configs, [&](const auto& setting) { return is_dropped(setting.name); }) > 0;
  };
  std::string named;  // the longest, because "delete.retention.ms" contains "retention.ms"
  for (const auto& setting : topic.configs)
    if (setting.name != kCleanupPolicy && setting.name.size() > named.size() &&
        absl::StrContains(refusal, setting.name))
      named = setting.name;
  return drop([&](const std::string& name) { return name == named; }) ||
         drop([](const std::string& name) { return !DecidesAboutDeletion(name); }) ||
         drop([](const std::string& name) { return name != kCleanupPolicy; }) ||
         drop([](const std::string&) { return true; });
}

}  // namespace

std::string NameSomeTopics(const std::vector<std::string>& topics) {
  const size_t named = std::min(topics.size(), kTopicsNamed);
  std::string text = absl::StrJoin(topics.begin(), topics.begin() + static_cast<ptrdiff_t>(named), ", ");
  if (named < topics.size()) absl::StrAppend(&text, " and ", topics.size() - named, " more topics");
  return text;
}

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
    for (const IncrementalAlterableConfig& config : plan->changes) topic.configs.push_back({config.name, config.value});
    SLIP_CO_ASSIGN_OR_RETURN(const CopiedSettings inherited, InheritedToCreateWith(settings, config_.setting_rules));
    for (const auto& [name, value] : inherited) topic.configs.push_back({name, value});
  }
  co_return co_await CreateWithAcceptedSettings(std::move(wanted));
}

asio::awaitable<absl::StatusOr<bool>> TopicSync::CreateWithAcceptedSettings(std::vector<CreatableTopic> wanted) {
  bool changed = false;
  while (!wanted.empty()) {
    std::map<std::string, CreatableTopic> asked;
    for (const CreatableTopic& topic : wanted) asked.emplace(topic.name, topic);
    SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreateTopics(std::move(wanted)));
    wanted = {};
    for (const CreatableTopicResult& result : results) {
      const KafkaError error = result.error_code;
      if (error == KafkaError::kNone) OnCreated(asked[result.name]);
      if (error == KafkaError::kNone || error == KafkaError::kTopicAlreadyExists) {
        changed = true;
        refused_.erase(result.name);
      } else if ((error == KafkaError::kInvalidConfig || error == KafkaError::kPolicyViolation ||
                  error == KafkaError::kInvalidRequest) &&
                 DropSomeSettings(asked[result.name], result.error_message.value_or(""))) {
        wanted.push_back(asked[result.name]);
      } else {
        Refused(result.name, "to create topic", error, result.error_message);
      }
    }
  }
  co_return changed;
}

void TopicSync::OnCreated(const CreatableTopic& topic) {
  CopiedSettings& given = created_[topic.name];
  for (const auto& setting : topic.configs)
    if (DecidesAboutDeletion(setting.name)) given[setting.name] = setting.value;
  notice_({.text = absl::StrCat("created topic ", topic.name, " at the target")});
}

asio::awaitable<absl::StatusOr<bool>> TopicSync::AddPartitions(const MirroredTopics& topics) {
  std::vector<CreatePartitionsTopic> grown;
  for (const auto& [from, to] : topics) {
    const size_t count = source_.metadata().topics.at(from).partitions.size();
    const auto there = target_.metadata().topics.find(to);
    if (there == target_.metadata().topics.end()) continue;
    const size_t count_there = there->second.partitions.size();
    if (count_there < count) grown.push_back({.name = to, .count = static_cast<int32_t>(count)});
    if (count > 0 && count_there > count && with_more_partitions_.insert(to).second)
      notice_({.severity = NoticeSeverity::kWarning,
               .text = absl::StrCat("topic ", to, " has ", count_there, " partitions at the target, and ", count,
                                    " at the source. Producers that move there will write keys to other partitions")});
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

absl::Status TopicSync::RefusalOf(const std::string& topic_at_target) const {
  const auto refused = refused_.find(topic_at_target);
  return refused == refused_.end() || absl::IsUnavailable(refused->second) ? absl::OkStatus() : refused->second;
}

void TopicSync::Refused(const std::string& topic, absl::string_view what, KafkaError error,
                        const std::optional<std::string>& why) {
  const std::string text = absl::StrCat("the target refuses ", what, " ", topic, ": ", WordsOfRefusal(error, why));
  ReportOnce(topic, IsRetriable(error) ? absl::UnavailableError(text) : absl::FailedPreconditionError(text));
}

void TopicSync::ReportOnce(const std::string& topic, const absl::Status& refusal) {
  if (std::exchange(refused_[topic], refusal) == refusal) return;
  const bool is_retriable = absl::IsUnavailable(refusal);
  notice_({.kind = NoticeKind::kPartition,
           .severity = is_retriable ? NoticeSeverity::kWarning : NoticeSeverity::kError,
           .text = absl::StrCat(refusal.message(), is_retriable ? "; trying again" : "")});
}

}  // namespace slipstream
