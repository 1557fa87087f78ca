#include "tools/link/replicas/replica_watch.h"

#include <absl/container/inlined_vector.h>
#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <limits>
#include <vector>

namespace slipstream {
namespace {

constexpr std::chrono::seconds kAdviseEvery{5};
constexpr std::chrono::minutes kRepeatAdviceAfter{10};
// After this time a replica that has never fetched counts as empty. A lag that stayed unknown would raise no alert.
constexpr std::chrono::seconds kAwaitFirstFetch{10};
constexpr char kFetchersSetting[] = "num.replica.fetchers";
constexpr char kFollowerRateSetting[] = "follower.replication.throttled.rate";
constexpr char kFollowerListSetting[] = "follower.replication.throttled.replicas";

absl::InlinedVector<TargetReplica, 4> TargetReplicasOf(const HostedPartition& hosted) {
  absl::InlinedVector<TargetReplica, 4> replicas;
  for (const BrokerId broker : hosted.replicas.set().replicas)
    if (const std::optional<Offset> end = hosted.replicas.LogEndOf(broker))
      replicas.push_back({broker, hosted.is_alive(broker), *end});
  return replicas;
}

int64_t OffsetsFrom(Offset offset, const PartitionLog& log) {
  return std::max<int64_t>(0, log.log_end_offset() - std::max(offset, log.log_start_offset()));
}

}  // namespace

const HostedPartition* ReplicaWatch::FindCopy(const LinkedPartition& partition) const {
  const bool is_copy = partition.copy.is_copied_here() && partition.copy.name_refusal.ok() && link_.IsLinked(partition);
  return is_copy ? link_.Led(partition.copy.target) : nullptr;
}

ReplicaLag ReplicaWatch::LagOf(const LinkedPartition& partition) const {
  const HostedPartition* const hosted = FindCopy(partition);
  if (hosted == nullptr) return {};
  const Offset end = ReplicatedEnd(TargetReplicasOf(*hosted), hosted->log.log_end_offset());
  ReplicaLag lag{OffsetsFrom(end, hosted->log), std::nullopt};
  if (lag.offsets == 0) return {};

  const auto found = partitions_.find(partition.copy.target);
  const WatchedPartition unseen;
  const WatchedPartition& watched = found == partitions_.end() ? unseen : found->second;
  if (end < Offset{0} && watched.unfetched_for < kAwaitFirstFetch) return {std::nullopt, std::nullopt};
  if (watched.complete_at) lag.seconds = static_cast<double>((now_ - *watched.complete_at).count());
  return lag;
}

void ReplicaWatch::Look() {
  if (!link_.has_target() || link_.stopping()) return;
  ++now_;

  std::map<BrokerId, BrokerSums> sums;
  for (const auto& [name, partition] : link_.partitions())
    if (const HostedPartition* const hosted = FindCopy(*partition)) LookAt(*partition, *hosted, sums);
  for (const auto& [id, of_broker] : sums) NoteBroker(id, of_broker);
  std::erase_if(partitions_, [this](const auto& entry) { return entry.second.seen_at != now_; });
  std::erase_if(brokers_, [&sums](const auto& entry) { return !sums.contains(entry.first); });
  TimeTargetWait();

  const auto is_late = [](const auto& entry) { return entry.second.facts.late_for >= kTargetLateMin; };
  if (now_ < advise_at_ || std::ranges::none_of(brokers_, is_late)) return;
  advise_at_ = Seconds::max();
  link_.tasks().Spawn(AdviseLateBrokers());
}

void ReplicaWatch::LookAt(const LinkedPartition& partition, const HostedPartition& hosted,
                          std::map<BrokerId, BrokerSums>& sums) {
  WatchedPartition& watched = partitions_[partition.copy.target];
  const Offset link_start = hosted.log.log_start_offset(), link_end = hosted.log.log_end_offset();
  const auto replicas = TargetReplicasOf(hosted);
  for (const TargetReplica& replica : replicas) {
    BrokerSums& of_broker = sums[replica.broker];
    of_broker.lag += OffsetsFrom(replica.log_end, hosted.log);
    const Offset before = std::exchange(watched.replica_ends[replica.broker], replica.log_end);
    if (std::max(replica.log_end, link_start) >= watched.link_end) continue;
    ++of_broker.late_partitions;
    of_broker.has_grown |= replica.log_end > std::max(before, link_start);
  }
  watched.seen_at = now_;
  watched.link_end = link_end;

  const Offset replicated = ReplicatedEnd(replicas, link_end);
  watched.unfetched_for = replicated < Offset{0} ? watched.unfetched_for + Seconds(1) : Seconds(0);
  const Offset end = std::max(replicated, link_start);
  if (end < std::min(watched.awaited_end, link_end)) return;
  const bool has_first_copy = partition.copy.goal && end >= *partition.copy.goal;
  if (has_first_copy) {
    if (end >= link_end)
      watched.complete_at = now_;
    else if (watched.awaited_since > Seconds(0))
      watched.complete_at = watched.awaited_since;
  }
  watched.awaited_end = link_end;
  watched.awaited_since = now_;
}

void ReplicaWatch::NoteBroker(BrokerId id, const BrokerSums& sums) {
  WatchedBroker& broker = brokers_[id];
  const bool is_alive = image_.IsAlive(id);
  if (sums.late_partitions == 0 || is_alive != broker.facts.is_alive) broker = {};
  broker.lag = sums.lag;
  broker.facts.is_alive = is_alive;
  broker.facts.late_partitions = sums.late_partitions;
  if (sums.late_partitions == 0) return;

  ++broker.facts.late_for;
  broker.facts.stalled_for = sums.has_grown ? Seconds(0) : broker.facts.stalled_for + Seconds(1);
}

// The link slows down for brokers that are nearly as fast as it is. They never become late, but its buffer is full.
void ReplicaWatch::TimeTargetWait() {
  const MirrorTotals totals = link_.Totals();
  const double record_bytes =
      static_cast<double>(totals.bytes) / static_cast<double>(std::max<uint64_t>(totals.records, 1));
  const double queue_bytes_min = static_cast<double>(link_.config().limits.buffer_bytes) / 2;

  BrokerId slowest;
  int64_t largest_lag = 0;
  for (const auto& [id, broker] : brokers_) {
    const bool has_queue =
        broker.facts.late_partitions > 0 || static_cast<double>(broker.lag) * record_bytes >= queue_bytes_min;
    if (!broker.facts.is_alive || !has_queue || broker.lag <= largest_lag) continue;
    slowest = id;
    largest_lag = broker.lag;
  }
  const bool is_throttled = largest_lag > 0 && brokers_.at(slowest).is_throttled;
  target_wait_.Set(
      WaitClockOf(is_throttled ? WaitCause::kThrottle : WaitCause::kTarget, slowest, link_.target_metadata().brokers));
}

asio::awaitable<void> ReplicaWatch::AdviseLateBrokers() {
  std::vector<BrokerId> late;
  for (const auto& [id, broker] : brokers_)
    if (broker.facts.late_for >= kTargetLateMin) late.push_back(id);

  if (!admin_) admin_.emplace(link_.tasks(), link_.config().target.client, link_.target_metadata(), "target");
  const std::vector<std::string> names = {kFetchersSetting, kFollowerRateSetting};
  for (const BrokerId id : late) {
    absl::StatusOr<DescribeConfigsResponse> settings;
    if (image_.IsAlive(id)) settings = co_await admin_->DescribeBrokerConfigs(id, names);
    if (link_.stopping()) co_return;
    if (brokers_.contains(id)) Advise(id, settings.value_or(DescribeConfigsResponse()));
  }
  advise_at_ = now_ + kAdviseEvery;
}

void ReplicaWatch::Advise(BrokerId id, const DescribeConfigsResponse& settings) {
  WatchedBroker& broker = brokers_.at(id);
  TargetBrokerFacts facts = broker.facts;
  for (const DescribeConfigsResult& result : settings.results) {
    for (const DescribeConfigsResourceResult& setting : result.configs) {
      const std::string value = setting.value.value_or("");  // a broker may hide the rate
      if (int32_t fetchers = 0; setting.name == kFetchersSetting && absl::SimpleAtoi(value, &fetchers))
        facts.fetchers = fetchers;
      if (setting.name == kFollowerRateSetting && value != absl::StrCat(std::numeric_limits<int64_t>::max()))
        facts.is_throttled = HasThrottledReplica(id);
    }
  }

  const TargetAdvice advice = AdviseOnTargetBroker(facts);
  broker.is_throttled = advice.limit == TargetLimit::kThrottled;
  const std::map<BrokerId, Endpoint>& addresses = link_.target_metadata().brokers;
  broker.advice = DescribeTargetAdvice(advice, id, addresses.contains(id) ? addresses.at(id).ToString() : "HOST:PORT");

  Seconds& warn_at = warn_at_[{id, advice.limit}];
  if (advice.limit == TargetLimit::kNone || now_ < warn_at) return;
  warn_at = now_ + kRepeatAdviceAfter;
  notice_({.severity = NoticeSeverity::kWarning, .text = broker.advice});
}

// The link is alone in the ISR, so Kafka throttles a listed replica all the time.
bool ReplicaWatch::HasThrottledReplica(BrokerId id) const {
  for (const auto& [topic, link] : link_.linked().topics()) {
    const std::string list = image_.OwnSettingsOf(topic)[kFollowerListSetting];  // "*" or "PARTITION:BROKER,..."
    for (absl::string_view entry : absl::StrSplit(list, ',')) {
      entry = absl::StripAsciiWhitespace(entry);
      if (entry == "*" || absl::EndsWith(entry, absl::StrCat(":", id.value))) return true;
    }
  }
  return false;
}

}  // namespace slipstream
