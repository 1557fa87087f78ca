#include "fetcher/client/tombstone_watch.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "session/client/cluster_client.h"
#include "tests/fetcher/follower_fixture.h"

namespace slipstream {
namespace {

class MarksInMemory final : public KeyMarkStore {
 public:
  MarksInMemory(KeyMarks& marks, absl::Status failure) : marks_(marks), failure_(std::move(failure)) {}
  asio::awaitable<absl::StatusOr<KeyMarks>> Read() override {
    if (!failure_.ok()) co_return failure_;
    co_return marks_;
  }
  asio::awaitable<absl::Status> Write(KeyMarks changed) override {
    if (is_closed_) co_return absl::CancelledError("closed");
    for (const auto& [partition, mark] : changed) marks_[partition] = mark;
    co_return absl::OkStatus();
  }
  void Close() override { is_closed_ = true; }

 private:
  KeyMarks& marks_;
  const absl::Status failure_;  // of reads
  bool is_closed_ = false;
};

class TombstoneWatchTest : public FollowerFixture {
 protected:
  void SetUp() override {
    Create(partition_.topic);
    Serve();
    client_of_source_ = std::make_unique<ClusterClient>(io_, std::vector{server_->endpoint()}, follow_.client);
    ASSERT_TRUE(Await(client_of_source_->Refresh()).ok());
    Admin admin(io_, follow_.client, client_of_source_->metadata(), "source");
    Admin::SettingChanges changes;
    changes[partition_.topic].push_back({.name = "cleanup.policy", .value = "compact"});
    ASSERT_TRUE(Await(admin.ChangeSettings(changes)).ok());
    admin.Close();
    client_of_source_->Close();
  }

  // Runs `steps` beside a watch whose process copies `copies`, and then ends the watch as a kill would.
  template <class Steps>
  void RunWatch(std::vector<TombstoneWatch::Copy> copies, const Steps& steps) {
    TombstoneWatch watch(io_, client_of_source_->metadata(),
                         {follow_.client, accepted_, std::make_unique<MarksInMemory>(marks_, failure_),
                          [&copies] { return copies; }, [this](const FollowNotice& notice) { said_ += notice.text; }});
    bool has_ended = false;
    asio::co_spawn(io_, watch.Run(), [&](const std::exception_ptr&) { has_ended = true; });
    steps(watch);
    watch.Close();
    RunUntil([&] { return has_ended; });
  }

  void PassHole(TombstoneWatch& watch) {
    watch.OnHole(partition_);
    bool may_write = false;
    asio::co_spawn(io_, watch.AwaitMark(partition_), [&](const std::exception_ptr&) { may_write = true; });
    RunUntil([&] { return may_write; });
  }

  const TopicPartition partition_{"users", 0};
  std::unique_ptr<ClusterClient> client_of_source_;
  TopicPatterns accepted_;
  KeyMarks marks_;
  absl::Status failure_;
  std::string said_;
};

TEST_F(TombstoneWatchTest, TheMarkIsStoredBeforeRecordsAfterAHole) {
  RunWatch({{partition_}}, [&](TombstoneWatch& watch) {
    PassHole(watch);
    EXPECT_TRUE(marks_[partition_].is_in_doubt);
  });
}

TEST_F(TombstoneWatchTest, AnUnreadTimeIsNotCalledLongAgo) {
  failure_ = absl::UnavailableError("the coordinator is down");
  RunWatch({{partition_}}, [&](TombstoneWatch& watch) { watch.OnHole(partition_); });
  EXPECT_NE(said_.find("was not checked for deleted keys"), std::string::npos) << said_;
  EXPECT_EQ(said_.find("--accept-keys"), std::string::npos) << said_;
}

TEST_F(TombstoneWatchTest, AcceptedKeysAreStoredAlthoughTheSourceIsAway) {
  accepted_ = *TopicPatterns::Parse({partition_.topic});
  StopServing();
  asio::ip::tcp::acceptor listener(io_, asio::ip::tcp::v4());
  listener.set_option(asio::socket_base::reuse_address(true));
  listener.bind({asio::ip::address_v4::loopback(), port_});
  for (const bool is_silent : {false, true}) {
    if (is_silent) listener.listen();
    marks_[partition_] = {.whole_at = Timestamp{1}, .is_in_doubt = true};
    RunWatch({{partition_}}, [&](TombstoneWatch& watch) { Await(watch.Finish()); });
    EXPECT_FALSE(marks_[partition_].is_in_doubt) << (is_silent ? "no response" : "connection refused");
  }
}

TEST_F(TombstoneWatchTest, ANewCopyThatMovesAtOnceGetsNoMark) {
  RunWatch({}, [&](TombstoneWatch& watch) {
    watch.OnNewCopy(partition_);
    RunUntil([&] { return marks_.contains(partition_); });
  });
  RunWatch({{partition_}}, [&](TombstoneWatch& watch) {
    PassHole(watch);
    EXPECT_FALSE(watch.IsInDoubt(partition_));
  });
}

TEST_F(TombstoneWatchTest, ALogThatIsTakenOverIsJudgedByItsLastRecord) {
  constexpr int64_t kHourMs = 3'600'000;
  for (const KeyMarks& earlier : {KeyMarks(), KeyMarks{{partition_, {.whole_at = Timestamp{1}}}}}) {
    for (const int64_t hours_ago : {-2, 2, 26}) {
      marks_ = earlier;
      RunWatch({{partition_}}, [&](TombstoneWatch& watch) {
        watch.OnTakenOver(partition_, Timestamp{SystemClock().WallTime().value - hours_ago * kHourMs});
        PassHole(watch);
        EXPECT_EQ(watch.IsInDoubt(partition_), hours_ago != 2) << hours_ago;
      });
    }
  }
}

}  // namespace
}  // namespace slipstream
