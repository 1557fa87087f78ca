// Tables on the C interface, on both backends. cluster_test.cc has what they mean for elections.
#include <cstring>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "tests/embed/c/c_broker.h"

namespace slipstream::c_test {
namespace {

using OptionalText = std::optional<std::string>;

std::string TextOf(const slipstream_bytes& bytes) { return {static_cast<const char*>(bytes.data), bytes.length}; }

// Frees the value.
OptionalText TakeValue(slipstream_bytes* found) {
  const Owned<slipstream_bytes> value(found);
  return value == nullptr ? OptionalText() : TextOf(*value);
}

// Returns a text such as "a=1;b=2;". Frees the list.
std::string TakeEntries(slipstream_entry_list* found) {
  std::string text;
  for (const Owned<slipstream_entry_list> list(found); const auto* entry : std::span(list->items, list->count))
    text += TextOf(entry->key) + "=" + TextOf(entry->value) + ";";
  return text;
}

// A broker with a table of orders-0.
struct TableBroker {
  explicit TableBroker(int32_t id) : broker(std::in_place, id, 0, "cleanup.policy=compact") {}
  ~TableBroker() { slipstream_table_free(table); }

  slipstream_code Open(uint32_t flags) {
    const slipstream_table_options options = {
        .size = sizeof options, .flags = flags, .partition = kOrders, .directory = directory.path()};
    return slipstream_table_open(broker->handle, &options, &table, &error);
  }

  // Returns the offset of the record. `value`: nullptr deletes the key.
  int64_t Put(std::string_view key, const char* value) const {
    const slipstream_record record = {
        .size = sizeof record, .key = {key.data(), key.size()}, .value = {value, value ? std::strlen(value) : 0}};
    slipstream_batches* made = nullptr;
    MUST(slipstream_batch_make(&record, 1, &made, &error));
    const Owned<slipstream_batches> batch(made);

    const auto event = broker->Append({batch->bytes, batch->bytes + batch->length});
    EXPECT_EQ(event->code, SLIPSTREAM_OK) << event->message;
    return event->appended->offset;
  }

  OptionalText Get(std::string_view key) const {
    slipstream_bytes* value = nullptr;
    MUST(slipstream_table_get(table, key.data(), key.size(), kPatienceMs, &value, &error));
    return TakeValue(value);
  }

  Directory directory;
  std::optional<Broker> broker;
  slipstream_table* table = nullptr;
};

// The parameter has the flags of the tables. Broker 1 leads, and broker 2 follows.
class CTable : public ::testing::TestWithParam<uint32_t> {
 protected:
  static constexpr int32_t kLeaderEpoch = 3;

  void SetUp() override {
    slipstream_state state = StateOf({2, {1, 2}});
    state.leader_epoch = kLeaderEpoch;
    MUST(slipstream_replicas_set_broker(follower_.broker->handle, 1, leader_.broker->address, &error));
    for (TableBroker* const each : {&leader_, &follower_}) {
      each->broker->Become(state);
      const slipstream_code opened = each->Open(GetParam());
      if (opened == SLIPSTREAM_REFUSED && GetParam() == SLIPSTREAM_ON_ROCKSDB) GTEST_SKIP() << error.message;
      MUST(opened);
    }
  }

  // Begins two waits on the leader that cannot succeed.
  void BeginEndlessWaits() {
    follower_.broker.reset();
    MUST(slipstream_table_begin_wait_for(leader_.table, 1, 1000, kPatienceMs, &error));
    MUST(slipstream_table_begin_barrier(leader_.table, 2, kPatienceMs, &error));
  }
  void ExpectWaitsAreClosed() const {
    const auto first = NextDone(), second = NextDone();
    EXPECT_THAT((std::vector{first->tag, second->tag}), ::testing::UnorderedElementsAre(1, 2));
    EXPECT_EQ(first->code, SLIPSTREAM_CLOSED) << first->message;
    EXPECT_EQ(second->code, SLIPSTREAM_CLOSED) << second->message;
  }
  Owned<slipstream_event> NextDone() const { return leader_.broker->Next(SLIPSTREAM_EVENT_DONE); }

