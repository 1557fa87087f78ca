#include "tools/mirror/failure_notice.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <utility>

namespace slipstream {
namespace {

TEST(FailureNotice, PatienceHidesOnlyAnOutage) {
  for (const auto& [patience_seconds, of_outage] : {std::pair(0, 1), std::pair(3'600, 0)}) {
    int notices = 0;
    const std::function<void(const FollowNotice&)> count = [&notices](const FollowNotice&) { ++notices; };
    FailureNotice failure(count, "nothing is copied", std::chrono::seconds(patience_seconds));
    for (int i = 0; i < 2; ++i) failure.Note(absl::UnavailableError("cannot connect"));
    EXPECT_EQ(notices, of_outage);
    EXPECT_EQ(failure.last_failure(), "cannot connect");
    for (int i = 0; i < 2; ++i) failure.Note(absl::PermissionDeniedError("refused"));
    EXPECT_EQ(notices, of_outage + 1);
  }
}

}  // namespace
}  // namespace slipstream
