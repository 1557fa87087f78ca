// What happens to the messages of a link's simulation: the same in both directions.
#pragma once

#include "tests/sim/kafka/network.h"
#include "tests/sim/random.h"

namespace slipstream::link_sim {

using kafka_sim::kListener;
using kafka_sim::kPort;
using kafka_sim::Ms;
using kafka_sim::SimNetwork;
using kafka_sim::Sleep;
using sim::Random;
using sim::Ratio;

struct NetworkFaults {
  Ms delay_max{1};  // of each request and response, also after the faults
  Ratio slow;       // requests and responses that take up to `slow_max`
  Ms slow_max{0};
  Ratio lost;  // requests and responses; half of them silently, the others with their connection
};

class LinkTransit final : public kafka_sim::Transit {
 public:
  LinkTransit(asio::io_context& io, Random& random, const NetworkFaults& faults)
      : io_(io), random_(random), faults_(faults) {}

  asio::awaitable<bool> CarryRequest(kafka_sim::Pipe& pipe, const SimNetwork& network) override {
    const bool is_slow = network.has_faults() && random_.Chance(faults_.slow);
    // Without a delay, endless requests could keep the clock from advancing.
    co_await Sleep(io_, random_.Wait(Ms(1), is_slow ? faults_.slow_max : faults_.delay_max));
    if (!network.has_faults() || !random_.Chance(faults_.lost)) co_return true;
    if (random_.Chance({1, 2})) pipe.Close();
    co_return false;
  }

  asio::awaitable<bool> CarryResponse(kafka_sim::Pipe& pipe, const SimNetwork& network) override {
    if (pipe.is_closed) co_return false;
    co_return co_await CarryRequest(pipe, network);
  }

 private:
  asio::io_context& io_;
  Random& random_;
  const NetworkFaults faults_;
};

}  // namespace slipstream::link_sim
