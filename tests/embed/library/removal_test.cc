// Replicas that leave a broker, and the states, removals and requests that come after that.
#include <fstream>
#include <future>
#include <vector>

#include "tests/embed/library/embedded_brokers.h"

namespace slipstream {
namespace {

class EmbeddedRemovalTest : public EmbeddedBrokers {
 protected:
  // Broker 1 leads alone and has the record "a". Broker 2 is a replica, but never runs.
  void LeadAlone(int32_t index = 0) {
    state_ = {{"orders", index}, {1}, {1, 2}, {1}, 1, 3, 5};
    Announce({1});
    ASSERT_THAT(Append(1, BatchOf("a")), Succeeds());
  }
  Replicas::State MovedAway() const { return {state_.partition, state_.topic_id, {2}, {2}, 2, 4, 7}; }
  Replicas::State CreatedAgain() const { return {state_.partition, {2, state_.topic_id[1]}, {1}, {1}, 1, 0, 0}; }
  // Opens broker 1, which adds the texts of its warnings and errors to `complaints_`.
  void OpenWatched(int32_t threads = 1) {
    Replicas::Options options = OptionsOf(1);
    options.leader_threads = threads;
    options.on_event = [complaints = complaints_](const Replicas::Event& event) {
      if (event.severity != Replicas::Event::Severity::kInfo && event.trouble != "no-leader")
        *complaints += event.text + " [" + std::string(event.trouble) + "]";
    };
    Open(options);
  }
  std::string CloseAndTakeComplaints() {
    EXPECT_THAT(broker(1).Close(), Succeeds());
    return std::exchange(*complaints_, "");
  }
  std::future<ReadResult> StartWaitingRead() {
    auto read = StartRead(1, {.offset = 1, .wait = std::chrono::milliseconds::max()});
    EXPECT_TRUE(Eventually([&] { return broker(1).counters().waiting_reads == 1; }));
    return read;
  }
  // The ways to lose a replica. The first one is no decision against its last state.
  std::vector<std::function<Status()>> Endings() {
    return {[this] { return broker(1).Stop(state_.partition); }, [this] { return broker(1).Delete(state_.partition); },
            [this] { return broker(1).Remove(state_); }, [this] { return broker(1).Remove(MovedAway()); },
            [this] { return broker(1).Become(MovedAway()); }};
  }

