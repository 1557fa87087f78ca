#include "tools/link/promote/chosen_topics.h"

#include <gmock/gmock.h>

namespace slipstream {
namespace {

class ChooseTopicsTest : public testing::Test {
 protected:
  absl::StatusOr<ChoiceToPromote> Choose(const std::vector<std::string>& patterns) const {
    return ChooseTopics(*TopicPatterns::Parse(patterns), linked_, promoted_);
  }

  const std::map<std::string, LinkedTopic> linked_ = {{"east.bills", {"c", "bills", {}}},
                                                      {"east.bills-dead", {"c", "bills-dead", {}}},
                                                      {"east.shop", {"c", "shop", {}}}};
  const PromotedTopics promoted_ = {{"east.stock", {.link = {"c", "stock", {}}}},
                                    {"east.bills-dead", {.link = {"c", "bills-dead", {}}}}};
};

TEST_F(ChooseTopicsTest, MatchesWholeNamesOfTheSource) {
  EXPECT_EQ(Choose({"bills"})->copies, (ChosenCopies{false, {"east.bills"}}));
  EXPECT_EQ(Choose({"bills.*"})->copies, (ChosenCopies{false, {"east.bills", "east.bills-dead"}}))
      << "a cut-over that has begun is completed";
  EXPECT_TRUE(absl::IsNotFound(Choose({"east.bills"}).status()));
}

TEST_F(ChooseTopicsTest, OnePatternWithoutAMatchChoosesNothing) {
  EXPECT_THAT(std::string(Choose({"shop", "bills,bils"}).status().message()), testing::HasSubstr("'bils' matches no"));
}

TEST_F(ChooseTopicsTest, AnAlternativeWithoutAMatchIsOnlyReported) {
  const ChoiceToPromote choice = *Choose({"shop|stock|bils"});
  EXPECT_EQ(choice.copies, (ChosenCopies{false, {"east.shop"}}));
  EXPECT_THAT(choice.unmatched, testing::ElementsAre("bils"));
}

TEST_F(ChooseTopicsTest, ADotDoesNotPromoteAnotherTopic) {
  EXPECT_THAT(std::string(Choose({"bi.ls"}).status().message()), testing::HasSubstr("also selects topic bills"));
  EXPECT_TRUE(Choose({"bi.ls", "bills"}).ok());
  EXPECT_TRUE(Choose({"bills.dead"}).ok()) << "a cut-over that has begun is completed";
}

TEST_F(ChooseTopicsTest, APromotedTopicIsNoMistake) {
  const ChoiceToPromote choice = *Choose({"stock"});
  EXPECT_TRUE(choice.copies.empty());
  EXPECT_THAT(choice.promoted_before, testing::ElementsAre("east.stock"));
}

TEST_F(ChooseTopicsTest, TheLinkEndsWithItsLastTopic) {
  EXPECT_FALSE(Choose({"bills", "shop"})->copies.all);
  EXPECT_TRUE(Choose({"bills.*", "shop"})->copies.all);
  EXPECT_TRUE(ChooseTopics(*TopicPatterns::Parse({".*"}), {}, promoted_)->copies.empty());
}

TEST(WarnOfGroups, NamesThoseThatWillMissOffsets) {
  const auto warn = [](const GroupAtSource& group) { return WarnOfGroups({group}, {"bills"}, {"shop"}); };
  const auto one = [](const char* words) { return testing::ElementsAre(testing::HasSubstr(words)); };
  EXPECT_THAT(warn({"g", {"bills", "not-linked"}}), testing::IsEmpty());
  EXPECT_THAT(warn({.id = "g", .topics = {"shop"}, .has_members = true}), testing::IsEmpty());
  EXPECT_THAT(warn({.id = "g", .topics = {"bills"}, .has_members = true}), one("group g still has members"));
  EXPECT_THAT(warn({"g", {"bills", "shop"}}), one("group g also reads shop"));
  EXPECT_THAT(warn({.id = "g", .topics = {"bills"}, .is_copied = false}), one("no --group selects it"));
  EXPECT_THAT(warn({.id = "g", .topics = {"bills", "shop"}, .runs_at_target = true}), one("members at the target"));
}

}  // namespace
}  // namespace slipstream
