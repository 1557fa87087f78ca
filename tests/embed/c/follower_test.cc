// A follower with and without log dirs. tests/system/situations/test_library.py has what happens when its source is in
// trouble.
#include <chrono>

#include "tests/embed/c/c_broker.h"
#include "tests/embed/c/client_port.h"

namespace slipstream::c_test {
namespace {

class CFollower : public ::testing::Test {
 protected:
  CFollower() { source_.Become(StateOf({1, {1}})); }
  ~CFollower() override { slipstream_follower_free(follower_); }

  slipstream_code Start(slipstream_follower_options options) {
    slipstream_follower_free(follower_);
    options.size = sizeof options;
    options.flags |= options.log_dirs == nullptr ? SLIPSTREAM_DELIVER : 0;
    options.bootstrap_servers = port_.address();
    options.partitions = "orders-0";
    return slipstream_follower_start(&options, &follower_, &error);
  }
  // Returns nullptr after the timeout.
  Owned<slipstream_event> Next(int32_t kind, int32_t timeout_ms = kPatienceMs) {
    for (;;) {
      slipstream_event* polled = nullptr;
      size_t count = 0;
      MUST(slipstream_follower_poll(follower_, &polled, 1, timeout_ms, &count, &error));
      if (count == 0 && timeout_ms == kPatienceMs) throw std::runtime_error("no event");
      if (Owned<slipstream_event> event(polled); count == 0 || event->kind == kind) return event;
    }
  }
  // Returns the values that are delivered up to this offset, and keeps the last position.
  std::string ValuesUpTo(int64_t end) {
    for (std::string values;;) {
      const auto event = Next(SLIPSTREAM_EVENT_DELIVERY);
      values += ValuesOf(*event);
      position_ = event->delivery->position;
      if (event->delivery->next_offset >= end) return values;
    }
  }
  slipstream_progress Progress() {
    slipstream_progress_list* listed = nullptr;
    MUST(slipstream_follower_progress(follower_, &listed, &error));
    const Owned<slipstream_progress_list> list(listed);
    return list->count == 1 ? *list->items[0] : slipstream_progress{.state = -1};
  }

