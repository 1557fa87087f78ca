// FetcherManager: shares the partitions that catch up between the threads of a leader.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <exception>
#include <functional>
#include <set>
#include <utility>

#include "fetcher/fetcher_manager.h"

namespace slipstream {
namespace {

const LaneCounters& BulkCountersOf(const FetcherThread& thread) {
  return thread.lane_counters()[static_cast<size_t>(LaneKind::kBulk)];
}

std::chrono::nanoseconds RoundTripOf(const FetcherThread& thread) {
  return std::chrono::nanoseconds(BulkCountersOf(thread).round_trip_ns);
}

int64_t LagOf(const InitialFetchState& partition) { return partition.progress->LastKnownLag().value_or(0); }

}  // namespace

BulkLoad FetcherManager::SampleLoad(Slot& slot) {
  const LaneCounters& bulk = BulkCountersOf(*slot.thread);
  CounterSample now{.bytes = bulk.bytes, .fetching = std::chrono::nanoseconds(bulk.fetching_ns)};
  for (const LaneCounters& lane : slot.thread->lane_counters()) now.leader_losses += lane.leader_losses;
  const CounterSample before = std::exchange(slot.last_sample, now);
  return {.partitions = bulk.partitions,
          .bytes = now.bytes - before.bytes,
          .fetching = now.fetching - before.fetching,
          .is_running = !slot.thread->dead(),
          .has_lost_leader = now.leader_losses > before.leader_losses};
}

std::map<BrokerId, LeaderLoad> FetcherManager::TakeLoads() {
  std::map<BrokerId, LeaderLoad> loads;
  for (auto& [key, slot] : threads_)
    if (!far_leaders_.contains(key.leader))
      loads[key.leader].at(static_cast<size_t>(key.fetcher_id)) = SampleLoad(slot);
  return loads;
}

asio::awaitable<void> FetcherManager::TendLongLinks() {
  std::set<BrokerId> leaders, kept;
  for (const auto& [key, slot] : threads_) {
    leaders.insert(key.leader);
    const bool is_long = LinkWidth::IsLong(RoundTripOf(*slot.thread));
    if (is_long) far_leaders_.try_emplace(key.leader);
    if (is_long || key.fetcher_id > 0) kept.insert(key.leader);
  }
  std::erase_if(far_leaders_, [&](const auto& entry) { return !kept.contains(entry.first); });
  for (auto& [leader, state] : far_leaders_) {
    Backlogs backlogs;
    LinkLoad load = SampleFarLoad(leader, backlogs);
    load.brokers = leaders.size();
    load.is_refused = std::exchange(state.thread_was_refused, false) || load.is_refused;
    const Transfers transfers =
        PlanThreads(leader, std::move(backlogs), state.width.Decide(load, config_.clock->Now()));
    for (const auto& [keys, partitions] : transfers) {
      if (closed_) co_return;
      co_await Reassign(partitions, keys.first, keys.second);
      state.thread_was_refused = state.thread_was_refused || !threads_.contains(keys.second);
    }
    if (!transfers.empty()) Tend();
  }
}

LinkLoad FetcherManager::SampleFarLoad(BrokerId leader, Backlogs& backlogs) {
  LinkLoad total;
  bool is_down = false;
  for (auto& [key, slot] : threads_) {
    if (key.leader != leader) continue;
    const BulkLoad load = SampleLoad(slot);
    total.round_trip = std::max(total.round_trip, RoundTripOf(*slot.thread));
    total.bytes += load.bytes;
    if (load.has_lost_leader || !load.is_running) total.is_refused = true;
    if (key.fetcher_id == 0) is_down = load.has_lost_leader;
    backlogs.resize(static_cast<size_t>(key.fetcher_id) + 1);
    if (load.bytes > 0 || slot.has_backlog) backlogs.back() = BulkPartitionsByLag(key, /*lag_min=*/1);
    slot.has_backlog = !backlogs.back().empty();
    total.partitions += backlogs.back().size();
    if (slot.has_backlog) total.waited += load.fetching;
  }
  total.is_refused = total.is_refused && !(is_down && total.bytes == 0);
  return total;
}

FetcherManager::Transfers FetcherManager::PlanThreads(BrokerId leader, Backlogs backlogs, size_t threads) const {
  const auto key_of = [leader](size_t id) { return Key{leader, static_cast<int32_t>(id)}; };
  backlogs.resize(std::max(backlogs.size(), threads));
  std::vector<ConnectionLoad> loads;
  for (size_t id = 0, started = 0; id < backlogs.size(); ++id) {
    const auto slot = threads_.find(key_of(id));
    if (slot != threads_.end() && id >= threads) {
      backlogs[id].clear();
      for (const auto& [partition, initial] : slot->second.partitions) backlogs[id].push_back(partition);
    }
    loads.push_back({backlogs[id].size(), slot != threads_.end() || ++started <= LinkWidth::kStepConnections});
  }
  Transfers transfers;
  for (const auto& [from, to] : PlanTransfers(loads, threads)) {
    transfers[{key_of(from), key_of(to)}].push_back(std::move(backlogs[from].back()));
    backlogs[from].pop_back();
  }
  return transfers;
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

std::vector<TopicPartition> FetcherManager::BulkPartitionsByLag(const Key& key, int64_t lag_min) const {
  const auto found = threads_.find(key);
  if (found == threads_.end()) return {};
  std::multimap<int64_t, TopicPartition, std::greater<>> by_lag;
  for (const auto& [partition, initial] : found->second.partitions)
    if (const int64_t lag = LagOf(initial); initial.progress->is_in_bulk_lane && lag >= lag_min)
      by_lag.emplace(lag, partition);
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
                                  error.what(), "; the partitions stay on their threads"));
    co_return;
  }
  std::vector<InitialFetchState> states;
  states.reserve(partitions.size());
  for (const TopicPartition& partition : partitions) {
    InitialFetchState& state = states.emplace_back(source.partitions.at(partition));
    state.is_behind = state.progress->is_in_bulk_lane && LagOf(state) > 0;
    reassigned_.try_emplace(partition);
  }
  co_await Remove(std::move(partitions));
  if (closed_) co_return;
  // No thread has the logs now. A callback may change a log's settings, so it must not get nullptr.
  for (const InitialFetchState& state : states) {
    const auto callbacks = reassigned_.extract(state.partition);
    for (const LogOwner::Look& callback : callbacks.mapped()) callback(state.log);
  }
  Assign(to, endpoint, std::move(states));
  threads_.at(to).has_backlog = true;
}

}  // namespace slipstream
