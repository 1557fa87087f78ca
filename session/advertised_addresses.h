// Warns of a cluster that responds at its bootstrap address, but at none of the addresses that its brokers advertise.
// That is usual with containers and tunnels, and each later request then fails or times out.
#pragma once

#include <absl/strings/string_view.h>

#include "session/endpoint.h"

namespace slipstream {

// Called on any thread.
using AddressWarningSink = void (*)(absl::string_view warning);

// For all clients of the process. Without a sink, they open no connection for this check.
void SetAddressWarningSink(AddressWarningSink sink);

// Returns true for the first caller with this address, which has to do the check. A command has many clients.
bool TakeAddressCheck(const Endpoint& bootstrap);
void WarnOfAdvertisedAddress(const Endpoint& bootstrap, const Endpoint& advertised);

}  // namespace slipstream
