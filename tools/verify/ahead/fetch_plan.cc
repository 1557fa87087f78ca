#include "tools/verify/ahead/fetch_plan.h"

#include <algorithm>
#include <utility>

namespace slipstream {
namespace {

// Fetching this much without need costs about as much as one round trip.
constexpr double kSmallPartitionBytes = 256 << 10;
// The sizes of records vary, so a stretch is planned smaller than its response may be.
constexpr double kSizeMargin = 1.03;
constexpr double kPartBytesMin = 16 << 10;

}  // namespace

// One call of Plan.
class FetchPlan::Planner {
 public:
  Planner(FetchPlan& plan, Limits limits) : plan_(plan), limits_(std::move(limits)) {}

  std::vector<PlannedFetch> Run() {
    for (auto& [number, partition] : plan_.partitions_) {
      if (!partition.is_suspended) PlanPartition(number, partition);
      if (limits_.free_bytes <= 0 && filling_.empty()) break;
    }
    return std::move(fetches_);
  }

 private:
  struct Filling {
    size_t fetch = 0;  // in fetches_
    double free_bytes = 0;
  };

  void PlanPartition(size_t number, Partition& partition) {
    const Sizes sizes = partition.sizes.value_or(plan_.last_sizes_);
    const auto bytes_of = [&](Offset from, Offset until) {
      return static_cast<double>(until - from) * sizes.offset_bytes * kSizeMargin;
    };
    if (plan_.skips_starts_ && !partition.is_read && bytes_of(partition.position, partition.end) > kSmallPartitionBytes)
      return;
    while (const std::optional<Gap> gap = FirstGap(partition)) {
      const double bytes = bytes_of(gap->from, gap->until);
      const bool is_urgent = number == plan_.present_ && (gap->from == partition.position ||
                                                          partition.stretches.size() < limits_.present_stretches);
      Filling* const filling = FindRoom(number, partition.leader, bytes, is_urgent);
      if (filling == nullptr) {
        // Later partitions must leave memory for this one.
        const double kept = std::min(bytes_of(gap->from, partition.end), static_cast<double>(limits_.free_bytes));
        limits_.free_bytes -= static_cast<int64_t>(kept);
        return;
      }
      // A response begins with the batch that holds the fetch offset, and ends within a batch.
      const double response = limits_.response_bytes, edges = 2 * sizes.batch_bytes;
      const double planned = std::min(bytes, std::max(response - edges, response / 2));
      const auto offsets = static_cast<int64_t>(planned / (sizes.offset_bytes * kSizeMargin));
      const Offset until =
          planned < bytes ? std::min(gap->from + std::max<int64_t>(offsets, 1), gap->until) : gap->until;
      const bool overlaps_nothing = gap->until == partition.end;
      const double asked = overlaps_nothing ? response : std::min(response, planned + edges + kPartBytesMin);
      partition.stretches.emplace(gap->from, Stretch{until, std::nullopt});
      PlannedFetch& fetch = fetches_[filling->fetch];
      fetch.parts.push_back({number, gap->from, static_cast<int32_t>(asked)});
      fetch.bytes_max = static_cast<int32_t>(std::min(response, fetch.bytes_max + asked));
      filling->free_bytes -= std::min(bytes, response);
    }
  }

  // Returns the request that takes the next part of a partition; nullptr: none does now.
  Filling* FindRoom(size_t number, BrokerId leader, double bytes, bool is_urgent) {
    if (const auto open = filling_.find(leader); open != filling_.end()) {
      if (bytes <= open->second.free_bytes && fetches_[open->second.fetch].parts.back().partition != number)
        return &open->second;
      filling_.erase(open);
    }
    size_t& free_connections = limits_.free_connections.try_emplace(leader, 1).first->second;
    if (free_connections == 0 || (!is_urgent && limits_.free_bytes < limits_.response_bytes)) return nullptr;
    --free_connections;
    limits_.free_bytes -= limits_.response_bytes;
    fetches_.push_back({.leader = leader, .parts = {}, .bytes_max = 0});
    return &(filling_[leader] = {fetches_.size() - 1, static_cast<double>(limits_.response_bytes)});
  }

  FetchPlan& plan_;
  Limits limits_;
  std::vector<PlannedFetch> fetches_;
  std::map<BrokerId, Filling> filling_;  // the last request to each broker, while it may take more
};

std::vector<PlannedFetch> FetchPlan::Plan(Limits limits) { return Planner(*this, std::move(limits)).Run(); }

std::optional<FetchPlan::Gap> FetchPlan::FirstGap(const Partition& partition) {
  Gap gap{partition.position, partition.end};
  for (const auto& [from, stretch] : partition.stretches) {
    if (from > gap.from) {
      gap.until = std::min(from, gap.until);
      break;
    }
    gap.from = std::max(gap.from, stretch.until);
  }
  return gap.from < gap.until ? std::optional(gap) : std::nullopt;
}

void FetchPlan::SetRange(size_t partition, BrokerId leader, Offset start, Offset end) {
  if (partition < present_) return;
  Partition& entry = partitions_[partition];
  if (!entry.is_read) entry.position = start;
  entry.end = end;
  Resume(partition, leader);
}

void FetchPlan::Resume(size_t partition, BrokerId leader) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  found->second.leader = leader;
  found->second.is_suspended = false;
}

const FetchPlan::Partition* FetchPlan::present() const {
  const auto found = partitions_.find(present_);
  return found == partitions_.end() ? nullptr : &found->second;
}

void FetchPlan::Begin(size_t partition) {
  const Partition* const last = present();
  if (partition != present_ && last != nullptr && !last->is_read && last->position < last->end) skips_starts_ = true;
  present_ = partition;
  partitions_.erase(partitions_.begin(), partitions_.lower_bound(partition));
}

void FetchPlan::MoveTo(Offset offset) {
  const auto found = partitions_.find(present_);
  if (found == partitions_.end()) return;
  Partition& partition = found->second;
  if (!std::exchange(partition.is_read, true)) skips_starts_ = offset > partition.position;
  partition.position = offset;
  std::erase_if(partition.stretches, [&](const auto& stretch) { return stretch.second.until <= offset; });
}

const FetchedStretch* FetchPlan::Find() const {
  const Partition* const partition = present();
  if (partition == nullptr) return nullptr;
  for (const auto& [from, stretch] : partition->stretches)
    if (stretch.fetched && from <= partition->position && partition->position < stretch.until) return &*stretch.fetched;
  return nullptr;
}

bool FetchPlan::IsComing() const {
  const Partition* const partition = present();
  return partition != nullptr && !partition->is_suspended && partition->position < partition->end;
}

void FetchPlan::Add(size_t partition, FetchedStretch fetched, Sizes sizes) {
  last_sizes_ = sizes;
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  found->second.sizes = sizes;
  const Offset from = fetched.from, until = fetched.next;
  found->second.stretches[from] = {until, std::move(fetched)};
}

void FetchPlan::Retract(const PlannedFetch::Part& part) {
  if (const auto found = partitions_.find(part.partition); found != partitions_.end())
    found->second.stretches.erase(part.from);
}

void FetchPlan::Suspend(const PlannedFetch::Part& part) {
  Retract(part);
  if (const auto found = partitions_.find(part.partition); found != partitions_.end())
    found->second.is_suspended = true;
}

}  // namespace slipstream
