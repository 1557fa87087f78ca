#include "tools/mirror/topics/topic_sync.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fetcher/client/topic_filter.h"
#include "log/base/status.h"
#include "log/base/wording.h"
#include "log/deletion_settings.h"
#include "session/admin/request_parts.h"
#include "session/admin/topic_facts.h"
#include "session/wire/error_status.h"
#include "tools/copies/setting_changes.h"
#include "tools/copies/topic_creation.h"

namespace slipstream {
namespace {

constexpr size_t kTopicsNamed = 3;

absl::Status AsRefusal(absl::string_view text, bool may_pass) {
  return may_pass ? absl::UnavailableError(text) : absl::FailedPreconditionError(text);
}

int64_t NumberIn(const DescribedSettings& settings, const std::string& name) {
  int64_t number = 0;
  return settings.contains(name) && absl::SimpleAtoi(settings.at(name).value.value_or(""), &number) ? number : 0;
}

TopicFilter FilterOf(const MirrorConfig& config) { return {config.topics, config.exclude}; }

}  // namespace

std::string NameSomeTopics(const std::vector<std::string>& topics) {
  return ListSomeNames(topics, kTopicsNamed) + (topics.size() > kTopicsNamed ? " topics" : "");
}

absl::StatusOr<bool> IsWanted(const std::string& topic, const MirrorConfig& config) {
  return FilterOf(config).Matches(topic);
}

absl::StatusOr<MirroredTopics> SelectTopics(const ClusterMetadata& source, const MirrorConfig& config) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, FilterOf(config).Select(source));
  MirroredTopics selected;
  for (const std::string& name : names) selected.emplace(name, config.names.Of(name));
  return selected;
}

asio::awaitable<absl::StatusOr<bool>> TopicSync::Create(const MirroredTopics& topics) {
  std::vector<std::string> missing;
  for (const auto& [from, to] : topics)
    if (!target_.metadata().topics.contains(to)) missing.push_back(from);
  if (missing.empty()) defaults_while_throttled_.reset();
  if (missing.empty() || target_.awaits_quota()) co_return false;

  const absl::StatusOr<bool> changed = co_await CreateMissing(missing, topics);
  if (!absl::IsUnimplemented(changed.status())) co_return changed;
  // A cluster lacks a request, until it is upgraded. The topics that the target has are still copied.
  for (const std::string& from : missing)
    ReportOnce(topics.at(from),
               absl::UnavailableError(absl::StrCat("topic ", topics.at(from), " is not created at the target: ",
                                                   changed.status().message(), "; create it there yourself")));
  co_return false;
}

asio::awaitable<absl::StatusOr<bool>> TopicSync::CreateMissing(std::vector<std::string> missing,
                                                               const MirroredTopics& topics) {
  // Reading the defaults uses the quota too, so it would take what has just come back.
  std::optional<DescribedSettings> defaults = std::exchange(defaults_while_throttled_, std::nullopt);
  if (!defaults) {
    CreatableTopic example = CreationOf(missing.front(), topics.at(missing.front()));
    SLIP_CO_ASSIGN_OR_RETURN(defaults, co_await ReadTopicDefaults(target_, std::move(example)));
    if (target_.awaits_quota()) {
      ReportQuota();
      co_return false;
    }
  }
  ReplicaCounts at_source;
  if (target_.metadata().brokers.size() > 1) {
    SLIP_CO_ASSIGN_OR_RETURN(at_source, co_await ReadReplicaCounts(source_));
  }

  bool changed = false;
  for (std::vector<std::string>& some : DivideAmongRequests(std::move(missing), kTopicsAtOnce)) {
    if (target_.awaits_quota()) break;
    SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await source_.DescribeSettings(std::move(some)));
    SLIP_CO_ASSIGN_OR_RETURN(std::vector<CreatableTopic> wanted,
                             PlanCreations(described, *defaults, at_source, topics));
    SLIP_CO_ASSIGN_OR_RETURN(wanted, co_await FitToPolicy(std::move(wanted), *defaults));
    SLIP_CO_ASSIGN_OR_RETURN(const auto creations, co_await ensurer_.EnsureTopics(std::move(wanted)));
    for (const EnsuredTopic& each : creations) {
      if (each.outcome == EnsureOutcome::kDone) OnCreated(each.topic);
      if (each.outcome == EnsureOutcome::kDone || each.outcome == EnsureOutcome::kExists) {
        changed = true;
        ForgetRefusal(each.topic.name);
      } else {
        Refused(each.topic.name, "to create topic", each.error, each.why, each.outcome);
        if (each.error == KafkaError::kThrottlingQuotaExceeded && !defaults_while_throttled_)
          defaults_while_throttled_ = defaults;
      }
    }
  }
  co_return changed;
}

