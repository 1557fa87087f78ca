// A broker's error code as a part of a Status, for code that acts on it far from the response.
#pragma once

#include <absl/status/status.h>

#include "session/wire/kafka_error.h"

namespace slipstream {

// Returns `status` with `error` attached, and with the trouble that it means, if any: see log/base/trouble.h.
absl::Status WithKafkaError(absl::Status status, KafkaError error);
KafkaError KafkaErrorOf(const absl::Status& status);  // kNone: none is attached

}  // namespace slipstream
