#include "slipstream/controller.h"

#include <algorithm>

#include "controller/elections.h"
#include "controller/replica_assignment.h"

namespace slipstream::controller {
namespace {

bool Has(const std::vector<int32_t>& brokers, int32_t broker) {
  return std::ranges::find(brokers, broker) != brokers.end();
}

std::vector<BrokerId> ToIds(const std::vector<int32_t>& brokers) {
  std::vector<BrokerId> ids;
  for (const int32_t broker : brokers) ids.push_back(BrokerId{broker});
  return ids;
}

std::vector<int32_t> FromIds(const std::vector<BrokerId>& ids) {
  std::vector<int32_t> brokers;
  for (const BrokerId id : ids) brokers.push_back(id.value);
  return brokers;
}

ControllerContext ContextOf(const Brokers& alive) {
  ControllerContext context;
  for (const int32_t broker : alive) context.brokers[BrokerId{broker}] = {};
  return context;
}

// The same decision as that of `slipstream lead`'s controller. `candidates`: the preferred one first.
std::optional<State> ElectOneOf(const std::vector<int32_t>& candidates, Election election, const State& state,
                                const Brokers& alive) {
  const Leadership before{.leader = BrokerId{state.leader},
                          .leader_epoch = LeaderEpoch{state.leader_epoch},
                          .isr = ToIds(state.isr),
                          .partition_epoch = state.partition_epoch};
  const std::optional<Leadership> after =
      Elect(election, {state.partition.topic, state.partition.index}, ToIds(candidates), before, ContextOf(alive));
  if (!after) return std::nullopt;
  State next = state;
  next.leader = after->leader.value;
  next.leader_epoch = after->leader_epoch.value;
  next.partition_epoch = after->partition_epoch;
  next.isr = FromIds(after->isr);
  return next;
}

// Keeps the leader if it can go on. `replicas` become those of the partition.
std::optional<State> ChangeReplicas(const State& state, const std::vector<int32_t>& replicas, const Brokers& alive) {
  std::optional<State> next;
  if (alive.contains(state.leader) && Has(replicas, state.leader)) {
    next = state;
    ++next->leader_epoch;  // so that no change of the ISR that the leader has asked for counts any more
    ++next->partition_epoch;
  } else {
    next = ElectOneOf(replicas, Election::kReassignment, state, alive);
  }
  if (!next) return std::nullopt;
  next->replicas = replicas;
  std::erase_if(next->isr, [&](int32_t broker) { return !Has(replicas, broker); });
  return next;
}

}  // namespace

std::optional<State> Create(const Replicas::Partition& partition, const Replicas::TopicId& topic_id,
                            const std::vector<int32_t>& replicas, const Brokers& alive) {
  const std::optional<Leadership> first =
      ElectFirst({partition.topic, partition.index}, ToIds(replicas), ContextOf(alive));
  if (!first) return std::nullopt;
  return State{.partition = partition,
               .topic_id = topic_id,
               .replicas = replicas,
               .isr = FromIds(first->isr),
               .leader = first->leader.value};
}

std::vector<std::vector<int32_t>> SpreadReplicas(const Brokers& brokers, int32_t partitions, int16_t factor) {
  std::vector<std::vector<int32_t>> assignments;
  if (factor < 1 || brokers.size() < static_cast<size_t>(factor)) return assignments;
  const std::vector<BrokerId> ids = ToIds({brokers.begin(), brokers.end()});
  for (const std::vector<BrokerId>& replicas : slipstream::SpreadReplicas(ids, 0, partitions, factor))
    assignments.push_back(FromIds(replicas));
  return assignments;
}

std::optional<State> AcceptIsr(const State& state, const Replicas::IsrChange& change, const Brokers& alive) {
  if (change.leader_epoch != state.leader_epoch || change.partition_epoch != state.partition_epoch) return std::nullopt;
  const auto may_join = [&](int32_t broker) { return Has(state.replicas, broker) && alive.contains(broker); };
  State next = state;
  ++next.partition_epoch;
  if (Has(change.isr, state.leader) && std::ranges::all_of(change.isr, may_join)) next.isr = change.isr;
  return next;
}

std::optional<State> BrokerDied(const State& state, int32_t broker, const Brokers& alive) {
  if (!Has(state.replicas, broker)) return std::nullopt;
  Brokers others = alive;
  others.erase(broker);
  State next = state;
  ++next.partition_epoch;  // even if it was not in sync: the leader may just have asked for it
  if (state.leader != broker && state.leader >= 0) {
    std::erase(next.isr, broker);
    return next;
  }
  if (const auto elected = ElectOneOf(state.replicas, Election::kOffline, state, others)) return elected;
  if (state.leader < 0) return std::nullopt;
  // The ISR stays: one of its members has to lead next.
  next.leader = -1;
  ++next.leader_epoch;
  return next;
}

std::optional<State> BrokerStarted(const State& state, int32_t broker, const Brokers& alive) {
  if (!Has(state.replicas, broker)) return std::nullopt;
  Brokers now = alive;
  now.insert(broker);
  if (state.leader >= 0 && state.leader != broker && now.contains(state.leader)) {
    // It may have lost its newest records, so it has to catch up first. The new leader epoch fences the last fetches of
    // its old process, and the changes of the ISR that the leader has asked for because of them.
    std::optional<State> next = BrokerDied(state, broker, alive);
    if (next) ++next->leader_epoch;
    return next;
  }
  // For the same reason it leads only if no other member of the ISR can.
  Brokers others = alive;
  others.erase(broker);
  if (const auto elected = ElectOneOf(state.replicas, Election::kOffline, state, others)) return elected;
  return ElectOneOf(state.replicas, Election::kOffline, state, now);
}

std::optional<State> MoveLeader(const State& state, int32_t broker, const Brokers& alive) {
  if (state.leader == broker || !Has(state.replicas, broker)) return std::nullopt;
  return ElectOneOf({broker}, Election::kPreferred, state, alive);
}

std::optional<State> Reassign(const State& state, const std::vector<int32_t>& replicas, const Brokers& alive) {
  const bool is_valid = !replicas.empty() && Brokers(replicas.begin(), replicas.end()).size() == replicas.size();
  if (!is_valid || state.replicas == replicas) return std::nullopt;
  const bool all_are_in_sync = std::ranges::all_of(replicas, [&](int32_t broker) { return Has(state.isr, broker); });
  if (all_are_in_sync) return ChangeReplicas(state, replicas, alive);
  std::vector<int32_t> all = replicas;
  for (const int32_t broker : state.replicas)
    if (!Has(replicas, broker)) all.push_back(broker);
  return state.replicas == all ? std::nullopt : ChangeReplicas(state, all, alive);
}

}  // namespace slipstream::controller
