// A cluster and its members on the C interface, all in one event loop. The cluster's clock stands still.
#include <map>
#include <numeric>
#include <span>

#include "tests/embed/c/c_broker.h"

namespace slipstream::c_test {
namespace {

class CCluster : public ::testing::Test {
 protected:
  struct Member {
    ~Member() { slipstream_replicas_free(handle); }
    Directory directory;
    slipstream_replicas* handle = nullptr;
    int32_t leader = -1;  // in its last change
  };

  CCluster() {
    MUST(Load("c-tests"));
    for (const int32_t id : {1, 2}) {
      const slipstream_replicas_options replicas = {.size = sizeof replicas,
                                                    .broker_id = id,
                                                    .cluster_id = "c-tests",
                                                    .log_dirs = members_[id].directory.path(),
                                                    .listen = "127.0.0.1:0"};
      const slipstream_member_options options = {sizeof options, 20, "clients", id == 1 ? "east" : "west"};
      MUST(slipstream_member_open(&replicas, &options, &members_[id].handle, &error));
      RunUntil([&] { return PhaseOf(id) == SLIPSTREAM_PHASE_ACTIVE; });
    }

    const slipstream_setting setting = {"retention.ms", "3600000"};
    const slipstream_ids replicas = {2, {1, 2}};
    const slipstream_new_topic topic = {sizeof topic, 0, "orders", 0, 0, &setting, 1, &replicas, 1};
    MUST(slipstream_cluster_create_topic(cluster_, &topic, &error));
    RunUntil([&] { return members_[1].leader == 1 && members_[2].leader == 1; });
  }
  ~CCluster() override { slipstream_cluster_free(cluster_); }

  slipstream_code Load(const char* cluster_id) {
    slipstream_cluster_free(cluster_);
    std::vector<slipstream_bytes> pieces;
    for (const auto& [number, bytes] : store_) pieces.push_back({bytes.data(), bytes.size()});
    const slipstream_cluster_options options = {
        .size = sizeof options, .cluster_id = cluster_id, .piece_bytes_max = 128};
    return slipstream_cluster_load(&options, pieces.data(), pieces.size(), &cluster_, &error);
  }

  void TakeEvents(int32_t id, Member& member) {
    for (;;) {
      slipstream_event* polled = nullptr;
      size_t count = 0;
      MUST(slipstream_replicas_poll(member.handle, &polled, 1, 0, &count, &error));
      if (count == 0) return;

      Owned<slipstream_event> event(polled);
      if (event->kind == SLIPSTREAM_EVENT_REPORT) {
        MUST(slipstream_cluster_on_report(cluster_, static_cast<uint64_t>(id) + 100, event->report,
                                          event->report_length, &error));
      }
      if (event->state_count > 0) member.leader = event->states[0]->leader;
      if (event->tag != 0) result_ = std::move(event);
    }
  }

  void StoreAndReply() {
    slipstream_piece_list* pieces = nullptr;
    MUST(slipstream_cluster_take_change(cluster_, 0, &pieces, &error));
    for (const Owned<slipstream_piece_list> list(pieces); const auto* piece : std::span(list->items, list->count)) {
      EXPECT_EQ(piece->number - 1, store_.empty() ? 0 : store_.rbegin()->first);
      store_[piece->number].assign(static_cast<const char*>(piece->bytes.data), piece->bytes.length);
      store_.erase(store_.begin(), store_.lower_bound(piece->keep_from));
    }

    slipstream_reply_list* replies = nullptr;
    MUST(slipstream_cluster_on_stored(cluster_, 0, &replies, &error));
    for (const Owned<slipstream_reply_list> list(replies); const auto* reply : std::span(list->items, list->count)) {
      EXPECT_EQ(reply->peer, static_cast<uint64_t>(reply->broker_id) + 100);
      MUST(slipstream_member_apply(members_.at(reply->broker_id).handle, reply->bytes.data, reply->bytes.length,
                                   &error));
    }
  }

  template <class Condition>
  void RunUntil(const Condition& condition) {
    WaitUntil([&] {
      for (auto& [id, member] : members_) TakeEvents(id, member);
      StoreAndReply();
      return condition();
    });
  }
  Owned<slipstream_event> Result() {
    RunUntil([&] { return result_ != nullptr; });
    return std::move(result_);
  }
  Owned<slipstream_event> ReadFrom(int32_t id) {
    const slipstream_read_request read = {.size = sizeof read, .tag = 1, .partition = kOrders};
    MUST(slipstream_replicas_read(members_[id].handle, &read, &error));
    return Result();
  }
  int32_t PhaseOf(int32_t id) {
    int32_t phase = -1;
    MUST(slipstream_member_phase(members_[id].handle, &phase, &error));
    return phase;
  }
  Owned<slipstream_topic> Orders() {
    const slipstream_view* view = nullptr;
    slipstream_topic* topic = nullptr;
    MUST(slipstream_cluster_view(cluster_, &view, &error));
    MUST(slipstream_view_describe_topic(view, "orders", &topic, &error));
    return Owned<slipstream_topic>(topic);
  }

