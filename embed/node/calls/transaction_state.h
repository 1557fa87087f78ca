// Implements Node::Transaction, whose header has the contracts.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string_view>

#include "embed/node/node_engine.h"

namespace slipstream::node {

// A call that is under way keeps this alive. The mutex is for a caller that has stopped waiting for one.
class TransactionState : public std::enable_shared_from_this<TransactionState> {
 public:
  TransactionState(NodeEngine& engine, Replicas::Partition table, std::chrono::milliseconds timeout);

  NodeEngine& engine() { return engine_; }
  // Returns the value if no other node is needed.
  std::optional<Node::Value> GetHere(std::string_view key);
  void GetFromLeader(std::string_view key, std::function<void(const Status&, Node::Value&)> done);
  void Fail(const Status& status);
  Status error();
  void Set(std::string_view key, std::optional<std::string_view> value);
  void DropWrites();
  void Commit(std::function<void(const Status&)> done);

 private:
  NodeEngine& engine_;
  const Replicas::Partition table_;
  const uint64_t id_;
  const Time began_at_ = Now(), deadline_;

  std::mutex mutex_;
  Values reads_, writes_;  // of this run
  Status error_;           // of its reads
  Values newest_;          // from the last conflict
  int32_t conflicts_ = 0;
};

}  // namespace slipstream::node
