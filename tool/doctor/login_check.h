// The step of `slipstream doctor` that gets a login's token, keys or ticket, before any broker is asked.
#pragma once

#include <absl/strings/str_cat.h>

#include <chrono>

#include "mirror/plan/finding.h"
#include "session/login/login.h"

namespace slipstream {

// Blocks.
inline Finding CheckLogin(Login& login) {
  constexpr std::chrono::seconds kWaitMax{40};  // Kerberos gives up after about 30
  const auto credential = login.Current(std::chrono::steady_clock::now() + kWaitMax);
  Finding finding;
  finding.check = login.source().kind;
  if (!credential.ok()) {
    finding.health = Health::kFailed;
    finding.text = std::string(credential.status().message());
    finding.cause =
        absl::IsUnauthenticated(credential.status()) ? FailureCause::kAuthentication : FailureCause::kCannotStart;
    return finding;
  }
  finding.text = absl::StrCat("got ", (*credential)->description);
  if (const auto lifetime = (*credential)->lifetime)
    absl::StrAppend(&finding.text, ", valid for ", std::chrono::round<std::chrono::seconds>(*lifetime).count(), " s");
  return finding;
}

}  // namespace slipstream
