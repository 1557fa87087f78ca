// What the controller of a broker's cluster decides, as pure functions over the states that Replicas::Become takes. The
// controller itself is yours: a Raft group, a database, or one process with a file. In the library of replicas.h.
//
//   void OnIsrChange(const slipstream::Replicas::IsrChange& change) {
//     const auto next = slipstream::controller::AcceptIsr(states[change.partition], change, alive);
//     if (next) StoreAndAnnounce(*next);  // first durably, then to Replicas::Become on each of its replicas
//   }
//
// Each function returns the next state of a partition, or nullopt if nothing changes. `alive`: the ids of the brokers
// that can lead now. A leader is always chosen from the in-sync replicas (ISR), so no acknowledged record is lost.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "slipstream/replicas.h"

namespace slipstream::controller {

using State = Replicas::State;
using Brokers = std::set<int32_t>;

// Returns the first state of a partition. The first of `replicas` that is alive leads, and all that are alive are in
// sync. nullopt: none is alive.
std::optional<State> Create(const Replicas::Partition& partition, const Replicas::TopicId& topic_id,
                            const std::vector<int32_t>& replicas, const Brokers& alive);
// Returns the replicas for the partitions 0 to `partitions` - 1 of a topic, `factor` for each. Every broker leads as
// many as the others, as far as that is possible. Empty: there are fewer brokers than `factor`.
std::vector<std::vector<int32_t>> SpreadReplicas(const Brokers& brokers, int32_t partitions, int16_t factor);

// Decides on a change of the ISR that a leader wants. Refuses it, by a new partition epoch with the old ISR, if a
// member is not alive. nullopt: the change is based on an older state, and the leader has yet to hear of this one.
std::optional<State> AcceptIsr(const State& state, const Replicas::IsrChange& change, const Brokers& alive);

// Call these for each partition with a replica on the broker. `alive` is without the broker that has died, or is about
// to stop, and with the one that has started. Another in-sync replica leads, if the broker did. Without one that is
// alive, the partition waits without a leader.
std::optional<State> BrokerDied(const State& state, int32_t broker, const Brokers& alive);
// A partition without a leader gets one. Otherwise the broker leaves the ISR until it has caught up, and a new leader
// epoch begins: also if nobody has noticed that it was down. A controller that restarts must go on with the `alive`
// that it had, or the first broker to come back would lead, even if it has lost records that the others have.
std::optional<State> BrokerStarted(const State& state, int32_t broker, const Brokers& alive);

// Makes an in-sync replica the leader. nullopt: it is that already, not in sync, or not alive.
std::optional<State> MoveLeader(const State& state, int32_t broker, const Brokers& alive);

// Returns the next step towards `replicas`, the preferred leader first. New replicas are added, and old ones leave once
// all new ones are in sync. Keep `replicas`, and call this after each change of the state until state.replicas equals
// it. Then call Replicas::Delete on the brokers that have left. nullopt: nothing to do now, or `replicas` is empty or
// names a broker twice.
std::optional<State> Reassign(const State& state, const std::vector<int32_t>& replicas, const Brokers& alive);

}  // namespace slipstream::controller
