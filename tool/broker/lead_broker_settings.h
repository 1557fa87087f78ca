// The settings of `slipstream lead` as admin clients get them with DescribeConfigs.
#pragma once

#include <vector>

#include "broker/requests/broker_settings.h"
#include "session/endpoint.h"
#include "tool/broker/lead.h"

namespace slipstream {

// Returns them sorted by name, without those of TLS and SASL. `listening`: the addresses with the ports that were
// bound.
std::vector<BrokerSetting> BrokerSettingsOf(const LeadOptions& options, const std::vector<Endpoint>& listening);

}  // namespace slipstream
