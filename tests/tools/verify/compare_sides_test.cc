// The comparison and the gate over two log dirs, without a command line.
#include "tools/verify/compare_sides.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "audit/judge.h"
#include "log/segment/segment_name.h"
#include "tests/support/batches.h"
#include "tests/support/temp_dir.h"
#include "tools/verify/gate/gate_facts.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct HeardComparison final : VerifyListener {
  void OnDifference(const Difference& difference) override { differing.push_back(difference.partition.ToString()); }
  void OnEnd(absl::string_view ended, const VerifyTotals& all) override {
    outcome = std::string(ended);
    totals = all;
  }

  std::vector<std::string> differing;
  std::string outcome;
  VerifyTotals totals;
};

class VerifyEngineTest : public ::testing::Test {
 protected:
  // Each letter of `log` becomes a segment with one record of that value. A blank is an offset without a segment.
  static void Write(const VerifiedSide& side, const std::string& partition, const std::string& log) {
    const std::filesystem::path directory = std::filesystem::path(side.text) / partition;
    std::filesystem::remove_all(directory);
    std::filesystem::create_directories(directory);
    for (size_t i = 0; i < log.size(); ++i) {
      if (log[i] == ' ') continue;
      const Offset offset{static_cast<int64_t>(i)};
      std::ofstream(directory / SegmentFileName(offset, kLogSuffix), std::ios::binary)
          << AsText(MakeBatch({.base_offset = offset.value, .fill = static_cast<uint8_t>(log[i])}));
    }
  }

  VerifyRequest Request() {
    const auto warn = [this](absl::string_view line) { warnings_.emplace_back(line); };
    return {options_, a_, b_, filter_, names_, warn, /*check_age=*/nullptr};
  }

  ExitCode Compare() {
    heard_ = HeardComparison();
    VerifyReport report(heard_);
    return ExitCodeOf(CompareSides(Request(), report));
  }

  // Returns the items that fail, each with its cause.
  std::vector<std::string> Gate() {
    options_.complete = true;
    const AuditReport report = Judge(GatherGateFacts(Request()).value().facts);
    std::vector<std::string> failing;
    for (const AuditItem& item : report.items())
      if (item.fails) failing.push_back(absl::StrCat(item.Label(), " ", NameOf(item.cause)));
    return failing;
  }

  TempDir dir_;
  VerifiedSide a_{.text = dir_.path() / "a"}, b_{.text = dir_.path() / "b"};
  VerifyOptions options_;
  SidePatterns filter_;
  TopicRenaming names_;
  HeardComparison heard_;
  std::vector<std::string> warnings_;
};

TEST_F(VerifyEngineTest, EachCopyHasItsOutcomeAndItsCause) {
  struct Case {
    std::string copy, outcome, cause;
  };
  const Case cases[] = {
      {"abc", "identical", ""},
      {" bc", "identical", "start-lost"},  // only the gate needs the oldest record
      {"aXc", "different", ""},            // only the comparison reads all records
      {"abX", "different", "no-note"},
      {"ab", "different", "lag"},
      {"abcd", "different", "foreign-records"},
      {"a c", "different", "copy-unknown"},  // no side says whether the topic is compacted
  };
  Write(a_, "orders-0", "abc");
  for (const auto& [copy, outcome, cause] : cases) {
    SCOPED_TRACE(copy);
    Write(b_, "orders-0", copy);

    EXPECT_EQ(Compare(), outcome == "identical" ? ExitCode::kDone : ExitCode::kDivergence);
    EXPECT_EQ(heard_.outcome, outcome);
    EXPECT_EQ(Gate(), cause.empty() ? std::vector<std::string>() : std::vector{"partition:orders-0 " + cause});
  }
}

TEST_F(VerifyEngineTest, WhatTheCopyLacksFailsUnlessExcludedOrExcused) {
  for (const char* const partition : {"orders-0", "orders-1", "users-0"}) Write(a_, partition, "abc");
  Write(b_, "orders-0", "abc");

  EXPECT_EQ(Compare(), ExitCode::kDivergence);
  EXPECT_THAT(heard_.differing, ElementsAre("orders-1", "users-0"));
  EXPECT_EQ(heard_.totals.records, 3);
  EXPECT_THAT(Gate(), ElementsAre("partition:orders-1 partition-missing", "topic:users topic-missing"));

  ASSERT_TRUE(filter_.Exclude({"users"}).ok());
  options_.excused = {"partition:orders-1"};
  EXPECT_THAT(Gate(), IsEmpty());
}

TEST_F(VerifyEngineTest, AMissingNameWarnsAndFailsOnlyTheGate) {
  Write(a_, "orders-0", "abc");
  Write(b_, "orders-0", "abc");
  ASSERT_TRUE(filter_.Add("orders,typo").ok());

  EXPECT_EQ(Compare(), ExitCode::kDone);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("typo")));
  EXPECT_THAT(Gate(), ElementsAre("topic:typo not-at-source"));
}

TEST_F(VerifyEngineTest, NothingExcusesASideThatCannotBeOpened) {
  Write(a_, "orders-0", "abc");
  options_.excused = {"topic:*"};
  EXPECT_THAT(Gate(), ElementsAre("topic:* copy-unknown"));

  b_.open_backup = [] { return absl::DataLossError("the catalog is damaged"); };
  EXPECT_THAT(Gate(), ElementsAre("topic:* end-lost"));
}

TEST_F(VerifyEngineTest, OnlyAWhollyComparedPartitionCountsAsTheSame) {
  VerifyReport report(heard_);
  AuditFacts facts;
  TopicFacts& topic = facts.topics.emplace_back();
  topic.name = "orders";
  topic.source = TopicSide();
  for (int32_t index = 0; index < 4; ++index) topic.source->partitions[index] = LogEnds();

  for (int32_t index = 0; index < 3; ++index) report.CountPartition({"orders", index});
  report.AddBehind({"orders", 1}, /*in_a=*/false, Offset{5}, /*lag=*/1);
  report.AddOlder({.partition = {"orders", 2}, .count = 1});
  AddComparedRecords(report, facts);

  EXPECT_THAT(topic.same_records, ElementsAre(0));
}

TEST_F(VerifyEngineTest, TheListenerHearsNothingAfterAnInterruption) {
  VerifyReport report(heard_);
  report.Finish("interrupted");
  report.AddDifference({.partition = {"orders", 0}});
  report.Finish("different");

  EXPECT_EQ(heard_.outcome, "interrupted");
  EXPECT_THAT(heard_.differing, IsEmpty());
}

}  // namespace
}  // namespace slipstream
