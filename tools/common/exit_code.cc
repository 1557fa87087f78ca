#include "tools/common/exit_code.h"

#include <absl/strings/cord.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

namespace slipstream {

constexpr char kExitCodePayload[] = "slipstream/exit-code", kReportedPayload[] = "slipstream/told";

ExitCode ExitCodeOf(const absl::Status& status) {
  if (status.ok()) return ExitCode::kDone;
  int code = 0;
  const auto payload = status.GetPayload(kExitCodePayload);
  if (payload && absl::SimpleAtoi(std::string(*payload), &code)) return static_cast<ExitCode>(code);
  return absl::IsUnauthenticated(status) ? ExitCode::kAuthentication : ExitCode::kRuntime;
}

absl::Status WithExitCode(absl::Status status, ExitCode code) {
  if (!status.ok())
    status.SetPayload(kExitCodePayload, absl::Cord(absl::string_view(absl::StrCat(static_cast<int>(code)))));
  return status;
}

absl::Status UsageError(absl::string_view message) {
  return WithExitCode(absl::InvalidArgumentError(message), ExitCode::kUsage);
}

absl::Status CannotStart(const absl::Status& why) {
  return WithExitCode(why, absl::IsUnauthenticated(why) ? ExitCode::kAuthentication : ExitCode::kCannotStart);
}

absl::Status MarkReported(absl::Status status) {
  if (!status.ok()) status.SetPayload(kReportedPayload, absl::Cord());
  return status;
}

bool WasReported(const absl::Status& status) { return status.GetPayload(kReportedPayload).has_value(); }

}  // namespace slipstream