  Directory directory_;
  Broker source_;
  ClientPort port_{source_.address};
  slipstream_follower* follower_ = nullptr;
  std::string position_;
};

TEST_F(CFollower, CopiesIntoALogDir) {
  source_.Append(BatchOf({"a", "b"}));
  MUST(Start({.log_dirs = directory_.path()}));
  MUST(slipstream_follower_wait_until_caught_up(follower_, -1, &error));
  EXPECT_EQ(Progress().log_end, 2);
  EXPECT_STREQ(Progress().trouble, "");
  slipstream_batches* read = nullptr;
  MUST(slipstream_follower_read(follower_, &kOrders, 0, 1, &read, &error));
  const Owned<slipstream_batches> batches(read);
  EXPECT_EQ(ValuesOf(*batches), "ab");
  EXPECT_ERROR(slipstream_follower_read(follower_, &kOrders, 3, 1, &read, &error), SLIPSTREAM_OUT_OF_RANGE, "");
  EXPECT_EQ(read, nullptr);
  MUST(slipstream_follower_stop(follower_, &error));
  while (Next(SLIPSTREAM_EVENT_NOTICE)->notice->about != SLIPSTREAM_ABOUT_END) continue;
}

TEST_F(CFollower, ReadsOnlyCommittedRecords) {
  source_.Append(BatchOf({"a", "b"}));
  source_.Append(InTransaction(BatchOf({"X"}), 1, 0), "aborted");
  source_.EndTransaction(1, 0);
  source_.Append(BatchOf({"c"}));
  source_.Append(InTransaction(BatchOf({"Y"}), 2, 0), "open");
  MUST(Start({.log_dirs = directory_.path()}));
  MUST(slipstream_follower_wait_until_caught_up(follower_, kPatienceMs, &error));

  slipstream_batches* read = nullptr;
  MUST(slipstream_follower_read(follower_, &kOrders, 0, 1 << 20, &read, &error));
  const Owned<slipstream_batches> batches(read);
  EXPECT_EQ(ValuesOf(*batches), "abc");
  EXPECT_EQ(batches->next_offset, 5);

  MUST(slipstream_follower_begin_read(follower_, 1, &kOrders, 1, 1 << 20, &error));
  EXPECT_EQ(ValuesOf(*Next(SLIPSTREAM_EVENT_DONE)->batches), "bc");
}

TEST_F(CFollower, RelativeLogDirStaysWhereItWasOpened) {
  const Directory other;
  const std::filesystem::path before = std::filesystem::current_path();
  source_.Append(BatchOf({"a"}));
  std::filesystem::current_path(directory_.path());
  EXPECT_EQ(Start({.log_dirs = "logs"}), SLIPSTREAM_OK);
  std::filesystem::current_path(other.path());
  EXPECT_EQ(slipstream_follower_wait_until_caught_up(follower_, kPatienceMs, &error), SLIPSTREAM_OK);
  EXPECT_EQ(slipstream_follower_close(follower_, &error), SLIPSTREAM_OK);
  std::filesystem::current_path(before);
  EXPECT_TRUE(std::filesystem::is_empty(other.path()));
}

TEST_F(CFollower, ResumesAfterItsPosition) {
  source_.Append(BatchOf({"a", "b", "c"}));
  MUST(Start({}));
  EXPECT_EQ(ValuesUpTo(3), "abc");
  source_.Append(BatchOf({"d"}));
  MUST(Start({.positions = (position_ + " later=word\nother-0 offset=1\n").c_str()}));
  EXPECT_EQ(ValuesUpTo(4), "d");
  MUST(Start({.positions = "orders-0 offset=1"}));
  EXPECT_EQ(ValuesUpTo(4), "bcd");
}

TEST_F(CFollower, DeliversOnlyCommittedRecordsByDefault) {
  source_.Append(BatchOf({"a"}));
  source_.Append(InTransaction(BatchOf({"X"}), 1, 0), "one");
  source_.Append(InTransaction(BatchOf({"b"}), 2, 0), "two");
  source_.Append(InTransaction(BatchOf({"Y"}), 1, 1), "one");
  source_.EndTransaction(1, 0);
  source_.Append(BatchOf({"c", "d"}));
  source_.EndTransaction(2, SLIPSTREAM_COMMIT);
  source_.Append(InTransaction(BatchOf({"Z"}), 3, 0), "open");
  MUST(Start({}));
  EXPECT_EQ(ValuesUpTo(8), "abcd");
  EXPECT_EQ(Progress().lag, 1);
  MUST(Start({.positions = "orders-0 offset=3"}));
  EXPECT_EQ(ValuesUpTo(8), "cd");
  MUST(Start({.flags = SLIPSTREAM_READ_UNCOMMITTED}));
  EXPECT_EQ(ValuesUpTo(9), "aXbYcdZ");
}

TEST_F(CFollower, IsNotCaughtUpBehindAnOpenTransaction) {
  source_.Append(BatchOf({"a"}));
  source_.Append(InTransaction(BatchOf({"b"}), 1, 0), "open");
  source_.Append(BatchOf({"c"}));
  MUST(Start({}));
  EXPECT_EQ(ValuesUpTo(1), "a");
  EXPECT_ERROR(slipstream_follower_wait_until_caught_up(follower_, 200, &error), SLIPSTREAM_TIMEOUT,
               "2 offsets wait behind a transaction");
  source_.EndTransaction(1, SLIPSTREAM_COMMIT);
  MUST(slipstream_follower_wait_until_caught_up(follower_, kPatienceMs, &error));
  EXPECT_EQ(ValuesUpTo(4), "bc");
}

// No call lasts as long as the audit, so its verdict must outlive the call that began it.
TEST_F(CFollower, CatchesUpForACallerThatPolls) {
  source_.Append(BatchOf({"a"}));
  MUST(Start({}));
  const auto give_up_at = std::chrono::steady_clock::now() + std::chrono::milliseconds(kPatienceMs);
  while (slipstream_follower_wait_until_caught_up(follower_, 0, &error) == SLIPSTREAM_TIMEOUT)
    ASSERT_LT(std::chrono::steady_clock::now(), give_up_at) << error.message;
  EXPECT_EQ(error.code, SLIPSTREAM_OK) << error.message;
}

TEST_F(CFollower, WaitsUntilEventsAreFreed) {
  const std::string value(100'000, 'v');
  for (int i = 0; i < 30; ++i) source_.Append(BatchOf({value}));
  MUST(Start({.buffer_bytes = 1}));
  auto held = Next(SLIPSTREAM_EVENT_DELIVERY);
  // A position without records holds no memory, and comes whenever the topic's settings become known.
  while (const auto later = Next(SLIPSTREAM_EVENT_DELIVERY, 300)) ASSERT_EQ(later->delivery->length, 0);
  EXPECT_EQ(Progress().state, SLIPSTREAM_THROTTLED);
  const int64_t delivered = held->delivery->next_offset;
  EXPECT_LT(delivered, 10);
  EXPECT_GE(held->delivery->memory_bytes, held->delivery->length);
  held = nullptr;
  EXPECT_EQ(std::ssize(ValuesUpTo(30)), (30 - delivered) * std::ssize(value));

  MUST(Start({.buffer_bytes = 1}));
  held = Next(SLIPSTREAM_EVENT_DELIVERY);
  slipstream_follower_free(std::exchange(follower_, nullptr));
  EXPECT_EQ(std::ssize(ValuesOf(*held)), delivered * std::ssize(value));
}

TEST_F(CFollower, GapStopsThePartition) {
  source_.Append(BatchOf({"a"}));
  source_.Append(BatchOf({"b"}));
  MUST(slipstream_replicas_delete_records(source_.handle, &kOrders, 1, &error));
  MUST(Start({.positions = "orders-0 offset=0"}));
  const auto event = Next(SLIPSTREAM_EVENT_NOTICE);
  EXPECT_EQ(event->notice->about, SLIPSTREAM_ABOUT_GAP) << event->message;
  EXPECT_EQ(event->notice->severity, SLIPSTREAM_ERROR);
  ASSERT_EQ(event->partition_count, 1U);
  EXPECT_EQ(event->notice->offsets[0].to, 1);
  EXPECT_STREQ(event->notice->trouble, "gap");
  EXPECT_STREQ(Progress().trouble, "gap");
  EXPECT_ERROR(slipstream_follower_wait_until_caught_up(follower_, -1, &error), SLIPSTREAM_OUT_OF_RANGE, "orders-0");
  EXPECT_ERROR(slipstream_follower_close(follower_, &error), SLIPSTREAM_OUT_OF_RANGE, "offsets 0 to 0");

  MUST(Start({.properties = "gap.policy=restart", .positions = "orders-0 offset=0"}));
  EXPECT_EQ(Next(SLIPSTREAM_EVENT_DELIVERY)->delivery->step, SLIPSTREAM_STEP_GAP);
  EXPECT_EQ(ValuesUpTo(2), "b");
}

TEST_F(CFollower, WrongOptionsAreNamed) {
  for (const auto& [positions, part] : {std::pair("offset=3", "must begin with a partition"),
                                        {"orders-0", "needs an offset"},
                                        {"orders-0 offset=-1", "needs an offset"},
                                        {"orders-0 offset=1 topic=x", "'topic=x' is damaged"},
                                        {"orders-0 offset=1 epoch=2:0 epoch=1:1", "'epoch=1:1' is damaged"},
                                        {"orders-0 offset=1\norders-0 offset=2", "two positions for this partition"}})
    EXPECT_ERROR(Start({.positions = positions}), SLIPSTREAM_INVALID_ARGUMENT, part);
  EXPECT_ERROR(Start({.positions = "orders-0 offset=1 cluster=other"}), SLIPSTREAM_REFUSED, "cluster other");
  EXPECT_ERROR(Start({.flags = SLIPSTREAM_DELIVER, .log_dirs = directory_.path()}), SLIPSTREAM_INVALID_ARGUMENT,
               "either");
  EXPECT_ERROR(Start({.log_dirs = directory_.path(), .positions = "orders-0 offset=1"}), SLIPSTREAM_INVALID_ARGUMENT,
               "positions");
  EXPECT_ERROR(Start({.properties = "replica.id=2"}), SLIPSTREAM_INVALID_ARGUMENT, "replica.id");
  MUST(Start({.properties = "log.segment.bytes=10MiB\nthrottle=1MB/s\nclient.id=me\ntopics.exclude=logs"}));
  EXPECT_THAT(Next(SLIPSTREAM_EVENT_NOTICE)->message, ::testing::EndsWith("without log dirs: segment.bytes"));
}

}  // namespace
}  // namespace slipstream::c_test
