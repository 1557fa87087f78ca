// What a coordinator means when it refuses a commit.
#pragma once

#include "session/wire/kafka_error.h"

namespace slipstream {

// Returns true if the group has members: only they may commit then.
inline bool IsForMembersOnly(KafkaError error) {
  return error == KafkaError::kUnknownMemberId || error == KafkaError::kIllegalGeneration ||
         error == KafkaError::kRebalanceInProgress;
}

}  // namespace slipstream
