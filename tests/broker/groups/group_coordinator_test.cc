#include "tests/broker/groups/coordinator_fixture.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

TEST_F(GroupCoordinatorTest, MembersShareWhatTheLeaderHandsOut) {
  Open();
  const std::string first = NewMember(), second = NewMember();
  JoinGroupResponse of_first, of_second;
  Join(first, of_first);
  Join(second, of_second);
  Until([&] { return of_first.generation_id > 0 && of_second.generation_id > 0; });
  EXPECT_EQ(of_first.generation_id, of_second.generation_id);
  EXPECT_EQ(of_first.protocol_name, "range");
  const bool first_leads = of_first.leader == first;
  EXPECT_THAT(first_leads ? of_first.members : of_second.members, SizeIs(2));
  EXPECT_THAT(first_leads ? of_second.members : of_first.members, IsEmpty());
  std::optional<SyncGroupResponse> part_of_first, part_of_second;
  const std::vector<SyncGroupAssignment> parts = {{first, {10}}, {second, {20}}};
  Sync(first_leads ? second : first, of_first.generation_id, {}, first_leads ? part_of_second : part_of_first);
  Sync(of_first.leader, of_first.generation_id, parts, first_leads ? part_of_first : part_of_second);
  Until([&] { return part_of_first && part_of_second; });
  EXPECT_THAT(part_of_first->assignment, ElementsAre(10));
  EXPECT_THAT(part_of_second->assignment, ElementsAre(20));
  EXPECT_EQ(Beat(first, of_first.generation_id), KafkaError::kNone);

  EXPECT_EQ(Leave(second), KafkaError::kNone);
  EXPECT_EQ(Beat(first, of_first.generation_id), KafkaError::kRebalanceInProgress);
  JoinGroupResponse again;
  Join(first, again);
  Until([&] { return again.generation_id > of_first.generation_id; });
  EXPECT_EQ(again.leader, first);
  EXPECT_THAT(again.members, SizeIs(1));
  EXPECT_EQ(Beat(second, of_first.generation_id), KafkaError::kUnknownMemberId);
}

// The leader's response keeps the metadata of its own generation, though the next join replaces that metadata.
TEST_F(GroupCoordinatorTest, AMemberJoinsAgainWithOtherProtocolsAsARebalanceEnds) {
  Open();
  const std::string members[] = {NewMember(), NewMember()};
  JoinGroupResponse first[2], second[2], third;
  for (int i : {0, 1}) Join(members[i], first[i]);
  Until([&] { return first[0].generation_id > 0 && first[1].generation_id > 0; });
  const int leader = first[0].leader == members[0] ? 0 : 1, other = 1 - leader;
  Join(members[leader], second[leader]);
  io_.restart();
  io_.poll();
  Join(members[other], second[other]);                    // ends the rebalance
  Join(members[other], third, {}, {{"sticky", {7, 7}}});  // before the leader's response is written
  Until([&] { return second[leader].generation_id > first[leader].generation_id; });
  EXPECT_EQ(second[leader].protocol_name, "range");
  ASSERT_THAT(second[leader].members, SizeIs(2));
  for (const JoinedMember& member : second[leader].members) EXPECT_THAT(member.metadata, ElementsAre(1));
}

// Otherwise all members stand still for max.poll.interval.ms, which is 5 minutes by default.
TEST_F(GroupCoordinatorTest, ARebalanceWaitsForADeadMemberOnlyUntilItsSessionEnds) {
  Open();
  const std::string living = NewMember();
  session_timeout_ms_ = 200;
  const std::string dead = NewMember();
  JoinGroupResponse of_dead, of_living, of_new, again;
  Join(dead, of_dead);
  session_timeout_ms_ = 60'000;
  Join(living, of_living);
  Until([&] { return of_living.generation_id > 0 && of_dead.generation_id > 0; });
  const std::string added = NewMember();
  Join(added, of_new);
  Join(living, again);
  Until([&] { return of_new.generation_id > of_living.generation_id && again.generation_id > 0; });
  EXPECT_EQ(Beat(dead, of_dead.generation_id), KafkaError::kUnknownMemberId);
  EXPECT_THAT(again.leader == living ? again.members : of_new.members, SizeIs(2));
}

TEST_F(GroupCoordinatorTest, NobodyWaitsForTheAssignmentsOfADeadLeader) {
  Open();
  session_timeout_ms_ = 200;
  const std::string members[] = {NewMember(), NewMember()};
  JoinGroupResponse joined[2];
  for (int i : {0, 1}) Join(members[i], joined[i]);
  Until([&] { return joined[0].generation_id > 0 && joined[1].generation_id > 0; });
  std::optional<SyncGroupResponse> synced;
  Sync(joined[0].leader == members[0] ? members[1] : members[0], joined[0].generation_id, {}, synced);
  Until([&] { return synced.has_value(); });
  EXPECT_EQ(synced->error_code, KafkaError::kRebalanceInProgress);
}

