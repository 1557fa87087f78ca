// What does an append with acks=all cost while many others wait for the in-sync replicas? Without the log and the
// network: one request begins to wait, and the high watermark passes the oldest one.
#include <benchmark/benchmark.h>

#include <boost/asio/co_spawn.hpp>

#include <chrono>
#include <memory>
#include <vector>

#include "broker/partition/delayed_operation.h"
#include "broker/partition/partition_use.h"
#include "log/base/check.h"

namespace slipstream {
namespace {

struct Partition {
  bool leaving = false;
  Offset high_watermark{0};
  HighWatermarkWaits high_watermark_waits;
  PartitionUsers users;
};

struct Write {
  std::unique_ptr<PartitionUse> use;
  Partition* partition;
  Offset end;

  bool IsReplicated() const { return partition->high_watermark >= end; }
  void Settle() const {}
};

class Client final : public WaitingClient {
 public:
  void Watch(std::function<void()> /*left*/) override {}
  void Unwatch() override {}
};

asio::awaitable<void> WaitFor(Partition& partition, Offset end, DelayedOperations& delayed) {
  std::vector<Write> writes;
  writes.push_back({std::make_unique<PartitionUse>(partition.users), &partition, end});
  Client client;
  co_await WaitForHighWatermark(writes, std::chrono::hours(1), delayed, client);
}

// Arg: requests that wait.
void BM_WaitForHighWatermark(benchmark::State& state) {
  asio::io_context io;
  Partition partition;
  DelayedOperations delayed;
  Offset end{0};
  int64_t waiting = 0;
  const auto begin = [&] {
    end = end + 1;
    ++waiting;
    asio::co_spawn(io, WaitFor(partition, end, delayed), [&waiting](const std::exception_ptr&) { --waiting; });
  };
  const auto run = [&] {
    io.restart();
    io.poll();
  };
  for (int64_t i = 0; i < state.range(0); ++i) begin();
  run();
  for (auto _ : state) {
    begin();
    partition.high_watermark = partition.high_watermark + 1;
    partition.high_watermark_waits.OnHighWatermark(partition.high_watermark);
    run();
  }
  SLIP_CHECK_EQ(waiting, state.range(0));
  delayed.Stop();
  run();
  SLIP_CHECK_EQ(waiting, int64_t{0});
}
BENCHMARK(BM_WaitForHighWatermark)->ArgName("waiting")->Arg(500)->Arg(5000)->Arg(20'000);

}  // namespace
}  // namespace slipstream