  TableBroker leader_{1}, follower_{2};
};

TEST_P(CTable, GetSeesEachAcknowledgedAppend) {
  for (int i = 0; i < 30; ++i) {
    leader_.Put("key", std::to_string(i).c_str());
    ASSERT_EQ(leader_.Get("key"), std::to_string(i));
  }

  slipstream_table_progress progress = {.size = sizeof progress};
  MUST(slipstream_table_describe(leader_.table, &progress, &error));
  EXPECT_EQ(progress.code, SLIPSTREAM_OK);
  EXPECT_EQ(progress.next_offset, 30);
  EXPECT_EQ(progress.records, 30U);
}

TEST_P(CTable, MissingValueDiffersFromAnEmptyOne) {
  leader_.Put("empty", "");
  leader_.Put("deleted", "1");
  leader_.Put("deleted", nullptr);
  EXPECT_EQ(leader_.Get("empty"), "");
  EXPECT_EQ(leader_.Get("deleted"), std::nullopt);
  EXPECT_EQ(leader_.Get("absent"), std::nullopt);
}

TEST_P(CTable, ScansReturnPagesInByteOrder) {
  for (const char* key : {"b3", "c", "b1", "a", "b2"}) leader_.Put(key, "v");
  const auto scan = [&](slipstream_key_range range) {
    range.size = sizeof range;
    slipstream_entry_list* entries = nullptr;
    MUST(slipstream_table_scan(leader_.table, &range, kPatienceMs, &entries, &error));
    return TakeEntries(entries);
  };
  EXPECT_EQ(scan({}), "a=v;b1=v;b2=v;b3=v;c=v;");
  EXPECT_EQ(scan({.limit = 2, .prefix = {"b", 1}}), "b1=v;b2=v;");
  EXPECT_EQ(scan({.limit = 2, .prefix = {"b", 1}, .start = {"b2\0", 3}}), "b3=v;");
  EXPECT_EQ(scan({.prefix = {"d", 1}}), "");
}

TEST_P(CTable, FollowerServesOnlyPeeks) {
  const slipstream_key_range all = {.size = sizeof all};
  slipstream_bytes* value = nullptr;
  slipstream_entry_list* entries = nullptr;
  MUST(slipstream_table_wait_for(follower_.table, leader_.Put("key", "1"), kPatienceMs, &error));
  MUST(slipstream_table_peek(follower_.table, "key", 3, &value, &error));
  EXPECT_EQ(TakeValue(value), "1");
  MUST(slipstream_table_peek_scan(follower_.table, &all, &entries, &error));
  EXPECT_EQ(TakeEntries(entries), "key=1;");

  EXPECT_ERROR(slipstream_table_get(follower_.table, "key", 3, kPatienceMs, &value, &error), SLIPSTREAM_NOT_LEADER, "");
  EXPECT_EQ(value, nullptr);
  EXPECT_ERROR(slipstream_table_scan(follower_.table, &all, kPatienceMs, &entries, &error), SLIPSTREAM_NOT_LEADER, "");
  EXPECT_EQ(entries, nullptr);
}

TEST_P(CTable, WaitsEndAsEvents) {
  MUST(slipstream_table_begin_wait_for(follower_.table, 7, 0, kPatienceMs, &error));
  leader_.Put("key", "1");
  const auto applied = follower_.broker->Next(SLIPSTREAM_EVENT_DONE);
  EXPECT_EQ(std::pair(applied->tag, applied->code), std::pair(uint64_t{7}, slipstream_code{SLIPSTREAM_OK}));

  MUST(slipstream_table_begin_barrier(leader_.table, 8, kPatienceMs, &error));
  const auto proven = NextDone();
  ASSERT_EQ(proven->code, SLIPSTREAM_OK) << proven->message;
  EXPECT_EQ(proven->tag, 8U);
  EXPECT_EQ(proven->listed->leader_epoch, kLeaderEpoch);

  MUST(slipstream_table_begin_wait_for(leader_.table, 9, 1000, 1, &error));
  EXPECT_EQ(NextDone()->code, SLIPSTREAM_TIMEOUT);
}

TEST_P(CTable, BarrierNeedsTheFollower) {
  int32_t epoch = -1;
  MUST(slipstream_table_barrier(leader_.table, kPatienceMs, &epoch, &error));
  EXPECT_EQ(epoch, kLeaderEpoch);

  follower_.broker.reset();
  EXPECT_ERROR(slipstream_table_barrier(leader_.table, 50, &epoch, &error), SLIPSTREAM_TIMEOUT, "");
  EXPECT_EQ(epoch, -1);
}

TEST_P(CTable, ContinuesFromItsDirectory) {
  leader_.Put("key", "1");
  EXPECT_EQ(leader_.Get("key"), "1");
  slipstream_table_free(leader_.table);
  MUST(leader_.Open(GetParam()));
  EXPECT_EQ(leader_.Get("key"), "1");

  slipstream_table_progress progress = {.size = sizeof progress};
  MUST(slipstream_table_describe(leader_.table, &progress, &error));
  EXPECT_EQ(progress.records, 0U);
}

TEST_P(CTable, FreeingTheTableEndsItsWaits) {
  BeginEndlessWaits();
  slipstream_table_free(std::exchange(leader_.table, nullptr));
  ExpectWaitsAreClosed();
}

TEST_P(CTable, ClosingTheReplicasEndsItsWaits) {
  BeginEndlessWaits();
  MUST(slipstream_replicas_close(leader_.broker->handle, &error));
  ExpectWaitsAreClosed();
}

// The leak sanitizer is the judge of the events.
TEST_P(CTable, OutlivesItsReplicasWithWaitsPending) {
  BeginEndlessWaits();
  const std::jthread blocked([&] {
    EXPECT_ERROR(slipstream_table_wait_for(leader_.table, 1000, kPatienceMs, &error), SLIPSTREAM_CLOSED, "");
  });
  EXPECT_EQ(slipstream_table_wait_for(leader_.table, 1000, 50, &error), SLIPSTREAM_TIMEOUT);  // the thread begins
  leader_.broker.reset();
  EXPECT_ERROR(slipstream_table_begin_barrier(leader_.table, 3, 0, &error), SLIPSTREAM_CLOSED, "closed");
}

INSTANTIATE_TEST_SUITE_P(Backends, CTable, ::testing::Values(0, SLIPSTREAM_ON_ROCKSDB),
                         [](const auto& flags) { return flags.param == 0 ? "Heap" : "RocksDb"; });

}  // namespace
}  // namespace slipstream::c_test
