// Opening, restarting, replacing and watching nodes.
#include <atomic>
#include <cstring>
#include <fstream>
#include <ranges>

#include "tests/embed/node/open_nodes.h"

namespace slipstream {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using NodeOperation = OpenNodes;

TEST_F(NodeOperation, AClusterOfOneKeepsItsTableThroughARestart) {
  const Node::Options alone{.directory = dir_.path() / "alone", .listen = "127.0.0.1:0"};
  for (const std::string expected : {"1", "2"}) {
    ASSERT_THAT(Node::Open(alone, nodes_[0]), Works());
    ASSERT_THAT(node(0).CreateTable(kTable.topic), Works());
    ASSERT_THAT(Increment(0, "a"), Works());
    EXPECT_EQ(Get(0, "a"), expected);
    EXPECT_THAT(node(0).Close(), Works());
  }
}

// The examples of earlier releases have written such a store: beside its pieces are other files, and those of the Go
// broker have leading zeros.
TEST_F(NodeOperation, TheStoreOfAnEarlierExampleOpens) {
  const Node::Options alone{.directory = dir_.path() / "alone", .listen = "127.0.0.1:0"};
  ASSERT_THAT(Node::Open(alone, nodes_[0]), Works());
  ASSERT_THAT(node(0).CreateTable(kTable.topic), Works());
  ASSERT_THAT(Increment(0, "a"), Works());
  nodes_.clear();

  const std::filesystem::path store = alone.directory / "controller";
  for (const auto& file : std::filesystem::directory_iterator(store) | std::ranges::to<std::vector>()) {
    const std::string number = file.path().filename().string().substr(std::strlen("piece-"));
    std::filesystem::rename(file, store / std::format("piece-{:0>19}", number));
  }
  for (const char* const other : {"next", "piece-0000000000000000099.new", "transactions.json"})
    std::ofstream(store / other) << "{";
  std::filesystem::remove_all(alone.directory / "tables");

  ASSERT_THAT(Node::Open(alone, nodes_[0]), Works());
  EXPECT_EQ(Get(0, "a"), "1");
}

TEST_F(NodeOperation, WrongOptionsAreRefusedWithTheirName) {
  const auto open = [&](const std::function<void(Node::Options&)>& change) {
    Node::Options options{.id = 1, .directory = dir_.path() / "1", .listen = "127.0.0.1:0"};
    change(options);
    std::unique_ptr<Node> opened;
    return Node::Open(options, opened);
  };
  const auto invalid = [](const char* text) { return FailsWith(Code::kInvalidArgument, text); };
  EXPECT_THAT(open([](auto& o) { o.controller = "127.0.0.1:9101"; }), invalid("ID@HOST:PORT"));
  EXPECT_THAT(open([](auto& o) { o.etcd.urls = {"127.0.0.1:2379"}; }), invalid("not one URL"));
  EXPECT_THAT(open([](auto& o) { o.tls.ca = "ca.pem"; }), invalid("certificate and key"));
  EXPECT_THAT(open([](auto& o) { o.listen = "0.0.0.0:0"; }), invalid("security.protocol"));

  Start(1);
  ASSERT_TRUE(Soon([&] { return node(1).health().is_ready; }));
  EXPECT_THAT(open([](auto&) {}), FailsWith(Code::kRefused, ""));
  EXPECT_THAT(Node::MoveToEtcd(OptionsOf(1)), FailsWith(Code::kRefused, ""));
  nodes_.clear();
  EXPECT_THAT(open([](auto& o) { o.etcd.urls = {"http://127.0.0.1:1"}; }), FailsWith(Code::kRefused, "MoveToEtcd"));
}

TEST_F(NodeOperation, ATableWaitsForThreeNodes) {
  for (const int32_t id : {1, 2}) Start(id);
  EXPECT_FALSE(node(2).CreateTable(kTable.topic, 500ms).ok());
  EXPECT_THAT(node(1).cluster().topics(), IsEmpty());
  Start(3);
  EXPECT_THAT(node(2).CreateTable(kTable.topic), Works());
}

TEST_F(NodeOperation, UpdatesContinueThroughARollingRestart) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  Start(4);
  std::atomic<int> acknowledged = 0;
  std::jthread client([&, &fourth = node(4)](const std::stop_token& stop) {
    const auto body = [](Node::Transaction& tx) {
      tx.Put("a", std::to_string(std::stoi(tx.Get("a").value_or("0")) + 1));
      return Node::Status();
    };
    for (; !stop.stop_requested(); ++acknowledged) ASSERT_THAT(fourth.Update(kTable, body, kPatience), Works());
  });

  for (const int32_t id : {2, 3, 1}) {
    const int before = acknowledged;
    ASSERT_TRUE(Soon([&] { return node(id).health().may_restart && acknowledged > before; }));
    ASSERT_THAT(node(id).Close(), Works());
    Start(id);
    ASSERT_TRUE(Soon([&] { return node(id).health().may_restart; }));
  }
  client.request_stop();
  client.join();
  EXPECT_EQ(Get(1, "a"), std::to_string(acknowledged));
}

