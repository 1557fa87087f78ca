#include "controller/elections/eligible_replicas.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace slipstream {
namespace {

// Returns the leader epoch of the last record; -1: the log has none before `end`.
LeaderEpoch EpochBefore(Offset end, const ReplicaLog& log) {
  LeaderEpoch found;
  for (const auto& [epoch, start] : log.epoch_starts)
    if (start < end) found = epoch;
  return found;
}

// Returns true if `log` continues where `other` ends. Retention may have deleted that place in either.
bool Continues(const ReplicaLog& log, const ReplicaLog& other) {
  const LeaderEpoch here = EpochBefore(other.end, log), there = EpochBefore(other.end, other);
  return log.end > other.end && (here == there || here < LeaderEpoch{0} || there < LeaderEpoch{0});
}

// Returns how far `log` counts, given that no record from `start` on was committed with an epoch below `epoch`.
// Only the last record is compared, because compaction may have moved the start of an epoch.
Offset EndWithoutOlderEpochs(const ReplicaLog& log, LeaderEpoch epoch, Offset start) {
  const LeaderEpoch last = EpochBefore(log.end, log);
  return last >= LeaderEpoch{0} && last < epoch ? std::min(log.end, start) : log.end;
}

// Returns true if `log` has deleted all its records, and still knows the leader epoch that it had reached.
bool IsEmptied(const ReplicaLog& log) {
  return log.end > Offset{0} && !log.epoch_starts.empty() && log.epoch_starts.begin()->second == log.end;
}

// Returns the offset from which two logs have records of different leader epochs; nullopt: one continues the other.
// Logs that agree at an offset agree before it too, even if compaction has moved the start of an epoch in one of them.
std::optional<Offset> DivergenceOf(const ReplicaLog& log, const ReplicaLog& other) {
  std::set<Offset> starts;
  for (const ReplicaLog* const each : {&log, &other})
    for (const auto& [epoch, start] : each->epoch_starts)
      if (start < std::min(log.end, other.end)) starts.insert(start);

  std::optional<Offset> divergence;
  for (auto start = starts.rbegin(); start != starts.rend(); ++start) {
    const Offset next{start->value + 1};
    const LeaderEpoch here = EpochBefore(next, log), there = EpochBefore(next, other);
    if (here == there || std::min(here, there) < LeaderEpoch{0}) break;
    divergence = *start;
  }
  return divergence;
}

using CandidateLogs = std::vector<std::pair<BrokerId, ReplicaLog>>;

// Returns the offset at which another replica knows that a different record was committed, or else the end of `log`.
Offset UndisputedEnd(const ReplicaLog& log, const CandidateLogs& all) {
  Offset end = log.end;
  for (const auto& [broker, other] : all) {
    const std::optional<Offset> divergence = DivergenceOf(log, other);  // below both ends
    if (divergence && other.high_watermark > *divergence && log.high_watermark <= *divergence)
      end = std::min(end, *divergence);
  }
  return end;
}

// Returns the reported logs, without the records that are known to be uncommitted.
CandidateLogs CountedLogs(const TopicPartition& partition, const Leadership& leadership,
                          const ControllerContext& context) {
  CandidateLogs reported;
  for (const BrokerId broker : context.assignments.at(partition)) {
    const auto log = context.logs.find({partition, broker});
    if (log == context.logs.end()) continue;
    // Epochs that contradict the high watermark of a last ISR member are those of an earlier leader.
    const ReplicaLog shortened = WithoutDivergedEnd(log->second, leadership);
    const bool is_outdated = Contains(leadership.last_eligible, broker) && shortened.end < log->second.high_watermark;
    reported.emplace_back(broker, is_outdated ? log->second : shortened);
  }

  CandidateLogs counted = reported;
  for (auto& [broker, log] : counted)
    if (!Contains(leadership.last_eligible, broker)) log.end = UndisputedEnd(log, reported);

  for (const BrokerId member : leadership.last_eligible) {
    const auto found = context.logs.find({partition, member});
    if (found == context.logs.end() || !IsEmptied(found->second)) continue;
    const auto [epoch, start] = *found->second.epoch_starts.begin();
    for (auto& [broker, log] : counted) log.end = EndWithoutOlderEpochs(log, epoch, start);
  }
  return counted;
}

// Returns true if `log` is the one that its broker had in the log dirs `before`. With some of them left, or with a
// store of an earlier release, only its records can show that. A broker of an earlier release is trusted.
// An older copy of the same log dir cannot be told from one that lost power.
bool IsSameLog(const ReplicaLog& log, const LogDirIds& before, const LogDirIds& now) {
  if (now.empty() || (!before.empty() && HasLogDirs(now, before))) return true;
  return log.end > Offset{0} && (before.empty() || CountCommonLogDirs(before, now) > 0);
}

// Returns true if the target has as many of `members` as the origin, or if all its replicas are members.
bool KeepsAsMany(const Reassignment& change, const std::vector<BrokerId>& members) {
  const auto count = [&](const std::vector<BrokerId>& replicas) {
    return replicas.size() - Without(replicas, members).size();
  };
  const size_t wanted = std::max(count(change.origin), std::min<size_t>(members.size(), 2));  // keeps a second copy
  return count(change.target) >= std::min(change.target.size(), wanted);
}

}  // namespace

