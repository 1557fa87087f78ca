// An error in a response, with words for the user.
#pragma once

#include <string>

#include "session/wire/error_message.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct ApiError {
  KafkaError code = KafkaError::kNone;
  std::string message = {};

  bool ok() const { return code == KafkaError::kNone; }
};

// Writes an error into a response, or into the part of it that is about one topic, partition or resource.
void SetError(auto& answer, KafkaError code, absl::string_view message = {}) {
  answer.error_code = code;
  if (!message.empty()) answer.error_message = ErrorMessage(message);
}
void SetError(auto& answer, const ApiError& error) { SetError(answer, error.code, error.message); }

}  // namespace slipstream
