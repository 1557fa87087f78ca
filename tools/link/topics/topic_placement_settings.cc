// TopicPlacement: the settings that protect copies, and those that a topic had before it was taken over.
#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <array>
#include <utility>

#include "log/base/status.h"
#include "log/deletion_settings.h"
#include "tools/link/topics/source_settings.h"
#include "tools/link/topics/topic_placement.h"

namespace slipstream {
namespace {

// Settings that a take-over replaces: copies have their own values, or the defaults.
// It is not constexpr, because with UBSan g++ cannot test the address of an inline array at compile time.
const std::array<absl::string_view, 6> kReplaced = {"cleanup.policy",      "retention.ms",  "retention.bytes",
                                                    "min.insync.replicas", "segment.bytes", kUncleanElections};

}  // namespace

asio::awaitable<absl::StatusOr<std::set<std::string>>> TopicPlacement::ReplaceSettings(const MirroredTopics& topics) {
  std::vector<std::string> names;
  for (const auto& [from, to] : topics) names.push_back(to);
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await target_.DescribeSettings(std::move(names)));
  std::set<std::string> refused;
  std::map<std::string, SettingsBeforeLink> own;
  std::map<std::string, TopicSettings> of_copies;
  for (const DescribeConfigsResult& result : described) {
    if (result.error_code != KafkaError::kNone) {
      refused.insert(result.resource_name);
      NoteRefusal("describe topic", result.resource_name, result.error_code, result.error_message);
      continue;
    }
    of_copies[result.resource_name] = SettingsOfCopies();
    SettingsBeforeLink& before = own[result.resource_name];
    before.seemed_empty = !config_.failback;
    for (const DescribeConfigsResourceResult& config : result.configs)
      if (config.config_source == static_cast<int8_t>(ConfigSource::kTopic) &&
          absl::c_linear_search(kReplaced, config.name))
        before.settings.emplace(config.name, config.value.value_or(""));
  }
  SLIP_CO_RETURN_IF_ERROR(linked_.BecomeBorrowed(std::move(own)));
  absl::StatusOr<std::set<std::string>> unchanged = co_await ChangeSettings(std::move(of_copies));
  if (unchanged.ok()) unchanged->merge(refused);
  co_return unchanged;
}

asio::awaitable<absl::Status> TopicPlacement::RestoreSettings() {
  std::map<std::string, TopicSettings> topics;
  std::vector<std::string> done;
  for (const auto& [name, entry] : linked_.entries()) {
    if (!entry.own || entry.link) continue;
    done.push_back(name);
    const ClusterTopic* const there = image_.FindTopic(name);
    if (there == nullptr || FindOtherLinkOf(*there)) continue;  // it was deleted, or another link was faster
    topics[name] = entry.own->settings;
    if (IsReplicaIn(*there)) restored_.insert(there->id);
  }
  const absl::StatusOr<std::set<std::string>> refused = co_await ChangeSettings(std::move(topics));
  if (!refused.ok()) co_return refused.status();
  std::erase_if(done, [&refused](const std::string& name) { return refused->contains(name); });
  co_return linked_.BecomeRestored(done);
}

asio::awaitable<absl::StatusOr<std::set<std::string>>> TopicPlacement::ChangeSettings(
    std::map<std::string, TopicSettings> topics) {
  std::set<std::string> refused;
  Admin::SettingChanges changes;
  for (const auto& [topic, settings] : topics) {
    for (const absl::string_view name : kReplaced) {
      const auto wanted = settings.find(name);
      if (wanted == settings.end())
        changes[topic].push_back({std::string(name), ConfigOperation::kDelete, std::nullopt});
      else
        changes[topic].push_back({std::string(name), ConfigOperation::kSet, wanted->second});
    }
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.ChangeSettings(std::move(changes)));
  for (const AlterConfigsResourceResponse& result : results) {
    if (result.error_code == KafkaError::kNone) continue;
    refused.insert(result.resource_name);
    NoteRefusal("change settings of topic", result.resource_name, result.error_code, result.error_message);
  }
  co_return refused;
}

asio::awaitable<absl::Status> TopicPlacement::PutSettingsBack(Admin::SettingChanges changes) {
  if (changes.empty()) co_return absl::OkStatus();
  std::set<std::string> older;  // copies that lack only what earlier releases did not set
  for (const auto& [topic, settings] : changes)
    if (settings.size() == 1 && settings.front().name == kUncleanElections &&
        !image_.OwnSettingsOf(topic).contains(kUncleanElections))
      older.insert(topic);
  std::set<std::string> compacted;  // the source may have just ended its compaction, so nobody has to be at fault
  for (const auto& [topic, settings] : changes) {
    const TopicSettings own = image_.OwnSettingsOf(topic);
    if (const auto policy = own.find(kCleanupPolicy); policy != own.end() && IsCompacting(policy->second) &&
                                                      settings.size() == 1 && settings.front().name == kCleanupPolicy)
      compacted.insert(topic);
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.ChangeSettings(changes));
  const auto print = [](std::string* text, const IncrementalAlterableConfig& setting) {
    absl::StrAppend(text, setting.value ? absl::StrCat(setting.name, "=", *setting.value)
                                        : absl::StrCat("the default of ", setting.name));
  };
  std::vector<std::string> completed;
  for (const AlterConfigsResourceResponse& result : results) {
    const std::string& topic = result.resource_name;
    if (result.error_code != KafkaError::kNone)
      TellRefusal("restore the protecting settings of topic", topic, result.error_code, result.error_message);
    else if (older.contains(topic))
      completed.push_back(topic);
    else if (compacted.contains(topic))
      notice_({.text = absl::StrCat(
                   "set cleanup.policy=delete for the copy ", topic,
                   ", since its source is not compacted; if a tool has set compact, stop it until promote")});
    else
      notice_(
          {.severity = NoticeSeverity::kWarning,
           .text = absl::StrCat("settings that protect the copy ", topic, " were changed, so the link has put back ",
                                absl::StrJoin(changes[topic], ", ", print),
                                "; let no tool manage the settings of this topic before promote")});
  }
  if (!completed.empty())
    notice_({.text = absl::StrCat("set ", kUncleanElections, "=false for ", NameSomeTopics(completed),
                                  ", so that no other broker leads a copy while the link is down")});
  co_return absl::OkStatus();
}

}  // namespace slipstream
