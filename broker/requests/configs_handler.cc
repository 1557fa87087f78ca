#include "broker/requests/configs_handler.h"

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/partition/append_turn.h"
#include "broker/requests/named_once.h"
#include "log/status.h"
#include "session/wire/error_message.h"

namespace slipstream {
namespace {

DescribeConfigsResourceResult DescribeSetting(const TopicSettingInfo& info, const TopicSettings& settings,
                                              const DescribeConfigsRequest& request) {
  DescribeConfigsResourceResult answer;
  answer.name = std::string(info.name);
  answer.config_type = static_cast<int8_t>(info.type);
  const auto own = settings.find(answer.name);
  const auto add_synonym = [&](ConfigSource source, const std::string& value) {
    if (request.include_synonyms)
      answer.synonyms.push_back({.name = answer.name, .value = value, .source = static_cast<int8_t>(source)});
  };
  if (own != settings.end()) add_synonym(ConfigSource::kTopic, own->second);
  add_synonym(ConfigSource::kDefault, info.default_value);
  answer.value = own != settings.end() ? own->second : info.default_value;
  answer.config_source = static_cast<int8_t>(own != settings.end() ? ConfigSource::kTopic : ConfigSource::kDefault);
  if (request.include_documentation && !info.changes_something) answer.documentation = "kept, but without effect here";
  return answer;
}

void DescribeTopic(const std::vector<TopicSettingInfo>& all, const TopicSettings& settings,
                   const DescribeConfigsResource& asked, const DescribeConfigsRequest& request,
                   DescribeConfigsResult& answer) {
  absl::flat_hash_set<absl::string_view> keys;
  if (asked.configuration_keys) keys.insert(asked.configuration_keys->begin(), asked.configuration_keys->end());
  const auto describe = [&](const TopicSettingInfo& info) {
    if (asked.configuration_keys && !keys.contains(info.name)) return true;
    // An earlier release, or an editor, may have written it. Half a value would be worse than none: somebody may write
    // it back.
    const auto own = settings.find(info.name);
    if (own != settings.end() && own->second.size() > kStringBytesMax) {
      answer.configs.clear();
      answer.error_code = KafkaError::kInvalidConfig;
      answer.error_message =
          absl::StrCat(info.name, " has a value of ", own->second.size(), " bytes, and a response has room for ",
                       kStringBytesMax, ": set a shorter value, or delete the setting");
      return false;
    }
    answer.configs.push_back(DescribeSetting(info, settings, request));
    return true;
  };
  for (const TopicSettingInfo& info : all)
    if (!describe(info)) return;
  // Those of other releases too: a mirror that did not see them would set them again and again.
  for (const auto& [name, value] : settings) {
    if (std::ranges::find(all, name, &TopicSettingInfo::name) != all.end()) continue;
    if (!describe({.name = name, .type = ConfigType::kString, .default_value = "", .changes_something = false})) return;
  }
}

struct ConfigsChange {
  KafkaError error = KafkaError::kNone;
  std::string message;
};

ConfigsChange RefuseChange(KafkaError error, absl::string_view why) { return {error, ErrorMessage(why)}; }

// The topic whose settings are to change; nullptr: `refused` says why there is none.
HostedTopic* FindTopicToChange(ConfigResourceType type, const std::string& name, TopicCatalog& catalog,
                               ConfigsChange& refused) {
  if (type != ConfigResourceType::kTopic) {
    refused = RefuseChange(
        KafkaError::kInvalidRequest,
        "only settings of topics, and a few of this broker, can be changed; the others are flags of slipstream lead");
    return nullptr;
  }
  HostedTopic* const topic = catalog.Find(name);
  if (topic == nullptr) refused = RefuseChange(KafkaError::kUnknownTopicOrPartition, "");
  return topic;
}

std::set<std::string> ListItems(absl::string_view list) {
  std::set<std::string> items;
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace()))
    items.emplace(absl::StripAsciiWhitespace(item));
  return items;
}

