// A leader and its follower for the benchmarks of appends and reads, and the CPU time of the process.
#pragma once

#include <sys/resource.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "log/base/check.h"
#include "slipstream/replicas.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

inline double CpuSeconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

// Two brokers of this process. The first one leads both partitions, the second one is in sync. They do not sync.
class Pair {
 public:
  static constexpr std::chrono::minutes kPatience{1};
  static inline const Replicas::Partition kMeasured{"bench", 0}, kBusy{"bench", 1};

  Pair() {
    std::map<int32_t, std::string> addresses;
    for (const int32_t id : {1, 2}) {
      Replicas::Options options;
      options.broker_id = id;
      options.cluster_id = "bench";
      options.log_dirs = {directory_.path() / std::to_string(id)};
      options.listen = "127.0.0.1:0";
      options.properties = {{"flush.messages", "none"}, {"cleanup.policy", "compact"}};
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
    std::vector<std::byte> batch = Replicas::MakeBatch({{.key = "order", .value = "paid"}});
    int64_t offset = 0;
    SLIP_CHECK(leader().Append(partition, batch, Replicas::Acks::kAll, kPatience, offset).ok());
  }

 private:
  TempDir directory_;
  std::unique_ptr<Replicas> brokers_[2];
};

}  // namespace slipstream
