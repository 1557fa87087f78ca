#include "tool/mirror/mirror_progress.h"

#include <fmt/core.h>

#include <cstdio>
#include <nlohmann/json.hpp>

#include "tool/output/cpu_seconds.h"
#include "tool/output/human_bytes.h"
#include "tool/output/json_line.h"
#include "tool/output/metrics_json.h"
#include "tool/output/print.h"
#include "tool/systemd.h"

namespace slipstream {

MirrorProgress::MirrorProgress(bool json) : json_(json), notices_(json, 0) {}

void MirrorProgress::Print(const MirrorTotals& now) {
  const CopyRates::PerSecond rates = rates_.Next(now.bytes, now.records);
  if (json_) {
    PrintJsonLine({{"type", "progress"},
                   {"bytes", now.bytes},
                   {"records", now.records},
                   {"bytes_per_second", rates.bytes},
                   {"records_per_second", rates.records},
                   {"partitions", now.partitions},
                   {"caught_up", now.caught_up},
                   {"failed", now.troubled},
                   {"lag", LagToJson(now.lag, now.lag_unknown)},
                   {"lag_unknown", now.lag_unknown}},
                  Importance::kProgress);
  } else if (now.partitions > 0) {  // else it still looks for the clusters and their topics
    const std::string line =
        fmt::format("{}/s, {:.0f} records/s, {}/{} partitions caught up, lag {}{}", HumanBytes(rates.bytes),
                    rates.records, now.caught_up, now.partitions, HumanLag(now.lag, now.lag_unknown),
                    now.troubled > 0 ? fmt::format(", {} failed", now.troubled) : "");
    PrintText(stdout, line + "\n", Importance::kProgress);
    TellSystemd("STATUS=" + line);
  }
  std::fflush(stdout);
}

void MirrorProgress::Finish(const MirrorTotals& end, absl::string_view outcome) {
  const double seconds = rates_.seconds(), cpu = CpuSeconds();
  if (json_) {
    PrintJsonLine({{"type", "end"},
                   {"outcome", std::string(outcome)},
                   {"caught_up", end.caught_up},
                   {"bytes", end.bytes},
                   {"records", end.records},
                   {"seconds", seconds},
                   {"cpu_seconds", cpu},
                   {"partitions", end.partitions},
                   {"failed", end.troubled}});
  } else {
    PrintTo(stdout, "{}\n", DescribeTotals(outcome, {end.bytes, end.records, end.partitions, seconds, cpu}));
  }
  std::fflush(stdout);
}

}  // namespace slipstream
