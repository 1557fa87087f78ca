// `slipstream produce`: writes lines from standard input to a topic, or the records of a log dir.
#pragma once

#include <absl/status/status.h>

#include "tool/console/produce_settings.h"

namespace slipstream {

// OK: everything was written. Else the status says how many were not, and why the first one was not.
absl::Status RunProduce(const ProduceFlags& flags);

}  // namespace slipstream