// Repeated names must not let a small request cause a huge response.
TEST_F(GroupCoordinatorTest, AGroupThatIsNamedTwiceIsDescribedOnce) {
  Open();
  ASSERT_EQ(Commit("", -1, 5), KafkaError::kNone);
  const std::vector<std::string> names(20, "readers");
  OffsetFetchRequest offsets;
  for (const std::string& name : names) offsets.groups.push_back({.group_id = name, .topics = {}});
  OffsetFetchResponse fetched;
  coordinator_->Handle(offsets, fetched);
  ASSERT_THAT(fetched.groups, SizeIs(1));
  EXPECT_EQ(fetched.groups[0].topics.at(0).partitions.at(0).committed_offset, Offset{5});
  offsets.groups.resize(1);
  offsets.groups[0].topics = {{"orders", {0, 0, 0}}, {"orders", {0}}};
  OffsetFetchResponse of_partitions;
  coordinator_->Handle(offsets, of_partitions);
  EXPECT_THAT(of_partitions.groups.at(0).topics.at(0).partitions, SizeIs(1));
  EXPECT_THAT(of_partitions.groups.at(0).topics.at(1).partitions, IsEmpty());
  DescribeGroupsResponse described;
  coordinator_->Handle(DescribeGroupsRequest{.groups = names}, 5, described);
  EXPECT_THAT(described.groups, SizeIs(1));
  DeleteGroupsResponse deleted;
  coordinator_->Handle(DeleteGroupsRequest{.groups = names}, deleted);
  ASSERT_THAT(deleted.results, SizeIs(1));
  EXPECT_EQ(deleted.results[0].error_code, KafkaError::kNone);
}

TEST_F(GroupCoordinatorTest, LargeMetadataOfAnOffsetIsRefused) {
  Open();
  OffsetCommitRequest request;
  request.group_id = "readers";
  request.generation_id_or_member_epoch = -1;
  request.topics = {
      {"orders", {{0, Offset{1}, {}, std::string(4096, 'm')}, {1, Offset{1}, {}, std::string(4097, 'm')}}}};
  OffsetCommitResponse response;
  coordinator_->Handle(request, response);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).error_code, KafkaError::kNone);
  EXPECT_EQ(response.topics.at(0).partitions.at(1).error_code, KafkaError::kOffsetMetadataTooLarge);
}

// Heartbeats of unknown groups, each with a name of its own.
TEST_F(GroupCoordinatorTest, OnlyAMemberThatJoinsMakesAGroup) {
  Open();
  EXPECT_EQ(Beat("nobody", 1), KafkaError::kUnknownMemberId);
  EXPECT_EQ(Leave("nobody"), KafkaError::kUnknownMemberId);
  EXPECT_EQ(Commit("nobody", 1, 5), KafkaError::kUnknownMemberId);
  std::optional<SyncGroupResponse> synced;
  Sync("nobody", 1, {}, synced);
  Until([&] { return synced.has_value(); });
  EXPECT_EQ(synced->error_code, KafkaError::kUnknownMemberId);
  ListGroupsResponse listed;
  coordinator_->Handle(ListGroupsRequest{}, listed);
  EXPECT_THAT(listed.groups, IsEmpty());
}

TEST_F(GroupCoordinatorTest, TheMembersOfAllGroupsShareABound) {
  GroupMemory memory;
  ConsumerGroup group(memory);
  JoinGroupRequest request;
  request.protocols = {{"range", std::vector<int8_t>(GroupMemory::kBytesMax / 2)}};
  std::string first, second;
  EXPECT_EQ(group.Join(request, /*at_once=*/true, first, {}), KafkaError::kNone);
  EXPECT_EQ(group.Join(request, /*at_once=*/true, second, {}), KafkaError::kGroupMaxSizeReached);
  EXPECT_TRUE(group.Remove(first));
  EXPECT_EQ(memory.bytes, 0u);
  EXPECT_EQ(group.Join(request, /*at_once=*/true, second, {}), KafkaError::kNone);
}

TEST_F(GroupCoordinatorTest, ARestartedStaticMemberFencesItsLastRun) {
  Open();
  JoinGroupResponse before, after;
  Join("", before, "pod-1");
  Until([&] { return before.generation_id > 0; });
  Join("", after, "pod-1");
  Until([&] { return after.generation_id > before.generation_id; });
  EXPECT_NE(after.member_id, before.member_id);
  EXPECT_THAT(after.members, SizeIs(1));
  HeartbeatRequest request;
  request.group_id = "readers";
  request.member_id = before.member_id;
  request.group_instance_id = "pod-1";
  request.generation_id = after.generation_id;
  HeartbeatResponse response;
  coordinator_->Handle(request, response);
  EXPECT_EQ(response.error_code, KafkaError::kFencedInstanceId);
}

