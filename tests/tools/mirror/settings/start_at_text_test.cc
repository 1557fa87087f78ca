#include "tools/mirror/settings/start_at_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::HasSubstr;

TEST(StartAtFlag, TakesPlacesOffsetsAndTimes) {
  EXPECT_EQ(ParseStartAt("End")->place, StartPlace::kEnd);
  EXPECT_EQ(ParseStartAt("common-end")->place, StartPlace::kCommonEnd);
  const StartAt offset = *ParseStartAt("orders-3=1200");
  EXPECT_EQ(offset.name, "orders-3");
  EXPECT_EQ(offset.place, StartPlace::kOffset);
  EXPECT_EQ(offset.value, 1200);
  for (const char* text :
       {"2026-12-22T14:29", "2026-12-22T14:29Z", "2026-12-22 14:29", "2026-12-22T15:29:00.000+01:00"})
    EXPECT_EQ(ParseStartAt(text)->value, 1'797'949'740'000) << text;
  EXPECT_EQ(ParseStartAt("2026-1-5T00:00")->value, ParseStartAt("2026-1-5")->value);
  EXPECT_EQ(ParseStartAt("orders=2h ago")->place, StartPlace::kTime);
}

TEST(StartAtFlag, WarnsIfUtcMayNotBeMeant) {
  const absl::TimeZone berlin = absl::FixedTimeZone(3600);
  EXPECT_THAT(WarnOfStartInUtc("orders=2026-12-22T14:29", berlin), HasSubstr("is read as UTC"));
  EXPECT_THAT(WarnOfStartInUtc("2026-12-22", absl::InvalidArgumentError("no zone")), HasSubstr("is read as UTC"));
  EXPECT_EQ(WarnOfStartInUtc("2026-12-22T14:29", absl::UTCTimeZone()), "");
  for (const char* text : {"2026-12-22T14:29Z", "2026-12-22T14:29+01:00", "end", "orders-3=1200", "2h ago"})
    EXPECT_EQ(WarnOfStartInUtc(text, berlin), "") << text;
}

TEST(StartAtFlag, SaysWhatIsExpected) {
  for (const char* text : {"26-12-22", "infinite-future"}) EXPECT_FALSE(ParseStartAt(text).ok()) << text;
  EXPECT_THAT(std::string(ParseStartAt("1200").status().message()), HasSubstr("such as orders-3=1200"));
  EXPECT_THAT(std::string(ParseStartAt("orders=1200").status().message()), HasSubstr("needs its partition"));
  EXPECT_THAT(std::string(ParseStartAt("latest").status().message()), HasSubstr("beginning, end"));
  EXPECT_THAT(std::string(ParseStartAt("=end").status().message()), HasSubstr("names no topic"));
}

TEST(StartAtFlag, AnswersForPartitionsWinOverThoseForTopics) {
  const std::vector<StartAt> all = {*ParseStartAt("orders-3=7"), *ParseStartAt("orders=end"),
                                    *ParseStartAt("beginning")};
  EXPECT_EQ(FindStart(all, {"orders", 3})->value, 7);
  EXPECT_EQ(FindStart(all, {"orders", 2})->place, StartPlace::kEnd);
  EXPECT_EQ(FindStart(all, {"sales", 0})->place, StartPlace::kBeginning);
  EXPECT_EQ(FindStart({}, {"sales", 0}), nullptr);
}

}  // namespace
}  // namespace slipstream
