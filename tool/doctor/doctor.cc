#include "tool/doctor/doctor.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "settings/follow_settings.h"
#include "settings/mirror/mirror_properties.h"
#include "settings/paths.h"
#include "tool/doctor/cluster_checks.h"
#include "tool/doctor/disk_checks.h"
#include "tool/doctor/mirror_checks.h"
#include "tool/doctor/system_checks.h"
#include "tool/exit_code.h"
#include "tool/flag_checks.h"
#include "tool/mirror/flow_conflicts.h"
#include "tool/output/json_line.h"
#include "tool/output/print.h"
#include "tool/wipe_freed_memory.h"

namespace slipstream {
namespace {

const char* HealthName(Health health) {
  switch (health) {
    case Health::kOk: return "ok";
    case Health::kWarning: return "warning";
    case Health::kFailed: return "failed";
  }
  return "";
}

// Prints what is found, and remembers the worst.
class DoctorReport {
 public:
  explicit DoctorReport(bool json) : json_(json) {}

  void Add(const Finding& finding) {
    if (finding.health == Health::kFailed && worst_ != Health::kFailed) exit_code_ = finding.exit_code;
    worst_ = std::max(worst_, finding.health);
    const std::string result = HealthName(finding.health);
    if (json_) {
      nlohmann::json line = {{"type", "check"}, {"check", finding.check}, {"result", result}, {"text", finding.text}};
      if (!finding.flow.empty()) line.update({{"flow", finding.flow}, {"cluster", finding.cluster}});
      PrintJsonLine(line);
    } else {
      const std::string place = finding.flow.empty() ? "" : absl::StrCat(finding.flow, ", ", finding.cluster, ": ");
      PrintTo(stdout, "{:<8} {}{}: {}\n", result, Printable(place), finding.check, Printable(finding.text));
    }
    (void)std::fflush(stdout);  // the next check may take seconds
  }

  absl::Status Finish() {
    if (json_) PrintJsonLine({{"type", "end"}, {"outcome", HealthName(worst_)}});
    if (worst_ != Health::kFailed) return absl::OkStatus();
    return MarkReported(WithExitCode(absl::FailedPreconditionError("a check has failed"), exit_code_));
  }

 private:
  const bool json_;
  Health worst_ = Health::kOk;
  ExitCode exit_code_ = ExitCode::kRuntime;
};

absl::Status CheckMirrors(const FollowOptions& options, const std::string& path) {
  for (const auto& [flag, is_there] :
       {std::pair("--bootstrap-server", !options.bootstrap_server.empty()),
        std::pair("--topic", !options.topics.empty()), std::pair("--log-dir", !options.log_dirs.empty()),
        std::pair("--property", !options.properties.empty())})
    if (is_there)
      return WithExitCode(absl::InvalidArgumentError(absl::StrCat(
                              flag, " is for follow, and ", path,
                              " is the file of a mirror, which says itself what to check: remove one of the two")),
                          ExitCode::kUsage);
  absl::StatusOr<MirrorFlows> flows;
  if (const WipeFreedMemory wipe; true) flows = ReadMirrorProperties(path);
  if (!flows.ok()) return WithExitCode(flows.status(), ExitCode::kUsage);
  for (const std::string& notice : flows->notices) PrintTrouble(notice);
  DoctorReport report(options.format == "json");
  if (const absl::Status apart = CheckThatFlowsStayApart(*flows); !apart.ok())
    report.Add({.check = "flows",
                .health = Health::kFailed,
                .text = std::string(apart.message()),
                .exit_code = ExitCode::kUsage});
  for (MirrorFlow& flow : flows->flows) CheckMirror(flow, [&report](const Finding& finding) { report.Add(finding); });
  return report.Finish();
}

}  // namespace

void AddDoctorFlags(CLI::App& command, FollowOptions& options) {
  command
      .add_option("--bootstrap-server", options.bootstrap_server,
                  "HOST:PORT of one or more brokers, separated by commas: checks the way to this cluster")
      ->check(NotEmpty());
  command.add_option("--topic", options.topics, "topics that must be readable, as for follow (default: all)")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command.add_option("--log-dir", options.log_dirs, "checks the disk of this directory; may be repeated")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command.add_option("--property", options.properties, "KEY=VALUE, as for follow")->allow_extra_args(false);
  command
      .add_option(
          "--config", options.config,
          "file of KEY=VALUE lines, as for follow; --property wins. With the file of a mirror (MirrorMaker 2) it "
          "checks both clusters of each flow")
      ->check(NotEmpty());
  command.add_option("--format", options.format, "human or json")->transform(OneOf({"human", "json"}));
}

absl::Status RunDoctor(const FollowOptions& options) {
  if (const std::string path = ExpandHome(options.config); IsMirrorFile(path)) return CheckMirrors(options, path);
  FollowSettings settings;
  absl::Status read = RefuseSecretFlags(options.properties);
  if (const WipeFreedMemory wipe; read.ok()) read = ReadSomeSettings(options, settings);
  if (!read.ok()) return WithExitCode(read, ExitCode::kUsage);
  for (const std::string& notice : settings.notices) PrintTrouble(notice);

  DoctorReport report(options.format == "json");
  const ReportFinding add = [&report](const Finding& finding) { report.Add(finding); };
  add(CheckKernel());
  add(CheckIoUring());
  add(CheckOpenFiles(OpenFilesLimit(), 0));
  for (const std::filesystem::path& log_dir : settings.logs.log_dirs)
    CheckDisk(log_dir, settings.logs.log.segment_bytes, add);
  if (!settings.follow.bootstrap.empty()) CheckCluster(settings.follow, add);
  return report.Finish();
}

}  // namespace slipstream
