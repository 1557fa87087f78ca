// The way from a copy of another cluster to replicas of one's own.
#include <future>

#include "tests/embed/c/c_broker.h"
#include "tests/embed/c/client_port.h"

namespace slipstream::c_test {
namespace {

class CAdoption : public ::testing::Test {
 protected:
  CAdoption() { source_.Become(StateOf({1, {1}})); }
  ~CAdoption() override { slipstream_follower_free(follower_); }

  void Copy(bool delivers = false) {
    slipstream_follower_free(follower_);
    slipstream_follower_options options = {
        .size = sizeof options, .bootstrap_servers = port_.address(), .topics = "orders"};
    if (delivers) options.flags = SLIPSTREAM_DELIVER;
    if (!delivers) options.log_dirs = copy_.path();
    MUST(slipstream_follower_start(&options, &follower_, &error));
    MUST(slipstream_follower_wait_until_caught_up(follower_, kPatienceMs, &error));
  }
  Owned<slipstream_source> Describe() {
    slipstream_source* described = nullptr;
    MUST(slipstream_follower_describe_source(follower_, &described, &error));
    return Owned<slipstream_source>(described);
  }
  static slipstream_replicas_options OptionsOf(int32_t id, const char* log_dirs) {
    return {.size = sizeof(slipstream_replicas_options),
            .flags = SLIPSTREAM_WITH_TRANSACTIONS,
            .broker_id = id,
            .cluster_id = "new",
            .log_dirs = log_dirs,
            .listen = "127.0.0.1:0"};
  }
  static slipstream_code Adopt(int32_t id, const std::string& log_dirs, const char* source = "c-tests") {
    const slipstream_replicas_options options = OptionsOf(id, log_dirs.c_str());
    return slipstream_replicas_adopt_copy(&options, source, &error);
  }
  static Bytes OfProducer(int64_t id, int32_t sequence, const std::string& value,
                          uint32_t flags = SLIPSTREAM_TRANSACTIONAL) {
    const slipstream_batch_producer producer = {
        .size = sizeof producer, .flags = flags, .producer_id = id, .first_sequence = sequence};
    return BatchOf({value}, &producer);
  }
  static std::string CommittedFrom(const Broker& broker, int64_t offset) {
    return ValuesOf(*broker.Read({.offset = offset}));
  }

