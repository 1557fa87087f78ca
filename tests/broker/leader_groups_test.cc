// Consumer groups as clients see them through the leader's requests.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/broker/leader_fixture.h"

namespace slipstream {
namespace {

class LeaderGroupsTest : public LeaderTest {
 protected:
  LeaderGroupsTest() {
    service_->SetGroupTimeouts({.session_timeout_min = std::chrono::seconds(6), .initial_rebalance_delay = {}});
  }
  // The member subscribes to the topic "a".
  JoinGroupResponse Join(int32_t session_timeout_ms = 60'000, const std::string& protocol_type = "consumer") {
    JoinGroupRequest request;
    request.group_id = "readers";
    request.session_timeout_ms = session_timeout_ms;
    request.protocol_type = protocol_type;
    request.protocols = {{"range", {0, 0, 0, 0, 0, 1, 0, 1, 'a', -1, -1, -1, -1}}};
    return Call(request, 3).value();
  }
  OffsetDeleteResponse DeleteOffset(const std::string& topic) {
    OffsetDeleteRequest request;
    request.group_id = "readers";
    request.topics = {{.name = topic, .partitions = {{0}}}};
    return Call(request, 0).value();
  }
};

TEST_F(LeaderGroupsTest, ASessionTimeoutOutsideTheBoundsIsRefused) {
  constexpr KafkaError kInvalidSessionTimeout{26};
  EXPECT_EQ(Join(5'999).error_code, kInvalidSessionTimeout);
  EXPECT_EQ(Join(1'800'001).error_code, kInvalidSessionTimeout);
  EXPECT_EQ(Join(6'000).error_code, KafkaError::kNone);
}

TEST_F(LeaderGroupsTest, AMemberIdBeginsWithTheClientId) {
  EXPECT_THAT(Join().member_id, ::testing::StartsWith("test-"));
}

TEST_F(LeaderGroupsTest, OffsetsOfTopicsThatNoMemberReadsCanBeDeleted) {
  Create("a");
  Create("b");
  OffsetCommitRequest commit;
  commit.group_id = "readers";
  commit.topics = {{"a", {{0, Offset{5}, LeaderEpoch{-1}, std::nullopt}}},
                   {"b", {{0, Offset{5}, LeaderEpoch{-1}, std::nullopt}}}};
  ASSERT_TRUE(Call(commit, 8));
  ASSERT_EQ(Join().error_code, KafkaError::kNone);
  EXPECT_EQ(DeleteOffset("a").topics.at(0).partitions.at(0).error_code, KafkaError::kGroupSubscribedToTopic);
  EXPECT_EQ(DeleteOffset("b").topics.at(0).partitions.at(0).error_code, KafkaError::kNone);
  EXPECT_EQ(DeleteOffset("absent").topics.at(0).partitions.at(0).error_code, KafkaError::kUnknownTopicOrPartition);
  OffsetFetchRequest fetch;
  fetch.groups.emplace_back().group_id = "readers";
  const std::vector<FetchedOffsetsOfTopic> left = Call(fetch, 8).value().groups.at(0).topics;
  ASSERT_EQ(left.size(), 1u);
  EXPECT_EQ(left[0].name, "a");
}

// KafkaJS resets a group to the earliest offset by committing -2.
TEST_F(LeaderGroupsTest, ANegativeOffsetIsKept) {
  Create("a");
  OffsetCommitRequest commit;
  commit.group_id = "readers";
  commit.topics = {{"a", {{0, Offset{-2}, LeaderEpoch{-1}, std::nullopt}}}};
  ASSERT_TRUE(Call(commit, 8));
  Reopen();
  OffsetFetchRequest fetch;
  fetch.groups.emplace_back().group_id = "readers";
  EXPECT_EQ(Call(fetch, 8).value().groups.at(0).topics.at(0).partitions.at(0).committed_offset, Offset{-2});
}

TEST_F(LeaderGroupsTest, MembersThatAreNoConsumersKeepAllOffsets) {
  ASSERT_EQ(Join(60'000, "connect").error_code, KafkaError::kNone);
  EXPECT_EQ(DeleteOffset("b").error_code, KafkaError::kNonEmptyGroup);
}

TEST_F(LeaderGroupsTest, MembersAreDescribedDuringARebalance) {
  const std::string member = Join().member_id;
  const DescribedGroup group = Call(DescribeGroupsRequest{.groups = {"readers"}}, 5).value().groups.at(0);
  EXPECT_EQ(group.group_state, "CompletingRebalance");
  EXPECT_EQ(group.members.at(0).member_id, member);
}

}  // namespace
}  // namespace slipstream