template <class Config>
absl::Status CheckNamedOnce(const std::vector<Config>& configs) {
  absl::flat_hash_set<absl::string_view> names;
  for (const Config& config : configs)
    if (!names.insert(config.name).second)
      return absl::FailedPreconditionError(absl::StrCat("the request names ", config.name, " twice"));
  return absl::OkStatus();
}

// No response has room for longer values.
absl::Status CheckLength(const std::string& name, const std::string& value) {
  if (value.size() <= kStringBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(name, " would have a value of ", value.size(), " bytes, ",
                                                 kStringBytesMax, " is the most that the protocol allows"));
}

// One change to `settings`; kInvalidArgument: it cannot be.
absl::Status ApplyOperation(const IncrementalAlterableConfig& change, const TopicConfig& defaults,
                            TopicSettings& settings) {
  if (change.config_operation == ConfigOperation::kDelete) {
    settings.erase(change.name);
    return absl::OkStatus();
  }
  if (!change.value) return absl::InvalidArgumentError(absl::StrCat(change.name, " has no value"));
  if (change.config_operation == ConfigOperation::kSet) {
    settings[change.name] = *change.value;
    return absl::OkStatus();
  }
  const std::vector<TopicSettingInfo> all = AllTopicSettings(defaults);
  const auto info = std::ranges::find(all, absl::string_view(change.name), &TopicSettingInfo::name);
  if (info == all.end() || info->type != ConfigType::kList)
    return absl::InvalidArgumentError(
        absl::StrCat(change.name, " is no list that values can be added to or taken from"));
  const auto own = settings.find(change.name);
  std::set<std::string> items = ListItems(own != settings.end() ? own->second : info->default_value);
  for (const std::string& item : ListItems(*change.value)) {
    if (change.config_operation == ConfigOperation::kAppend) items.insert(item);
    if (change.config_operation == ConfigOperation::kSubtract) items.erase(item);
  }
  std::string joined = absl::StrJoin(items, ",");
  SLIP_RETURN_IF_ERROR(CheckLength(change.name, joined));
  settings[change.name] = std::move(joined);
  return absl::OkStatus();
}

template <class Resource>
AlterConfigsResourceResponse AnswerTo(const Resource& resource, const ConfigsChange& change) {
  AlterConfigsResourceResponse answer;
  answer.resource_type = resource.resource_type;
  answer.resource_name = resource.resource_name;
  answer.error_code = change.error;
  if (!change.message.empty()) answer.error_message = change.message;
  return answer;
}

// What one request changes is written together, because each time replaces the file with all settings.
template <class Request, class Response>
asio::awaitable<void> ChangeTopics(const Request& request, TopicCatalog& catalog, IoQueue& queue, Response& response) {
  const std::vector<size_t> times_named = CountNamed(request.resources, ResourceKey);
  co_await catalog.settings_turn().Take();
  const TurnRelease release(catalog.settings_turn());
  std::map<Uuid, TopicSettings> changed;
  std::vector<size_t> places;  // in the response
  for (size_t i = 0; i < request.resources.size(); ++i) {
    const auto& resource = request.resources[i];
    if (times_named[i] == 0) continue;  // the response has it already
    ConfigsChange change;
    if (times_named[i] > 1) change = RefuseChange(KafkaError::kInvalidRequest, "named twice in the request");
    HostedTopic* const topic = times_named[i] > 1
                                   ? nullptr
                                   : FindTopicToChange(resource.resource_type, resource.resource_name, catalog, change);
    if (topic != nullptr) {
      absl::StatusOr<TopicSettings> after = SettingsAfter(resource, topic->settings, catalog.defaults());
      if (!after.ok()) {
        change = RefuseChange(ErrorOfSettings(after.status()), after.status().message());
      } else if (!request.validate_only && *after != topic->settings) {
        changed[topic->id] = *std::move(after);
        places.push_back(response.responses.size());
      }
    }
    response.responses.push_back(AnswerTo(resource, change));
  }
  if (changed.empty()) co_return;
  const absl::Status configured = co_await catalog.Configure(std::move(changed), queue);
  if (configured.ok()) co_return;
  for (const size_t place : places) {
    response.responses[place].error_code = KafkaError::kKafkaStorageError;
    response.responses[place].error_message = ErrorMessage(configured.message());
  }
}

}  // namespace

