#include "tool/follow/follow_progress.h"

#include <absl/strings/str_cat.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "settings/printable.h"
#include "tool/output/cpu_seconds.h"
#include "tool/output/human_bytes.h"
#include "tool/output/json_line.h"
#include "tool/output/log_lines.h"
#include "tool/output/metrics_json.h"
#include "tool/output/print.h"
#include "tool/systemd.h"

namespace slipstream {
namespace {

std::string HumanDuration(double seconds) {
  if (seconds < 90) return fmt::format("{:.0f} s", seconds);
  if (seconds < 5400) return fmt::format("{:.0f} min", seconds / 60);
  return fmt::format("{:.1f} h", seconds / 3600);
}

// Returns how long the rest takes at the current rate; empty: unknown.
std::string Eta(int64_t lag, double records_per_second) {
  if (lag == 0 || records_per_second < 1) return "";
  return fmt::format(", ETA {}", HumanDuration(static_cast<double>(lag) / records_per_second));
}

// Returns at most `partitions_max` partitions, sorted by name. If there are more, it chooses those with trouble, then
// those with the largest lag.
nlohmann::json PartitionStates(const TopicFollower& follower, int32_t partitions_max) {
  nlohmann::json states = nlohmann::json::array();
  if (partitions_max == 0) return states;
  std::vector<PartitionSnapshot> partitions = follower.PartitionSnapshots();
  if (const auto shown = static_cast<size_t>(partitions_max); partitions.size() > shown) {
    std::ranges::stable_sort(partitions, {}, [](const PartitionSnapshot& partition) {
      return std::pair(partition.state, -partition.lag.value_or(0));
    });
    partitions.resize(shown);
    std::ranges::sort(partitions, {}, &PartitionSnapshot::partition);
  }
  for (const PartitionSnapshot& partition : partitions) states.push_back(ToJson(partition));
  return states;
}

std::string Besides(const FollowSnapshot& now) {
  std::string besides;
  if (now.moving > 0) besides += fmt::format(", {} moving to another log dir", now.moving);
  if (now.awaiting_leader > 0) besides += fmt::format(", {} await their leader", now.awaiting_leader);
  if (now.delayed + now.failed > 0) besides += fmt::format(", {} delayed, {} failed", now.delayed, now.failed);
  return besides;
}

LogLevel LevelOf(NoticeSeverity severity) {
  switch (severity) {
    case NoticeSeverity::kInfo: return LogLevel::kInfo;
    case NoticeSeverity::kWarning: return LogLevel::kWarning;
    case NoticeSeverity::kError: return LogLevel::kError;
  }
  return LogLevel::kInfo;
}

}  // namespace

FollowProgress::FollowProgress(bool json, int32_t partitions_max)
    : json_(json), partitions_max_(partitions_max), live_(!json && ::isatty(STDOUT_FILENO) == 1) {}

void FollowProgress::Print(TopicFollower& follower) {
  const FollowSnapshot now = follower.Snapshot();
  const CopyRates::PerSecond rates = rates_.Next(now.bytes, now.records);
  if (json_) {
    const FollowMetrics metrics = follower.Metrics();  // looks at every partition, so only if it is printed
    const nlohmann::json line = {{"type", "progress"},
                                 {"bytes", now.bytes},
                                 {"records", now.records},
                                 {"bytes_per_second", rates.bytes},
                                 {"records_per_second", rates.records},
                                 {"partitions", now.partitions},
                                 {"caught_up", now.caught_up},
                                 {"delayed", now.delayed},
                                 {"failed", now.failed},
                                 {"awaiting_leader", now.awaiting_leader},
                                 {"moving", now.moving},
                                 {"lag", LagToJson(now.lag, now.lag_unknown)},
                                 {"lag_unknown", now.lag_unknown},
                                 {"partition_states", PartitionStates(follower, partitions_max_)},
                                 {"throttled_bytes_per_second", metrics.throttled_byte_rate},
                                 {"fetchers", ToJson(metrics.fetchers)},
                                 {"movers", ToJson(metrics.movers)}};
    PrintJsonLine(line, Importance::kProgress);
  } else {
    const std::string line = fmt::format("{}/s, {:.0f} records/s, {}/{} partitions caught up, lag {}{}{}",
                                         HumanBytes(rates.bytes), rates.records, now.caught_up, now.partitions,
                                         HumanLag(now.lag, now.lag_unknown), Eta(now.lag, rates.records), Besides(now));
    PrintText(stdout, absl::StrCat(ClearedLine(), line, live_ ? "" : "\n"), Importance::kProgress);
    TellSystemd("STATUS=" + line);
    line_open_ = live_;
  }
  std::fflush(stdout);
}

void FollowProgress::Notice(const FollowNotice& notice) {
  const bool trouble = notice.severity != NoticeSeverity::kInfo || notice.ends_trouble ||
                       notice.kind == NoticeKind::kLeader || notice.kind == NoticeKind::kPartition ||
                       notice.kind == NoticeKind::kLogDir ||
                       (notice.kind == NoticeKind::kSettings && IsSystemdService());  // its stdout goes nowhere
  const std::string cleared = ClearedLine();
  if (json_) {
    PrintJsonLine(ToJson(notice), Importance::kProgress);
  } else {
    PrintText(stdout, trouble ? cleared : absl::StrCat(cleared, Printable(notice.text), "\n"), Importance::kProgress);
  }
  std::fflush(stdout);
  if (trouble) PrintLogLine({.text = notice.text, .level = LevelOf(notice.severity), .partitions = notice.partitions});
}

void FollowProgress::Finish(const FollowSnapshot& end, absl::string_view outcome) {
  const double seconds = rates_.seconds(), cpu = CpuSeconds();
  if (json_) {
    const nlohmann::json line = {{"type", "end"},
                                 {"outcome", std::string(outcome)},
                                 {"caught_up", end.caught_up},
                                 {"bytes", end.bytes},
                                 {"records", end.records},
                                 {"seconds", seconds},
                                 {"cpu_seconds", cpu},
                                 {"partitions", end.partitions},
                                 {"truncations", end.truncations},
                                 {"truncated_offsets", end.truncated_offsets}};
    PrintJsonLine(line);
  } else {
    PrintTo(stdout, "{}{}, {} offsets truncated\n", ClearedLine(),
            DescribeTotals(outcome, {end.bytes, end.records, end.partitions, seconds, cpu}), end.truncated_offsets);
  }
  std::fflush(stdout);
}

std::string FollowProgress::ClearedLine() { return std::exchange(line_open_, false) ? "\r\x1b[K" : ""; }

}  // namespace slipstream
