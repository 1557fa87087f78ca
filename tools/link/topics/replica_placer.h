// Chooses the brokers of a partition by the rules of Kafka's controller. Pure.
//
// A choice lasts, so each registered broker counts, also one that is down. Replicas go to different racks first, and to
// live brokers second. No link gets one, because each link leaves the cluster in the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/kraft/cluster_image.h"

namespace slipstream {

struct PlacedBroker {
  enum class Kind : uint8_t {
    kHost,     // gets replicas
    kPassive,  // keeps those that it has, and gets no others: it is never in an ISR
    kLink,
  };
  BrokerId id;
  std::string rack;  // "": none
  bool is_alive = true;
  Kind kind = Kind::kHost;
};

// A partition that is no copy, and has a replica on a link.
struct ForeignPartition {
  std::vector<BrokerId> replicas, isr;
  BrokerId leader;
  std::vector<BrokerId> adding = {}, removing = {};  // of a reassignment that is under way; `replicas` has both
};

// `turn` spreads the partitions over the brokers. The same arguments give the same result, so two links agree.
class ReplicaPlacer {
 public:
  using Replicas = std::vector<BrokerId>;

  explicit ReplicaPlacer(std::vector<PlacedBroker> brokers);
  ReplicaPlacer(const ClusterImage& image, BrokerId self);  // `self` is a link

  static size_t TurnOf(const TopicPartition& partition);  // consecutive in a topic
  size_t CountHosts() const;
  bool HasLiveHost() const;
  bool IsLink(BrokerId broker) const;
  Replicas WithoutLinks(Replicas replicas) const;  // and without unregistered brokers, which the controller refuses

  // Adds hosts until there are `count` replicas, or no hosts are left. Unless one of `replicas` is alive, the first new
  // one is, if any host is. REQUIRES: `replicas` are registered, and no links.
  Replicas Fill(Replicas replicas, size_t count, size_t turn) const;
  // Returns the next reassignment that takes the partition off all links. If a link leads, an in-sync replica comes
  // first, for a preferred election. Empty: cancel the present reassignment, since a new replica has died and another
  // broker can replace it. nullopt: wait.
  std::optional<Replicas> SendAway(const ForeignPartition& partition, size_t turn) const;

 private:
  const PlacedBroker* Find(BrokerId broker) const;  // nullptr: it is not registered
  size_t CountAlive(const Replicas& replicas) const;
  bool CanChooseBetter(const Replicas& heading, const Replicas& adding, size_t turn) const;

  std::vector<PlacedBroker> brokers_;  // the first one of each rack, then the second one of each, and so on
};

}  // namespace slipstream