void HandleDescribeConfigs(const DescribeConfigsRequest& request, const TopicCatalog& catalog,
                           DescribeConfigsResponse& response) {
  const auto find = [&](const std::string& name) -> const TopicSettings* {
    const auto topic = catalog.topics().find(name);
    return topic == catalog.topics().end() ? nullptr : &topic->second->settings;
  };
  HandleDescribeConfigs(request, catalog.defaults(), find, response);
}

void HandleDescribeConfigs(const DescribeConfigsRequest& request, const TopicConfig& defaults,
                           const std::function<const TopicSettings*(const std::string& topic)>& find,
                           DescribeConfigsResponse& response) {
  const std::vector<TopicSettingInfo> all = AllTopicSettings(defaults);
  const std::vector<size_t> times_named = CountNamed(request.resources, ResourceKey);
  for (size_t i = 0; i < request.resources.size(); ++i) {
    const DescribeConfigsResource& asked = request.resources[i];
    if (times_named[i] == 0) continue;  // once: a few bytes of a request ask for kilobytes
    DescribeConfigsResult& answer = response.results.emplace_back();
    answer.resource_type = asked.resource_type;
    answer.resource_name = asked.resource_name;
    if (asked.resource_type != ConfigResourceType::kTopic) continue;  // nothing can be set there
    const TopicSettings* const settings = find(asked.resource_name);
    if (settings == nullptr) {
      answer.error_code = KafkaError::kUnknownTopicOrPartition;
      continue;
    }
    DescribeTopic(all, *settings, asked, request, answer);
  }
}

absl::StatusOr<TopicSettings> SettingsAfter(const AlterConfigsResource& asked, const TopicSettings& before,
                                            const TopicConfig& defaults) {
  SLIP_RETURN_IF_ERROR(CheckNamedOnce(asked.configs));
  TopicSettings settings;
  for (const AlterableConfig& config : asked.configs) settings[config.name] = config.value.value_or("");
  SLIP_RETURN_IF_ERROR(CheckTopicSettings(settings, before, defaults));
  return settings;
}

absl::StatusOr<TopicSettings> SettingsAfter(const IncrementalAlterConfigsResource& asked, const TopicSettings& before,
                                            const TopicConfig& defaults) {
  SLIP_RETURN_IF_ERROR(CheckNamedOnce(asked.configs));
  TopicSettings settings = before;
  for (const IncrementalAlterableConfig& config : asked.configs)
    SLIP_RETURN_IF_ERROR(ApplyOperation(config, defaults, settings));
  SLIP_RETURN_IF_ERROR(CheckTopicSettings(settings, before, defaults));
  return settings;
}

KafkaError ErrorOfSettings(const absl::Status& refused) {
  return absl::IsFailedPrecondition(refused) ? KafkaError::kInvalidRequest : KafkaError::kInvalidConfig;
}

asio::awaitable<void> HandleAlterConfigs(const AlterConfigsRequest& request, TopicCatalog& catalog, IoQueue& queue,
                                         AlterConfigsResponse& response) {
  return ChangeTopics(request, catalog, queue, response);
}

asio::awaitable<void> HandleIncrementalAlterConfigs(const IncrementalAlterConfigsRequest& request,
                                                    TopicCatalog& catalog, IoQueue& queue,
                                                    IncrementalAlterConfigsResponse& response) {
  return ChangeTopics(request, catalog, queue, response);
}

std::vector<CreatableTopicConfigs> ConfigsOfNewTopic(const TopicSettings& settings, const TopicConfig& defaults) {
  std::vector<CreatableTopicConfigs> configs;
  for (const TopicSettingInfo& info : AllTopicSettings(defaults)) {
    const DescribeConfigsResourceResult shown = DescribeSetting(info, settings, {});
    configs.push_back({.name = shown.name,
                       .value = shown.value,
                       .read_only = false,
                       .config_source = shown.config_source,
                       .is_sensitive = false});
  }
  return configs;
}

}  // namespace slipstream
