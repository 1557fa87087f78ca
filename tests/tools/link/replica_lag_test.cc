#include "tools/link/replicas/replica_lag.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(ReplicaLag, TheSlowestLiveReplicaCounts) {
  const auto up = [](int64_t end) { return TargetReplica{BrokerId{1}, true, Offset{end}}; };
  const auto down = [](int64_t end) { return TargetReplica{BrokerId{2}, false, Offset{end}}; };
  struct Row {
    std::vector<TargetReplica> replicas;
    int64_t end;
  };
  const Row rows[] = {
      {{}, 100},
      {{up(100), up(40)}, 40},
      {{up(100), up(-1)}, -1},
      {{up(100), down(40), down(-1)}, 100},
      {{up(40), down(100)}, 40},
      {{down(40), down(70), down(-1)}, 70},
  };
  for (const Row& row : rows) EXPECT_EQ(ReplicatedEnd(row.replicas, Offset{100}).value, row.end) << &row - rows;
}

TEST(ReplicaLag, EachLimitGetsItsAdvice) {
  using enum TargetLimit;
  using std::chrono_literals::operator""s;
  struct Row {
    const char* name;
    TargetBrokerFacts facts;  // alive, late partitions, late for, stalled for, throttled, fetchers
    TargetAdvice advice;
  };
  const Row rows[] = {
      {"keeps up", {true, 0, 0s, 0s, true, 1}, {}},
      {"a burst", {true, 8, 9s, 0s, false, 1}, {}},
      {"far", {true, 8, 10s, 0s, false, 1}, {kFetchers, {2, 4, 8}}},
      {"between two responses", {true, 2, 60s, 44s, false, 1}, {kFetchers, {2}}},
      {"no more than partitions", {true, 7, 10s, 0s, false, 3}, {kFetchers, {6, 7}}},
      {"many partitions", {true, 5000, 10s, 0s, false, 4}, {kFetchers, {8, 16}}},
      {"unknown setting", {true, 8, 10s, 0s, false, std::nullopt}, {kFetchers, {}}},
      {"invalid setting", {true, 2, 10s, 0s, false, 0}, {kFetchers, {2}}},
      {"one partition", {true, 1, 10s, 0s, false, std::nullopt}, {kConnection, {}}},
      {"a fetcher for each", {true, 8, 10s, 0s, false, 8}, {kConnection, {}}},
      {"many fetchers", {true, 5000, 10s, 0s, false, 32}, {kConnection, {}}},
      {"before its first response", {true, 8, 44s, 44s, false, 1}, {}},
      {"stalled", {true, 8, 45s, 45s, false, 1}, {kStalled, {}}},
      {"throttled", {true, 8, 60s, 60s, true, 1}, {kThrottled, {}}},
      {"down", {false, 8, 60s, 60s, true, 1}, {kDown, {}}},
      {"down, with all records", {false, 0, 0s, 0s, false, 1}, {}},
  };
  for (const Row& row : rows) EXPECT_EQ(AdviseOnTargetBroker(row.facts), row.advice) << row.name;
}

}  // namespace
}  // namespace slipstream
