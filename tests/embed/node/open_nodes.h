// Nodes in the test's own process. The directory of node 1 has the controller's state.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "slipstream/node.h"
#include "slipstream/records.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

using namespace std::chrono_literals;

MATCHER_P2(FailsWith, code, text, "") {
  *result_listener << "code " << static_cast<int>(arg.code) << ": " << arg.message;
  return arg.code == code && arg.message.contains(text);
}
inline auto Works() { return FailsWith(Replicas::Code::kOk, ""); }

class OpenNodes : public ::testing::Test {
 protected:
  using Code = Replicas::Code;
  static constexpr auto kPatience = 90s;
  inline static const Node::Partition kTable{"accounts"}, kLog{"events"};

  ~OpenNodes() override {
    while (!nodes_.empty()) nodes_.erase(std::prev(nodes_.end()));  // the controller last
  }

  Node::Options OptionsOf(int32_t id) const {
    return {.id = id,
            .directory = dir_.path() / std::to_string(id),
            .listen = id == 1 ? first_address_ : "127.0.0.1:0",
            .controller = "1@" + (first_address_.ends_with(":0") ? "127.0.0.1:1" : first_address_),
            .on_event = [](const Replicas::Event&) {},
            .session_timeout = 30s};
  }
  void Start(int32_t id) {
    ASSERT_THAT(Node::Open(OptionsOf(id), nodes_[id]), Works());
    if (id == 1) first_address_ = node(1).replicas().address();
  }
  // Node 2 leads both topics.
  void StartThree() {
    for (const int32_t id : {1, 2, 3}) ASSERT_NO_FATAL_FAILURE(Start(id));
    ASSERT_TRUE(Soon([&] { return node(1).cluster().brokers().size() == 3; }));
    ASSERT_THAT(node(3).CreateTopic({.name = kLog.topic, .replicas = {{2, 3, 1}}}), Works());
    ASSERT_THAT(node(3).CreateTopic(
                    {.name = kTable.topic, .settings = {{"cleanup.policy", "compact"}}, .replicas = {{2, 3, 1}}}),
                Works());
    for (const int32_t id : {1, 2, 3}) ASSERT_THAT(node(id).CreateTable(kTable.topic), Works());
  }
  Node& node(int32_t id) { return *nodes_.at(id); }

  static bool Soon(const std::function<bool()>& condition) {
    for (const auto end = std::chrono::steady_clock::now() + kPatience; !condition(); std::this_thread::sleep_for(5ms))
      if (std::chrono::steady_clock::now() > end) return false;
    return true;
  }
  Node::Value Get(int32_t id, const std::string& key) {
    Node::Value value;
    EXPECT_THAT(node(id).Get(kTable, key, value), Works());
    return value;
  }
  Node::Status Increment(int32_t id, const std::string& key, Node::Timeout timeout = kPatience) {
    const auto body = [&](Node::Transaction& tx) {
      tx.Put(key, std::to_string(std::stoi(tx.Get(key).value_or("0")) + 1));
      return Node::Status();
    };
    return node(id).Update(kTable, body, timeout);
  }
  std::vector<std::string> ReadAll(int32_t id, const Node::Partition& partition = kLog) {
    std::vector<std::string> values;
    for (Replicas::Fetched fetched;;) {
      EXPECT_THAT(node(id).Read({.partition = partition, .offset = fetched.records.next_offset}, fetched), Works());
      if (fetched.records.batches.empty()) return values;
      RecordReader reader(fetched);
      for (RecordReader::Record record; reader.Next(record);) values.emplace_back(record.value.value_or("null"));
    }
  }

  TempDir dir_;
  std::string first_address_ = "127.0.0.1:0";
  std::map<int32_t, std::unique_ptr<Node>> nodes_;
};

}  // namespace slipstream
