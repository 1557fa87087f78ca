// Reports a failure that lasts: once, and not at every try.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>

#include <functional>
#include <string>
#include <utility>

#include "fetcher/follow_notice.h"

namespace slipstream {

class FailureNotice {
 public:
  // `consequence`: what does not work meanwhile, as in "ACLs are not copied". `notice` outlives this.
  FailureNotice(const std::function<void(const FollowNotice&)>& notice, std::string consequence)
      : notice_(notice), consequence_(std::move(consequence)) {}

  // Call it with the result of each try. Reports an error unless the try before ended in the same way.
  void Note(const absl::Status& result, NoticeSeverity severity = NoticeSeverity::kWarning) {
    const std::string failure(result.message());
    if (std::exchange(last_failure_, failure) == failure || result.ok()) return;
    notice_(
        {.severity = severity,
         .text = absl::StrCat(consequence_, ": ", failure, severity == NoticeSeverity::kInfo ? "" : "; trying again")});
  }
  const std::string& last_failure() const { return last_failure_; }  // "": the last try has succeeded

 private:
  const std::function<void(const FollowNotice&)>& notice_;
  const std::string consequence_;
  std::string last_failure_;
};

}  // namespace slipstream