TEST_F(NodeOperation, ReplaceMovesReplicasAndTablesOfAStoppedNode) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  ASSERT_THAT(Increment(3, "a"), Works());
  nodes_.erase(2);
  ASSERT_TRUE(Soon([&] { return !node(3).health().may_restart; }));
  EXPECT_THAT(node(3).health().problems, Contains("accounts-0 is not in sync on node 2"));
  EXPECT_THAT(node(3).Replace(2, 1), FailsWith(Code::kInvalidArgument, "has a replica"));
  EXPECT_THAT(node(3).Replace(7, 4), FailsWith(Code::kNotFound, "no node 7"));

  Start(4);
  ASSERT_THAT(node(3).Replace(2, 4, kPatience), Works());
  ASSERT_TRUE(Soon([&] { return node(4).health().may_restart; }));
  EXPECT_EQ(node(4).health().essential_node, 1);
  EXPECT_EQ(Get(4, "a"), "1");

  // Its files go once it is back.
  Start(2);
  EXPECT_TRUE(Soon([&] { return std::filesystem::is_empty(dir_.path() / "2" / "tables"); }));
}

TEST_F(NodeOperation, ANodeWhoseTableCannotBeOpenedIsPassedOver) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  nodes_.erase(3);
  std::filesystem::remove_all(dir_.path() / "3" / "tables");
  std::ofstream(dir_.path() / "3" / "tables") << "no folder";
  ASSERT_NO_FATAL_FAILURE(Start(3));

  Node::Cluster::Partition table;
  const auto is_known = [&] {
    return node(1).cluster().DescribePartition(kTable, table).ok() && table.state.isr.size() == 3 &&
           table.unfit == std::vector{3};
  };
  ASSERT_TRUE(Soon(is_known));
  EXPECT_FALSE(node(1).health().may_restart);
  nodes_.erase(2);
  EXPECT_THAT(Increment(3, "a"), Works());
}

TEST_F(NodeOperation, APartitionWithoutASpareReplicaForbidsRestarts) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  ASSERT_TRUE(Soon([&] { return node(1).health().may_restart; }));
  ASSERT_THAT(node(1).CreateTopic({.name = "single", .replicas = {{2}}}), Works());
  ASSERT_TRUE(Soon([&] {
    return ::testing::Value(node(1).health().problems, Contains(HasSubstr("single-0 has no replica to spare")));
  }));
  EXPECT_FALSE(node(1).health().may_restart);
}

TEST_F(NodeOperation, ATableThatIsCreatedAgainIsEmpty) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  ASSERT_THAT(Increment(3, "a"), Works());
  ASSERT_THAT(node(3).DeleteTopic(kTable.topic), Works());
  ASSERT_THAT(node(3).CreateTable(kTable.topic), Works());
  EXPECT_EQ(Get(3, "a"), std::nullopt);
  ASSERT_THAT(Increment(3, "a"), Works());
  EXPECT_EQ(Get(3, "a"), "1");
}

TEST_F(NodeOperation, ALostStoreIsNamedAndAdoptBringsTheDataBack) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  ASSERT_THAT(Increment(3, "a"), Works());
  for (const int32_t id : {3, 2, 1}) nodes_.erase(id);
  std::filesystem::remove_all(dir_.path() / "1" / "controller");
  for (const int32_t id : {1, 2, 3}) Start(id);
  ASSERT_TRUE(Soon([&] { return ::testing::Value(node(3).health().problems, Contains(HasSubstr("Adopt"))); }));
  EXPECT_THAT(node(3).CreateTable(kTable.topic, 300ms).message,
              ::testing::AnyOf(HasSubstr("Adopt"), HasSubstr("unknown whether")));

  std::vector<Node::Cluster::Adopted> adopted;
  ASSERT_THAT(node(3).Adopt({.brokers = {1, 2, 3}}, adopted, kPatience), Works());
  EXPECT_EQ(adopted.size(), 2U);
  ASSERT_THAT(node(3).AlterTopic(kTable.topic, {{"cleanup.policy", "compact"}}), Works());
  ASSERT_THAT(node(3).CreateTable(kTable.topic), Works());
  EXPECT_EQ(Get(3, "a"), "1");
}

TEST_F(NodeOperation, LeadersGoOnWithoutAControllerAndHealthSaysSo) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  ASSERT_TRUE(Soon([&] { return node(1).health().may_restart; }));
  nodes_.erase(1);
  ASSERT_TRUE(Soon([&] { return node(3).health().controller == -1; }));
  EXPECT_THAT(node(3).health().problems, Contains(HasSubstr("no leader is replaced")));
  ASSERT_THAT(Increment(3, "a"), Works());
  EXPECT_THAT(node(3).DeleteTopic(kLog.topic, 200ms), FailsWith(Code::kUnavailable, "node 1"));

  const std::string metrics = node(3).Metrics();
  EXPECT_THAT(metrics, HasSubstr("\nslipstream_node_has_controller 0\n"));
  EXPECT_THAT(metrics, HasSubstr("\nslipstream_node_call_duration_seconds_bucket{call=\"commit\",le=\"+Inf\"} 1\n"));
  EXPECT_THAT(metrics, HasSubstr("\nslipstream_node_log_end_offset{topic=\"accounts\",partition=\"0\"} 1\n"));
}

}  // namespace
}  // namespace slipstream