ReplicaLog WithoutDivergedEnd(ReplicaLog log, const Leadership& leadership) {
  const std::map<LeaderEpoch, Offset>& led = leadership.epoch_starts;
  const LeaderEpoch last = EpochBefore(log.end, log);
  if (led.empty() || last >= led.rbegin()->first) return log;
  for (auto run = log.epoch_starts.lower_bound(led.begin()->first); run != log.epoch_starts.end(); ++run) {
    const auto [epoch, start] = *run;
    if (epoch > last) break;
    const Offset end = std::next(run) == log.epoch_starts.end() ? log.end : std::next(run)->second;
    const Offset end_at_leader = led.contains(epoch) ? led.upper_bound(epoch)->second : start;
    if (end > end_at_leader) log.end = std::min(log.end, end_at_leader);
  }
  log.end = EndWithoutOlderEpochs(log, led.begin()->first, led.begin()->second);
  return log;
}

size_t MinIsrOf(const TopicPartition& partition, BrokerId leader, const ControllerContext& context) {
  const auto registered = context.registrations.find(leader);
  int32_t min_isr = registered == context.registrations.end() ? 1 : registered->second.min_isr;
  if (const auto settings = context.topic_settings.find(partition.topic); settings != context.topic_settings.end()) {
    const auto setting = settings->second.find("min.insync.replicas");
    if (setting != settings->second.end() && !absl::SimpleAtoi(setting->second, &min_isr)) min_isr = 1;
  }
  return std::min(static_cast<size_t>(std::max(min_isr, 1)), context.OriginOf(partition).size());
}

void SetIsr(const TopicPartition& partition, std::vector<BrokerId> isr, const ControllerContext& context,
            Leadership& leadership) {
  for (const BrokerId left : Without(leadership.isr, isr)) leadership.eligible.push_back(left);
  leadership.isr = std::move(isr);
  const bool may_commit =
      leadership.leader >= BrokerId{0} && leadership.isr.size() >= MinIsrOf(partition, leadership.leader, context);
  const auto is_over = [&](BrokerId broker) {
    return may_commit || Contains(leadership.isr, broker) || !Contains(context.assignments.at(partition), broker);
  };
  std::erase_if(leadership.eligible, is_over);
  std::erase_if(leadership.last_eligible, is_over);
  std::erase_if(leadership.last_log_dirs, [&](const auto& last) { return is_over(last.first); });
  if (Without(context.assignments.at(partition), leadership.isr).empty()) leadership.epoch_starts.clear();
}

bool Distrust(BrokerId broker, Leadership& leadership) {
  const bool was_complete = std::erase(leadership.isr, broker) + std::erase(leadership.eligible, broker) > 0;
  if (was_complete) leadership.last_eligible.push_back(broker);
  return was_complete;
}

// The newest leader epoch alone does not decide. A replica that left the ISR long ago may end with uncommitted records
// of epoch 6, while records of epoch 5 were committed in their place during epoch 7.
//
// The controller lacks the leader's epochs if that leader died before its report arrived. Without them, a log that ends
// with uncommitted records can win against a complete one in three cases:
// - Its epoch is newer, and no high watermark has passed the offset where the logs differ.
// - It is an old copy of the disk of the last ISR member.
// - That member has neither records nor a leader epoch left, as after a power cut, so that every longer log seems to
//   continue its own.
BrokerId MostComplete(const TopicPartition& partition, const Leadership& leadership, const ControllerContext& context) {
  CandidateLogs candidates = CountedLogs(partition, leadership, context);
  if (candidates.empty()) return BrokerId{-1};
  std::ranges::stable_sort(candidates, std::greater(), [&](const auto& candidate) {
    const ReplicaLog& log = candidate.second;
    return std::tuple(Contains(leadership.last_eligible, candidate.first), EpochBefore(log.end, log), log.end);
  });
  const auto* best = &candidates.front();
  for (const auto& candidate : candidates)
    if (Continues(candidate.second, best->second)) best = &candidate;
  return best->first;
}

std::vector<BrokerId> ReplicasToWaitFor(const TopicPartition& partition, const Leadership& leadership,
                                        const ControllerContext& context) {
  std::vector<BrokerId> replicas = context.assignments.at(partition);
  const auto best = context.logs.find({partition, MostComplete(partition, leadership, context)});
  std::erase_if(replicas, [&](BrokerId broker) {
    if (HasCompleteReplica(leadership))
      return !Contains(leadership.isr, broker) && !Contains(leadership.eligible, broker);
    const auto absent = context.absent_ends.find({partition, broker});
    // Another log than that of a last ISR member may be as long with records that were never committed.
    const bool has_no_more = absent != context.absent_ends.end() && best != context.logs.end() &&
                             Contains(leadership.last_eligible, best->first.broker) &&
                             absent->second <= WithoutDivergedEnd(best->second, leadership).end;
    return has_no_more || context.logs.contains({partition, broker});
  });
  return replicas;
}

bool LacksLastLogs(const TopicPartition& partition, const Leadership& leadership, const ControllerContext& context) {
  const auto is_back = [&](BrokerId broker) {
    const auto log = context.logs.find({partition, broker});
    if (log == context.logs.end()) return false;

    const auto before = leadership.last_log_dirs.find(broker);
    const auto now = context.registrations.find(broker);
    return IsSameLog(log->second, before == leadership.last_log_dirs.end() ? LogDirIds() : before->second,
                     now == context.registrations.end() ? LogDirIds() : now->second.log_dirs);
  };
  return !leadership.last_eligible.empty() && std::ranges::none_of(leadership.last_eligible, is_back);
}

bool MayEndReassignment(const Reassignment& change, const Leadership& leadership) {
  std::vector<BrokerId> complete = leadership.isr;
  complete.insert(complete.end(), leadership.eligible.begin(), leadership.eligible.end());
  return Without(change.Adding(), leadership.isr).empty() && KeepsAsMany(change, leadership.isr) &&
         KeepsAsMany(change, complete);
}

}  // namespace slipstream
