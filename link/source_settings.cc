#include "link/source_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <utility>
#include <vector>

#include "log/deletion_settings.h"
#include "log/status.h"
#include "mirror/topics/topic_sync.h"
#include "session/wire/messages/describe_configs.h"

namespace slipstream {
namespace {

asio::awaitable<absl::StatusOr<std::map<std::string, DescribedSettings>>> SettingsOf(Admin& cluster,
                                                                                     std::vector<std::string> topics) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await cluster.DescribeSettings(std::move(topics)));
  std::map<std::string, DescribedSettings> described;
  for (const DescribeConfigsResult& result : results) {
    if (result.error_code != KafkaError::kNone)
      co_return absl::FailedPreconditionError(
          absl::StrCat("topic ", result.resource_name, ": ", KafkaErrorName(result.error_code)));
    described[result.resource_name] = ReadSettings(result);
  }
  co_return described;
}

}  // namespace

std::vector<IncrementalAlterableConfig> SettingsAfterCutOver(const DescribedSettings& source,
                                                             const DescribedSettings& copy) {
  std::vector<IncrementalAlterableConfig> changes;
  for (const auto& [name, at_source] : source) {
    if (absl::EndsWith(name, ".throttled.replicas")) continue;  // they name brokers of one cluster
    const auto found = copy.find(name);
    const DescribedSetting at_target = found == copy.end() ? DescribedSetting() : found->second;
    const bool deletes_more =
        DecidesAboutDeletion(name) && (!at_target.inherited || DeletesMore(name, at_target.inherited, at_source.value));
    if (at_source.is_own || (deletes_more && found != copy.end())) {
      if (!at_target.is_own || at_target.value != at_source.value)
        changes.push_back({name, ConfigOperation::kSet, at_source.value});
    } else if (at_target.is_own) {
      changes.push_back({name, ConfigOperation::kDelete, std::nullopt});
    }
  }
  return changes;
}

asio::awaitable<absl::Status> GiveSourceSettings(Admin& source, Admin& target,
                                                 std::map<std::string, std::string> topics) {
  std::vector<std::string> here, there;
  for (const auto& [at_target, at_source] : topics) {
    here.push_back(at_source);
    there.push_back(at_target);
  }
  absl::StatusOr<std::map<std::string, DescribedSettings>> wanted = co_await SettingsOf(source, std::move(here));
  if (!wanted.ok()) co_return Annotate(wanted.status(), "source");
  absl::StatusOr<std::map<std::string, DescribedSettings>> present = co_await SettingsOf(target, std::move(there));
  if (!present.ok()) co_return Annotate(present.status(), "target");
  Admin::SettingChanges changes;
  for (const auto& [at_target, at_source] : topics)
    changes[at_target] = SettingsAfterCutOver((*wanted)[at_source], (*present)[at_target]);
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target.ChangeSettings(std::move(changes)));
  for (const AlterConfigsResourceResponse& result : results)
    if (result.error_code != KafkaError::kNone)
      co_return absl::FailedPreconditionError(absl::StrCat("topic ", result.resource_name, ": ",
                                                           KafkaErrorName(result.error_code), " ",
                                                           result.error_message.value_or("")));
  co_return absl::OkStatus();
}

}  // namespace slipstream
