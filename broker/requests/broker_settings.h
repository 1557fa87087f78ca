// Shows the settings of a broker in DescribeConfigs. They are the flags of its process, so clients cannot change them.
#pragma once

#include <string>
#include <vector>

#include "log/offset.h"
#include "session/wire/messages/describe_configs.h"

namespace slipstream {

// Under Kafka's name, and with a value as Kafka writes it: 604800000, not 7d.
struct BrokerSetting {
  std::string name;
  ConfigType type{};
  std::string value;
  bool is_default = false;
  std::string documentation = {};
};

// Fills in the results about brokers, which HandleDescribeConfigs leaves empty. `broker`: the id of this one.
void DescribeBrokerSettings(BrokerId broker, const std::vector<BrokerSetting>& settings,
                            const DescribeConfigsRequest& request, DescribeConfigsResponse& response);

}  // namespace slipstream
