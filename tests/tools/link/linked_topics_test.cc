#include "tools/link/linked_topics.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include "tests/support/failing_io.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

TEST(LinkedTopics, SurviveARestart) {
  const TempDir dir;
  const LinkedTopic orders{"cluster-1", "orders", Uuid{1, 2}}, events{"cluster-1", "events", Uuid{3, 4}};
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{"east.orders", orders}, {"east.events", events}}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeReleased({"east.events"}), absl::OkStatus());
  }
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(linked.topics(), (std::map<std::string, LinkedTopic>{{"east.orders", orders}}));
  EXPECT_EQ(linked.Find("orders"), nullptr) << "the name at the target counts";
}

TEST(LinkedTopics, KeepTheFirstStartsOfAFailback) {
  const TempDir dir;
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{"a", {"cluster-1", "a", Uuid{1, 2}}}}), absl::OkStatus());
    ASSERT_EQ(linked.NoteStarts({{"a", {{0, Offset{5}}}}}), absl::OkStatus());
    ASSERT_EQ(linked.NoteStarts({{"a", {{0, Offset{9}}, {1, Offset{7}}}}}), absl::OkStatus());
  }
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(linked.StartsOf("a"), (LinkedTopics::Starts{{0, Offset{5}}, {1, Offset{7}}}));
  ASSERT_EQ(linked.BecomeReleased({"a"}), absl::OkStatus());
  EXPECT_TRUE(linked.StartsOf("a").empty());
}

TEST(LinkedTopics, KeepTheTroublesOfLinkedTopics) {
  const TempDir dir;
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{"a", {"cluster-1", "a", Uuid{1, 2}}}}), absl::OkStatus());
    ASSERT_EQ(linked.SetTroubles({{"a", "a-0: in two\nlines"}, {"unlinked", "why"}}), absl::OkStatus());
    ASSERT_EQ(linked.NoteOvercompacted({"a", "unlinked"}), absl::OkStatus());
  }
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(linked.Of("unlinked"), LinkEntry());
  EXPECT_EQ(linked.Of("a").trouble, "a-0: in two lines");
  EXPECT_TRUE(linked.Of("a").is_overcompacted);
  ASSERT_EQ(linked.BecomeReleased({"a"}), absl::OkStatus());
  EXPECT_TRUE(linked.entries().empty());
}

TEST(LinkedTopics, ACutOverIsOnUntilAllTopicsHaveLeft) {
  const TempDir dir;
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{"a", {"cluster-1", "a", Uuid{1, 2}}}, {"b", {"cluster-1", "b", Uuid{3, 4}}}}),
              absl::OkStatus());
    EXPECT_FALSE(linked.has_cut_over_begun());
    ASSERT_EQ(linked.BeginCutOver(), absl::OkStatus());
  }
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  ASSERT_EQ(linked.BecomeReleased({"a"}), absl::OkStatus());
  EXPECT_TRUE(linked.has_cut_over_begun());
  ASSERT_EQ(linked.BecomeReleased({"b"}), absl::OkStatus());
  EXPECT_FALSE(linked.has_cut_over_begun());
}

TEST(LinkedTopics, APromotedTopicIsKnownUntilTheLinkEnds) {
  const TempDir dir;
  const LinkedTopic orders{"cluster-1", "orders", Uuid{1, 2}}, other{"cluster-1", "promoted", Uuid{3, 4}};
  const PromotedTopics promoted = {{"orders", {orders, Uuid{5, 6}, BrokerId{100}, 10'000'000, {Offset{7}, Offset{0}}}}};
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{"orders", orders}, {"promoted", other}}), absl::OkStatus());
    ASSERT_EQ(linked.BeginCutOver(/*of_all=*/false, promoted), absl::OkStatus());
  }
  const std::string content = ReadWholeFile(SystemFileIo(), dir.path() / LinkedTopics::kFile).value();
  EXPECT_NE(content.find("\npromoted orders 7,0 cluster-1 orders "), std::string::npos)
      << "older releases refuse a line of more than four words";
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(linked.topics().size(), 2);
  EXPECT_TRUE(linked.HasCutOverBegun("orders"));
  EXPECT_FALSE(linked.HasCutOverBegun("promoted"));
  ASSERT_EQ(linked.BecomeReleased({"orders"}), absl::OkStatus());
  EXPECT_EQ(linked.promoted(), promoted);
  ASSERT_EQ(linked.EndCutOver(), absl::OkStatus());
  EXPECT_TRUE(linked.topics().empty() && linked.promoted().empty());
}

