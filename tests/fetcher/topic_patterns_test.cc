#include "fetcher/topic_patterns.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<std::string> Misses(const std::vector<std::string>& patterns, const TopicNames& topics) {
  const absl::StatusOr<TopicPatterns> parsed = TopicPatterns::Parse(patterns);
  EXPECT_TRUE(parsed.ok()) << parsed.status();
  if (!parsed.ok()) return {};
  return parsed->ExplainMisses(topics).value_or(std::vector<std::string>{"an error"});
}

TEST(TopicPatterns, AreAlternatives) {
  const absl::StatusOr<TopicPatterns> patterns = TopicPatterns::Parse({"a, b.*", "c{1,2}"});
  ASSERT_TRUE(patterns.ok()) << patterns.status();
  for (const char* topic : {"a", "b-1", "c", "cc"}) EXPECT_TRUE(*patterns->Matches(topic)) << topic;
  for (const char* topic : {"a-1", "ccc", "a, b", ""}) EXPECT_FALSE(*patterns->Matches(topic)) << topic;
}

TEST(TopicPatterns, EachSpellingOfATopicIsItsName) {
  const TopicPatterns exclude = *TopicPatterns::Parse({"db.*"});
  for (const char* text : {"db.orders", "^db.orders$", R"(db\.orders)", R"(^db\.orders$)", R"(\Qdb.orders\E)"}) {
    const TopicPatterns patterns = *TopicPatterns::Parse({text});
    EXPECT_THAT(patterns.LiteralNames(), ElementsAre("db.orders")) << text;
    EXPECT_EQ(patterns.ExplainExclusions({}, exclude, "topic")->size(), 1) << text;
  }
  for (const char* text : {"a.*", "a|b", "[ab]", R"(a\d)", "(?i)a", "^$", "^app-.$", "^a-.-b$", R"(a\.v.\.b)", "a:b"})
    EXPECT_THAT(TopicPatterns::Parse({text})->LiteralNames(), IsEmpty()) << text;
}

TEST(TopicPatterns, EachSpellingOfAGroupIsItsName) {
  const std::pair<const char*, std::string> cases[] = {
      {"team:app", "team:app"},     {"^app$", "app"},       {R"(x\.y)", "x.y"},    {"$Default", "$Default"},
      {R"(\$Default)", "$Default"}, {R"(\Qa+b\E)", "a+b"},  {R"(a\$)", "a$"},      {"^team.app$", "team.app"},
      {R"(a\+b.c)", "a+b.c"},       {"eu._app", "eu._app"}, {R"(a\.b.c)", "a.b.c"}};
  for (const auto& [text, name] : cases) {
    const TopicPatterns patterns = *TopicPatterns::Parse({text});
    EXPECT_TRUE(*patterns.Matches(name)) << text;
    EXPECT_THAT(patterns.LiteralGroupNames(), ElementsAre(name));
    EXPECT_THAT(patterns.LiteralGroupNames({name}), IsEmpty());
  }
  for (const char* text :
       {"a.*", "a|b", "[ab]", R"(a\d)", "(?i)a", "a{2}", "^$", "app-.", "^app-.$", "team:.-app", "^v.-app$"})
    EXPECT_THAT(TopicPatterns::Parse({text})->LiteralGroupNames(), IsEmpty()) << text;
}

TEST(TopicPatterns, AMissSaysWhatWasMeant) {
  const TopicNames topics{{"orders-eu", "orders-us", "payments"}, {"__consumer_offsets"}};
  const std::pair<const char*, const char*> cases[] = {
      {"orders*", "did you mean 'orders.*'?"},
      {"orders", "did you mean 'orders.*'?"},
      {"payment", "did you mean 'payments'?"},
      {"Payments", "did you mean 'payments'?"},
      {"eu", "did you mean '.*eu.*'?"},
      {"orders-eu;payments", "did you mean 'orders-eu,payments'?"},
      {"orders-eu payments", "did you mean 'orders-eu,payments'?"},
      {"{payments,orders-us}", "did you mean 'payments,orders-us'?"},
      {"\"orders-.*\"", "did you mean 'orders-.*'?"},
      {"payments # and more", "did you mean 'payments'?"},
      {"!payments", "did you mean '(?!payments$).*'?"},
      {"shipping", "'shipping'; there are orders-eu, orders-us, payments"},
      {"__consumer_offsets", "exclude.internal.topics"}};
  for (const auto& [pattern, words] : cases) EXPECT_THAT(Misses({pattern}, topics), ElementsAre(HasSubstr(words)));
  EXPECT_THAT(Misses({"payments", "orders-.*"}, topics), IsEmpty());
  EXPECT_THAT(Misses({"payments,shipping"}, topics), ElementsAre(HasSubstr("'shipping'")));
}

TEST(TopicPatterns, SeveralMissesListTheTopicsOnce) {
  const TopicNames topics{{"orders", "payments"}, {}};
  EXPECT_THAT(Misses({"shipping,order", "payments"}, topics),
              ElementsAre("no topic of the cluster matches 'shipping'; there are orders, payments",
                          "no topic of the cluster matches 'order'; did you mean 'orders'?"));
  const absl::StatusOr<TopicPatterns> patterns = TopicPatterns::Parse({"shipping,order", "payments"});
  ASSERT_TRUE(patterns.ok()) << patterns.status();
  EXPECT_THAT(patterns->FindMisses(topics.offered).value_or(std::vector<std::string>{}),
              ElementsAre("shipping", "order"));
}

TEST(TopicPatterns, AMissNamesABoundedNumberOfTopics) {
  TopicNames topics;
  for (int i = 100; i < 200; ++i) topics.offered.push_back(absl::StrCat("t", i));
  EXPECT_THAT(Misses({"shipping"}, topics), ElementsAre(HasSubstr("there are t100, t101, t102, t103, t104, t105, t106, "
                                                                  "t107, t108, t109 and 90 more")));
  EXPECT_THAT(Misses({"shipping"}, {}), ElementsAre(HasSubstr("the cluster lists no topics")));
}

TEST(TopicPatterns, ErrorsNameThePattern) {
  EXPECT_THAT(std::string(TopicPatterns::Parse({"a,*"}).status().message()), HasSubstr("'*' is not a regular"));
  EXPECT_THAT(std::string(TopicPatterns::Parse({"a,,b"}).status().message()), HasSubstr("'a,,b' has an empty part"));
}

TEST(TopicPatterns, APatternWhoseMatchesAreAllExcludedNamesTheExclusion) {
  const TopicPatterns exclude = *TopicPatterns::Parse({"connect-.*, .*\\.replica"});
  const auto explain = [&](const char* patterns) {
    return *TopicPatterns::Parse({patterns})
                ->ExplainExclusions({"app", "connect-sink", "db.replica"}, exclude, "group");
  };
  EXPECT_THAT(explain(".*, app, other.*"), ElementsAre());
  EXPECT_THAT(explain("app, con.*"), ElementsAre("every group that matches 'con.*' is excluded by 'connect-.*'"));
  EXPECT_THAT(explain("[cd].*"), ElementsAre(HasSubstr("is excluded by '.*\\.replica' or 'connect-.*'")));
  EXPECT_THAT(explain("connect-later"), ElementsAre(HasSubstr("'connect-later' is excluded by 'connect-.*'")));
}

}  // namespace
}  // namespace slipstream
