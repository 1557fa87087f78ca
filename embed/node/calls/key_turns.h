// Lets the transactions of this node that have lost the same key run again one after the other. Otherwise all would run
// again after each commit, and only one could win. It only saves work: the leader checks each commit anyway.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "embed/node/transport/awaited.h"
#include "embed/node/transport/messages.h"

namespace slipstream::node {

// Used on the thread of `io`.
class KeyTurns {
 public:
  // The next transaction gets its turn after `turn_max` at the latest, since a caller may give up without a word.
  KeyTurns(asio::io_context& io, std::chrono::milliseconds turn_max) : io_(io), turn_max_(turn_max) {}

  // Waits for the turn of a transaction that has had a conflict. Puts the newest known value of its key into `values`,
  // which are those of the conflict.
  asio::awaitable<void> Take(const Write& write, Values& values, Time deadline);
  bool HasTurn(uint64_t transaction) const { return holders_.contains(transaction); }
  // Ends the transaction's turn, if it has one. `stored`: its writes, if it has succeeded.
  void Pass(uint64_t transaction, const Values& stored);
  void Close();  // nobody waits any more

 private:
  using Key = std::pair<Replicas::Partition, std::string>;
  struct Waiter {
    uint64_t transaction = 0;
    std::function<void(Node::Value)> wake;
  };
  struct Line {
    asio::steady_timer turn;
    Node::Value newest = {};
    std::deque<Waiter> waiting = {};
  };
  using Lines = std::map<Key, Line>;

  asio::awaitable<void> GiveTurns(Lines::iterator entry);

  asio::io_context& io_;
  const std::chrono::milliseconds turn_max_;
  Lines lines_;
  std::map<uint64_t, Lines::iterator> holders_;  // by transaction
  bool is_closed_ = false;
};

}  // namespace slipstream::node
