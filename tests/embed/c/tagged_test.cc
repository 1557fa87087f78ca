// The calls of slipstream/c/tagged.h.
#include <algorithm>
#include <numeric>

#include "tests/embed/c/c_broker.h"
#include "tests/embed/c/client_port.h"

namespace slipstream::c_test {
namespace {

TEST(CTagged, ChangesTakeEffectInTheirOrder) {
  const Broker broker;
  slipstream_replicas* const handle = broker.handle;
  slipstream_state states[2] = {StateOf({1, {1}}), StateOf({1, {2}}, {"orders", 1})};
  MUST(slipstream_replicas_begin_set_broker(handle, 0, 2, "127.0.0.1:1", &error));
  MUST(slipstream_replicas_begin_set_own_epoch(handle, 1, 7, &error));
  MUST(slipstream_replicas_begin_set_broker_epoch(handle, 2, 2, 8, &error));
  MUST(slipstream_replicas_begin_configure(handle, 3, "orders", nullptr, &error));
  MUST(slipstream_replicas_begin_set_quotas(handle, 4, 0, -1, &error));
  MUST(slipstream_replicas_begin_become(handle, 5, states, 2, &error));
  MUST(slipstream_replicas_begin_stop(handle, 6, &kOrders, &error));
  MUST(slipstream_replicas_begin_delete(handle, 7, &kOrders, &error));
  MUST(slipstream_replicas_begin_remove(handle, 8, states, &error));
  MUST(slipstream_replicas_begin_become(handle, 9, states, 1, &error));
  states[0] = states[1] = {};
  const slipstream_code expected[] = {
      0, 0, 0, 0, SLIPSTREAM_INVALID_ARGUMENT, SLIPSTREAM_NOT_FOUND, 0, 0, 0, SLIPSTREAM_STALE};
  for (uint64_t tag = 0; tag < std::size(expected); ++tag) {
    const auto event = broker.Next(SLIPSTREAM_EVENT_DONE);
    EXPECT_EQ(std::pair(event->tag, event->code), std::pair(tag, expected[tag])) << event->message;
    if (tag != 5) continue;
    ASSERT_EQ(event->result_count, 2U);
    EXPECT_EQ(event->results[0].code, SLIPSTREAM_OK);
    EXPECT_STREQ(event->results[1].message, event->message);
  }
}

TEST(CTagged, EventsHaveWhatTheCallsFind) {
  const Broker broker;
  slipstream_replicas* const handle = broker.handle;
  broker.Become(StateOf({1, {1}}));
  broker.Append(InTransaction(BatchOf({"a", "b"}), 7, 0), "one");
  const auto done = [&](slipstream_code begun) {
    MUST(begun);
    return broker.Next(SLIPSTREAM_EVENT_DONE);
  };
  const slipstream_offset_request latest = {.size = sizeof latest,
                                            .flags = SLIPSTREAM_READ_UNCOMMITTED,
                                            .partition = kOrders,
                                            .timestamp = SLIPSTREAM_LATEST};
  EXPECT_EQ(done(slipstream_replicas_begin_list(handle, 0, &error))->replica_list->items[0]->log_end, 2);
  EXPECT_EQ(done(slipstream_replicas_begin_stored(handle, 0, &error))->stored_list->items[0]->log_end, 2);
  EXPECT_EQ(done(slipstream_replicas_begin_counters(handle, 0, &error))->counters->appends, 1U);
  EXPECT_EQ(done(slipstream_replicas_begin_list_offset(handle, 0, &latest, &error))->listed->offset, 2);
  EXPECT_EQ(done(slipstream_replicas_begin_find_epoch_end(handle, 0, &kOrders, 0, -1, &error))->listed->offset, 2);
  EXPECT_EQ(done(slipstream_replicas_begin_producers(handle, 0, &kOrders, &error))->producer_list->count, 1U);
  EXPECT_EQ(done(slipstream_replicas_begin_delete_records(handle, 0, &kOrders, -1, &error))->code, SLIPSTREAM_OK);
  EXPECT_EQ(done(slipstream_replicas_begin_find_offset(handle, 0, &kOrders, 0, &error))->listed->offset, 2);
  const slipstream_partition absent = {"absent", 0};
  const auto failed = done(slipstream_replicas_begin_find_offset(handle, 0, &absent, 0, &error));
  EXPECT_EQ(failed->code, SLIPSTREAM_NOT_FOUND);
  EXPECT_EQ(failed->listed, nullptr);
}

TEST(CTagged, AConfirmedDeletionReturnsTheLowWatermark) {
  const Broker broker;
  const slipstream_state state = StateOf({1, {1}});
  MUST(slipstream_replicas_begin_configure_topic(broker.handle, 0, "orders", state.topic_id, nullptr, &error));
  EXPECT_EQ(broker.Next(SLIPSTREAM_EVENT_DONE)->code, SLIPSTREAM_OK);
  broker.Become(state);
  broker.Append(BatchOf({"a", "b"}));

  EXPECT_ERROR(slipstream_replicas_begin_delete_records_confirmed(broker.handle, 1, &kOrders, 1, -1, &error),
               SLIPSTREAM_INVALID_ARGUMENT, "timeout_ms");
  MUST(slipstream_replicas_begin_delete_records_confirmed(broker.handle, 1, &kOrders, 1, 0, &error));
  const auto deleted = broker.Next(SLIPSTREAM_EVENT_DONE);
  ASSERT_EQ(deleted->code, SLIPSTREAM_OK) << deleted->message;
  EXPECT_EQ(deleted->listed->offset, 1);
}

TEST(CTagged, ClosingGivesEachCallOneEvent) {
  const Broker broker;
  std::vector<uint64_t> tags(200), ended;
  std::iota(tags.begin(), tags.end(), 0);
  for (const uint64_t tag : tags)
    MUST((tag % 2 == 0 ? slipstream_replicas_begin_list : slipstream_replicas_begin_counters)(broker.handle, tag,
                                                                                              &error));
  MUST(slipstream_replicas_close(broker.handle, &error));
  slipstream_event* event = nullptr;
  for (size_t count = 0; slipstream_replicas_poll(broker.handle, &event, 1, 0, &count, nullptr) == SLIPSTREAM_OK;) {
    if (event->kind == SLIPSTREAM_EVENT_DONE) ended.push_back(event->tag);
    slipstream_free(event);
  }
  std::ranges::sort(ended);
  EXPECT_EQ(ended, tags);
}

TEST(CTagged, AFollowerWaitsAndReadsWithoutItsCaller) {
  const Broker source;
  source.Become(StateOf({1, {1}}));
  source.Append(BatchOf({"a", "b"}));
  const ClientPort port(source.address);
  const Directory copy;
  const slipstream_follower_options options = {
      .size = sizeof options, .bootstrap_servers = port.address(), .partitions = "orders-0", .log_dirs = copy.path()};
  slipstream_follower* follower = nullptr;
  MUST(slipstream_follower_start(&options, &follower, &error));
  const auto done = [&](slipstream_code begun) {
    MUST(begun);
    for (;;) {
      slipstream_event* polled = nullptr;
      size_t count = 0;
      MUST(slipstream_follower_poll(follower, &polled, 1, -1, &count, &error));
      if (Owned<slipstream_event> event(polled); event->kind == SLIPSTREAM_EVENT_DONE) return event;
    }
  };
  EXPECT_EQ(done(slipstream_follower_begin_wait_until_caught_up(follower, 1, kPatienceMs, &error))->code,
            SLIPSTREAM_OK);
  EXPECT_EQ(done(slipstream_follower_begin_progress(follower, 2, &error))->progress_list->items[0]->log_end, 2);
  const auto read = done(slipstream_follower_begin_read(follower, 3, &kOrders, 0, 1, &error));
  slipstream_follower_free(follower);
  EXPECT_EQ(ValuesOf(*read->batches), "ab");
}

}  // namespace
}  // namespace slipstream::c_test
