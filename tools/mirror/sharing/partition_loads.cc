#include "tools/mirror/sharing/partition_loads.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace slipstream {
namespace {

constexpr double kRateSeconds = 30, kBacklogSeconds = 300;
constexpr double kPartitionLoadMax = 3e10;  // so that sums cannot overflow

}  // namespace

void PartitionLoads::Begin(const MirroredPartition& partition, int64_t load) {
  measured_[ShareKeyOf(partition.source)] = {partition.bytes, static_cast<double>(load)};
}

void PartitionLoads::Measure(const MirroredPartitions& partitions, std::chrono::steady_clock::time_point now) {
  const double seconds = std::chrono::duration<double>(now - measured_at_).count();
  if (seconds < 1) return;
  measured_at_ = now;
  const double kept = std::exp(-seconds / kRateSeconds);
  const absl::flat_hash_map<ShareKey, Measured> before = std::exchange(measured_, {});
  measured_.reserve(before.size());
  total_ = 0;
  for (const auto& [name, partition] : partitions) {
    if (!partition->is_copied_here()) continue;
    const ShareKey key = ShareKeyOf(name);
    double rate = 0;
    if (const auto last = before.find(key); last != before.end() && partition->bytes >= last->second.bytes)
      rate =
          kept * last->second.rate + (1 - kept) * static_cast<double>(partition->bytes - last->second.bytes) / seconds;
    measured_[key] = {partition->bytes, rate};
    total_ += LoadOf(*partition, rate);
  }
}

int64_t PartitionLoads::Of(const MirroredPartition& partition) const {
  const auto found = measured_.find(ShareKeyOf(partition.source));
  return found == measured_.end() ? 0 : LoadOf(partition, found->second.rate);
}

int64_t PartitionLoads::LoadOf(const MirroredPartition& partition, double rate) {
  const double record_bytes =
      partition.records == 0 ? 0 : static_cast<double>(partition.bytes) / static_cast<double>(partition.records);
  const double load = std::max(rate, static_cast<double>(partition.lag()) * record_bytes / kBacklogSeconds);
  return load < kBusyLoadMin ? 0 : static_cast<int64_t>(std::min(load, kPartitionLoadMax));
}

}  // namespace slipstream
