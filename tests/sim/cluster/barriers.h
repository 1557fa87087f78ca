// Programs that prove their broker's leadership, as a Table does before each strict read. They ask every broker that
// takes itself for a leader, also one that is paused or was replaced.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "tests/sim/cluster/checks.h"
#include "tests/sim/cluster/node.h"

namespace slipstream::cluster {

class Barriers {
 public:
  // All outlive this.
  Barriers(World& world, Nodes& nodes, Checks& checks) : world_(world), nodes_(nodes), checks_(checks) {}

  void Begin();
  void Stop() { is_stopped_ = true; }
  std::string Unsettled() const;  // after all faults: a proof that still waits; empty: none does
  uint64_t proofs() const { return proofs_; }

 private:
  using Replica = std::pair<int32_t, int32_t>;  // node and partition

  void Step();
  asio::awaitable<void> Prove(Node& node, uint64_t process_number, int32_t partition);

  World& world_;
  Nodes& nodes_;
  Checks& checks_;
  std::map<Replica, uint64_t> running_;  // the number of the process; one proof at a time, as in a Table
  uint64_t proofs_ = 0;
  bool is_stopped_ = false;
};

}  // namespace slipstream::cluster