TEST(LinkedTopics, AFinishedTopicIsKnownUntilItIsLinkedAgain) {
  const TempDir dir;
  const LinkedTopic orders{"cluster-1", "orders", Uuid{1, 2}};
  const PromotedTopics finished = {{"east.orders", {orders, Uuid{5, 6}, BrokerId{100}, -1, {Offset{40}, Offset{0}}}}};
  const LostPartitions lost = {{{"east.orders", 1}, {Uuid{5, 6}, Offset{-1}, {BrokerId{2}, BrokerId{1}}}}};
  const LinkedTopics::WantedReplicas wanted = {{{"east.orders", 7}, {BrokerId{3}, BrokerId{1}}}};
  const TopicPatterns all = TopicPatterns::Parse({}).value();
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(linked.DescribeCompleted(all), std::nullopt);
  ASSERT_EQ(linked.BecomeNewCopies({{"east.orders", orders}}), absl::OkStatus());
  ASSERT_EQ(linked.SetWantedReplicas(wanted), absl::OkStatus());
  ASSERT_EQ(linked.NoteFinished(finished), absl::OkStatus());
  ASSERT_EQ(linked.SetLost(lost), absl::OkStatus());
  EXPECT_EQ(linked.DescribeCompleted(all), std::nullopt) << "it is still linked";
  ASSERT_EQ(linked.EndCutOver(), absl::OkStatus());

  LinkedTopics read;
  ASSERT_EQ(read.Read(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(read.finished(), finished);
  EXPECT_EQ(read.wanted_replicas(), wanted);
  EXPECT_EQ(read.lost(), lost);
  EXPECT_NE(read.DescribeCompleted(all), std::nullopt);
  EXPECT_EQ(read.DescribeCompleted(TopicPatterns::Parse({"ord.*"}).value()), "promoted already: east.orders");
  EXPECT_EQ(read.DescribeCompleted(TopicPatterns::Parse({"orders", "other"}).value()), std::nullopt);
  const std::string content = ReadWholeFile(SystemFileIo(), dir.path() / LinkedTopics::kFile).value();
  for (const absl::string_view line : absl::StrSplit(content, '\n', absl::SkipEmpty()))
    EXPECT_EQ(line.front(), '#') << "older releases skip comments only";

  ASSERT_EQ(linked.BecomeNewCopies({{"east.orders", orders}}), absl::OkStatus());
  EXPECT_TRUE(linked.finished().empty());
  EXPECT_TRUE(linked.lost().empty());
}

TEST(LinkedTopics, AFirstIdOfTheSourceChangesNothingElse) {
  const TempDir dir;
  const LinkedTopics::Starts starts = {{0, Offset{7}}};
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  ASSERT_EQ(linked.BecomeNewCopies({{"a", {"cluster-1", "a", Uuid{}}}}), absl::OkStatus());
  ASSERT_EQ(linked.NoteOvercompacted({"a"}), absl::OkStatus());
  ASSERT_EQ(linked.NoteStarts({{"a", starts}}), absl::OkStatus());
  ASSERT_EQ(linked.NoteSourceId("a", Uuid{1, 2}), absl::OkStatus());

  LinkedTopics read;
  ASSERT_EQ(read.Read(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(read.topics().at("a").source_topic_id, (Uuid{1, 2}));
  EXPECT_TRUE(read.Of("a").is_overcompacted);
  EXPECT_EQ(read.StartsOf("a"), starts);
}

TEST(LinkedTopics, AFinishedTopicMayLackItsEnds) {
  const TempDir dir;
  const PromotedTopic orders{{"cluster-1", "orders", Uuid{1, 2}}, Uuid{5, 6}, BrokerId{100}, -1, {}};
  const std::string content = "#finished orders " + PrintPromotedTopic(orders) + "\n";
  ASSERT_EQ(ReplaceFile(SystemFileIo(), dir.path() / LinkedTopics::kFile, content), absl::OkStatus());
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(linked.finished().at("orders"), orders);
}

TEST(LinkedTopics, KeepWhatATopicHadBeforeUntilItIsRestored) {
  const TempDir dir;
  const LinkedTopic orders{"cluster-1", "orders", Uuid{1, 2}};
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
    const TopicSettings own = {{"cleanup.policy", "compact, delete"}, {"min.insync.replicas", "2"}};
    const TopicSettings of_link = {{"min.insync.replicas", "1"}};
    ASSERT_EQ(linked.BecomeBorrowed({{"events", {}}, {"orders", {own}}}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeBorrowed({{"orders", {of_link}}}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeTakenOver({{"orders", orders}}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeGivenBack("orders"), absl::OkStatus());
  }
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {dir.path()}), absl::OkStatus());
  EXPECT_EQ(linked.Find("orders"), nullptr);
  EXPECT_EQ(linked.Of("events").own, SettingsBeforeLink());
  EXPECT_EQ(linked.Of("orders").own.value().settings,
            (TopicSettings{{"cleanup.policy", "compact,delete"}, {"min.insync.replicas", "2"}}));
  const std::string content = ReadWholeFile(SystemFileIo(), dir.path() / LinkedTopics::kFile).value();
  for (const absl::string_view line : absl::StrSplit(content, '\n', absl::SkipEmpty()))
    EXPECT_EQ(line.front(), '#') << "older releases skip comments only";
  ASSERT_EQ(linked.BecomeRestored({"orders", "events"}), absl::OkStatus());
  EXPECT_TRUE(linked.entries().empty());
}

// A log dir whose disk is lost, or that is no longer the first one, must not make the other copies strangers.
TEST(LinkedTopics, EachLogDirKnowsThemAll) {
  const TempDir a, b;
  const LinkedTopic orders{"cluster-1", "orders", Uuid{1, 2}}, events{"cluster-1", "events", Uuid{3, 4}};
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {a.path(), b.path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{"orders", orders}, {"events", events}}), absl::OkStatus());
  }
  {
    LinkedTopics without_a;
    ASSERT_EQ(without_a.Open(SystemFileIo(), {b.path()}), absl::OkStatus());
    EXPECT_EQ(without_a.topics().size(), 2);
    ASSERT_EQ(without_a.BecomeReleased({"events"}), absl::OkStatus());
  }
  LinkedTopics linked;
  ASSERT_EQ(linked.Open(SystemFileIo(), {a.path(), b.path()}), absl::OkStatus());
  EXPECT_EQ(linked.Find("events"), nullptr) << "the older file counts";
  LinkedTopics without_b;
  ASSERT_EQ(without_b.Open(SystemFileIo(), {a.path()}), absl::OkStatus());
  EXPECT_EQ(without_b.topics(), linked.topics());
}

// They know one log dir only, so what they wrote there is the newest.
TEST(LinkedTopics, OlderReleasesMayHaveChangedThem) {
  const TempDir a, b;
  {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {a.path(), b.path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{"orders", {"cluster-1", "orders", Uuid{1, 2}}}}), absl::OkStatus());
  }
  ASSERT_EQ(ReplaceFile(SystemFileIo(), a.path() / LinkedTopics::kFile,
                        absl::StrCat("events cluster-1 events ", Uuid{3, 4}.ToString(), "\n")),
            absl::OkStatus());
  for (const std::vector<std::filesystem::path>& log_dirs : {std::vector{b.path(), a.path()}, {b.path()}}) {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), log_dirs), absl::OkStatus());
    ASSERT_EQ(linked.topics().size(), 1);
    EXPECT_NE(linked.Find("events"), nullptr);
  }
}

