// Warnings about a first connection to a cluster, which every command gives in the same words.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include "session/endpoint.h"

namespace slipstream {

// Called on any thread.
using ClientWarningSink = void (*)(absl::string_view warning);

// For all clients of the process. Without a sink, they do not check the advertised addresses.
void SetClientWarningSink(ClientWarningSink sink);

// With containers and tunnels, a cluster often responds at its bootstrap address but at no advertised one. Returns true
// for the first caller with this address, which has to check that. A command has many clients.
bool TakeAddressCheck(const Endpoint& bootstrap);
void WarnOfAdvertisedAddress(const Endpoint& bootstrap, const Endpoint& advertised);

// A ClusterClient::TroubleSink for commands that print only a result. A broker that is only slow gets no warning.
void WarnOfFailedBootstrap(const absl::Status& why);

}  // namespace slipstream
