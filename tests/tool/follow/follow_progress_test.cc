#include "tool/follow/follow_progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace slipstream {
namespace {

constexpr int32_t kPartitionsMax = 10;

class NoticeTest : public ::testing::Test {
 protected:
  void Notice(bool json, NoticeKind kind, NoticeSeverity severity = NoticeSeverity::kInfo) {
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    FollowProgress(json, kPartitionsMax).Notice({.kind = kind, .severity = severity, .text = text_});
    out_ = ::testing::internal::GetCapturedStdout();
    err_ = ::testing::internal::GetCapturedStderr();
  }
  nlohmann::json Line() const { return nlohmann::json::parse(out_); }

  std::string text_ = "what came about";
  std::string out_, err_;
};

TEST_F(NoticeTest, EventsGoToTheReaderOfProgress) {
  Notice(false, NoticeKind::kEvent);
  EXPECT_EQ(out_, "what came about\n");
  EXPECT_EQ(err_, "");
  Notice(true, NoticeKind::kEvent);
  EXPECT_EQ(Line()["text"], "what came about");
  EXPECT_EQ(err_, "");
}

TEST_F(NoticeTest, LeaderChangesAndTroubleArePrintedOnStderr) {
  const std::pair<NoticeKind, NoticeSeverity> cases[] = {{NoticeKind::kLeader, NoticeSeverity::kInfo},
                                                         {NoticeKind::kPartition, NoticeSeverity::kWarning},
                                                         {NoticeKind::kLogDir, NoticeSeverity::kError}};
  for (const auto& [kind, severity] : cases) {
    Notice(false, kind, severity);
    EXPECT_EQ(out_, "");
    EXPECT_EQ(err_, "slipstream: what came about\n");
    Notice(true, kind, severity);
    EXPECT_EQ(Line()["text"], "what came about") << "programs read this one";
    EXPECT_EQ(err_, "slipstream: what came about\n");
  }
}

TEST_F(NoticeTest, TheEndOfTroubleIsPrintedOnStderr) {
  ::testing::internal::CaptureStderr();
  FollowProgress(/*json=*/false, kPartitionsMax)
      .Notice({.kind = NoticeKind::kSettings, .text = text_, .ends_trouble = true});
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "slipstream: what came about\n");
}

TEST_F(NoticeTest, JsonHasTimeSeverityAndPartitions) {
  const FollowNotice notice{.kind = NoticeKind::kGap,
                            .severity = NoticeSeverity::kWarning,
                            .text = "what came about",
                            .partitions = {{"orders", 3}, {"orders", 4}},
                            .leader = BrokerId{7}};
  ::testing::internal::CaptureStdout();
  ::testing::internal::CaptureStderr();
  FollowProgress(/*json=*/true, kPartitionsMax).Notice(notice);
  ::testing::internal::GetCapturedStderr();
  nlohmann::json line = nlohmann::json::parse(::testing::internal::GetCapturedStdout());
  EXPECT_THAT(line["time"].get<std::string>(), ::testing::MatchesRegex("[0-9-]{10}T[0-9:]{8}\\.[0-9]{3}Z"));
  line.erase("time");
  EXPECT_EQ(line, nlohmann::json::parse(R"({"type": "notice", "kind": "gap", "severity": "warning", "leader": 7,
    "partitions": 2, "partition_names": ["orders-3", "orders-4"], "text": "what came about"})"));
}

// What happened: a peer's words that were no UTF-8 ended the program with an exception.
TEST_F(NoticeTest, BytesThatAreNoTextAreReplacedInJson) {
  text_ = "it said '\xff\xfe'";
  Notice(true, NoticeKind::kEvent);
  EXPECT_EQ(Line()["text"], "it said '\xef\xbf\xbd\xef\xbf\xbd'");
}

// What happened: a leader's host name moved the cursor of whoever watched.
TEST_F(NoticeTest, ControlCharactersAreShown) {
  text_ = "broker x\x1b[2J\n:9092 is lost";
  Notice(false, NoticeKind::kLeader);
  EXPECT_EQ(err_, "slipstream: broker x\\x1b[2J\\x0a:9092 is lost\n");
  Notice(false, NoticeKind::kEvent);
  EXPECT_EQ(out_, "broker x\\x1b[2J\\x0a:9092 is lost\n");
}

// What happened: a program that read "caught_up" of every line found a number in some and a truth in others.
TEST(FollowProgressTest, TheLastLineHasOutcomeAndTotals) {
  const FollowSnapshot end{.partitions = 3, .caught_up = 2};
  ::testing::internal::CaptureStdout();
  FollowProgress(/*json=*/true, kPartitionsMax).Finish(end, "stopped");
  const nlohmann::json line = nlohmann::json::parse(::testing::internal::GetCapturedStdout());
  EXPECT_EQ(line["outcome"], "stopped");
  EXPECT_EQ(line["caught_up"], 2);
}

}  // namespace
}  // namespace slipstream
