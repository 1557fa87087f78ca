#include "tools/mirror/records/broker_budget.h"

#include <gtest/gtest.h>

#include <chrono>
#include <vector>

namespace slipstream {
namespace {

constexpr int64_t kMegabyte = 1'000'000;

TEST(BrokerBudget, FollowsRateAndRoundTrip) {
  struct Row {
    int64_t rate;  // MB/s
    int round_trip_ms;
    int64_t queue, network;  // MB
  };
  for (const Row& row : {Row{0, 0, 2, 0},
                         {1, 0, 2, 0},
                         {10, 0, 20, 0},
                         {200, 0, 400, 0},
                         {0, 80, 2, 8},
                         {1, 100, 2, 8},
                         {100, 100, 200, 160},
                         {10, 400, 20, 40}}) {
    SCOPED_TRACE(testing::Message() << row.rate << " MB/s, " << row.round_trip_ms << " ms");
    BrokerBudget budget(48 * kMegabyte);
    BrokerBudget::TimePoint now{std::chrono::hours(1)};
    budget.SetRoundTrip(std::chrono::milliseconds(row.round_trip_ms));
    budget.Add(4 * kMegabyte, now);
    for (int step = 0; step < 30'000; ++step)
      budget.OnConfirmed(row.rate * kMegabyte / 1000, now += std::chrono::milliseconds(1));
    const BudgetNeed need = budget.Need(now);
    EXPECT_EQ((need.queue_bytes + kMegabyte / 2) / kMegabyte, row.queue);
    EXPECT_EQ((need.network_bytes + kMegabyte / 2) / kMegabyte, row.network);
  }
}

TEST(BrokerBudget, ATrickleSaysNothingAboutTheBroker) {
  BrokerBudget budget(48 * kMegabyte);
  BrokerBudget::TimePoint now{std::chrono::hours(1)};
  for (int step = 0; step < 1000; ++step) {
    budget.Add(1000, now);
    budget.OnConfirmed(1000, now += std::chrono::seconds(1));
    budget.Add(-1000, now);
  }
  EXPECT_EQ(budget.Need(now).queue_bytes, 48 * kMegabyte);
}

TEST(BrokerBudget, TheDelayGrowsWhileTheBrokerIsSilent) {
  BrokerBudget budget(kMegabyte);
  const BrokerBudget::TimePoint began{std::chrono::hours(1)};
  const auto at = [&](int seconds) { return began + std::chrono::seconds(seconds); };
  budget.Add(100, at(0));
  budget.Add(100, at(1));
  EXPECT_EQ(budget.Delay(at(5)), std::chrono::seconds(5));
  budget.Add(-200, at(6));
  EXPECT_EQ(budget.Delay(at(60)), std::chrono::seconds(6));
  budget.Add(100, at(60));
  budget.Add(-100, at(61));
  EXPECT_EQ(budget.Delay(at(70)), std::chrono::seconds(1));
}

TEST(DivideBudgets, GivesEachItsNeedOrAnEqualPart) {
  struct Row {
    const char* what;
    std::vector<BudgetNeed> needs;
    std::vector<int64_t> bytes;
    int64_t total_bytes;
  };
  const BudgetNeed fast{900, 0, 0, true}, slow{3, 0, 3, true}, idle{900, 0, 0, false}, far{900, 100, 0, true};
  const std::vector<Row> rows{
      {"none", {}, {}, 48},
      {"near brokers share the buffer", {fast, fast, fast}, {16, 16, 16}, 48},
      {"a slow one leaves the rest", {fast, slow, fast, fast}, {15, 3, 15, 15}, 48},
      {"an idle one takes nothing", {fast, idle}, {48, 48}, 48},
      {"a distant network exceeds the buffer", {far, slow}, {100, 3}, 100},
      {"distant networks share the memory", {far, far, {900, 20, 0, true}}, {70, 70, 20}, 160},
  };
  for (const Row& row : rows) {
    const Budgets budgets = DivideBudgets(row.needs, 48, 160);
    EXPECT_EQ(budgets.bytes, row.bytes) << row.what;
    EXPECT_EQ(budgets.total_bytes, row.total_bytes) << row.what;
  }
}

}  // namespace
}  // namespace slipstream
