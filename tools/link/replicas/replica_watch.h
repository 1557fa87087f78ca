// Watches how the target's brokers replicate from a link, and warns of those that limit it. It changes no setting.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "fetcher/wait_clock.h"
#include "tools/link/link.h"
#include "tools/link/replicas/replica_lag.h"

namespace slipstream {

// What the link has of a partition, and a broker of the target lacks. See ReplicatedEnd.
struct ReplicaLag {
  std::optional<int64_t> offsets = 0;  // nullopt: a broker has not fetched yet
  std::optional<double> seconds = 0;   // an upper estimate; nullopt: during the first copy
};

// Used on the link's thread.
class ReplicaWatch {
 public:
  struct WatchedBroker {
    int64_t lag = 0;  // in offsets, of all its replicas
    TargetBrokerFacts facts;
    std::string advice;         // "": it does not limit the link
    bool is_throttled = false;  // by that advice
  };

  // `link` and `image` outlive this, and this outlives Link::Run.
  ReplicaWatch(Link& link, const ClusterImage& image, Link::NoticeSink notice)
      : link_(link), image_(image), notice_(std::move(notice)) {}

  // Compares the replicas with the link's logs. The caller must call it once a second.
  void Look();

  ReplicaLag LagOf(const LinkedPartition& partition) const;                      // at this moment
  const std::map<BrokerId, WatchedBroker>& brokers() const { return brokers_; }  // at the last look

 private:
  using Seconds = std::chrono::seconds;  // also for a point in time, counted in looks

  struct WatchedPartition {
    Seconds seen_at{0};
    Offset link_end;                          // at that look
    std::map<BrokerId, Offset> replica_ends;  // likewise
    Seconds unfetched_for{0};                 // for how long ReplicatedEnd has been -1
    // Once the replicas reach `awaited_end`, they have all that the link had at `awaited_since`.
    Offset awaited_end;
    Seconds awaited_since{0};
    std::optional<Seconds> complete_at;  // the last such time
  };
  struct BrokerSums {
    int64_t lag = 0;
    int32_t late_partitions = 0;
    bool has_grown = false;  // a late replica
  };

  const HostedPartition* FindCopy(const LinkedPartition& partition) const;  // nullptr: the link does not lead it
  void LookAt(const LinkedPartition& partition, const HostedPartition& hosted, std::map<BrokerId, BrokerSums>& sums);
  void NoteBroker(BrokerId id, const BrokerSums& sums);
  void TimeTargetWait();
  // Reads the settings of the late brokers, and gives each its advice.
  asio::awaitable<void> AdviseLateBrokers();
  void Advise(BrokerId id, const DescribeConfigsResponse& settings);
  bool HasThrottledReplica(BrokerId id) const;

  Link& link_;
  const ClusterImage& image_;
  const Link::NoticeSink notice_;
  std::optional<Admin> admin_;  // of the target, once a broker is late
  WaitTimer target_wait_;
  Seconds now_{0};
  Seconds advise_at_{0};                                   // not before; max() while AdviseLateBrokers runs
  std::map<TopicPartition, WatchedPartition> partitions_;  // by the target's names
  std::map<BrokerId, WatchedBroker> brokers_;
  std::map<std::pair<BrokerId, TargetLimit>, Seconds> warn_at_;  // not before
};

}  // namespace slipstream
