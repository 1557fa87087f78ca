// The times that a coordinator of consumer groups allows and waits.
#pragma once

#include <chrono>

namespace slipstream {

struct GroupTimeouts {
  // Members that ask for a session timeout outside these bounds get INVALID_SESSION_TIMEOUT. A dead member holds its
  // partitions for that time.
  std::chrono::milliseconds session_timeout_min{0};
  std::chrono::milliseconds session_timeout_max = std::chrono::minutes(30);
  // How long a group without members waits for more: consumers that start together then need one rebalance.
  std::chrono::milliseconds initial_rebalance_delay{500};
};

}  // namespace slipstream