class LinkedTopicsOnTwoDisks : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(linked_.Open(io_, log_dirs_), absl::OkStatus());
    ASSERT_EQ(linked_.BecomeNewCopies({{"orders", {"cluster-1", "orders", Uuid{1, 2}}}}), absl::OkStatus());
  }
  void FailSecond(const absl::Status& error) {
    io_.before_write = [this, error](const std::filesystem::path& path) {
      return path.parent_path() == b_.path() ? error : absl::OkStatus();
    };
  }

  const TempDir a_, b_;
  const std::vector<std::filesystem::path> log_dirs_{a_.path(), b_.path()};
  FailingIo io_;
  LinkedTopics linked_;
};

TEST_F(LinkedTopicsOnTwoDisks, AChangeForWhichOneHasNoRoomIsTakenBack) {
  FailSecond(absl::ResourceExhaustedError("no space"));
  EXPECT_TRUE(absl::IsResourceExhausted(linked_.BeginCutOver()));
  EXPECT_FALSE(linked_.has_cut_over_begun());
  LinkedTopics restarted;
  ASSERT_EQ(restarted.Open(io_, log_dirs_), absl::OkStatus()) << "a full disk is no reason not to start";
  EXPECT_EQ(restarted.topics(), linked_.topics());
  EXPECT_FALSE(restarted.has_cut_over_begun());
}

