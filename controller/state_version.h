// Names a state that the controller has stored, so that a broker notices a controller that has lost it.
#pragma once

#include <cstdint>

#include "log/base/uuid.h"

namespace slipstream {

// The controller's epoch cannot do this: one that starts from an older copy counts up to the same epochs again.
struct StateVersion {
  Uuid run;             // drawn at each start of the controller; zero: no state
  int64_t changes = 0;  // that this run has stored
  bool operator==(const StateVersion&) const = default;
};

}  // namespace slipstream
