// What does a strict read cost beside an append, alone and among many? What do pending waits add to a write?
#include <benchmark/benchmark.h>

#include <latch>
#include <limits>

#include "bench/embed/pair.h"
#include "slipstream/table.h"

namespace slipstream {
namespace {

struct TabledPair : Pair {
  TabledPair() { SLIP_CHECK(Table::Open(leader(), {.partition = kMeasured}, table).ok()); }
  ~TabledPair() { SLIP_CHECK(table->Close().ok()); }

  std::unique_ptr<Table> table;
};

void BM_StrictGet(benchmark::State& state) {
  const TabledPair pair;
  std::optional<std::string> value;
  for (auto _ : state) SLIP_CHECK(pair.table->Get("order", Pair::kPatience, value).ok() && value == "paid");
}
BENCHMARK(BM_StrictGet)->UseRealTime();

// Arg: waits for offsets that never come.
void BM_UnsyncedAppend(benchmark::State& state) {
  TabledPair pair;
  for (int64_t wait = 0; wait < state.range(0); ++wait)
    pair.table->AsyncWaitFor(std::numeric_limits<int32_t>::max() + wait, std::chrono::hours(1), [](const auto&) {});

  const double began = CpuSeconds();
  for (auto _ : state) pair.Append(Pair::kMeasured);
  state.counters["cpu_us"] = (CpuSeconds() - began) * 1e6 / static_cast<double>(state.iterations());
}
BENCHMARK(BM_UnsyncedAppend)->ArgName("pending_waits")->Arg(0)->Arg(50'000)->UseRealTime();

// An iteration begins 1,000 strict reads at once, and ends with the last one.
void BM_ConcurrentStrictGets(benchmark::State& state) {
  constexpr int kReads = 1000;
  const TabledPair pair;
  for (auto _ : state) {
    const auto ended = std::make_shared<std::latch>(kReads);
    const auto read = [&pair, ended](const Replicas::Status& status, int32_t) {
      std::optional<std::string> value;
      SLIP_CHECK(status.ok() && pair.table->Peek("order", value).ok() && value == "paid");
      ended->count_down();
    };
    for (int i = 0; i < kReads; ++i) pair.table->AsyncBarrier(Pair::kPatience, read);
    ended->wait();
  }
  state.SetItemsProcessed(state.iterations() * kReads);
}
BENCHMARK(BM_ConcurrentStrictGets)->UseRealTime();

}  // namespace
}  // namespace slipstream
