// A GroupCoordinator in virtual time, and the requests of one group, "readers".
#pragma once

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>

#include <optional>

#include "broker/groups/group_coordinator.h"
#include "log/dir/meta_properties.h"
#include "log/io/blocking_queue.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"
#include "tests/support/virtual_clock.h"

namespace slipstream {

class StayingClient final : public WaitingClient {
 public:
  void Watch(std::function<void()> /*left*/) override {}
  void Unwatch() override {}
};

// Lets something else happen while the disk is busy.
class BusyQueue final : public IoQueue {
 public:
  BusyQueue() : IoQueue(0) {}
  asio::awaitable<absl::Status> Write(File& file, ByteSpan bytes, FilePosition at, WriteHint) override {
    co_return file.WriteAt(bytes, at);
  }
  asio::awaitable<absl::Status> WriteDirect(File& file, DirectParts parts, FilePosition at) override {
    co_return file.WriteDirectAt(parts, at);
  }
  asio::awaitable<absl::Status> Sync(File& file) override { co_return file.Sync(); }
  asio::awaitable<absl::Status> DoBlocking(std::function<absl::Status()> work) override {
    absl::Status done = work();
    meanwhile();
    co_return done;
  }

  std::function<void()> meanwhile;
};

class GroupCoordinatorTest : public ::testing::Test {
 protected:
  // Time goes on only when nothing else happens.
  template <class Condition>
  void Until(Condition condition) {
    while (!condition()) {
      io_.restart();
      if (io_.poll() > 0) continue;
      ASSERT_TRUE(clock_.NextAlarm().has_value()) << "nothing will happen any more";
      clock_.AdvanceTo(*clock_.NextAlarm());
    }
    io_.restart();
  }
  void Open() { coordinator_.emplace(SystemFileIo(), dir_.path(), delayed_, nullptr); }

  // Joins in the background. The response is complete once it has a generation or an error.
  void Join(const std::string& member, JoinGroupResponse& response, std::optional<std::string> instance = {},
            std::vector<JoinGroupProtocol> protocols = {{"range", {1}}, {"sticky", {2}}}) {
    JoinGroupRequest request;
    request.group_id = "readers";
    request.session_timeout_ms = session_timeout_ms_;
    request.rebalance_timeout_ms = 60'000;
    request.member_id = member;
    request.group_instance_id = std::move(instance);
    request.protocol_type = "consumer";
    request.protocols = std::move(protocols);
    asio::co_spawn(io_, JoinAndWait(std::move(request), response), RethrowException{});
  }
  asio::awaitable<void> JoinAndWait(JoinGroupRequest request, JoinGroupResponse& response) {
    const RequestHeader header{
        .api_key = ApiKey::kJoinGroup, .version = version_, .correlation_id = 1, .client_id = "test"};
    co_await coordinator_->Handle(request, header, client_, response);
  }
  void Sync(const std::string& member, int32_t generation, std::vector<SyncGroupAssignment> parts,
            std::optional<SyncGroupResponse>& response) {
    SyncGroupRequest request;
    request.group_id = "readers";
    request.generation_id = generation;
    request.member_id = member;
    request.assignments = std::move(parts);
    asio::co_spawn(io_, SyncAndWait(std::move(request), response), RethrowException{});
  }
  asio::awaitable<void> SyncAndWait(SyncGroupRequest request, std::optional<SyncGroupResponse>& response) {
    SyncGroupResponse received;
    co_await coordinator_->Handle(request, client_, received);
    response = received;
  }
  KafkaError Beat(const std::string& member, int32_t generation) {
    HeartbeatRequest request;
    request.group_id = "readers";
    request.member_id = member;
    request.generation_id = generation;
    HeartbeatResponse response;
    coordinator_->Handle(request, response);
    return response.error_code;
  }
  std::string NewMember() {
    JoinGroupResponse response;
    Join("", response);
    Until([&] { return response.error_code != KafkaError::kNone; });
    EXPECT_EQ(response.error_code, KafkaError::kMemberIdRequired);
    return response.member_id;
  }
  KafkaError Leave(const std::string& member) {
    LeaveGroupRequest request;
    request.group_id = "readers";
    request.members.emplace_back().member_id = member;
    LeaveGroupResponse response;
    coordinator_->Handle(request, response);
    return response.members[0].error_code;
  }
  KafkaError Commit(const std::string& member, int32_t generation, int64_t offset, int32_t partition = 0) {
    OffsetCommitRequest request;
    request.group_id = "readers";
    request.member_id = member;
    request.generation_id_or_member_epoch = generation;
    request.retention_time_ms = retention_time_.count();
    request.topics = {{"orders", {{partition, Offset{offset}, LeaderEpoch{3}, "half\tway\n"}}}};
    OffsetCommitResponse response;
    coordinator_->Handle(request, response);
    return response.topics[0].partitions[0].error_code;
  }
  FetchedOffset Committed(int32_t partition = 0) {
    OffsetFetchRequest request;
    request.groups.emplace_back().group_id = "readers";
    request.groups[0].topics = std::vector<OffsetFetchTopic>{{"orders", {partition}}};
    OffsetFetchResponse response;
    coordinator_->Handle(request, response);
    return response.groups[0].topics[0].partitions[0];
  }

  std::vector<std::string> Listed() {
    ListGroupsResponse response;
    coordinator_->Handle(ListGroupsRequest{}, response);
    std::vector<std::string> names;
    for (const ListedGroup& group : response.groups) names.push_back(group.group_id);
    return names;
  }

  static constexpr std::chrono::minutes kJoiningAgain{10};  // after a start no offset expires for so long

  TempDir dir_;
  asio::io_context io_;
  VirtualClock clock_;
  std::chrono::milliseconds retention_time_{-1};  // of commits
  DelayedOperations delayed_{clock_};
  int32_t session_timeout_ms_ = 60'000;  // of members that join
  int16_t version_ = 9;                  // of JoinGroup
  StayingClient client_;
  std::optional<GroupCoordinator> coordinator_;
};

}  // namespace slipstream
