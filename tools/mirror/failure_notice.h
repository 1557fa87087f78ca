// Reports a failure that lasts: once, and not at every try.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "fetcher/follow_notice.h"

namespace slipstream {

class FailureNotice {
 public:
  // `consequence`: what does not work meanwhile, as in "ACLs are not copied". `notice` outlives this.
  // `patience`: how long a cluster may be unavailable before that is reported.
  FailureNotice(const std::function<void(const FollowNotice&)>& notice, std::string consequence,
                std::chrono::seconds patience = std::chrono::seconds(0))
      : notice_(notice), consequence_(std::move(consequence)), patience_(patience) {}

  // Call it with the result of each try. Reports an error unless the try before ended in the same way.
  void Note(const absl::Status& result, NoticeSeverity severity = NoticeSeverity::kWarning) {
    const std::string failure(result.message());
    const auto now = std::chrono::steady_clock::now();
    if (std::exchange(last_failure_, failure).empty()) failing_since_ = now;
    if (absl::IsUnavailable(result) && now - failing_since_ < patience_) return;
    if (std::exchange(reported_, failure) == failure || result.ok()) return;
    notice_(
        {.severity = severity,
         .text = absl::StrCat(consequence_, ": ", failure, severity == NoticeSeverity::kInfo ? "" : "; trying again")});
  }
  const std::string& last_failure() const { return last_failure_; }  // "": the last try has succeeded

 private:
  const std::function<void(const FollowNotice&)>& notice_;
  const std::string consequence_;
  const std::chrono::seconds patience_;
  std::string last_failure_, reported_;
  std::chrono::steady_clock::time_point failing_since_;
};

}  // namespace slipstream
