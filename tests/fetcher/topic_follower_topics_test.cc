// Topics that are deleted at the source while they are followed, and made anew under their old names.
#include <gmock/gmock.h>

#include "tests/fetcher/follower_fixture.h"
#include "tests/support/log_configs.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;

// Runs 15 times as fast as the machine's clock. For any thread.
class HastyClock final : public Clock {
 public:
  static Clock& Get() {
    static HastyClock clock;
    return clock;
  }
  Timestamp WallTime() override { return SystemClock().WallTime(); }
  TimePoint Now() override { return TimePoint(SystemClock().Now().time_since_epoch() * kHaste); }
  std::unique_ptr<Alarm> MakeAlarm(const asio::any_io_executor& executor) override {
    return std::make_unique<HastyAlarm>(executor);
  }

 private:
  static constexpr int kHaste = 15;
  struct HastyAlarm final : Alarm {
    explicit HastyAlarm(const asio::any_io_executor& executor) : real(SystemClock().MakeAlarm(executor)) {}
    void Set(TimePoint at, std::function<void()> ring) override {
      real->Set(TimePoint(at.time_since_epoch() / kHaste), std::move(ring));
    }
    void Cancel() override { real->Cancel(); }
    std::unique_ptr<Alarm> real;
  };
};

class FollowedTopicsTest : public FollowerFixture {
 protected:
  FollowedTopicsTest() {
    log_config_ = KeepsAll();
    follow_.topics = {"t.*"};
    follow_.client.metadata_max_age = std::chrono::milliseconds(100);  // the least there is
    follow_.fetcher.replica_fetch_backoff = std::chrono::milliseconds(1);
  }
  // Three records of each.
  void FollowTwoTopics() {
    for (const char* name : {"t1", "t2"}) Append(*Create(name).Find(0), 3);
    Serve();
    Follow(/*until_caught_up=*/false);
    RunUntil([this] { return follower_->Snapshot().records == 6; });
  }
  // Runs a new follower until it has caught up. REQUIRES: the last one has ended.
  void CatchUp() {
    follower_.reset();
    if (copies_ != nullptr) SLIP_CHECK(copies_->Close().ok());
    Follow(/*until_caught_up=*/true);
    RunUntil([this] { return follower_->CaughtUp(); });
    StopFollowing();
  }
  // The leader is away meanwhile.
  void DeleteAtTheSource(const std::string& name) {
    StopServing();
    Close();
    std::filesystem::remove_all(dir_.path() / (name + "-0"));
    Open();
  }
};

TEST_F(FollowedTopicsTest, Rel14_ATopicThatIsDeletedLeavesTheOthersTheirThread) {
  follow_.fetcher.clock = &HastyClock::Get();
  FollowTwoTopics();
  const Clock::TimePoint deleted_at = HastyClock::Get().Now();
  DeleteAtTheSource("t2");
  Serve();
  RunUntil([this] { return Told("t2-0: deleted at the source; the copy is kept as it is"); });
  EXPECT_GE(HastyClock::Get().Now() - deleted_at, std::chrono::seconds(30));
  Append(*catalog_->Find("t1")->Find(0), 2);
  RunUntil([this] { return follower_->Snapshot().records == 8; });
  EXPECT_EQ(follower_->Snapshot().partitions, 1u);
  StopFollowing();
  EXPECT_TRUE(ended_->ok()) << *ended_;
  EXPECT_FALSE(Told("died"));
  EXPECT_EQ(copies_->Find({"t2", 0})->log_end_offset(), Offset{3});
}

// The copy of that topic is incomplete, so a run until caught up must report a gap instead of success.
TEST_F(FollowedTopicsTest, ATopicThatIsDeletedBeforeItWasCopiedFailsARunThatHasAnEnd) {
  follow_.fetcher.clock = &HastyClock::Get();
  ByteRateLimit rate(1, HastyClock::Get().Now());
  follow_.fetcher.rate_limit = &rate;
  follow_.fetcher.replica_fetch_max_bytes = 1024;
  for (const char* name : {"t1", "t2"}) {
    HostedTopic& topic = Create(name);
    for (int i = 0; i < 100; ++i) Append(*topic.Find(0), 1);
  }
  Serve();
  Follow(/*until_caught_up=*/true);
  RunUntil([this] { return follower_->Snapshot().records > 0; });
  DeleteAtTheSource("t2");
  Serve();
  RunUntil(
      [this] { return Told("t2-0: deleted at the source before all of it was copied; the copy is kept as it is"); });
  rate.SetRate(kUnlimitedRate);
  RunUntil([this] { return follower_->CaughtUp(); });
  StopFollowing();
  EXPECT_TRUE(absl::IsOutOfRange(*ended_)) << *ended_;
  EXPECT_THAT(std::string(ended_->message()), HasSubstr("t2-0: gap: deleted at the source"));
  EXPECT_EQ(copies_->Find({"t1", 0})->log_end_offset(), Offset{100});
}