// This holds for the group's leader too, and for a member whose metadata changes, as with a sticky assignor.
TEST_F(GroupCoordinatorTest, ARestartedStaticMemberKeepsItsPartitionsAndTheOthersNoticeNothing) {
  Open();
  JoinGroupResponse joined[2];
  for (int i : {0, 1}) Join("", joined[i], absl::StrCat("pod-", i));
  Until([&] { return joined[0].generation_id > 0 && joined[1].generation_id > 0; });
  const int32_t generation = joined[0].generation_id;
  const int leader = joined[0].leader == joined[0].member_id ? 0 : 1, other = 1 - leader;
  std::optional<SyncGroupResponse> synced[2];
  Sync(joined[other].member_id, generation, {}, synced[other]);
  Sync(joined[leader].member_id, generation, {{joined[0].member_id, {10}}, {joined[1].member_id, {20}}},
       synced[leader]);
  Until([&] { return synced[0] && synced[1]; });
  JoinGroupResponse restarted;
  Join("", restarted, absl::StrCat("pod-", leader), {{"range", {9}}, {"sticky", {9}}});
  Until([&] { return restarted.generation_id > 0; });
  EXPECT_EQ(restarted.generation_id, generation);
  EXPECT_TRUE(restarted.skip_assignment);
  EXPECT_EQ(Beat(joined[other].member_id, generation), KafkaError::kNone);
  std::optional<SyncGroupResponse> kept;
  Sync(restarted.member_id, generation, {}, kept);
  Until([&] { return kept.has_value(); });
  EXPECT_EQ(kept->assignment, synced[leader]->assignment);
  // A client that cannot be told to skip the assignment must not take itself for the leader.
  version_ = 8;
  JoinGroupResponse older;
  Join("", older, absl::StrCat("pod-", leader));
  Until([&] { return older.generation_id > 0; });
  EXPECT_EQ(older.generation_id, generation);
  EXPECT_NE(older.leader, older.member_id);
  EXPECT_THAT(older.members, IsEmpty());
}

// Otherwise the leader assigns partitions to the old member id, and nobody reads them.
TEST_F(GroupCoordinatorTest, AStaticMemberThatRestartsBeforeTheAssignmentBeginsARebalance) {
  Open();
  JoinGroupResponse joined[2];
  for (int i : {0, 1}) Join("", joined[i], absl::StrCat("pod-", i));
  Until([&] { return joined[0].generation_id > 0 && joined[1].generation_id > 0; });
  const int leader = joined[0].leader == joined[0].member_id ? 0 : 1, other = 1 - leader;
  JoinGroupResponse restarted;
  Join("", restarted, absl::StrCat("pod-", other));
  io_.restart();
  io_.poll();
  EXPECT_EQ(Beat(joined[leader].member_id, joined[leader].generation_id), KafkaError::kRebalanceInProgress);
}

TEST_F(GroupCoordinatorTest, AListOfOneTypeHasNoOther) {
  Open();
  ASSERT_EQ(Commit("", -1, 5), KafkaError::kNone);
  const auto list = [&](std::vector<std::string> types) {
    ListGroupsResponse listed;
    coordinator_->Handle(ListGroupsRequest{.types_filter = std::move(types)}, listed);
    return listed.groups;
  };
  EXPECT_THAT(list({"consumer", "share"}), IsEmpty());
  EXPECT_THAT(list({"consumer", "Classic"}), SizeIs(1));
  EXPECT_THAT(list({}), SizeIs(1));
}

// ListGroups notices expired sessions itself, without a request that names the group.
TEST_F(GroupCoordinatorTest, AGroupWhoseMembersDiedIsListedAsEmpty) {
  Open();
  JoinGroupResponse joined;
  Join(NewMember(), joined);
  Until([&] { return joined.generation_id > 0; });
  const auto state = [&] {
    ListGroupsResponse listed;
    coordinator_->Handle(ListGroupsRequest{}, listed);
    return listed.groups.at(0).group_state;
  };
  EXPECT_EQ(state(), "CompletingRebalance");
  clock_.Advance(std::chrono::milliseconds(session_timeout_ms_ + 1));
  EXPECT_EQ(state(), "Empty");
}

TEST_F(GroupCoordinatorTest, AnEarlyClientLeavesOnlyAsAMember) {
  Open();
  LeaveGroupRequest request;
  request.group_id = "readers";
  LeaveGroupResponse response;
  coordinator_->Handle(request, response);
  EXPECT_EQ(response.error_code, KafkaError::kUnknownMemberId);
}

// A log dir without topics may join another cluster, whose groups have nothing to do with the old ones.
TEST_F(GroupCoordinatorTest, OffsetsBelongToTheCluster) {
  const auto belong_to = [&](const char* cluster) {
    ASSERT_TRUE(WriteMetaProperties(SystemFileIo(), dir_.path(), {cluster, 1, Uuid{1, 2}}).ok());
    Open();
  };
  belong_to("one");
  ASSERT_EQ(Commit("", -1, 5), KafkaError::kNone);
  belong_to("other");
  EXPECT_EQ(Committed().committed_offset, Offset{-1});
  EXPECT_THAT(Listed(), IsEmpty());
  belong_to("one");
  EXPECT_EQ(Committed().committed_offset, Offset{5});
}

}  // namespace
}  // namespace slipstream
