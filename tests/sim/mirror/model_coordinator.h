// Lets the product's own GroupCoordinator respond to the members of groups in a model of a cluster.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "broker/groups/group_coordinator.h"
#include "tests/sim/trace.h"

namespace slipstream::mirror_sim {

class ModelCoordinator final : private WaitingClient {
 public:
  ModelCoordinator(sim::Trace& trace, std::chrono::milliseconds first_rebalance_delay);  // `trace` outlives this

  // Returns the whole frame of the response; nullopt: it is no request of a member.
  asio::awaitable<std::optional<std::vector<std::byte>>> Answer(const RequestHeader& header, ByteSpan body);

 private:
  // As in Kafka, a member stays in a rebalance when its connection closes.
  void Watch(std::function<void()> /*left*/) override {}
  void Unwatch() override {}

  sim::Trace& trace_;
  DelayedOperations delayed_;
  GroupCoordinator groups_;
};

}  // namespace slipstream::mirror_sim