// KAFKA-13111 and its like: only the topic's id tells the one from the other.
TEST_F(FollowedTopicsTest, Inv16_Pf31_ATopicMadeAnewUnderItsNameIsCopiedAnew) {
  follow_.fetcher.gap_policy = GapPolicy::kRestart;
  FollowTwoTopics();
  DeleteAtTheSource("t2");
  const Uuid id = Create("t2").id;
  Append(*catalog_->Find("t2")->Find(0), 2);
  Serve();
  RunUntil([this] { return follower_->Snapshot().records == 8 && Told("the copy was dropped"); });
  StopFollowing();
  EXPECT_EQ(copies_->Find({"t2", 0})->log_end_offset(), Offset{2});
  EXPECT_EQ(copies_->Find({"t2", 0})->topic_id(), id);
  EXPECT_EQ(copies_->Find({"t1", 0})->log_end_offset(), Offset{3});
}

TEST_F(FollowedTopicsTest, Inv16_Pf31_ATopicThatWasCreatedAgainStopsAndTheOthersGoOn) {
  FollowTwoTopics();
  DeleteAtTheSource("t2");
  Append(*Create("t2", 2).Find(1), 2);
  Serve();
  RunUntil([this] { return Told("2 partitions: gap: the topic was deleted and created again at the source"); });
  Append(*catalog_->Find("t1")->Find(0), 2);
  RunUntil([this] { return follower_->Snapshot().records == 8; });
  StopFollowing();
  EXPECT_TRUE(absl::IsOutOfRange(*ended_)) << *ended_;
  EXPECT_EQ(copies_->Find({"t2", 0})->log_end_offset(), Offset{3}) << "nothing of the copy is touched";
  EXPECT_EQ(copies_->Find({"t2", 1}), nullptr) << "no leader starts from two topics under one name";
}

// The extra partitions of the old topic must go too, because a leader cannot start from a copy that has them.
TEST_F(FollowedTopicsTest, Inv16_NothingIsLeftOfATopicThatWasCreatedAgainWithFewerPartitions) {
  for (const GapPolicy policy : {GapPolicy::kRestart, GapPolicy::kSetAside}) {
    follow_.fetcher.gap_policy = policy;
    const std::string name = policy == GapPolicy::kRestart ? "t-restart" : "t-set-aside";
    HostedTopic& topic = Create(name, 3);
    for (const auto& [number, partition] : topic.partitions) Append(*partition, 3);
    Serve();
    Follow(/*until_caught_up=*/false);
    RunUntil([this] { return follower_->CaughtUp(); });
    StopServing();
    Close();
    for (const char* number : {"-0", "-1", "-2"}) std::filesystem::remove_all(dir_.path() / (name + number));
    Open();
    Append(*Create(name, 1).Find(0), 2);
    Serve();
    RunUntil([&] {
      return copies_->Find({name, 0}) && copies_->Find({name, 0})->topic_id() == catalog_->Find(name)->id;
    });
    RunUntil([this] { return follower_->CaughtUp(); });
    StopFollowing();
    EXPECT_TRUE(ended_->ok()) << *ended_;
    EXPECT_EQ(copies_->Find({name, 0})->log_end_offset(), Offset{2});
    EXPECT_EQ(copies_->Find({name, 1}), nullptr);
    follower_.reset();
    ASSERT_TRUE(copies_->Close().ok());
    const auto copies = LogManager::Open(SystemFileIo(), {.log_dirs = copy_dirs_, .log = log_config_});
    ASSERT_TRUE(copies.ok()) << copies.status();
    const auto leads = TopicCatalog::Open(**copies, SystemFileIo(), copy_dirs_[0]);
    EXPECT_TRUE(leads.ok()) << leads.status();
    StopServing();
  }
}

// Another cluster can take over the leader's address and have a topic of the same name. That is not a recreated topic,
// so the copy must stay.
TEST_F(FollowedTopicsTest, Inv16_AnotherClusterAtTheSameAddressChangesNothing) {
  follow_.fetcher.gap_policy = GapPolicy::kRestart;
  FollowTwoTopics();
  StopServing();
  Close();
  const std::filesystem::path cluster_a = dir_.path().string() + "-a", cluster_b = dir_.path().string() + "-b";
  std::filesystem::rename(dir_.path(), cluster_a);
  std::filesystem::create_directory(dir_.path());
  Open();
  Append(*Create("t2").Find(0), 2);
  Serve();
  const auto told_of_other = [](const std::string& line) {
    return absl::StrContains(line, "belongs to cluster ") && absl::StrContains(line, "expected cluster ");
  };
  RunUntil([&] { return std::ranges::any_of(told_, told_of_other); });
  StopServing();
  Close();
  std::filesystem::rename(dir_.path(), cluster_b);
  std::filesystem::rename(cluster_a, dir_.path());
  std::filesystem::remove_all(cluster_b);
  Open();
  Append(*catalog_->Find("t2")->Find(0), 4);
  Serve();
  RunUntil([this] { return follower_->Snapshot().records == 10; });
  StopFollowing();
  EXPECT_TRUE(ended_->ok()) << *ended_;
  EXPECT_FALSE(Told("dropped"));
  EXPECT_FALSE(Told("deleted"));
  EXPECT_EQ(copies_->Find({"t2", 0})->log_end_offset(), Offset{7});
}

