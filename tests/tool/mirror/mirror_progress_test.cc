#include "tool/mirror/mirror_progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string Printed(const MirrorTotals& totals) {
  MirrorProgress progress(/*json=*/false);
  ::testing::internal::CaptureStdout();
  progress.Print(totals);
  return ::testing::internal::GetCapturedStdout();
}

// What happened: while no broker responded, a line each second said that 0 of 0 partitions were caught up.
TEST(MirrorProgress, SaysNothingBeforeThereArePartitions) {
  EXPECT_THAT(Printed({}), IsEmpty());
  EXPECT_THAT(Printed({.partitions = 2, .caught_up = 1}), HasSubstr("1/2 partitions caught up"));
}

}  // namespace
}  // namespace slipstream
