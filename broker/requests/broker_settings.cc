#include "broker/requests/broker_settings.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "log/clock.h"
#include "log/state/heap_backend.h"
#include "log/state/typed_state.h"
#include "log/status.h"
#include "session/wire/error_message.h"

namespace slipstream {
namespace {

constexpr ConfigSource kDynamicBrokerSource{2}, kStaticBrokerSource{4};
constexpr size_t kKeptSettingsMax = 100, kKeptBytesMax = 1'000;

// This broker has no listener with Kerberos, so these are harmless. Admin tools use them to try a change.
bool IsKeptWithoutEffect(absl::string_view name) { return absl::StartsWith(name, "sasl.kerberos."); }

using BrokerSettingValues = std::map<std::string, std::string>;

struct BrokerSettingsState {
  std::unique_ptr<HeapBackend> backend;
  ValueState<std::string, std::string> by_name;
};

absl::StatusOr<BrokerSettingsState> OpenBrokerSettings(FileIo& files, const std::filesystem::path& file) {
  HeapBackendOptions options{.clock = [] { return SystemClock().WallTime(); }, .log_dirs = {}, .sync = true};
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<HeapBackend> backend, HeapBackend::Open(files, file, std::move(options)));
  SLIP_ASSIGN_OR_RETURN(auto by_name, decltype(BrokerSettingsState::by_name)::Open(*backend, "broker-settings"));
  return BrokerSettingsState{std::move(backend), std::move(by_name)};
}

absl::Status WriteBrokerSettings(FileIo& files, const std::filesystem::path& file, const BrokerSettingValues& wanted) {
  SLIP_ASSIGN_OR_RETURN(const BrokerSettingsState state, OpenBrokerSettings(files, file));
  SLIP_ASSIGN_OR_RETURN(const BrokerSettingValues before, state.by_name.All(""));
  StateBatch batch;
  state.by_name.Change(batch, "", before, wanted);
  return state.backend->Apply(batch);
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
  files_ = &files;
  queue_ = &queue;
  file_ = log_dir / kBrokerSettingsFile;
  SLIP_ASSIGN_OR_RETURN(const BrokerSettingsState state, OpenBrokerSettings(files, file_));
  SLIP_ASSIGN_OR_RETURN(changed_, state.by_name.All(""));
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

asio::awaitable<AlterConfigsResourceResponse> BrokerSettings::AlterThis(const AlterConfigsResource& asked,
                                                                        bool validate_only) {
  co_await turn_.Take();
  const TurnRelease release(turn_);
  Values wanted;
  for (const AlterableConfig& config : asked.configs)
    if (config.value) wanted[config.name] = *config.value;
  co_return co_await Replace(std::move(wanted), validate_only);
}

asio::awaitable<AlterConfigsResourceResponse> BrokerSettings::AlterThis(const IncrementalAlterConfigsResource& asked,
                                                                        bool validate_only) {
  co_await turn_.Take();
  const TurnRelease release(turn_);
  Values wanted = changed_;
  for (const IncrementalAlterableConfig& config : asked.configs) {
    if (config.config_operation == ConfigOperation::kDelete)
      wanted.erase(config.name);
    else  // none of the settings is a list, and Check refuses an empty value
      wanted[config.name] = config.config_operation == ConfigOperation::kSet ? config.value.value_or("") : "";
  }
  co_return co_await Replace(std::move(wanted), validate_only);
}

asio::awaitable<AlterConfigsResourceResponse> BrokerSettings::Replace(Values wanted, bool validate_only) {
  AlterConfigsResourceResponse response{
      .error_code = {}, .error_message = {}, .resource_type = ConfigResourceType::kBroker, .resource_name = name_};
  absl::Status result;
  if (wanted.size() > kKeptSettingsMax)
    result = absl::InvalidArgumentError(absl::StrCat("a broker keeps at most ", kKeptSettingsMax, " settings"));
  for (const auto& [name, value] : wanted)
    if (result.ok()) result = Check(name, value);
  if (!result.ok()) {
    response.error_code = KafkaError::kInvalidRequest;
  } else if (!validate_only && wanted != changed_) {
    result = co_await queue_->DoBlocking([&] { return WriteBrokerSettings(*files_, file_, wanted); });
    if (result.ok())
      changed_ = std::move(wanted);
    else
      response.error_code = KafkaError::kKafkaStorageError;
    Apply();
  }
  if (!result.ok()) response.error_message = ErrorMessage(result.message());
  co_return response;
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
