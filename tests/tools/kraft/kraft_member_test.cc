#include "tools/kraft/kraft_member.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "tests/support/run.h"
#include "tests/support/temp_dir.h"
#include "tests/tools/kraft/granting_controller.h"

namespace slipstream {
namespace {

// Its owner destroys the member after Leave. A delta that is still under way would then release a freed turn.
TEST(KraftMember, LeaveWaitsForTheDeltaThatIsUnderWay) {
  constexpr BrokerId kMemberId{2};
  constexpr Uuid kLedTopicId{7, 7};
  const TempDir dir;
  asio::io_context io;
  GrantingController controller;
  const std::unique_ptr<Server> server = *Server::Bind(io, {"127.0.0.1", 0}, {}, controller);
  ASSERT_TRUE(server->Start().ok());
  controller.address = server->endpoint();
  controller.Commit(RegisterBrokerRecord{.broker_id = kMemberId, .broker_epoch = 7});
  controller.Commit(TopicRecord{.name = "t", .topic_id = kLedTopicId});
  controller.Commit(PartitionRecord{.topic_id = kLedTopicId,
                                    .replicas = {kMemberId},
                                    .isr = {kMemberId},
                                    .leader = kMemberId,
                                    .leader_epoch = LeaderEpoch{0}});
  LogManagerConfig log_dirs;
  log_dirs.log_dirs = {dir.path()};
  const std::unique_ptr<LogManager> logs = *LogManager::Open(SystemFileIo(), log_dirs);
  const std::unique_ptr<TopicCatalog> catalog = *TopicCatalog::Open(*logs, SystemFileIo(), dir.path());
  const KraftMemberConfig config{
      .broker = kMemberId, .mode = MemberMode::kPassive, .controllers = {server->endpoint()}};
  KraftMember member(io, config, *logs, *catalog, [](const std::string&) {});
  std::optional<absl::Status> joined;
  asio::co_spawn(io, member.Join(),
                 [&](const std::exception_ptr&, absl::Status result) { joined = std::move(result); });
  RunUntil(io, [&] { return joined.has_value(); });
  ASSERT_EQ(joined, absl::OkStatus());
  HostedPartition* const hosted = catalog->FindPartition({"t", 0});
  ASSERT_NE(hosted, nullptr);

  auto use = std::make_unique<PartitionUse>(hosted->users);  // the delta waits for its end
  controller.Commit(RemoveTopicRecord{.topic_id = kLedTopicId});
  RunUntil(io, [&] { return hosted->leaving; });
  member.Close();  // so that Leave does not wait for the controller
  bool has_left = false, has_stopped = false;
  asio::co_spawn(io, member.Leave(), [&](const std::exception_ptr&) { has_left = true; });
  io.poll();
  EXPECT_FALSE(has_left);
  use.reset();
  RunUntil(io, [&] { return has_left; });
  EXPECT_EQ(logs->Find({"t", 0}), nullptr);

  asio::co_spawn(io, server->Stop(), [&](const std::exception_ptr&) { has_stopped = true; });
  RunUntil(io, [&] { return has_stopped; });
}

}  // namespace
}  // namespace slipstream
