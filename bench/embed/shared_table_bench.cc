// Does a scan slow down the reads of a Table? And what do many tables on one RocksDB Backend take together?
#include <benchmark/benchmark.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "bench/embed/table_logs.h"

namespace slipstream {
namespace {

// Returns the 99th percentile of a Get in microseconds. Gets go on until `is_done`, and for one round at least.
double GetP99(const Table& table, int64_t keys, const std::atomic<bool>& is_done) {
  std::vector<double> times;
  std::mt19937_64 random;
  std::optional<std::string> value;
  while (!is_done || std::ssize(times) < keys / 5) {
    const std::string key = TableLogs::KeyOf(static_cast<int64_t>(random() >> 1) % keys);
    const auto began = std::chrono::steady_clock::now();
    SLIP_CHECK(table.Peek(key, value).ok() && value);
    times.push_back(std::chrono::duration<double, std::micro>(std::chrono::steady_clock::now() - began).count());
  }
  const auto p99 = times.begin() + std::ssize(times) * 99 / 100;
  std::ranges::nth_element(times, p99);
  return *p99;
}

// Args: the keys, and 1 for RocksDB. Another thread scans the whole table, again and again.
void BM_TableGetBesideScan(benchmark::State& state) {
  const int64_t keys = state.range(0);
  for (auto _ : state) {
    TableLogs logs(1, keys);
    const std::unique_ptr<Replicas> broker = logs.OpenBroker();
    const std::unique_ptr<Table> table = logs.OpenTable(*broker, 0, state.range(1) != 0 ? Table::OnRocksDb() : nullptr);
    TableLogs::CatchUp(*table);

    std::atomic<bool> has_scanned = true;
    GetP99(*table, keys, has_scanned);  // fills the cache
    const double alone = GetP99(*table, keys, has_scanned);

    has_scanned = false;
    const std::jthread scanner([&](const std::stop_token& stop) {
      for (; !stop.stop_requested(); has_scanned = true) {
        int64_t seen = 0;
        SLIP_CHECK(table->PeekScan("", [&](auto, auto) { return ++seen > 0; }).ok() && seen == keys);
      }
    });
    const double beside = GetP99(*table, keys, has_scanned);
    state.counters["alone_p99_us"] = alone;
    state.counters["beside_p99_us"] = beside;
    state.counters["ratio"] = beside / alone;
  }
}
BENCHMARK(BM_TableGetBesideScan)
    ->ArgNames({"keys", "rocksdb"})
    ->ArgsProduct({{20'000, 1'000'000}, {0, 1}})
    ->Iterations(1)
    ->UseRealTime()
    ->Unit(benchmark::kSecond);

// Arg: the keys of each of 48 tables, which load at once and are then scanned. `beyond_cache_MiB`: the peak of their
// memory, less the cache's 64 MiB.
void BM_TablesShareRocksDb(benchmark::State& state) {
  constexpr int32_t kTables = 48;
  constexpr size_t kCacheMib = 64;
  for (auto _ : state) {
    TableLogs logs(kTables, state.range(0));
    const std::unique_ptr<Replicas> broker = logs.OpenBroker();
    const double mib_before = ResetPeakMib(), threads_before = ProcessStatus("Threads:");

    const Table::Backend backend = Table::OnRocksDb(kCacheMib << 20);
    std::vector<std::unique_ptr<Table>> tables;
    for (int32_t index = 0; index < kTables; ++index) tables.push_back(logs.OpenTable(*broker, index, backend));
    for (const std::unique_ptr<Table>& table : tables) {
      TableLogs::CatchUp(*table);
      int64_t seen = 0;
      SLIP_CHECK(table->PeekScan("", [&](auto, auto) { return ++seen > 0; }).ok() && seen == state.range(0));
    }
    state.counters["beyond_cache_MiB"] = PeakMib() - mib_before - kCacheMib;
    state.counters["threads"] = ProcessStatus("Threads:") - threads_before;
  }
}
BENCHMARK(BM_TablesShareRocksDb)
    ->ArgName("keys")
    ->Arg(1'000)
    ->Arg(200'000)
    ->Iterations(1)
    ->UseRealTime()
    ->Unit(benchmark::kSecond);

}  // namespace
}  // namespace slipstream
