#include "broker/partition/tombstone_bound.h"

#include <gmock/gmock.h>

#include "log/base/trouble.h"
#include "tests/support/compacted_log.h"
#include "tests/support/virtual_clock.h"

namespace slipstream {
namespace {

// The leader has 20 records and has compacted 10. One follower has compacted all; the tests play the other one.
class TombstoneBoundTest : public testing::Test {
 protected:
  static constexpr BrokerId kLeading{1}, kQuick{2}, kSlow{3};

  void SetUp() override {
    t_.Open();
    for (int i = 0; i < 20; ++i) t_.Put("k", "v");
    ReopenCompactedTo(10);
  }
  void ReopenCompactedTo(int64_t offset) {
    t_.Close();
    t_.Open({.clean = true, .first_dirty_offset = Offset{offset}});
    t_.log().SetTombstones({});  // a log without a stored state begins with its compacted offset as the bound
    t_.Flush();
  }
  void Lead(std::vector<BrokerId> isr = {kLeading, kQuick}) {
    replicas_.Lead({{kLeading, kQuick, kSlow}, std::move(isr), 1}, Offset{20}, /*new_epoch=*/true, clock_.Now());
    Fetch(kQuick, 20, 20);
  }
  void Fetch(BrokerId follower, int64_t offset, int64_t compacted) {
    replicas_.OnFetch(follower, Offset{offset}, Offset{20}, clock_.Now());
    replicas_.OnCompacted(follower, Offset{compacted});
  }
  bool Raise() { return bound_.Raise(t_.log(), replicas_, clock_); }
  absl::Status ProgressAfter(int span_s) {
    Raise();
    clock_.Advance(std::chrono::seconds(span_s));
    return bound_.CheckProgress(t_.log(), replicas_, clock_.Now());
  }

  CompactedLog t_;
  VirtualClock clock_;
  InSyncReplicas replicas_{kLeading};
  TombstoneBound bound_;
};

TEST_F(TombstoneBoundTest, RisesAsFarAsAllReplicasHaveCompacted) {
  const struct {
    const char* name;
    int64_t fetched, compacted, expected;  // the bound was 3
  } cases[] = {
      {"has not fetched", -1, -1, 3},
      {"has only fetched", 20, 0, 3},
      {"has compacted less than the leader", 20, 7, 7},
      {"has compacted more", 20, 15, 10},
      {"does not report it", 8, -1, 8},
      {"was truncated since", 5, 9, 5},
  };
  for (const auto& c : cases) {
    t_.log().SetTombstones({.bound = Offset{3}});
    Lead();
    if (c.fetched >= 0) Fetch(kSlow, c.fetched, c.compacted);
    EXPECT_EQ(Raise(), c.expected > 3) << c.name;
    EXPECT_EQ(t_.log().tombstones().bound, Offset{c.expected}) << c.name;
  }
}

TEST_F(TombstoneBoundTest, CompactionWaitsForTheFlushAndForNewReplicas) {
  EXPECT_TRUE(Raise()) << "it has no followers yet";
  EXPECT_EQ(TombstoneBound::ForCompaction(t_.log(), replicas_), Offset{0});
  t_.Flush();
  EXPECT_EQ(TombstoneBound::ForCompaction(t_.log(), replicas_), Offset{10});
  Lead();
  Fetch(kSlow, 4, 4);
  EXPECT_EQ(TombstoneBound::ForCompaction(t_.log(), replicas_), Offset{4});
}

TEST_F(TombstoneBoundTest, WarnsOfAnAbsentFollowerUntilItHasCompacted) {
  for (const auto& [retention, patience] : {std::pair{1, 60}, {600, 600}}) {
    t_.config.delete_retention = std::chrono::seconds(retention);
    t_.log().Configure(t_.config);
    t_.log().SetTombstones({});
    Lead();
    EXPECT_EQ(ProgressAfter(patience - 1), absl::OkStatus());
    const absl::Status warning = ProgressAfter(1);
    EXPECT_EQ(TroubleOf(warning), TroubleKind::kOutOfSync);
    EXPECT_THAT(std::string(warning.message()), testing::HasSubstr("until broker 3 has caught up"));
    Fetch(kSlow, 20, 10);
    EXPECT_EQ(ProgressAfter(patience), absl::OkStatus());
  }
}

TEST_F(TombstoneBoundTest, AFollowerInSyncMayStayOneRoundBehind) {
  Lead({kLeading, kQuick, kSlow});
  Fetch(kSlow, 20, 0);
  EXPECT_EQ(ProgressAfter(3600), absl::OkStatus());
  ReopenCompactedTo(15);
  EXPECT_THAT(std::string(ProgressAfter(0).message()), testing::HasSubstr("until broker 3 has compacted"));
}

}  // namespace
}  // namespace slipstream
