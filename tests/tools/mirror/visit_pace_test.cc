#include "tools/mirror/visit_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

namespace slipstream {
namespace {

// Returns how many of 100 visits, each as early as allowed, happen within 10 seconds.
int CountPacedVisits(VisitPace& pace, size_t partitions, VisitPace::TimePoint now) {
  const VisitPace::TimePoint end = now + std::chrono::seconds(10);
  int visits = 0;
  for (; visits < 100 && now <= end; ++visits) {
    pace.OnVisit(partitions, std::chrono::seconds(2), now);
    now = std::max(now, pace.next_at());
  }
  return visits;
}

TEST(VisitPaceTest, OnlyManyPartitionsWaitAfterTheFreeVisits) {
  const auto count = [](size_t partitions) {
    VisitPace pace(std::chrono::microseconds(20));
    return CountPacedVisits(pace, partitions, VisitPace::TimePoint());
  };
  EXPECT_EQ(count(999), 100);
  EXPECT_EQ(count(50'000), 9 + 10);
  EXPECT_EQ(count(500'000), 9 + 5);
}

TEST(VisitPaceTest, FreeVisitsReturnAfterACalmTime) {
  VisitPace pace(std::chrono::microseconds(20));
  const int first = CountPacedVisits(pace, 50'000, VisitPace::TimePoint());
  EXPECT_EQ(CountPacedVisits(pace, 50'000, VisitPace::TimePoint() + std::chrono::minutes(1)), first);
}

}  // namespace
}  // namespace slipstream
