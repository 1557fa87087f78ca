#include "tools/mirror/topics/topic_origins.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using std::chrono::seconds;
using std::chrono::sys_seconds;

TEST(Origins, ReadsWhatItWrote) {
  const Origins origins = {{"lkc-1a2b", sys_seconds(seconds(17))},
                           {"x_Y-0123456789abcdefgh", sys_seconds(seconds(1'797'727'472))}};
  EXPECT_EQ(PrintOrigins(origins), "lkc-1a2b 17,x_Y-0123456789abcdefgh 1797727472");
  EXPECT_EQ(ParseOrigins(PrintOrigins(origins)), origins);
}

TEST(Origins, WhatOthersCommittedCountsForNothing) {
  EXPECT_TRUE(ParseOrigins("").empty());
  EXPECT_TRUE(ParseOrigins("some text of a consumer").empty());
  EXPECT_THAT(ParseOrigins("a 5,b,c x, 9"), ::testing::ElementsAre(::testing::Pair("a", sys_seconds(seconds(5)))));
}

TEST(TopicNotes, OlderReleasesReadOnlyTheOrigins) {
  const TopicNote note = {.origins = {{"lkc-1a2b", sys_seconds(seconds(17))}},
                          .given = {{"cleanup.policy", "compact,delete"}, {"retention.ms", "-1"}},
                          .ended = {"lkc-1a2b"},
                          .stopped = sys_seconds(seconds(12)),
                          .logins = {{"lkc-1a2b", "0a1b2c3d"}}};
  const std::string text = PrintNote(note);
  EXPECT_EQ(
      text,
      "lkc-1a2b 17,cleanup.policy=compact+delete,retention.ms=-1,ended=lkc-1a2b,stopped=12,login=0a1b2c3d@lkc-1a2b");
  EXPECT_EQ(ParseOrigins(text), note.origins);
  EXPECT_EQ(ParseNote(text).origins, note.origins);
  EXPECT_EQ(ParseNote(text).given, note.given);
  EXPECT_EQ(ParseNote(text).ended, note.ended);
  EXPECT_EQ(ParseNote(text).stopped, note.stopped);
  EXPECT_EQ(ParseNote(text).logins, note.logins);
}

TEST(TopicNotes, AFormerRetentionIsNeitherOriginNorSetting) {
  TopicNote note = ParseNote("lkc-1a2b 17");
  note.former = {.expired_before = 5'000, .bytes = 100, .bytes_until = 9'000};
  const std::string text = PrintNote(note);
  EXPECT_EQ(text, "lkc-1a2b 17,expired=5000,trimmed=100@9000");
  EXPECT_EQ(ParseOrigins(text), note.origins);
  EXPECT_TRUE(ParseNote(text).given.empty());
  EXPECT_EQ(ParseNote(text).former, note.former);
  EXPECT_EQ(ParseNote("expired=x,trimmed=100,trimmed=@9").former, FormerRetention());
}

}  // namespace
}  // namespace slipstream
