// Appends, reads and updates, on the leader and on other nodes.
#include <atomic>
#include <future>
#include <latch>

#include "tests/embed/node/open_nodes.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;

class NodeCalls : public OpenNodes {
 protected:
  void SetUp() override { StartThree(); }
};

TEST_F(NodeCalls, RecordsOfEachNodeKeepTheirOrderAndGetTheirOffsets) {
  constexpr int kEach = 500;
  std::vector<std::string> by_offset(3 * kEach);
  std::latch ended(3 * kEach);
  for (int i = 0; i < kEach; ++i) {
    for (const int32_t id : {1, 2, 3}) {
      const std::string value = std::format("{} {:03}", id, i);
      node(id).Append({.partition = kLog, .value = value}, [&, value](const Node::Status& status, int64_t offset) {
        EXPECT_THAT(status, Works());
        if (status.ok()) by_offset.at(static_cast<size_t>(offset)) = value;
        ended.count_down();
      });
    }
  }
  ended.wait();

  EXPECT_EQ(ReadAll(1), by_offset);
  std::ranges::stable_sort(by_offset, {}, [](const std::string& value) { return value[0]; });
  EXPECT_TRUE(std::ranges::is_sorted(by_offset));
}

TEST_F(NodeCalls, ARefusedRecordFailsAlone) {
  std::vector<Code> codes(7);
  std::latch ended(std::ssize(codes));
  for (size_t i = 0; i < codes.size(); ++i) {
    const std::string text = std::to_string(i);
    node(3).Append(
        {.partition = kTable, .key = i == 4 ? std::nullopt : std::optional<std::string_view>(text), .value = text},
        [&, i](const Node::Status& status, int64_t) {
          codes[i] = status.code;
          ended.count_down();
        });
  }
  ended.wait();

  EXPECT_EQ(codes[4], Code::kInvalidArgument);  // a table needs keys
  EXPECT_EQ(std::ranges::count(codes, Code::kOk), 6);
  EXPECT_THAT(ReadAll(3, kTable), ElementsAre("0", "1", "2", "3", "5", "6"));
}

TEST_F(NodeCalls, AReadWaitsForTheNextRecord) {
  auto reading = std::async(std::launch::async, [&] {
    Replicas::Fetched fetched;
    EXPECT_THAT(node(3).Read({.partition = kLog, .wait = kPatience}, fetched), Works());
    return fetched.records.next_offset;
  });
  int64_t offset = -1;
  ASSERT_THAT(node(1).Append({.partition = kLog, .value = "one"}, offset), Works());
  EXPECT_EQ(reading.get(), 1);
}

TEST_F(NodeCalls, NoIncrementOfAHotKeyIsLostOrStarves) {
  constexpr int kEach = 15;
  std::atomic<bool> have_others_ended = false;
  int on_leader = 0;
  std::jthread leader([&] {
    for (; !have_others_ended; ++on_leader) ASSERT_THAT(Increment(2, "hot"), Works());
  });
  {
    std::vector<std::jthread> others;
    for (const int32_t id : {1, 1, 3, 3})
      others.emplace_back([&, id] {
        for (int i = 0; i < kEach; ++i) ASSERT_THAT(Increment(id, "hot"), Works());
      });
  }
  have_others_ended = true;
  leader.join();
  EXPECT_EQ(Get(3, "hot"), std::to_string(4 * kEach + on_leader));
}

TEST_F(NodeCalls, APlainAppendToATableConflictsWithAnUpdate) {
  int runs = 0;
  const auto body = [&](Node::Transaction& tx) {
    tx.Put("copy", tx.Get("a").value_or("none"));
    int64_t offset = -1;
    return ++runs > 1 ? Node::Status() : node(1).Append({.partition = kTable, .key = "a", .value = "new"}, offset);
  };
  ASSERT_THAT(node(3).Update(kTable, body), Works());
  EXPECT_EQ(runs, 2);
  EXPECT_EQ(Get(2, "copy"), "new");
}

TEST_F(NodeCalls, ARefusalCountsOnlyWithCurrentValues) {
  const Node::Status poor{Code::kRefused, "too poor", 42};
  int runs = 0;
  const auto body = [&](Node::Transaction& tx) {
    tx.Put("bought", "yes");
    const bool has_money = tx.Get("money").has_value();
    if (++runs == 1) {
      EXPECT_THAT(Increment(1, "money"), Works());
    }
    return has_money ? Node::Status() : poor;
  };
  EXPECT_THAT(node(3).Update(kTable, body), Works());

  const auto refuse = [&](Node::Transaction& tx) {
    tx.Delete("bought");
    EXPECT_EQ(tx.Get("bought"), std::nullopt);
    return tx.Get("money") ? poor : Node::Status();
  };
  EXPECT_THAT(node(3).Update(kTable, refuse), FailsWith(Code::kRefused, "too poor"));
  EXPECT_EQ(Get(1, "bought"), "yes");
}

TEST_F(NodeCalls, ANodeWithoutAReplicaReadsAndUpdates) {
  Start(4);
  ASSERT_THAT(Increment(4, std::string("a\0b", 3)), Works());
  ASSERT_THAT(Increment(4, std::string("a\0b", 3)), Works());
  EXPECT_EQ(Get(4, std::string("a\0b", 3)), "2");
  EXPECT_EQ(Get(4, "a"), std::nullopt);
}

