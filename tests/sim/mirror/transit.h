// What happens to the messages of mirrors. A lost message closes its connection, and the other requests of a closed
// connection may still arrive.
#pragma once

#include "tests/sim/kafka/network.h"
#include "tests/sim/mirror/options.h"

namespace slipstream::mirror_sim {

class MirrorTransit final : public kafka_sim::Transit {
 public:
  MirrorTransit(asio::io_context& io, Random& random, const MirrorOptions& options)
      : io_(io), random_(random), options_(options) {}

  asio::awaitable<bool> CarryRequest(kafka_sim::Pipe& pipe, const kafka_sim::SimNetwork& network) override {
    // Of a closed connection the system may have delivered all, or less.
    if (pipe.is_closed && random_.Chance({1, 4})) co_return false;
    co_await SleepUpTo(options_.delay_max);
    if (network.has_faults() && random_.Chance(options_.slow)) co_await SleepUpTo(options_.slow_max);
    if (!network.has_faults() || !random_.Chance(options_.lost_request)) co_return true;
    pipe.Close();
    co_return false;
  }

  asio::awaitable<bool> CarryResponse(kafka_sim::Pipe& pipe, const kafka_sim::SimNetwork& network) override {
    if (network.has_faults() && random_.Chance(options_.lost_response)) pipe.Close();
    co_await SleepUpTo(options_.delay_max);
    co_return true;
  }

 private:
  asio::awaitable<void> SleepUpTo(kafka_sim::Ms most) { return kafka_sim::Sleep(io_, random_.WaitUpTo(most)); }

  asio::io_context& io_;
  Random& random_;
  const MirrorOptions& options_;
};

}  // namespace slipstream::mirror_sim