// A broker with stale metadata can still name the id of an earlier topic, so one such response proves nothing.
TEST_F(FollowedTopicsTest, Inv16_OneAnswerThatNamesAnotherTopicDropsNoCopy) {
  follow_.fetcher.gap_policy = GapPolicy::kRestart;
  FollowTwoTopics();
  const Uuid id = *copies_->Find({"t2", 0})->topic_id();
  StopServing();  // or the follower hears the wrong id for as long as the disk needs for t3
  Reopen();
  Create("t3");  // shows that the follower has read an answer
  catalog_->Find("t2")->id = Uuid{9, 9};
  Serve();
  RunUntil([this] { return follower_->Snapshot().partitions == 3 || Told("dropped"); });
  HostedTopic& topic = *catalog_->Find("t2");
  topic.id = id;
  Append(*topic.Find(0), 2);
  RunUntil([this] { return follower_->Snapshot().records == 8; });
  StopFollowing();
  EXPECT_FALSE(Told("dropped"));
  EXPECT_EQ(copies_->Find({"t2", 0})->topic_id(), id);
  EXPECT_EQ(copies_->Find({"t2", 0})->log_end_offset(), Offset{5});
}

TEST_F(FollowedTopicsTest, ACopyGetsATopicIdOnlyAfterComparing) {
  FollowTwoTopics();
  StopFollowing();
  for (const char* name : {"t1-0", "t2-0"}) std::filesystem::remove(copy_.path() / name / "partition.metadata");
  DeleteAtTheSource("t2");
  Append(*Create("t2").Find(0), 5, /*timestamp=*/2000);
  Serve();
  CatchUp();
  EXPECT_TRUE(absl::IsOutOfRange(*ended_)) << *ended_;
  EXPECT_TRUE(Told("t2-0: gap: the topic was deleted and created again at the source"));
  EXPECT_EQ(copies_->Find({"t1", 0})->topic_id(), catalog_->Find("t1")->id);
  EXPECT_EQ(copies_->Find({"t2", 0})->topic_id(), std::nullopt);
  EXPECT_EQ(copies_->Find({"t2", 0})->log_end_offset(), Offset{3});

  follow_.fetcher.gap_policy = GapPolicy::kSetAside;
  CatchUp();
  EXPECT_TRUE(ended_->ok()) << *ended_;
  EXPECT_TRUE(Told("the old copy is kept in"));
  EXPECT_EQ(copies_->Find({"t2", 0})->log_end_offset(), Offset{5});
}

TEST_F(FollowedTopicsTest, AHoleAfterAnUnknownTimeIsMarkedUntilAccepted) {
  HostedPartition& source = *Create("t1").Find(0);
  const auto append_at = [&](int64_t offset) {
    const std::vector<std::byte> batch = MakeBatch({.base_offset = offset, .leader_epoch = source.leader_epoch.value});
    ASSERT_TRUE(Await(source.log.AppendAsFollower(queue_, batch, WriteHint::kCached)).ok());
    source.OnAppended(batch.size());
  };
  const auto is_in_doubt_after_run = [this] {
    CatchUp();
    EXPECT_TRUE(ended_->ok()) << *ended_;
    return follower_->PartitionSnapshots().at(0).keys_in_doubt;
  };
  append_at(0);
  append_at(5);
  Serve();
  EXPECT_FALSE(is_in_doubt_after_run()) << "the copy is new";
  append_at(10);
  EXPECT_FALSE(is_in_doubt_after_run()) << "it was whole a moment ago";
  ASSERT_TRUE(std::filesystem::remove(copy_.path() / "slipstream-key-marks"));
  append_at(15);
  EXPECT_TRUE(is_in_doubt_after_run());
  EXPECT_TRUE(Told("--accept-keys t1"));
  EXPECT_TRUE(is_in_doubt_after_run());
  follow_.accept_keys = {"t1"};
  EXPECT_FALSE(is_in_doubt_after_run());
  follow_.accept_keys.clear();
  EXPECT_FALSE(is_in_doubt_after_run());
}

}  // namespace
}  // namespace slipstream
