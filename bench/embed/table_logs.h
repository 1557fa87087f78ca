// A broker's logs for the benchmarks of Table, and the memory of the process.
#pragma once

#include <malloc.h>

#include <chrono>
#include <fstream>
#include <random>
#include <string>

#include "log/base/check.h"
#include "slipstream/table.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

// Returns the number after `name` in /proc/self/status.
inline double ProcessStatus(const std::string& name) {
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word && word != name) continue;
  double number = 0;
  SLIP_CHECK((status >> number).good());
  return number;
}

inline double PeakMib() { return ProcessStatus("VmHWM:") / 1024; }

inline double ResetPeakMib() {
  malloc_trim(0);
  SLIP_CHECK((std::ofstream("/proc/self/clear_refs") << "5" << std::flush).good());
  return PeakMib();
}

class TableLogs {
 public:
  // Writes each key once to each partition, in no order, with 100 bytes that do not compress.
  TableLogs(int32_t partitions, int64_t keys) : partitions_(partitions) {
    const std::unique_ptr<Replicas> broker = OpenBroker();
    for (int64_t key = 0; key < keys;) {
      std::vector<Replicas::Record> records;
      for (; key < keys && records.size() < 1000; ++key) records.push_back({.key = KeyOf(key), .value = ValueOf(key)});
      for (int32_t index = 0; index < partitions; ++index) {
        std::vector<std::byte> batch = Replicas::MakeBatch(records);
        int64_t offset = -1;
        SLIP_CHECK(broker->Append({"values", index}, batch, Replicas::Acks::kAll, kTimeout, offset).ok());
      }
    }
  }

  static std::string KeyOf(int64_t key) { return std::to_string(static_cast<uint64_t>(key) * 0x9e3779b97f4a7c15); }
  static std::string ValueOf(int64_t key) {
    std::string value(100, '\0');
    std::minstd_rand random(static_cast<uint32_t>(key) + 1);
    for (char& byte : value) byte = static_cast<char>(random() >> 8);
    return value;
  }

  std::unique_ptr<Replicas> OpenBroker() {
    const Replicas::Options options{.broker_id = 1,
                                    .cluster_id = "bench",
                                    .log_dirs = {directory_.path() / "log"},
                                    .listen = "127.0.0.1:0",
                                    .properties = {{"cleanup.policy", "compact"}, {"flush.messages", "none"}},
                                    .on_isr_changes = [](const auto&) {}};
    std::unique_ptr<Replicas> broker;
    SLIP_CHECK(Replicas::Open(options, broker).ok());
    ++epoch_;
    for (int32_t index = 0; index < partitions_; ++index)
      SLIP_CHECK(broker->Become({{"values", index}, {1}, {1}, {1}, 1, epoch_, epoch_}).ok());
    return broker;
  }

  std::unique_ptr<Table> OpenTable(Replicas& broker, int32_t index, const Table::Backend& backend) const {
    std::unique_ptr<Table> table;
    SLIP_CHECK(
        Table::Open(broker, {{"values", index}, directory_.path() / std::to_string(index), backend}, table).ok());
    return table;
  }

  static void CatchUp(const Table& table) {
    int32_t leader_epoch = -1;
    SLIP_CHECK(table.Barrier(kTimeout, leader_epoch).ok());
  }

 private:
  static constexpr std::chrono::hours kTimeout{1};

  const int32_t partitions_;
  const TempDir directory_;
  int32_t epoch_ = 0;
};

}  // namespace slipstream
