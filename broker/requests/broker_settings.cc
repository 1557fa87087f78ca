#include "broker/requests/broker_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

constexpr ConfigSource kDynamicBrokerSource{2}, kStaticBrokerSource{4};
constexpr size_t kKeptSettingsMax = 100, kKeptBytesMax = 1'000;

// Admin tools use these to try a change. This broker has no listener with Kerberos. And Kafka too keeps the name of a
// topic's setting without effect: a broker's default has another name, log.cleanup.policy for cleanup.policy.
bool IsKeptWithoutEffect(absl::string_view name) {
  return absl::StartsWith(name, "sasl.kerberos.") || name == "cleanup.policy";
}

// `changed`: the value that a client has set; nullptr: none.
DescribeConfigsResourceResult DescribeBrokerSetting(const BrokerSetting& setting, const std::string* changed,
                                                    const DescribeConfigsRequest& request) {
  const auto own_source = static_cast<int8_t>(setting.is_default ? ConfigSource::kDefault : kStaticBrokerSource);
  DescribeConfigsResourceResult described;
  described.name = setting.name;
  described.value = changed != nullptr ? *changed : setting.value;
  described.read_only = setting.apply == nullptr && changed == nullptr;
  described.config_source = changed != nullptr ? static_cast<int8_t>(kDynamicBrokerSource) : own_source;
  described.config_type = static_cast<int8_t>(setting.type);
  if (request.include_synonyms) {
    if (changed != nullptr) described.synonyms.push_back({setting.name, *changed, described.config_source});
    if (changed == nullptr || setting.apply != nullptr)
      described.synonyms.push_back({setting.name, setting.value, own_source});
  }
  if (request.include_documentation && !setting.documentation.empty()) described.documentation = setting.documentation;
  return described;
}

}  // namespace

absl::Status BrokerSettings::Open(BrokerId broker, std::vector<BrokerSetting> settings, FileIo& files, IoQueue& queue,
                                  const std::filesystem::path& log_dir) {
  name_ = absl::StrCat(broker.value);
  settings_ = std::move(settings);
  queue_ = &queue;
  file_.emplace(files, log_dir / kBrokerSettingsFile, "broker-settings");
  SLIP_ASSIGN_OR_RETURN(changed_, file_->Read());
  Apply();
  return absl::OkStatus();
}

void BrokerSettings::Describe(const DescribeConfigsRequest& request, DescribeConfigsResponse& response) const {
  for (DescribeConfigsResult& result : response.results) {
    // The empty name means what was set for all brokers while they run: nothing.
    if (result.resource_type != ConfigResourceType::kBroker || result.resource_name.empty() || name_.empty()) continue;
    if (result.resource_name != name_) {
      result.error_code = KafkaError::kInvalidRequest;
      result.error_message = absl::StrCat("this is broker ", name_, ": each broker shows only its own settings");
      continue;
    }
    const auto& keys = std::ranges::find_if(request.resources, [this](const auto& asked) {
                         return IsThis(asked);
                       })->configuration_keys;
    const auto describe = [&](const BrokerSetting& setting) {
      if (keys && !keys->empty() && std::ranges::find(*keys, setting.name) == keys->end()) return;
      const auto changed = changed_.find(setting.name);
      result.configs.push_back(
          DescribeBrokerSetting(setting, changed == changed_.end() ? nullptr : &changed->second, request));
    };
    for (const BrokerSetting& setting : settings_) describe(setting);
    for (const auto& [name, value] : changed_)
      if (IsKeptWithoutEffect(name))
        describe({name, ConfigType::kString, value, false, "kept, but without effect here"});
  }
}

BrokerSettings::Values BrokerSettings::ValuesAfter(const AlterConfigsResource& asked) const {
  Values wanted;
  for (const AlterableConfig& config : asked.configs)
    if (config.value) wanted[config.name] = *config.value;
  return wanted;
}

BrokerSettings::Values BrokerSettings::ValuesAfter(const IncrementalAlterConfigsResource& asked) const {
  Values wanted = changed_;
  for (const IncrementalAlterableConfig& config : asked.configs) {
    if (config.config_operation == ConfigOperation::kDelete)
      wanted.erase(config.name);
    else  // none of the settings is a list, and Check refuses an empty value
      wanted[config.name] = config.config_operation == ConfigOperation::kSet ? config.value.value_or("") : "";
  }
  return wanted;
}

asio::awaitable<ApiError> BrokerSettings::Replace(Values wanted, bool validate_only) {
  if (wanted.size() > kKeptSettingsMax)
    co_return ApiError{KafkaError::kInvalidRequest,
                       absl::StrCat("a broker keeps at most ", kKeptSettingsMax, " settings")};
  for (const auto& [name, value] : wanted)
    if (const absl::Status checked = Check(name, value); !checked.ok())
      co_return ApiError{KafkaError::kInvalidRequest, std::string(checked.message())};
  if (validate_only || wanted == changed_) co_return ApiError();
  const absl::Status written = co_await queue_->DoBlocking([&] { return file_->Write(wanted); });
  if (!written.ok()) co_return ApiError{KafkaError::kKafkaStorageError, std::string(written.message())};
  changed_ = std::move(wanted);
  Apply();
  co_return ApiError();
}

absl::Status BrokerSettings::Check(const std::string& name, const std::string& value) const {
  if (value.empty() || name.size() + value.size() > kKeptBytesMax)
    return absl::InvalidArgumentError(absl::StrCat(name, " needs one value, of at most ", kKeptBytesMax, " bytes"));
  if (IsKeptWithoutEffect(name)) return absl::OkStatus();
  std::vector<absl::string_view> changeable;
  for (const BrokerSetting& setting : settings_) {
    if (setting.apply == nullptr) continue;
    changeable.push_back(setting.name);
    if (setting.name != name) continue;
    if (int64_t number = 0; absl::SimpleAtoi(value, &number) && number > 0) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat(name, "=", value, " must be a whole number above 0"));
  }
  return absl::InvalidArgumentError(absl::StrCat(name, " cannot be changed while the broker runs, only ",
                                                 absl::StrJoin(changeable, " and "),
                                                 "; the others are flags of slipstream lead"));
}

void BrokerSettings::Apply() const {
  for (const BrokerSetting& setting : settings_) {
    const auto changed = changed_.find(setting.name);
    int64_t number = 0;
    if (setting.apply != nullptr &&
        absl::SimpleAtoi(changed != changed_.end() ? changed->second : setting.value, &number))
      setting.apply(number);
  }
}

}  // namespace slipstream
