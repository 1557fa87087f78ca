#include "session/http/command_output.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(OutputOfCommand, ACommandThatFailsOrHangsIsAnError) {
  const std::atomic<bool> stop = false;
  const std::chrono::minutes enough(1);
  EXPECT_EQ(OutputOfCommand("cat; echo keys", enough, stop).value(), "keys\n");
  EXPECT_EQ(OutputOfCommand("exit 3", enough, stop).status(), absl::UnauthenticatedError("ends with exit code 3"));
  EXPECT_EQ(OutputOfCommand("sleep 600", std::chrono::milliseconds(1), stop).status(),
            absl::UnavailableError("has not ended within 1 ms"));
}

}  // namespace
}  // namespace slipstream