CreatableTopic TopicSync::CreationOf(const std::string& from, const std::string& to) const {
  CreatableTopic topic;
  topic.name = to;
  topic.num_partitions = static_cast<int32_t>(source_.metadata().topics.at(from).partitions.size());
  topic.replication_factor = config_.replication_factor;
  return topic;
}

absl::StatusOr<std::vector<CreatableTopic>> TopicSync::PlanCreations(
    const std::vector<DescribeConfigsResult>& described, const DescribedSettings& defaults,
    const ReplicaCounts& at_source, const MirroredTopics& topics) {
  std::vector<CreatableTopic> wanted;
  for (const DescribeConfigsResult& result : described) {
    const std::string& from = result.resource_name;
    if (!source_.metadata().topics.contains(from) || !topics.contains(from)) continue;
    if (result.error_code != KafkaError::kNone) {
      std::string text = absl::StrCat("topic ", from, " is not created at the target: the source refuses to ",
                                      "describe its settings: ", KafkaErrorName(result.error_code));
      if (result.error_code == KafkaError::kTopicAuthorizationFailed)
        text += "; allow this client to READ and DESCRIBE_CONFIGS the topic";
      ReportOnce(topics.at(from), WithKafkaError(AsRefusal(text, IsRetriable(result.error_code)), result.error_code));
      continue;
    }
    CreatableTopic& topic = wanted.emplace_back(CreationOf(from, topics.at(from)));
    const DescribedSettings settings = ReadSettings(result);
    SLIP_ASSIGN_OR_RETURN(topic.configs, SettingsOfNewCopy(settings, defaults, config_.setting_rules));
    if (at_source.contains(from))
      AskForRedundancy({at_source.at(from), NumberIn(settings, kMinIsrSetting)}, defaults, topic);
  }
  return wanted;
}

void TopicSync::AskForRedundancy(Redundancy source, const DescribedSettings& defaults, CreatableTopic& topic) {
  target_default_ = {NumberIn(defaults, kDefaultReplicasSetting), NumberIn(defaults, kMinIsrSetting)};
  const AskedRedundancy asked = ChooseRedundancy({.source = source,
                                                  .target_default = target_default_,
                                                  .target_brokers = std::ssize(target_.metadata().brokers),
                                                  .chosen_replicas = config_.replication_factor});
  topic.replication_factor = asked.replicas.value_or(TopicEnsurer::kDefaultReplicas);

  const bool is_chosen = std::ranges::contains(topic.configs, kMinIsrSetting, &CreatableTopicConfig::name);
  if (asked.min_isr && !is_chosen) topic.configs.push_back({kMinIsrSetting, absl::StrCat(*asked.min_isr)});
}

// A target may allow only its own replication factor. The trial is of one small topic for each factor, since Kafka
// charges its quota for each partition that it checks.
asio::awaitable<absl::StatusOr<std::vector<CreatableTopic>>> TopicSync::FitToPolicy(std::vector<CreatableTopic> wanted,
                                                                                    const DescribedSettings& defaults) {
  std::map<int16_t, bool> is_allowed = {{config_.replication_factor, true}};
  for (CreatableTopic& topic : wanted) {
    if (!is_allowed.contains(topic.replication_factor)) {
      SLIP_CO_ASSIGN_OR_RETURN(const bool allows, co_await AllowsReplicas(target_, topic));
      is_allowed[topic.replication_factor] = allows;
    }
    if (is_allowed.at(topic.replication_factor)) continue;

    topic.replication_factor = TopicEnsurer::kDefaultReplicas;
    std::erase_if(topic.configs, [&](const CreatableTopicConfig& setting) {
      return setting.name == kMinIsrSetting && !config_.setting_rules.of_target.contains(kMinIsrSetting) &&
             LimitOf(setting.value) >= NumberIn(defaults, kDefaultReplicasSetting);
    });
  }
  co_return wanted;
}

