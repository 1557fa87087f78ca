#include "session/wire/error_status.h"

#include <absl/strings/cord.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <string>
#include <utility>

#include "log/base/trouble.h"

namespace slipstream {
namespace {

constexpr absl::string_view kKafkaErrorPayload = "slipstream/kafka-error";

}  // namespace

absl::Status WithKafkaError(absl::Status status, KafkaError error) {
  status.SetPayload(kKafkaErrorPayload, absl::Cord(absl::string_view(absl::StrCat(static_cast<int>(error)))));
  switch (error) {
    case KafkaError::kTopicAuthorizationFailed:
    case KafkaError::kGroupAuthorizationFailed:
    case KafkaError::kClusterAuthorizationFailed:
    case KafkaError::kTransactionalIdAuthorizationFailed:
      return WithTrouble(std::move(status), TroubleKind::kPermission);
    case KafkaError::kMessageTooLarge: return WithTrouble(std::move(status), TroubleKind::kRecordTooLarge);
    default: return status;
  }
}

KafkaError KafkaErrorOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kKafkaErrorPayload);
  int code = 0;
  return payload && absl::SimpleAtoi(std::string(*payload), &code) ? static_cast<KafkaError>(code) : KafkaError::kNone;
}

}  // namespace slipstream
