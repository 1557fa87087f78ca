// Carries out the administration that nodes ask for.
#pragma once

#include "embed/node/transport/messages.h"

namespace slipstream::node {

// Returns the response, which may be sent once the next change is stored.
Response CarryOut(const Order& order, Cluster& cluster);

}  // namespace slipstream::node
