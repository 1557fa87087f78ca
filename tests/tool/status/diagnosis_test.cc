#include "tool/status/diagnosis.h"

#include <gmock/gmock.h>

#include "tool/exit_code.h"
#include "tool/status/metrics_text.h"
#include "tool/status/status_command.h"
#include "tool/status/status_json.h"

namespace slipstream {
namespace {

TEST(DiagnosisTest, NamesTheTroubleOfAPartition) {
  using enum NoticeSeverity;
  const std::vector<std::pair<std::string, PartitionStatus>> cases = {
      {"", {.state = "running"}},
      {"", {.state = "paused", .severity = kWarning}},
      {"gap", {.state = "stopped_by_gap", .severity = kError}},
      {"gap", {.state = "failed", .severity = kError, .reason_code = absl::StatusCode::kOutOfRange}},
      {"diverged", {.state = "diverged", .severity = kError}},
      {"authentication", {.severity = kWarning, .awaits_leader = 1, .reason_code = absl::StatusCode::kUnauthenticated}},
      {"permission", {.state = "failed", .severity = kError, .reason_trouble = TroubleKind::kPermission}},
      {"log-offline", {.state = "offline", .severity = kError, .reason_trouble = TroubleKind::kDiskFull}},
      {"failed", {.state = "failed", .severity = kError, .reason = "No space left on device"}},
      {"no-leader", {.state = "running", .severity = kWarning, .awaits_leader = 1}},
      {"retrying", {.state = "delayed", .severity = kWarning, .awaits_leader = 1}},
      {"store-stalled", {.state = "delayed", .severity = kWarning, .known_trouble = TroubleKind::kStoreStalled}},
      {"under-min-isr", {.state = "leading", .severity = kWarning, .under_min_isr = 1}},
      {"out-of-sync", {.state = "fetching", .severity = kWarning, .in_isr = 0}},
  };
  for (const auto& [name, partition] : cases) {
    const auto troubles = TroublesOf(partition);
    EXPECT_EQ(troubles.empty() ? "" : NameOf(troubles.front()), name);
  }
}

TEST(DiagnosisTest, KeysInDoubtShowEverywhereButAreNoFailure) {
  RunStatus run{.command = "mirror"};
  run.partitions = {{.partition = {"t", 0}, .state = "running", .lag = 5},
                    {.partition = {"t", 1}, .state = "running", .lag = 0, .keys_in_doubt = true}};
  const nlohmann::json status = nlohmann::json::parse(StatusJson(run, {}));
  EXPECT_EQ(status["failed"], 0);
  EXPECT_EQ(status["caught_up"], 1);
  EXPECT_EQ(status["keys_in_doubt"], 1);
  EXPECT_EQ(status["partition_states"][1]["keys_in_doubt"], true);
  EXPECT_THAT(StatusTable(status, 1), testing::ContainsRegex("t-1 +running +0 +in doubt +missed-tombstones"));
  EXPECT_THAT(StatusTable(status, 1), testing::HasSubstr("--accept-keys TOPIC"));
  EXPECT_THAT(MetricsText(run), testing::HasSubstr("\nslipstream_partitions_keys_in_doubt 1\n"));
  EXPECT_THAT(MetricsText(run), testing::HasSubstr(R"({topic="t",partition="1",trouble="missed-tombstones"} 1)"));
}

TEST(DiagnosisTest, AnotherTroubleDoesNotHideKeysInDoubt) {
  EXPECT_THAT(TroublesOf({.state = "gap", .severity = NoticeSeverity::kError, .keys_in_doubt = true}),
              testing::ElementsAre(TroubleKind::kGap, TroubleKind::kMissedTombstones));
}

TEST(DiagnosisTest, TheExitCodeFollowsTheTrouble) {
  EXPECT_EQ(ExitCodeOf(WithTroubleExitCode(absl::OkStatus())), ExitCode::kDone);
  EXPECT_EQ(ExitCodeOf(WithTroubleExitCode(absl::OutOfRangeError(""))), ExitCode::kGap);
  EXPECT_EQ(ExitCodeOf(WithTroubleExitCode(absl::UnauthenticatedError(""))), ExitCode::kAuthentication);
  EXPECT_EQ(ExitCodeOf(WithTroubleExitCode(absl::PermissionDeniedError(""))), ExitCode::kRuntime);
}

}  // namespace
}  // namespace slipstream
