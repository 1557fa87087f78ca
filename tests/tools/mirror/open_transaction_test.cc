#include "fetcher/client/open_transaction.h"

#include <gtest/gtest.h>

#include <chrono>
#include <vector>

namespace slipstream {
namespace {

struct WatchedTransactions {
  std::vector<int> reported_at;  // in seconds
  int overdue_seconds = 0;
};

// Watches a partition for 1,000 seconds. Each of its transactions stays open for `open_seconds`.
WatchedTransactions WatchTransactionsOf(int open_seconds) {
  OpenTransaction transaction;
  WatchedTransactions watched;
  for (int second = 0; second < 1000; ++second) {
    const OpenTransaction::TimePoint now{std::chrono::seconds(second)};
    PartitionData data;
    data.last_stable_offset = Offset{second / open_seconds};
    data.high_watermark = data.last_stable_offset + 1;
    transaction.Note(data, data.last_stable_offset, now);

    if (transaction.TakeIfLong(now)) watched.reported_at.push_back(second);
    if (transaction.IsOverdue(now)) ++watched.overdue_seconds;
  }
  return watched;
}

TEST(OpenTransaction, OnlyOneBeyondEveryTimeoutIsOverdue) {
  for (const int seconds : {5, 25, 900}) EXPECT_EQ(WatchTransactionsOf(seconds).overdue_seconds, 0);
  EXPECT_EQ(WatchTransactionsOf(1000).overdue_seconds, 90);
}

TEST(OpenTransaction, LongOnesGetALineEveryFifteenMinutes) {
  EXPECT_TRUE(WatchTransactionsOf(5).reported_at.empty());
  for (const int seconds : {25, 1000}) EXPECT_EQ(WatchTransactionsOf(seconds).reported_at, (std::vector{10, 910}));
}

}  // namespace
}  // namespace slipstream
