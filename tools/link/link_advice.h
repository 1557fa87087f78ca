// Keeps the advice of an error apart from its reason. The advice may be to delete the copy, which a failover must keep,
// so a failover shows only the reason.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>

#include <string>

#include "log/base/trouble.h"

namespace slipstream {

inline constexpr char kBareReasonPayload[] = "slipstream/reason";

// Returns the error with the message "REASON; ADVICE".
inline absl::Status WithAdvice(const absl::Status& reason, absl::string_view advice) {
  absl::Status advised = Restate(reason, reason.code(), absl::StrCat(reason.message(), "; ", advice));
  advised.SetPayload(kBareReasonPayload, absl::Cord(reason.message()));
  return advised;
}

// Returns the message that WithAdvice was given, or else the whole one.
inline std::string WithoutAdvice(const absl::Status& error) {
  const auto reason = error.GetPayload(kBareReasonPayload);
  return reason ? std::string(*reason) : std::string(error.message());
}

}  // namespace slipstream
