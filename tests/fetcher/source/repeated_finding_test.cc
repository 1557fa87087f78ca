#include "fetcher/source/repeated_finding.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(RepeatedFinding, IsConfirmedByThreeRefreshesOverSomeTime) {
  const Clock::TimePoint began;
  RepeatedFinding finding;
  finding.Add(began);
  finding.Add(began + std::chrono::seconds(5));
  EXPECT_FALSE(finding.Confirmed(began + std::chrono::seconds(5), std::chrono::seconds(1))) << "two are not enough";
  finding.Add(began + std::chrono::seconds(6));
  EXPECT_TRUE(finding.Confirmed(began + std::chrono::seconds(6), std::chrono::seconds(1)));
  EXPECT_FALSE(finding.Confirmed(began + std::chrono::seconds(6), std::chrono::seconds(7))) << "too soon";
}

}  // namespace
}  // namespace slipstream
