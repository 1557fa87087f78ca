// `slipstream consume`: prints the records of a topic.
#pragma once

#include <absl/status/status.h>

#include "tool/console/consume_settings.h"

namespace slipstream {

// OK: as many records were printed as wanted, no more came in time, nobody reads them any more, or a signal came.
absl::Status RunConsume(const ConsumeFlags& flags);

}  // namespace slipstream