  std::map<int64_t, std::string> store_;
  slipstream_cluster* cluster_ = nullptr;
  std::map<int32_t, Member> members_;
  Owned<slipstream_event> result_;
};

TEST_F(CCluster, RecordsOutliveTheirLeaderAndTheController) {
  const slipstream_setting one_copy = {"min.insync.replicas", "1"};  // the survivor commits alone
  MUST(slipstream_cluster_alter_topic(cluster_, "orders", &one_copy, 1, &error));

  const Bytes batch = BatchOf({"a", "b"});
  const slipstream_append_request append = {.size = sizeof append, .tag = 1, .partition = kOrders};
  MUST(slipstream_replicas_append(members_[1].handle, &append, batch.data(), batch.size(), nullptr, &error));
  ASSERT_EQ(Result()->code, SLIPSTREAM_OK);
  EXPECT_EQ(ReadFrom(2)->fetched->knows_end, 0);

  EXPECT_EQ(Load("another"), SLIPSTREAM_REFUSED);
  MUST(Load("c-tests"));
  EXPECT_EQ(slipstream_member_leave(members_[1].handle, 0, &error), SLIPSTREAM_TIMEOUT);
  RunUntil([&] { return PhaseOf(1) == SLIPSTREAM_PHASE_LEFT && members_[2].leader == 2; });

  WaitUntil([&] { return ReadFrom(2)->fetched->knows_end == 1; });
  const Owned<slipstream_event> read = ReadFrom(2);
  EXPECT_EQ(ValuesOf(*read), "ab");
}

TEST_F(CCluster, ClusterAndMemberDescribeTheSame) {
  const slipstream_view* views[2] = {};
  MUST(slipstream_cluster_view(cluster_, &views[0], &error));
  MUST(slipstream_member_view(members_[1].handle, &views[1], &error));
  for (const slipstream_view* view : views) {
    slipstream_broker_list* brokers = nullptr;
    MUST(slipstream_view_brokers(view, &brokers, &error));
    ASSERT_EQ(brokers->count, 2U);
    EXPECT_STREQ(brokers->items[1]->rack, "west");
    EXPECT_STREQ(brokers->items[1]->client_address, "clients");
    EXPECT_EQ(brokers->items[1]->is_alive, 1);
    slipstream_free(brokers);

    slipstream_topic* topic = nullptr;
    EXPECT_EQ(slipstream_view_describe_topic(view, "absent", &topic, &error), SLIPSTREAM_NOT_FOUND);
    MUST(slipstream_view_describe_topic(view, "orders", &topic, &error));
    ASSERT_EQ(topic->setting_count, 1U);
    EXPECT_STREQ(topic->settings[0].value, "3600000");
    EXPECT_GT(topic->effective_setting_count, 1U);
    ASSERT_EQ(topic->partition_count, 1U);
    EXPECT_EQ(topic->partitions[0]->state->isr.count, 2U);
    slipstream_free(topic);
  }
}

TEST_F(CCluster, AlterTopicChangesOnlyWhatItNames) {
  const auto settings_after = [&](slipstream_setting change) {
    MUST(slipstream_cluster_alter_topic(cluster_, "orders", &change, 1, &error));
    StoreAndReply();
    std::string text;
    for (const auto topic = Orders(); const auto& [name, value] : std::span(topic->settings, topic->setting_count))
      text += std::string(name) + "=" + value + ";";
    return text;
  };
  EXPECT_EQ(settings_after({"segment.ms", "60000"}), "retention.ms=3600000;segment.ms=60000;");
  EXPECT_EQ(settings_after({"retention.ms", nullptr}), "segment.ms=60000;");
}

TEST_F(CCluster, ReplicaIsUnfitWhileItsTableIsRefused) {
  const slipstream_table_options options = {.size = sizeof options, .partition = kOrders};  // which deletes by age
  slipstream_table* table = nullptr;
  MUST(slipstream_table_open(members_[2].handle, &options, &table, &error));
  RunUntil([&] { return Orders()->partitions[0]->unfit.count == 1; });
  EXPECT_EQ(Orders()->partitions[0]->unfit.ids[0], 2);
  EXPECT_ERROR(slipstream_table_wait_for(table, 0, kPatienceMs, &error), SLIPSTREAM_REFUSED, "orders");

  const slipstream_setting compacted = {"cleanup.policy", "compact"};
  MUST(slipstream_cluster_alter_topic(cluster_, "orders", &compacted, 1, &error));
  RunUntil([&] { return Orders()->partitions[0]->unfit.count == 0; });
  slipstream_table_free(table);
}

TEST_F(CCluster, WrongValuesAreRefused) {
  constexpr slipstream_code kInvalid = SLIPSTREAM_INVALID_ARGUMENT;
  const slipstream_new_topic topic = {.size = sizeof topic, .name = "wide", .replication_factor = 65'537};
  slipstream_ids others = {.count = SLIPSTREAM_REPLICAS_MAX};
  std::iota(std::begin(others.ids), std::end(others.ids), 2);
  slipstream_piece_list* pieces = nullptr;

  EXPECT_ERROR(slipstream_cluster_create_topic(cluster_, &topic, &error), kInvalid, "replication_factor");
  EXPECT_ERROR(slipstream_cluster_reassign(cluster_, &kOrders, &others, -1, &error), kInvalid, "33 replicas");
  EXPECT_ERROR(slipstream_cluster_elect(cluster_, &kOrders, 2, &error), kInvalid, "election");
  EXPECT_ERROR(slipstream_cluster_take_change(cluster_, INT64_MAX, &pieces, &error), kInvalid, "now_ms");
  EXPECT_EQ(slipstream_cluster_on_report(cluster_, 1, "noise", 5, &error), kInvalid);
  EXPECT_EQ(slipstream_member_apply(members_[1].handle, nullptr, 0, &error), kInvalid);
  EXPECT_ERROR(slipstream_member_report_now(Broker().handle, &error), kInvalid, "slipstream_member_open");
}

}  // namespace
}  // namespace slipstream::c_test
