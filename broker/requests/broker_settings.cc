#include "broker/requests/broker_settings.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace slipstream {
namespace {

constexpr ConfigSource kStaticBrokerSource{4};

DescribeConfigsResourceResult DescribeBrokerSetting(const BrokerSetting& setting,
                                                    const DescribeConfigsRequest& request) {
  DescribeConfigsResourceResult described;
  described.name = setting.name;
  described.value = setting.value;
  described.read_only = true;
  described.config_source = static_cast<int8_t>(setting.is_default ? ConfigSource::kDefault : kStaticBrokerSource);
  described.config_type = static_cast<int8_t>(setting.type);
  if (request.include_synonyms) described.synonyms.push_back({setting.name, setting.value, described.config_source});
  if (request.include_documentation && !setting.documentation.empty()) described.documentation = setting.documentation;
  return described;
}

}  // namespace

void DescribeBrokerSettings(BrokerId broker, const std::vector<BrokerSetting>& settings,
                            const DescribeConfigsRequest& request, DescribeConfigsResponse& response) {
  const std::string own_name = absl::StrCat(broker.value);
  for (DescribeConfigsResult& result : response.results) {
    // The empty name means what was set for all brokers while they run: nothing.
    if (result.resource_type != ConfigResourceType::kBroker || result.resource_name.empty()) continue;
    if (result.resource_name != own_name) {
      result.error_code = KafkaError::kInvalidRequest;
      result.error_message = absl::StrCat("this is broker ", own_name, ": each broker shows only its own settings");
      continue;
    }
    const auto& keys = std::ranges::find_if(request.resources, [&](const DescribeConfigsResource& asked) {
                         return asked.resource_type == ConfigResourceType::kBroker && asked.resource_name == own_name;
                       })->configuration_keys;
    for (const BrokerSetting& setting : settings)
      if (!keys || keys->empty() || std::ranges::find(*keys, setting.name) != keys->end())
        result.configs.push_back(DescribeBrokerSetting(setting, request));
  }
}

}  // namespace slipstream