TEST_F(LinkedTopicsOnTwoDisks, EarlyCompactionIsRememberedAndWrittenLater) {
  io_.before_write = [](const std::filesystem::path&) { return absl::ResourceExhaustedError("no space"); };
  EXPECT_TRUE(absl::IsResourceExhausted(linked_.NoteOvercompacted({"orders"})));
  EXPECT_TRUE(linked_.Of("orders").is_overcompacted);
  io_.before_write = nullptr;
  ASSERT_EQ(linked_.NoteOvercompacted({}), absl::OkStatus());
  LinkedTopics restarted;
  ASSERT_EQ(restarted.Open(io_, log_dirs_), absl::OkStatus());
  EXPECT_TRUE(restarted.Of("orders").is_overcompacted);
}

TEST_F(LinkedTopicsOnTwoDisks, ALostOneIsLeftOut) {
  for (const absl::Status& error : {absl::UnavailableError("input/output error"), absl::NotFoundError("unmounted")}) {
    FailSecond(error);
    EXPECT_EQ(linked_.BecomeReleased({linked_.topics().begin()->first}), absl::OkStatus());
    EXPECT_EQ(linked_.BecomeNewCopies({{"events", {"cluster-1", "events", Uuid{3, 4}}}}), absl::OkStatus());
  }
  LinkedTopics restarted;
  ASSERT_EQ(restarted.Open(SystemFileIo(), log_dirs_), absl::OkStatus());
  EXPECT_EQ(restarted.topics(), linked_.topics());
}

TEST_F(LinkedTopicsOnTwoDisks, TwoThatWereEachChangedWithoutTheOtherAreLeftToTheUser) {
  for (const TempDir* const only : {&a_, &b_}) {
    LinkedTopics linked;
    ASSERT_EQ(linked.Open(SystemFileIo(), {only->path()}), absl::OkStatus());
    ASSERT_EQ(linked.BecomeNewCopies({{only == &a_ ? "events" : "clicks", {"cluster-1", "x", Uuid{3, 4}}}}),
              absl::OkStatus());
  }
  LinkedTopics restarted;
  const absl::Status opened = restarted.Open(SystemFileIo(), log_dirs_);
  EXPECT_TRUE(absl::IsDataLoss(opened)) << opened;
  EXPECT_NE(opened.message().find("remove the file that is wrong"), std::string::npos) << opened;
}

TEST(LinkedTopics, ADamagedLineIsNamed) {
  const TempDir dir;
  ASSERT_EQ(ReplaceFile(SystemFileIo(), dir.path() / LinkedTopics::kFile, "# comment\norders cluster-1 orders\n"),
            absl::OkStatus());
  LinkedTopics linked;
  const absl::Status opened = linked.Open(SystemFileIo(), {dir.path()});
  EXPECT_TRUE(absl::IsDataLoss(opened));
  EXPECT_NE(opened.message().find("line 2: 'orders cluster-1 orders'"), std::string::npos) << opened;
}

}  // namespace
}  // namespace slipstream
