// How long does an append wait while its broker creates the logs of another topic?
#include <benchmark/benchmark.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

#include "log/base/check.h"
#include "slipstream/replicas.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

double MillisecondsSince(std::chrono::steady_clock::time_point began) {
  return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
}

// Arg: the partitions of the new topic. `wait_share`: the longest append by the time of the creation, in the worst
// round.
void BM_AppendBesideNewTopic(benchmark::State& state) {
  double creation_ms = 0, longest_ms = 0, share = 0;
  for (auto _ : state) {
    const TempDir directory;
    const Replicas::Options options{.broker_id = 1,
                                    .cluster_id = "bench",
                                    .log_dirs = {directory.path()},
                                    .listen = "127.0.0.1:0",
                                    .on_isr_changes = [](const auto&) {}};
    std::unique_ptr<Replicas> broker;
    SLIP_CHECK(Replicas::Open(options, broker).ok());
    const Replicas::State orders{{"orders", 0}, {1}, {1}, {1}, 1, 0, 0};
    SLIP_CHECK(broker->Become(orders).ok());
    std::vector<Replicas::State> clicks;
    for (int32_t i = 0; i < state.range(0); ++i) clicks.push_back({{"clicks", i}, {2}, {1}, {1}, 1, 0, 0});
    std::vector<std::byte> batch = Replicas::MakeBatch({{.value = "a"}});
    const auto append = [&] {
      const auto began = std::chrono::steady_clock::now();
      int64_t offset = -1;
      SLIP_CHECK(broker->Append(orders.partition, batch, Replicas::Acks::kAll, std::chrono::minutes(1), offset).ok());
      return MillisecondsSince(began);
    };
    append();  // opens its files
    std::atomic<double> took = 0;
    const std::jthread creator([&] {
      const auto began = std::chrono::steady_clock::now();
      for (const Replicas::Status& status : broker->BecomeAll(clicks)) SLIP_CHECK(status.ok());
      took = MillisecondsSince(began);
    });
    double longest = 0;
    for (; took == 0; std::this_thread::sleep_for(std::chrono::milliseconds(1))) longest = std::max(longest, append());
    if (longest / took < share) continue;
    creation_ms = took;
    longest_ms = longest;
    share = longest / took;
  }
  state.counters["creation_ms"] = creation_ms;
  state.counters["longest_append_ms"] = longest_ms;
  state.counters["wait_share"] = share;
}
BENCHMARK(BM_AppendBesideNewTopic)->ArgName("logs")->Arg(100)->Arg(1000)->UseRealTime()->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace slipstream
