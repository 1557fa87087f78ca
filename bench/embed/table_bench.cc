// How soon does a Table on RocksDB serve after a restart, compared with building it from the log? And in what memory?
#include <benchmark/benchmark.h>

#include "bench/embed/table_logs.h"

namespace slipstream {
namespace {

class TableBench {
 public:
  using Seconds = std::chrono::duration<double>;
  struct Start {
    Seconds until_served{}, per_get{};
    double peak_mib = 0;  // above that of the process before Table::Open
  };

  explicit TableBench(int64_t keys) : keys_(keys), logs_(1, keys) {}

  // Starts the broker and its table, waits for the first value, and then gets others at random.
  Start StartAndServe() {
    const std::unique_ptr<Replicas> broker = logs_.OpenBroker();
    const double mib_before = ResetPeakMib();

    const auto began = std::chrono::steady_clock::now();
    const std::unique_ptr<Table> table = logs_.OpenTable(*broker, 0, Table::OnRocksDb());
    TableLogs::CatchUp(*table);
    CheckValue(*table, keys_ - 1);
    const auto served = std::chrono::steady_clock::now();

    const int64_t gets = keys_ / 50;  // enough to fill the cache
    std::mt19937_64 random;
    for (int64_t i = 0; i < gets; ++i) CheckValue(*table, static_cast<int64_t>(random() >> 1) % keys_);
    return {served - began, Seconds(std::chrono::steady_clock::now() - served) / gets, PeakMib() - mib_before};
  }

 private:
  static void CheckValue(const Table& table, int64_t key) {
    std::optional<std::string> value;
    SLIP_CHECK(table.Peek(TableLogs::KeyOf(key), value).ok() && value == TableLogs::ValueOf(key));
  }

  const int64_t keys_;
  TableLogs logs_;
};

// Arg: the keys. `restart_share`: the time until a restarted table serves, by that of a rebuild.
void BM_TableRestart(benchmark::State& state) {
  for (auto _ : state) {
    TableBench bench(state.range(0));
    const TableBench::Start rebuild = bench.StartAndServe(), restart = bench.StartAndServe();
    state.counters["rebuild_s"] = rebuild.until_served.count();
    state.counters["restart_s"] = restart.until_served.count();
    state.counters["restart_share"] = restart.until_served / rebuild.until_served;
    state.counters["rebuild_MiB"] = rebuild.peak_mib;
    state.counters["restart_MiB"] = restart.peak_mib;
    state.counters["get_us"] = restart.per_get.count() * 1e6;
  }
}
BENCHMARK(BM_TableRestart)
    ->ArgName("keys")
    ->Arg(20'000)
    ->Arg(5'000'000)
    ->Iterations(1)
    ->UseRealTime()
    ->Unit(benchmark::kSecond);

}  // namespace
}  // namespace slipstream