  Directory copy_;
  Broker source_;
  ClientPort port_{source_.address};
  slipstream_follower* follower_ = nullptr;
};

TEST_F(CAdoption, ReplicasKeepOffsetsTransactionsSettingsAndGroups) {
  source_.Append(BatchOf({"-"}));
  source_.Append(BatchOf({"a"}));
  source_.Append(OfProducer(1, 0, "X"), "aborted");
  source_.Append(OfProducer(2, 0, "b"), "committed");
  source_.EndTransaction(1, 0);
  source_.EndTransaction(2, SLIPSTREAM_COMMIT);
  source_.Append(OfProducer(3, 0, "Y"), "open");  // at offset 6
  source_.Append(OfProducer(4, 0, "c", 0));
  MUST(slipstream_replicas_delete_records(source_.handle, &kOrders, 1, &error));
  port_.committed_offset = 2;

  Copy();
  const Owned<slipstream_source> source = Describe();
  MUST(slipstream_follower_close(follower_, &error));
  ASSERT_EQ(source->topic_count, 1U);
  ASSERT_EQ(source->offset_count, 1U);
  const slipstream_source_topic& topic = *source->topics[0];
  const slipstream_group_offset& committed = *source->offsets[0];
  EXPECT_EQ(topic.partitions, 1);
  EXPECT_STREQ(topic.properties,
               "flush.ms=1\nmax.message.bytes=500\nmin.insync.replicas=1\nretention.bytes=-1\nretention.ms=604800000\n"
               "segment.bytes=9000000\nsegment.ms=3600000\n");
  EXPECT_STREQ(committed.group, "billing");
  EXPECT_STREQ(committed.metadata, "note");

  MUST(Adopt(5, copy_.path(), source->cluster_id));
  const Broker first(OptionsOf(5, copy_.path())), second(OptionsOf(6, nullptr));
  MUST(slipstream_replicas_set_broker(second.handle, 5, first.address, &error));
  slipstream_stored_list* listed = nullptr;
  MUST(slipstream_replicas_stored(first.handle, &listed, &error));
  const Owned<slipstream_stored_list> stored(listed);
  ASSERT_EQ(stored->count, 1U);
  slipstream_state state = {.size = sizeof state, .topic_id = {9}, .replicas = {2, {6, 5}}};
  MUST(slipstream_controller_create_from_copy(&state, stored->items[0], nullptr, &error));
  for (const Broker* broker : {&first, &second}) {
    MUST(slipstream_replicas_configure(broker->handle, topic.name, topic.properties, &error));
    broker->Become(state);
  }

  const int32_t alive[] = {5, 6};
  const auto change = first.Next(SLIPSTREAM_EVENT_ISR_CHANGE);
  MUST(slipstream_controller_accept_isr(&state, change->isr_change, alive, nullptr, 2, nullptr, &error));
  first.Become(state);
  EXPECT_EQ(CommittedFrom(first, 1), "ab");  // up to the open transaction
  EXPECT_EQ(first.EndTransaction(3, 0)->code, SLIPSTREAM_OK);
  EXPECT_EQ(first.Append(BatchOf({"d"}))->appended->offset, 9);

  MUST(slipstream_replicas_close(first.handle, &error));
  MUST(slipstream_controller_broker_died(&state, 5, alive + 1, 1, nullptr, &error));
  second.Become(state);
  WaitUntil([&] { return CommittedFrom(second, 1) == "abcd"; });
  EXPECT_EQ(CommittedFrom(second, committed.offset), "bcd");
  EXPECT_EQ(second.Append(OfProducer(4, 0, "c", 0))->appended->offset, 7);      // a retry, which is no duplicate
  EXPECT_EQ(second.Append(BatchOf({std::string(600, 'v')}))->kafka_error, 10);  // MESSAGE_TOO_LARGE
}

// The port names no topic id, as Kafka before 2.8.
TEST_F(CAdoption, CopyWithoutATopicIdTakesThatOfItsFirstState) {
  Copy();
  MUST(slipstream_follower_close(follower_, &error));
  MUST(Adopt(5, copy_.path()));
  for (const int expected : {0, 9}) {
    const Broker broker(OptionsOf(5, copy_.path()));
    slipstream_stored_list* listed = nullptr;
    MUST(slipstream_replicas_stored(broker.handle, &listed, &error));
    const Owned<slipstream_stored_list> stored(listed);
    ASSERT_EQ(stored->count, 1U) << "an empty log counts too";
    EXPECT_EQ(stored->items[0]->topic_id[0], expected);
    slipstream_state state = {.size = sizeof state, .topic_id = {9}, .replicas = {1, {5}}};
    MUST(slipstream_controller_create_from_copy(&state, stored->items[0], nullptr, &error));
    broker.Become(state);
  }
}

TEST_F(CAdoption, RepeatedRemovalOfARehearsalKeepsTheNextCopy) {
  source_.Append(BatchOf({"a"}));
  Copy();
  MUST(slipstream_follower_close(follower_, &error));
  const Directory rehearsal;
  slipstream_state last = StateOf({1, {5}});
  last.leader = 5;
  last.leader_epoch = 1;
  {
    const Broker broker(OptionsOf(5, rehearsal.path()));
    broker.Become(last);
    MUST(slipstream_replicas_remove(broker.handle, &last, &error));
  }
  const std::string both = std::string(rehearsal.path()) + "," + copy_.path();
  MUST(Adopt(5, both));
  const Broker broker(OptionsOf(5, both.c_str()));
  EXPECT_EQ(slipstream_replicas_remove(broker.handle, &last, &error), SLIPSTREAM_STALE);
  ++last.leader_epoch;
  broker.Become(last);
  EXPECT_EQ(CommittedFrom(broker, 0), "a");
}

TEST_F(CAdoption, OffsetOfAGroupStaysWithinTheCopy) {
  source_.Append(BatchOf({"a", "b"}));
  port_.committed_offset = 7;
  for (const bool delivers : {false, true}) {
    Copy(delivers);
    const Owned<slipstream_source> source = Describe();
    EXPECT_STREQ(source->cluster_id, "c-tests");
    ASSERT_EQ(source->offset_count, 1U);
    EXPECT_EQ(source->offsets[0]->offset, 2);
  }
}

TEST_F(CAdoption, DescriptionIsWholeOrAnError) {
  Copy();
  slipstream_source* source = nullptr;
  port_.settings_error = 29;
  EXPECT_ERROR(slipstream_follower_describe_source(follower_, &source, &error), SLIPSTREAM_FAILED, "DESCRIBE_CONFIGS");
  port_.holds_settings_back = true;
  const size_t before = port_.settings_requests;
  auto waiting =
      std::async(std::launch::async, [&] { return slipstream_follower_describe_source(follower_, &source, nullptr); });
  WaitUntil([&] { return port_.settings_requests > before; });
  MUST(slipstream_follower_close(follower_, &error));
  EXPECT_EQ(waiting.get(), SLIPSTREAM_CLOSED);
  EXPECT_EQ(source, nullptr);
}

TEST_F(CAdoption, OnlyACopyThatNobodyUsesIsAdopted) {
  const std::string copy = copy_.path();
  EXPECT_ERROR(Adopt(5, copy), SLIPSTREAM_NOT_FOUND, "check the paths");
  Copy();
  EXPECT_ERROR(Adopt(5, copy), SLIPSTREAM_REFUSED, copy);
  MUST(slipstream_follower_close(follower_, &error));
  EXPECT_ERROR(Adopt(5, copy, "elsewhere"), SLIPSTREAM_REFUSED, "of cluster c-tests");
  const Directory foreign;
  { const Broker other(OptionsOf(6, foreign.path())); }
  EXPECT_ERROR(Adopt(4, copy + "," + foreign.path()), SLIPSTREAM_REFUSED, "node 6");
  MUST(Adopt(5, copy));  // so the refusals have changed nothing
  MUST(Adopt(5, copy + "," + foreign.path() + "/new"));
  EXPECT_ERROR(Adopt(6, copy), SLIPSTREAM_REFUSED, "node 5");
}

}  // namespace
}  // namespace slipstream::c_test