  const std::shared_ptr<std::string> complaints_ = std::make_shared<std::string>();
};

TEST_F(EmbeddedRemovalTest, NoLateStateBringsAReplicaBack) {
  Open(1);
  int32_t index = 0;
  for (const bool restarts : {false, true}) {
    for (size_t ending = 0; ending < Endings().size(); ++ending) {
      SCOPED_TRACE(testing::Message() << "ending " << ending << ", restart " << restarts);
      LeadAlone(index++);
      ASSERT_THAT(Endings()[ending](), Succeeds());
      if (restarts) Open(1);
      Replicas::State older = state_;
      --older.partition_epoch;
      EXPECT_EQ(broker(1).Become(older).code, Code::kStale);
      EXPECT_FALSE(Append(1, BatchOf("late")).ok());
      EXPECT_EQ(broker(1).Become(state_).code, ending == 0 ? Code::kOk : Code::kStale);
      EXPECT_EQ(Append(1, BatchOf("late")).ok(), ending == 0);
      EXPECT_THAT(broker(1).Become({state_.partition, {1}, {2, 1}, {2}, 2, 4, 8}), Succeeds());
    }
  }
}

TEST_F(EmbeddedRemovalTest, NoLateCallChangesAnything) {
  using State = Replicas::State;
  const State leading{{}, {1}, {1, 2}, {1}, 1, 3, 5};
  State elsewhere{{}, {1}, {2}, {2}, 2, 3, 6};
  const std::vector<State> newest = {{{}, {1}, {1, 2}, {1, 2}, 1, 3, 7},  // only the ISR has changed
                                     {{}, {1}, {1, 2}, {1, 2}, 1, 4, 7},
                                     {{}, {1}, {2, 1}, {1, 2}, 2, 4, 7},
                                     {{}, {1}, {2}, {2}, 2, 4, 7}};
  const auto here = [this](State state) {
    state.partition = state_.partition;
    return state;
  };
  const std::vector<std::function<Status()>> late_calls = {
      [&] { return broker(1).Become(here(leading)); }, [&] { return broker(1).Become(here(elsewhere)); },
      [&] { return broker(1).Remove(here(leading)); }, [&] { return broker(1).Remove(here(elsewhere)); }};
  OpenWatched();
  for (const bool restarts : {false, true}) {
    for (const bool has_led : {false, true}) {
      for (const State& state : newest) {
        ++state_.partition.index;
        SCOPED_TRACE(testing::Message() << "partition " << state_.partition.index);
        elsewhere.leader_epoch = state.leader_epoch - 1;  // an epoch has one leader
        if (has_led) LeadAlone(state_.partition.index);
        const Code taken = broker(1).Become(here(state)).code;
        const size_t logs = broker(1).stored().size();
        if (restarts) OpenWatched();
        for (const auto& call : late_calls) EXPECT_EQ(call().code, Code::kStale);
        EXPECT_EQ(broker(1).stored().size(), logs);
        EXPECT_EQ(Read(1).ok(), state.replicas.size() > 1);
        EXPECT_EQ(broker(1).Become(here(state)).code, taken);
      }
    }
  }
  EXPECT_EQ(CloseAndTakeComplaints(), "");
}

TEST_F(EmbeddedRemovalTest, ANewLeaderEpochMayBeginThePartitionEpochsAgain) {
  Open(1);
  LeadAlone();
  Open(1);
  EXPECT_THAT(broker(1).Become({state_.partition, {1}, {1, 2}, {1}, 1, 4, 0}), Succeeds());
}

TEST_F(EmbeddedRemovalTest, TwoTopicIdsAreContestedUntilOneIsRemoved) {
  const auto is_contested = FailsWith(Code::kRefused, KafkaError::kInconsistentTopicId);
  OpenWatched();
  state_.isr = {1};
  for (const bool restarts : {false, true}) {
    for (const bool own_is_removed : {false, true}) {
      SCOPED_TRACE(testing::Message() << "restart " << restarts << ", own is removed " << own_is_removed);
      state_.partition.topic += "x";
      Announce({1});
      EXPECT_THAT(broker(1).Become(CreatedAgain()), is_contested);
      if (restarts) OpenWatched();
      EXPECT_THAT(Read(1), is_contested);
      Announce({1});
      EXPECT_THAT(Append(1, BatchOf("b")), is_contested);
      EXPECT_THAT(broker(1).Remove(own_is_removed ? state_ : CreatedAgain()), Succeeds());
      if (own_is_removed) {
        EXPECT_THAT(broker(1).Become(CreatedAgain()), Succeeds());
      }
      EXPECT_EQ(broker(1).Become(own_is_removed ? state_ : CreatedAgain()).code, Code::kStale);
      EXPECT_THAT(Append(1, BatchOf("c")), Succeeds());
      EXPECT_EQ(ValuesOf(Read(1).records.batches), "c");
      EXPECT_EQ(broker(1).counters().failed_replicas, 0);
      ++state_.topic_id[1];  // each topic has its own ids
    }
  }
  EXPECT_THAT(CloseAndTakeComplaints(),
              testing::ContainsRegex("id AQAAAAAAAAAAAAAAAAAAAA .* id AgAAAAAAAAAAAAAAAAAAAA.* Remove"));
}

TEST_F(EmbeddedRemovalTest, AnotherTopicIdFencesAllPartitionsOnAllThreads) {
  const auto is_contested = FailsWith(Code::kRefused, KafkaError::kInconsistentTopicId);
  const auto state_of = [](int32_t index, uint8_t id) { return Replicas::State{{"orders", index}, {id}, {1}, {1}, 1}; };
  constexpr int32_t kPartitions = 4;
  OpenWatched(/*threads=*/3);
  for (int32_t index = 0; index < kPartitions; ++index) ASSERT_THAT(broker(1).Become(state_of(index, 1)), Succeeds());
  EXPECT_THAT(broker(1).Become(state_of(kPartitions, 2)), is_contested);
  for (const bool restarts : {false, true}) {
    if (restarts) OpenWatched(/*threads=*/3);
    for (int32_t index = 0; index < kPartitions; ++index) {
      EXPECT_THAT(broker(1).Become(state_of(index, 1)), Succeeds());
      EXPECT_THAT(Append(1, BatchOf("a"), {.partition = {"orders", index}}), is_contested);
    }
  }
  for (int32_t index = 0; index < kPartitions; ++index) {
    EXPECT_THAT(broker(1).Become(state_of(kPartitions, 2)), is_contested);
    EXPECT_THAT(broker(1).Remove(state_of(index, 1)), Succeeds());
  }
  EXPECT_THAT(broker(1).Become(state_of(0, 2)), Succeeds());
  EXPECT_EQ(broker(1).Become(state_of(kPartitions + 1, 1)).code, Code::kStale);
  EXPECT_THAT(Append(1, BatchOf("b")), Succeeds());
}

TEST_F(EmbeddedRemovalTest, FollowersOfADeletedTopicMayBeReplacedInAnyOrder) {
  const auto state_of = [](int32_t index, uint8_t id) {
    return Replicas::State{{"orders", index}, {id}, {1, 2}, {2}, 2};
  };
  Open(1);
  for (const int32_t index : {0, 1, 2}) ASSERT_THAT(broker(1).Become(state_of(index, 1)), Succeeds());
  for (const int32_t index : {1, 0, 2}) {
    EXPECT_THAT(broker(1).Delete({"orders", index}), Succeeds());
    EXPECT_THAT(broker(1).Become(state_of(index, 2)), Succeeds());
  }
}

TEST_F(EmbeddedRemovalTest, ATopicThatMovedAwayIsNotTakenForDeleted) {
  OpenWatched();
  LeadAlone();
  ASSERT_THAT(broker(1).Remove(MovedAway()), Succeeds());
  OpenWatched();
  const Replicas::State late = CreatedAgain(), back = {state_.partition, {1}, {2, 1}, {2}, 2, 5, 9};
  ASSERT_THAT(broker(1).Become(late), Succeeds());
  EXPECT_EQ(broker(1).Become({state_.partition, {1}, {2}, {2}, 2, 4, 8}).code, Code::kStale);
  EXPECT_THAT(Append(1, BatchOf("b")), Succeeds());
  EXPECT_EQ(broker(1).Become(back).code, Code::kRefused);
  EXPECT_EQ(Append(1, BatchOf("c")).code, Code::kRefused);
  EXPECT_THAT(broker(1).Remove(late), Succeeds());
  EXPECT_THAT(broker(1).Become(back), Succeeds());
  EXPECT_THAT(CloseAndTakeComplaints(), testing::HasSubstr("and id AQAAAAAAAAAAAAAAAAAAAA on others"));
}

TEST_F(EmbeddedRemovalTest, OpenAcceptsTheLogsThatBecomeHasAccepted) {
  Open(1);
  LeadAlone(1);
  Open(1);
  ASSERT_THAT(broker(1).Become({{"orders", 0}, {2}, {1}, {1}, 1}), Succeeds());
  ASSERT_THAT(broker(1).Become({{"same-id", 0}, {2}, {1}, {1}, 1}), Succeeds());
  ASSERT_NO_FATAL_FAILURE(Open(1));
  EXPECT_EQ(broker(1).stored().size(), 3);
  EXPECT_THAT(broker(1).Become(CreatedAgain()).message, testing::HasSubstr("Delete"));
  EXPECT_THAT(broker(1).Delete(state_.partition), Succeeds());
  EXPECT_THAT(broker(1).Become(CreatedAgain()), Succeeds());
}

TEST_F(EmbeddedRemovalTest, ALogThatLostItsTopicIdGetsItBack) {
  Open(1);
  LeadAlone();
  std::filesystem::remove(OptionsOf(1).log_dirs[0] / "orders-0" / "partition.metadata");
  OpenWatched();
  EXPECT_EQ(broker(1).stored().at(0).topic_id, state_.topic_id);
  Announce({1});
  EXPECT_EQ(ValuesOf(Read(1).records.batches), "a");
  EXPECT_THAT(CloseAndTakeComplaints(), testing::HasSubstr("had no partition.metadata"));
}

TEST_F(EmbeddedRemovalTest, SettingsEndWithTheirTopic) {
  const auto takes_large_batch = [this] { return Append(1, BatchOf(std::string(600, 'v'))).ok(); };
  const std::map<std::string, std::string> small = {{"max.message.bytes", "500"}};
  OpenWatched();
  ASSERT_THAT(broker(1).Configure("orders", small), Succeeds());
  LeadAlone();
  ASSERT_THAT(broker(1).Remove(MovedAway()), Succeeds());
  state_ = {state_.partition, {1}, {1}, {1}, 1, 5, 8};
  Announce({1});
  EXPECT_FALSE(takes_large_batch()) << "it is the same topic";
  for (const bool configures : {false, true}) {
    const Replicas::State last = state_;
    ASSERT_THAT(broker(1).Remove(last), Succeeds());
    if (configures) {
      ASSERT_THAT(broker(1).Configure("orders", small), Succeeds());
    }
    ASSERT_THAT(broker(1).Remove(last), Succeeds());
    ++state_.topic_id[0];
    Announce({1});
    EXPECT_EQ(takes_large_batch(), !configures);
  }
  EXPECT_THAT(CloseAndTakeComplaints(), testing::HasSubstr("orders was created again, and has the default settings"));
}

TEST_F(EmbeddedRemovalTest, ARelativeLogDirStaysWhereItWasOpened) {
  const std::filesystem::path before = std::filesystem::current_path(), other = dir_.path() / "other";
  std::filesystem::create_directory(other);
  Replicas::Options options = OptionsOf(1);
  options.log_dirs = {"1"};
  std::filesystem::current_path(dir_.path());
  Open(options);
  std::filesystem::current_path(other);
  LeadAlone();
  Open(1);
  std::filesystem::current_path(before);
  EXPECT_EQ(ValuesOf(Read(1).records.batches), "a");
}

TEST_F(EmbeddedRemovalTest, ANoticeNamesADamagedFileOfEpochs) {
  Open(1);
  LeadAlone();
  std::ofstream(OptionsOf(1).log_dirs[0] / "slipstream-replica-epochs") << "garbage\n";
  OpenWatched();
  --state_.leader_epoch;
  EXPECT_EQ(broker(1).Become(state_).code, Code::kStale) << "the log has its leader epoch too";
  const std::string complaints = CloseAndTakeComplaints();
  EXPECT_THAT(complaints, testing::HasSubstr("slipstream-replica-epochs is damaged in 1 line"));
  EXPECT_THAT(complaints, testing::HasSubstr("[store-damaged]"));
  EXPECT_THAT(complaints, testing::Not(testing::HasSubstr("move its directory")));
}

TEST_F(EmbeddedRemovalTest, EachEndingEndsAReadThatWaits) {
  Open(1);
  for (int32_t ending = 0; ending < std::ssize(Endings()); ++ending) {
    LeadAlone(ending);
    auto read = StartWaitingRead();
    ASSERT_THAT(Endings()[ending](), Succeeds());
    EXPECT_THAT(read.get().code, testing::AnyOf(Code::kNotLeader, Code::kNotFound)) << ending;
  }
}

TEST_F(EmbeddedRemovalTest, ALateRemovalLeavesANewerReplicaAlone) {
  Open(1);
  LeadAlone();
  const Replicas::State removal = MovedAway();
  for (int times = 0; times < 2; ++times) EXPECT_THAT(broker(1).Remove(removal), Succeeds());
  EXPECT_TRUE(broker(1).stored().empty());
  EXPECT_THAT(broker(1).Become({state_.partition, {1}, {2, 1}, {2}, 2, 4, 8}), Succeeds());
  EXPECT_EQ(broker(1).Remove(removal).code, Code::kStale);
  Open(1);
  EXPECT_EQ(broker(1).Remove(removal).code, Code::kStale);
  EXPECT_EQ(broker(1).stored().size(), 1);
}

TEST_F(EmbeddedRemovalTest, ARemovalMayOvertakeTheFirstState) {
  Open(1);
  EXPECT_THAT(broker(1).Remove(state_), Succeeds());
  Open(1);
  EXPECT_EQ(broker(1).Become(state_).code, Code::kStale);
}

TEST_F(EmbeddedRemovalTest, ADeletedTopicIsNotMistakenForItsSuccessor) {
  Open(1);
  LeadAlone();
  const auto is_other_topic = FailsWith(Code::kRefused, KafkaError::kInconsistentTopicId);
  EXPECT_THAT(Read(1, {.topic_id = {2}}), is_other_topic);
  EXPECT_THAT(Append(1, BatchOf("b"), {.topic_id = {2}}), is_other_topic);
  Replicas::ListedOffset listed;
  EXPECT_THAT(broker(1).ListOffset({.partition = state_.partition, .topic_id = {2}}, listed), is_other_topic);

  EXPECT_THAT(broker(1).Become(CreatedAgain()), is_other_topic);
  int64_t offset = -1;
  EXPECT_THAT(Read(1), is_other_topic);
  EXPECT_THAT(Append(1, BatchOf("b")), is_other_topic);
  EXPECT_THAT(broker(1).FindOffset(state_.partition, 0, offset), is_other_topic);
  EXPECT_EQ(ValuesOf(Read(1, {.topic_id = {1}}).records.batches), "a");

  EXPECT_THAT(broker(1).Remove(state_), Succeeds());
  EXPECT_THAT(broker(1).Become(CreatedAgain()), Succeeds());
  EXPECT_THAT(broker(1).Remove(state_), Succeeds());
  ++state_.partition_epoch;
  EXPECT_EQ(broker(1).Become(state_).code, Code::kStale);
  EXPECT_THAT(Append(1, BatchOf("c")), Succeeds());
  EXPECT_EQ(ValuesOf(Read(1).records.batches), "c");
}

TEST_F(EmbeddedRemovalTest, AReplicaWithoutARoleResetsNoConsumer) {
  Open(1);
  LeadAlone();
  const auto is_elsewhere = FailsWith(Code::kNotLeader, KafkaError::kNotLeaderOrFollower);
  EXPECT_THAT(broker(1).Stop(state_.partition), Succeeds());
  EXPECT_THAT(Read(1, {.offset = 2}), is_elsewhere);
  EXPECT_THAT(Read(1, {.leader_epoch = 3}), is_elsewhere);
  EXPECT_THAT(Read(1, {.topic_id = {1}}), is_elsewhere);
  Open(1);
  EXPECT_THAT(Read(1, {.offset = 2}), is_elsewhere);
  EXPECT_EQ(ValuesOf(Read(1).records.batches), "a");
  EXPECT_THAT(broker(1).Become(MovedAway()), Succeeds());
  EXPECT_THAT(Read(1), is_elsewhere);
  int64_t offset = -1;
  EXPECT_THAT(broker(1).FindOffset(state_.partition, 0, offset), is_elsewhere);
  EXPECT_EQ(broker(1).stored().size(), 1);
}

}  // namespace
}  // namespace slipstream
