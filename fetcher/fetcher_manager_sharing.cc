// FetcherManager: shares the partitions that catch up between a leader's first and second thread.
#include <absl/strings/str_cat.h>

#include <exception>
#include <functional>
#include <utility>

#include "fetcher/fetcher_manager.h"

namespace slipstream {

std::map<BrokerId, LeaderLoad> FetcherManager::TakeLoads() {
  std::map<BrokerId, LeaderLoad> loads;
  for (auto& [key, slot] : threads_) {
    const LaneCounters& bulk = slot.thread->lane_counters()[static_cast<size_t>(LaneKind::kBulk)];
    Taken now{.bytes = bulk.bytes, .fetching = std::chrono::nanoseconds(bulk.fetching_ns)};
    for (const LaneCounters& lane : slot.thread->lane_counters()) now.leader_losses += lane.leader_losses;
    const Taken before = std::exchange(slot.taken, now);
    loads[key.leader].at(static_cast<size_t>(key.fetcher_id)) = {
        .partitions = bulk.partitions,
        .bytes = now.bytes - before.bytes,
        .fetching = now.fetching - before.fetching,
        .is_running = !slot.thread->dead(),
        .has_lost_leader = now.leader_losses > before.leader_losses};
  }
  return loads;
}

asio::awaitable<void> FetcherManager::ShareBulkPartitions(BrokerId leader) {
  Key from{leader, 0}, to{leader, 1};
  std::vector<TopicPartition> busier = BulkPartitionsByLag(from), other = BulkPartitionsByLag(to);
  if (other.size() > busier.size()) {
    std::swap(from, to);
    busier.swap(other);
  }
  std::vector<TopicPartition> half;  // every second one, so that both threads get about the same lag
  for (size_t i = 1; i < busier.size(); i += 2) half.push_back(std::move(busier[i]));
  co_await Reassign(std::move(half), from, to);
  Tend();  // they may have gone to a dead thread
}

asio::awaitable<void> FetcherManager::EndSecondThread(BrokerId leader) {
  const Key first{leader, 0}, second{leader, 1};
  const auto found = threads_.find(second);
  if (found == threads_.end()) co_return;
  std::vector<TopicPartition> all;
  for (const auto& [partition, initial] : found->second.partitions) all.push_back(partition);
  co_await Reassign(std::move(all), second, first);
  Tend();
}

std::vector<TopicPartition> FetcherManager::BulkPartitionsByLag(const Key& key) const {
  const auto found = threads_.find(key);
  if (found == threads_.end()) return {};
  std::multimap<int64_t, TopicPartition, std::greater<>> by_lag;
  for (const auto& [partition, initial] : found->second.partitions)
    if (initial.progress->is_in_bulk_lane) by_lag.emplace(initial.progress->Lag(), partition);
  std::vector<TopicPartition> partitions;
  for (auto& [lag, partition] : by_lag) partitions.push_back(std::move(partition));
  return partitions;
}

asio::awaitable<void> FetcherManager::Reassign(std::vector<TopicPartition> partitions, Key from, Key to) {
  if (partitions.empty()) co_return;
  const Slot& source = threads_.at(from);
  const Endpoint endpoint = source.thread->endpoint();
  // The thread starts first, so that the partitions stay where they are if the system refuses it.
  try {
    Assign(to, endpoint, {});
  } catch (const std::exception& error) {
    events_.OnNotice(absl::StrCat("cannot start another fetcher thread for leader ", to.leader.value, ": ",
                                  error.what(), "; one thread goes on with all its partitions"));
    co_return;
  }
  std::vector<InitialFetchState> states;
  states.reserve(partitions.size());
  for (const TopicPartition& partition : partitions) states.push_back(source.partitions.at(partition));
  co_await Remove(std::move(partitions));
  Assign(to, endpoint, std::move(states));
}

}  // namespace slipstream
