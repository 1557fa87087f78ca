#include "tools/link/replicas/replica_lag.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

namespace slipstream {
namespace {

// One response over a far path may take as long as replica.socket.timeout.ms, which is 30 s by default.
constexpr std::chrono::seconds kTargetStalledMin{45};
// Kafka starts this many threads for each leader that a broker follows, not only for the link.
constexpr int32_t kAdvisedFetchersMax = 16;

}  // namespace

Offset ReplicatedEnd(std::span<const TargetReplica> replicas, Offset link_end) {
  if (!replicas.empty() && std::ranges::none_of(replicas, &TargetReplica::is_alive))
    return std::ranges::max(replicas, {}, &TargetReplica::log_end).log_end;

  Offset end = link_end;
  for (const TargetReplica& replica : replicas)
    if (replica.is_alive) end = std::min(end, replica.log_end);
  return end;
}

TargetAdvice AdviseOnTargetBroker(const TargetBrokerFacts& facts) {
  if (facts.late_for < kTargetLateMin) return {};
  if (!facts.is_alive) return {.limit = TargetLimit::kDown};
  if (facts.is_throttled) return {.limit = TargetLimit::kThrottled};
  if (facts.stalled_for >= kTargetStalledMin) return {.limit = TargetLimit::kStalled};
  if (facts.stalled_for == facts.late_for) return {};  // too early to tell slow from stalled

  // A partition uses one fetcher.
  const int32_t useful = std::min(facts.late_partitions, kAdvisedFetchersMax);
  int32_t fetchers = std::max(facts.fetchers.value_or(1), 1);
  if (fetchers >= useful) return {.limit = TargetLimit::kConnection};

  TargetAdvice advice{.limit = TargetLimit::kFetchers};
  if (!facts.fetchers) return advice;  // a guess could lower the setting
  while (fetchers < useful) {
    fetchers = std::min(2 * fetchers, useful);  // Kafka refuses a larger step
    advice.fetcher_steps.push_back(fetchers);
  }
  return advice;
}

std::string DescribeTargetAdvice(const TargetAdvice& advice, BrokerId broker, const std::string& address) {
  const std::string who = absl::StrCat("broker ", broker.value, " of the target ");
  switch (advice.limit) {
    case TargetLimit::kNone: return "";
    case TargetLimit::kDown: return who + "lacks records while it is down; start it";
    case TargetLimit::kThrottled:
      return who +
             "is the link's bottleneck, and is throttled; raise or delete its follower.replication.throttled.rate";
    case TargetLimit::kStalled:
      return who +
             "does not fetch the records that it lacks; check its log, and that it reaches the link's "
             "advertised.listeners";
    case TargetLimit::kConnection:
      return who +
             "is the link's bottleneck, although it has enough fetchers; run the link near it, or check its network "
             "and disk";
    case TargetLimit::kFetchers: break;
  }

  const std::string text = who + "is the link's bottleneck; run the link near it, or raise its num.replica.fetchers";
  if (advice.fetcher_steps.empty()) return text + ", at most to twice its value in each step";
  return absl::StrCat(text, ": for n in ", absl::StrJoin(advice.fetcher_steps, " "),
                      "; do kafka-configs --bootstrap-server ", address, " --alter --broker ", broker.value,
                      " --add-config num.replica.fetchers=$n; done");
}

}  // namespace slipstream