void TopicSync::OnCreated(const CreatableTopic& topic) {
  Created& created = created_[topic.name] = {.settings = {}, .redundancy = target_default_};
  if (topic.replication_factor > 0) created.redundancy.replicas = topic.replication_factor;
  for (const auto& setting : topic.configs) {
    if (DecidesAboutDeletion(setting.name)) created.settings[setting.name] = setting.value;
    if (int64_t min_isr = 0; setting.name == kMinIsrSetting && absl::SimpleAtoi(setting.value.value_or(""), &min_isr))
      created.redundancy.min_isr = min_isr;
  }
  notice_({.text = absl::StrCat("created topic ", topic.name, " at the target")});
}

asio::awaitable<absl::StatusOr<bool>> TopicSync::AddPartitions(const MirroredTopics& topics) {
  std::vector<CreatePartitionsTopic> grown;
  for (const auto& [from, to] : topics) {
    const size_t count = source_.metadata().topics.at(from).partitions.size();
    const auto there = target_.metadata().topics.find(to);
    if (there == target_.metadata().topics.end()) continue;
    const size_t count_there = there->second.partitions.size();
    if (count_there < count) {
      grown.push_back({.name = to, .count = static_cast<int32_t>(count)});
    } else {
      ForgetRefusal(to);
    }
    if (count > 0 && count_there > count && with_more_partitions_.insert(to).second)
      notice_({.severity = NoticeSeverity::kWarning,
               .text = absl::StrCat("topic ", to, " has ", count_there, " partitions at the target, and ", count,
                                    " at the source. Producers that move there will write keys to other partitions")});
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results,
                           co_await ensurer_.EnsurePartitions(std::move(grown), config_.replication_factor));
  bool changed = false;
  for (const auto& [result, outcome] : results) {
    if (outcome == EnsureOutcome::kDone) {
      changed = true;
      ForgetRefusal(result.name);
      notice_({.text = absl::StrCat("added partitions to topic ", result.name, " at the target")});
    } else if (outcome == EnsureOutcome::kExists) {
      changed = true;
    } else if (outcome != EnsureOutcome::kMetadataLags) {
      Refused(result.name, "to add partitions to topic", result.error_code, result.error_message, outcome);
    }
  }
  co_return changed;
}

absl::Status TopicSync::RefusalOf(const std::string& topic_at_target) const {
  const auto refused = refused_.find(topic_at_target);
  return refused == refused_.end() || absl::IsUnavailable(refused->second) ? absl::OkStatus() : refused->second;
}

void TopicSync::Refused(const std::string& topic, absl::string_view what, KafkaError error,
                        const std::optional<std::string>& why, EnsureOutcome outcome) {
  if (error == KafkaError::kThrottlingQuotaExceeded) return ReportQuota();
  const std::string text = absl::StrCat("the target refuses ", what, " ", topic, ": ", WordsOfRefusal(error, why));
  ReportOnce(topic, AsRefusal(text, outcome != EnsureOutcome::kRefused));
}

void TopicSync::ForgetRefusal(const std::string& topic) {
  refused_.erase(topic);
  ensurer_.Forget(topic);
}

void TopicSync::ReportQuota() {
  if (std::exchange(has_reported_quota_, true)) return;
  notice_(
      {.severity = NoticeSeverity::kWarning, .text = absl::StrCat(kAwaitsMutationQuota, "; waiting for the quota")});
}

void TopicSync::ReportOnce(const std::string& topic, const absl::Status& refusal) {
  if (std::exchange(refused_[topic], refusal) == refusal) return;
  const bool is_retriable = absl::IsUnavailable(refusal);
  notice_({.kind = NoticeKind::kPartition,
           .severity = is_retriable ? NoticeSeverity::kWarning : NoticeSeverity::kError,
           .text = absl::StrCat(refusal.message(), is_retriable ? "; trying again" : "")});
}

}  // namespace slipstream
