// How far the target's brokers lag behind a link, and what the user can do about it. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "log/base/offset.h"

namespace slipstream {

// A replica of a copy on a broker of the target.
struct TargetReplica {
  BrokerId broker;
  bool is_alive = true;
  Offset log_end;  // -1: it has not fetched in this leader epoch
};

// Returns the offset below which all live replicas have the link's records; -1: one of them has not fetched yet.
// Brokers that are down do not count, as in a cut-over. If all are down, the longest of their logs counts.
Offset ReplicatedEnd(std::span<const TargetReplica> replicas, Offset link_end);

// A replica is late if it lacks records that the link had a second ago. So records in flight do not count.
struct TargetBrokerFacts {
  bool is_alive = true;
  int32_t late_partitions = 0;
  std::chrono::seconds late_for{0};     // without interruption
  std::chrono::seconds stalled_for{0};  // the last part of that time, in which no late replica has grown
  bool is_throttled = false;
  std::optional<int32_t> fetchers;  // its num.replica.fetchers; nullopt: not known
};

enum class TargetLimit : uint8_t {
  kNone,
  kDown,
  kThrottled,
  kStalled,
  kFetchers,    // more of them would help
  kConnection,  // it has enough fetchers, and each is too slow
};

struct TargetAdvice {
  TargetLimit limit = TargetLimit::kNone;
  std::vector<int32_t> fetcher_steps;  // the values to give num.replica.fetchers, in this order
  bool operator==(const TargetAdvice&) const = default;
};

inline constexpr std::chrono::seconds kTargetLateMin{10};  // a broker gets no advice before

// Decides whether a broker limits the link, and why.
TargetAdvice AdviseOnTargetBroker(const TargetBrokerFacts& facts);

// Returns one line for the user, or "" for kNone. `address`: the broker's HOST:PORT.
std::string DescribeTargetAdvice(const TargetAdvice& advice, BrokerId broker, const std::string& address);

}  // namespace slipstream
