#include "tools/restore/planned_restore.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/tools/restore/scripted_backup.h"
#include "throttle/byte_rate_limit.h"
#include "tools/restore/restore_order_of.h"
#include "tools/restore/restore_ranges.h"
#include "tools/restore/restore_to_log_dir.h"

namespace slipstream {
namespace {

class PlannedRestoreTest : public testing::Test {
 protected:
  absl::StatusOr<PlannedRestore> Plan(const RestoreRequest& request) {
    backup_.emplace(script_.Open());
    return PlannedRestore::Make(*backup_, request, events_, nullptr);
  }
  ExitCode CodeOf(const RestoreRequest& request) { return ExitCodeOf(Plan(request).status()); }

  ScriptedBackup script_{{0, 0, 0}};
  std::optional<OpenedBackup> backup_;
  RestoreEvents events_;
};

TEST_F(PlannedRestoreTest, TakesTheLastRestorePointUpToItsTime) {
  EXPECT_EQ(Plan({}).value().plan.summary.time, ScriptedBackup::TimeAt(3));
  EXPECT_EQ(Plan({.at = ScriptedBackup::TextAt(2, 59)}).value().plan.summary.time, ScriptedBackup::TimeAt(2));
  EXPECT_THAT(script_.warnings, testing::IsEmpty());
}

TEST_F(PlannedRestoreTest, RefusesToRestoreNothing) {
  EXPECT_EQ(CodeOf({.at = ScriptedBackup::TextAt(0)}), ExitCode::kCannotStart);
  EXPECT_EQ(CodeOf({.topics = {"orders", "typo"}}), ExitCode::kCannotStart);
  EXPECT_EQ(CodeOf({.exclude = {"orders"}}), ExitCode::kCannotStart);
  EXPECT_EQ(CodeOf({.partitions = {1}}), ExitCode::kCannotStart);
  EXPECT_EQ(CodeOf({.from_offset = 30}), ExitCode::kCannotStart);
}

TEST_F(PlannedRestoreTest, ABegunRestoreKeepsItsRange) {
  script_.AddRestorePoint(25);
  const RestoreRequest request{.from_offset = 5};
  EXPECT_EQ(Plan(request).value().ranges.at(ScriptedBackup::Orders()).from, Offset{5});
  const PartitionRanges noted = {{ScriptedBackup::Orders(), {Offset{25}, Offset{40}}}};
  EXPECT_EQ(PlannedRestore::Make(*backup_, request, events_, backup_->Choose(""), noted).value().ranges, noted);
}

TEST_F(PlannedRestoreTest, ALostEntryCostsOnlyItsOwnRestorePoint) {
  for (int64_t hour = 3; hour < 70; ++hour) script_.AddRestorePoint(10 * hour);
  ASSERT_EQ(script_.Open().store->Delete(NumberedName(kLogFolder, 1)), absl::OkStatus());
  EXPECT_EQ(Plan({.from_offset = 0}).value().ranges.at(ScriptedBackup::Orders()).from, Offset{0});
}

TEST_F(PlannedRestoreTest, TheIndexGivesThePlansOfTheCatalog) {
  script_.Truncate();
  script_.AddRestorePoint(5);
  script_.AddRestorePoint(25);
  script_.CreateTopicAgain();
  script_.AddRestorePoint(0);
  script_.MissRecords();
  script_.AddRestorePoint(0);
  const auto describe = [](const RestorePlan& plan) {
    const PlannedPartition& partition = plan.partitions.at(ScriptedBackup::Orders());
    std::string text = absl::StrCat(plan.requests, " requests, ", partition.mark.gaps.size(), " gaps");
    for (auto each = partition.ranges.From(size_t{0}); !each.at_end(); each.Advance())
      absl::StrAppend(&text, ", ", each.range().from.value, " to ", each.range().end.value, " in ",
                      plan.objects[each.range().object].name);
    return text;
  };
  const OpenedBackup backup = script_.Open();
  for (const RestorePointSummary& summary : backup.history.restore_points)
    EXPECT_EQ(describe(PlanFromIndex(*backup.index, *backup.Read(summary).value(), SIZE_MAX).value()),
              describe(backup.Plan(summary, AnyPartition).value()));
}

TEST_F(PlannedRestoreTest, ASearchForATimePassesItsFirstRanges) {
  for (int hour = 3; hour < 70; ++hour) script_.AddRestorePoint(0);
  OpenedBackup backup = script_.Open();
  const RestorePointSummary newest = backup.history.restore_points.back();
  backup.history.restore_points = {newest};  // so that the search begins at offset 0
  const PartitionRanges all = {{ScriptedBackup::Orders(), {Offset{0}, Offset{700}}}};
  for (const int64_t hour : {63, 64, 69})
    EXPECT_EQ(LimitFromTime(backup, newest, all, ScriptedBackup::TimeAt(hour, 2)).value().begin()->second.from,
              Offset{10 * hour + 2});
}

TEST_F(PlannedRestoreTest, AGapMustBeAccepted) {
  script_.MissRecords();
  script_.AddRestorePoint(0);
  const absl::Status refused = Plan({}).status();
  EXPECT_EQ(ExitCodeOf(refused), ExitCode::kGap);
  EXPECT_THAT(refused.ToString(), testing::HasSubstr(ScriptedBackup::TextAt(3))) << "the last complete restore point";
  EXPECT_THAT(script_.warnings, testing::ElementsAre(testing::HasSubstr("offsets 30 to 39")));
  EXPECT_EQ(CodeOf({.accepts_gaps = true}), ExitCode::kDone);
}

TEST_F(PlannedRestoreTest, ALostObjectStopsOnlyTheRangesThatNeedIt) {
  script_.LoseRecordsOf(1);
  EXPECT_EQ(CodeOf({}), ExitCode::kDivergence);
  EXPECT_EQ(CodeOf({.to_offset = 11}), ExitCode::kDivergence);
  EXPECT_EQ(CodeOf({.to_offset = 10}), ExitCode::kDone);
  EXPECT_EQ(CodeOf({.from_offset = 20}), ExitCode::kDone);
}

TEST_F(PlannedRestoreTest, ARenamedTopicGetsOnlyNamedGroups) {
  const PlannedRestore planned = Plan({}).value();
  const auto groups = [&](const std::string& name, const RestoreRequest& request) {
    RestoreOrder order;
    TransactionLedger ledger;
    AddPlannedTopics(planned.plan, {{"orders", name}}, order);
    EXPECT_EQ(AddRestoredCommits(*backup_->store, planned.plan, request, ledger, order), absl::OkStatus());
    return ListChosenGroups(order);
  };
  EXPECT_THAT(groups("orders", {}), testing::ElementsAre("app"));
  EXPECT_THAT(groups("orders", {.no_groups = true}), testing::IsEmpty());
  EXPECT_THAT(groups("old.orders", {}), testing::IsEmpty());
  EXPECT_THAT(groups("old.orders", {.groups = {"app"}}), testing::ElementsAre("app"));
}

TEST_F(PlannedRestoreTest, ALogDirGetsTheIntactRecords) {
  script_.LoseRecordsOf(1);
  const TempDir dir;
  const RestoreRequest request{.accepts_gaps = true, .log_dir = dir.path() / "logs"};
  const PlannedRestore planned = Plan(request).value();
  const absl::StatusOr<RestoreResult> result = RestoreToLogDir(*backup_, planned, request, kUnlimitedRate, events_);
  ASSERT_EQ(result.status(), absl::OkStatus());
  EXPECT_EQ(result->records, 20);
  EXPECT_THAT(script_.warnings, testing::Contains(testing::HasSubstr("has lost offsets 10 to 19")));
}

}  // namespace
}  // namespace slipstream