TEST_F(NodeCalls, ManyGetsOfALargeValueAllEnd) {
  constexpr int kGets = 40;  // 20 MB, which is more than an envelope takes
  const std::string large(500'000, 'x');
  int64_t offset = 0;
  ASSERT_THAT(node(3).Append({.partition = kTable, .key = "large", .value = large}, offset), Works());

  std::atomic<int> ended = 0, right = 0;
  for (int i = 0; i < kGets; ++i) {
    node(3).Get(kTable, "large", kPatience / 2, [&](const Node::Status& status, Node::Value& value) {
      right += status.ok() && value == large ? 1 : 0;
      ++ended;
    });
  }
  ASSERT_TRUE(Soon([&] { return ended == kGets; }));
  EXPECT_EQ(right, kGets);
}

TEST_F(NodeCalls, AScanComesInPages) {
  for (const std::string key : {"a", "k1", "k2", "k3", "z"}) ASSERT_THAT(Increment(1, key), Works());
  Node::Page page;
  ASSERT_THAT(node(3).Scan(kTable, {.prefix = "k", .limit = 2}, page), Works());
  ASSERT_EQ(page.entries.size(), 2U);
  EXPECT_TRUE(page.has_more);

  ASSERT_THAT(node(3).Scan(kTable, {.prefix = "k", .start = page.entries.back().key + '\0', .limit = 1}, page),
              Works());
  ASSERT_EQ(page.entries.size(), 1U);
  EXPECT_EQ(page.entries[0].key, "k3");
  EXPECT_FALSE(page.has_more);
}

TEST_F(NodeCalls, MistakesGetClearErrors) {
  Node::Value value;
  int64_t offset = 0;
  Replicas::Fetched fetched;
  EXPECT_THAT(node(3).Get({"acounts"}, "a", value), FailsWith(Code::kNotFound, "no partition acounts-0"));
  EXPECT_THAT(node(3).Get(kLog, "a", value), FailsWith(Code::kRefused, "events is a log"));
  EXPECT_THAT(node(3).CreateTable(kLog.topic), FailsWith(Code::kRefused, "events is a log"));
  EXPECT_THAT(node(3).CreateLog("a/b"), FailsWith(Code::kInvalidArgument, "a/b"));
  EXPECT_THAT(node(3).Read({.partition = kLog, .offset = 9}, fetched), FailsWith(Code::kOutOfRange, "events-0"));
  for (const size_t bytes : {size_t{2} << 20, size_t{17} << 20}) {
    const std::string large(bytes, 'x');
    EXPECT_THAT(node(3).Append({.partition = kLog, .value = large}, offset), FailsWith(Code::kInvalidArgument, ""));
    const auto put = [&](Node::Transaction& tx) {
      tx.Put("a", large);
      return Node::Status();
    };
    EXPECT_THAT(node(3).Update(kTable, put), FailsWith(Code::kInvalidArgument, ""));
  }

  std::promise<Node::Status> inner;
  node(3).Get(kTable, "a", kPatience, [&](const auto&, auto&) { inner.set_value(node(3).Get(kTable, "a", value)); });
  EXPECT_THAT(inner.get_future().get(), FailsWith(Code::kRefused, "a callback"));
  ASSERT_THAT(Increment(3, "a"), Works());
}

TEST_F(NodeCalls, WithoutEnoughReplicasCallsEndAtTheirOwnTimeouts) {
  for (const int32_t id : {2, 3}) nodes_.erase(id);
  ASSERT_TRUE(Soon([&] { return !node(1).health().is_ready; }));

  std::promise<Node::Status> patient;
  node(1).Append({.partition = kLog, .value = "first", .timeout = 300ms}, {});
  node(1).Append({.partition = kLog, .value = "patient", .timeout = kPatience},
                 [&](const Node::Status& status, int64_t) { patient.set_value(status); });
  int64_t offset = 0;
  EXPECT_THAT(node(1).Append({.partition = kLog, .value = "hasty", .timeout = 100ms}, offset),
              FailsWith(Code::kTimeout, "unknown whether"));

  Start(3);
  EXPECT_THAT(patient.get_future().get(), Works());
  EXPECT_EQ(std::ranges::count(ReadAll(1), "patient"), 1);
}

TEST_F(NodeCalls, WaitingCallsAreLimitedAndEndWithClose) {
  for (const int32_t id : {2, 3}) nodes_.erase(id);
  const std::string value(500'000, 'x');
  std::atomic<int> refused = 0, ended = 0;
  constexpr int kCalls = 150;
  for (int i = 0; i < kCalls; ++i)
    node(1).Append({.partition = kLog, .value = value, .timeout = 1h}, [&](const Node::Status& status, int64_t) {
      EXPECT_FALSE(status.ok());
      if (status.message.contains("64 MiB")) ++refused;
      ++ended;
    });
  EXPECT_TRUE(Soon([&] { return refused > 0; }));

  EXPECT_THAT(node(1).Close(), Works());
  EXPECT_EQ(ended, kCalls);
  EXPECT_THAT(Increment(1, "a"), FailsWith(Code::kClosed, "closed"));
}

}  // namespace
}  // namespace slipstream
