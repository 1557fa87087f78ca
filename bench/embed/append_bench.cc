// What does Replicas::Append cost when the in-sync replicas must have the records? CPU time of an append beside many
// others that wait, and the delay on a partition that was idle.
#include <benchmark/benchmark.h>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

#include "log/base/check.h"
#include "slipstream/replicas.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using Acks = Replicas::Acks;
using std::chrono::steady_clock;

constexpr std::chrono::minutes kPatience{1};
const Replicas::Partition kMeasured{"bench", 0}, kBusy{"bench", 1};

double CpuSeconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

// Two brokers of this process. The first one leads both partitions, the second one is in sync.
class Pair {
 public:
  Pair() {
    std::map<int32_t, std::string> addresses;
    for (const int32_t id : {1, 2}) {
      Replicas::Options options;
      options.broker_id = id;
      options.cluster_id = "bench";
      options.log_dirs = {directory_.path() / std::to_string(id)};
      options.listen = "127.0.0.1:0";
      options.on_isr_changes = [](const auto&) {};
      SLIP_CHECK(Replicas::Open(options, brokers_[id - 1]).ok());
      addresses[id] = brokers_[id - 1]->address();
    }
    for (const auto& broker : brokers_) {
      SLIP_CHECK(broker->SetBrokers(addresses).ok());
      for (const Replicas::Partition& partition : {kMeasured, kBusy})
        SLIP_CHECK(broker->Become({partition, {1}, {1, 2}, {1, 2}, 1, 0, 0}).ok());
    }
    for (const Replicas::Partition& partition : {kMeasured, kBusy}) Append(partition);
  }

  Replicas& leader() { return *brokers_[0]; }
  void Append(const Replicas::Partition& partition) {
    std::vector<std::byte> batch = Replicas::MakeBatch({{.value = "order"}});
    int64_t offset = 0;
    SLIP_CHECK(leader().Append(partition, batch, Acks::kAll, kPatience, offset).ok());
  }

 private:
  TempDir directory_;
  std::unique_ptr<Replicas> brokers_[2];
};

// Arg: appends that wait at the same time. `cpu_us`: of an append, both brokers together.
void BM_AppendBesideWaitingOnes(benchmark::State& state) {
  Pair pair;
  const auto waiting = static_cast<ptrdiff_t>(state.range(0));
  std::vector<std::vector<std::byte>> batches(static_cast<size_t>(waiting), Replicas::MakeBatch({{.value = "order"}}));
  std::counting_semaphore<> free(waiting);
  size_t next = 0;
  const auto append = [&] {
    free.acquire();
    pair.leader().Append(kMeasured, batches[next++ % batches.size()], Acks::kAll, kPatience,
                         [&free](const Replicas::Status& status, int64_t) {
                           SLIP_CHECK(status.ok());
                           free.release();
                         });
  };
  for (ptrdiff_t i = 0; i < waiting; ++i) append();
  const double began = CpuSeconds();
  for (auto _ : state) append();
  state.counters["cpu_us"] = (CpuSeconds() - began) * 1e6 / static_cast<double>(state.iterations());
  for (ptrdiff_t i = 0; i < waiting; ++i) free.acquire();
}
BENCHMARK(BM_AppendBesideWaitingOnes)->ArgName("waiting")->Arg(500)->Arg(5000)->Arg(20'000)->UseRealTime();

// Arg: whether another partition gets records all the time. `median_ms`: of the delay until both brokers have the
// record.
void BM_AppendToIdlePartition(benchmark::State& state) {
  Pair pair;
  std::jthread busy;
  if (state.range(0) == 1)
    busy = std::jthread([&pair](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        pair.Append(kBusy);
        std::this_thread::sleep_for(std::chrono::milliseconds(300));
      }
    });
  std::vector<double> delays;
  for (auto _ : state) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1300));  // then the partition counts as idle
    const auto began = steady_clock::now();
    pair.Append(kMeasured);
    delays.push_back(std::chrono::duration<double>(steady_clock::now() - began).count());
    state.SetIterationTime(delays.back());
  }
  std::ranges::sort(delays);
  state.counters["median_ms"] = delays[delays.size() / 2] * 1000;
  state.counters["max_ms"] = delays.back() * 1000;
}
BENCHMARK(BM_AppendToIdlePartition)->ArgName("busy_neighbour")->Arg(0)->Arg(1)->UseManualTime()->Iterations(7);

}  // namespace
}  // namespace slipstream
