#include "fetcher/client/partition_reader.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "broker/cluster.h"
#include "log/task_group.h"
#include "session/cluster_client.h"
#include "tests/fetcher/follower_fixture.h"

namespace slipstream {
namespace {

class CountsQuestions final : public Cluster {
 public:
  void ChangeRequests(RequestTable& table) override {
    for (const ApiKey key : {ApiKey::kListOffsets, ApiKey::kOffsetForLeaderEpoch})
      table.Precede(key, [this](ClientRequest& from) { return Count(from.header.api_key); });
  }
  std::optional<GroupHost> FindGroupHost() const override { return std::nullopt; }

  std::map<ApiKey, int> requests;

 private:
  asio::awaitable<absl::StatusOr<bool>> Count(ApiKey key) {
    ++requests[key];
    co_return false;
  }
};

// Partition N has N + 1 records.
asio::awaitable<void> AskAboutPartition(PartitionReader& reader, int32_t index) {
  const TopicPartition partition{"t", index};
  const absl::StatusOr<Offset> start = co_await reader.StartOf(partition);
  EXPECT_EQ(start.value_or(Offset()), Offset{0});
  const absl::StatusOr<Offset> end = co_await reader.EndOf(partition);
  EXPECT_EQ(end.value_or(Offset()), Offset{index + 1});
  const absl::StatusOr<Offset> replicated = co_await reader.ReplicatedEndOf(partition);
  EXPECT_EQ(replicated.value_or(Offset()), Offset{index + 1});
}

asio::awaitable<void> AskAboutMissingPartition(PartitionReader& reader) {
  const TopicPartition partition{"missing", 0};
  const absl::StatusOr<Offset> start = co_await reader.StartOf(partition);
  EXPECT_TRUE(absl::IsUnavailable(start.status()));
}

TEST_F(FollowerFixture, SimultaneousQuestionsShareARequest) {
  constexpr int32_t kPartitions = 10;
  HostedTopic& topic = Create("t", kPartitions);
  for (int32_t index = 0; index < kPartitions; ++index) Append(*topic.Find(index), index + 1);
  Serve();
  CountsQuestions cluster;
  service_->JoinCluster(cluster);
  ClusterClient client(io_, {server_->endpoint()}, follow_.client);
  EXPECT_TRUE(Await(client.Refresh()).ok());
  PartitionReader reader(io_, follow_.client, client.metadata(), "source");
  TaskGroup askers(io_);
  askers.Spawn(AskAboutMissingPartition(reader));
  for (int32_t asker = 0; asker < 2 * kPartitions; ++asker) askers.Spawn(AskAboutPartition(reader, asker / 2));
  Await(askers.WaitForAll());
  EXPECT_EQ(cluster.requests[ApiKey::kListOffsets], 3);
  EXPECT_EQ(cluster.requests[ApiKey::kOffsetForLeaderEpoch], 1);
  reader.Close();
  client.Close();
  StopServing();  // it uses `cluster`
}

}  // namespace
}  // namespace slipstream
