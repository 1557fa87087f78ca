#include "settings/units.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "throttle/replication_quota.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;
using ::testing::HasSubstr;

TEST(Units, BytesAreANumberWithOrWithoutAUnit) {
  const std::pair<const char*, int64_t> cases[] = {{"67108864", 67'108'864},
                                                   {"0", 0},
                                                   {"-1", -1},
                                                   {" 7 ", 7},
                                                   {"64MB", 64'000'000},
                                                   {"64mb", 64'000'000},
                                                   {"64 MB", 64'000'000},
                                                   {"64MiB", 67'108'864},
                                                   {"64M", 67'108'864},
                                                   {"64m", 67'108'864},
                                                   {"2kB", 2000},
                                                   {"2K", 2048},
                                                   {"1.5GiB", 1'610'612'736},
                                                   {"0.5kb", 500},
                                                   {"1TB", 1'000'000'000'000},
                                                   {"1T", int64_t{1} << 40},
                                                   {"3B", 3},
                                                   {"9223372036854775807", std::numeric_limits<int64_t>::max()}};
  for (const auto& [text, bytes] : cases) {
    const absl::StatusOr<int64_t> parsed = ParseBytes(text);
    ASSERT_TRUE(parsed.ok()) << text;
    EXPECT_EQ(*parsed, bytes) << text;
  }
}

TEST(Units, WhatIsNoNumberOfBytesIsRefusedWithAnExample) {
  for (const char* text : {"", "MB", "-5MB", "1e3", "nan", "inf", "0x10", "5XB", "5MB/s", "1,5GB", "1.2.3", "5 M B",
                           "9999999TB", "9223372036854775808", "8388608T", ".", "0.5"}) {
    const absl::Status refused = ParseBytes(text).status();
    EXPECT_TRUE(absl::IsInvalidArgument(refused)) << text;
    EXPECT_THAT(std::string(refused.message()), HasSubstr("such as 64MB")) << text;
  }
}

TEST(Units, ByteRatesMayEndInPerSecond) {
  const std::pair<const char*, int64_t> cases[] = {
      {"800000", 800'000},     {"50MB/s", 50'000'000}, {"50mb", 50'000'000},    {"50M", 52'428'800},
      {"50M/s", 52'428'800},   {"512KiB/s", 524'288},  {"50 MB/s", 50'000'000}, {"1", 1},
      {"none", kUnlimitedRate}};
  for (const auto& [text, rate] : cases) EXPECT_EQ(ParseByteRate(text).value_or(-1), rate) << text;
  for (const char* text : {"", "MB/s", "0", "-1", "-5MB/s", "0.9", "50MB/h", "9999999TB/s"})
    EXPECT_THAT(std::string(ParseByteRate(text).status().message()), HasSubstr("such as 50MB/s")) << text;
}

TEST(Units, DurationsHaveAUnitOfTheirOwnOrThatOfTheSetting) {
  const std::pair<const char*, int64_t> cases[] = {
      {"500", 500},        {"500ms", 500},      {"30s", 30'000},     {"5m", 300'000},         {"5 min", 300'000},
      {"12h", 43'200'000}, {"7d", 604'800'000}, {"1.5h", 5'400'000}, {"7 days", 604'800'000}, {"-1", -1}};
  for (const auto& [text, ms] : cases) EXPECT_EQ(ParseDuration(text).value_or(milliseconds(-2)).count(), ms) << text;
  EXPECT_EQ(ParseDuration("168", std::chrono::hours(1)).value_or(milliseconds(-2)), milliseconds(604'800'000));
  EXPECT_EQ(ParseDuration("7d", std::chrono::hours(1)).value_or(milliseconds(-2)), milliseconds(604'800'000));
  EXPECT_EQ(ParseDuration("-1", std::chrono::hours(1)).value_or(milliseconds(-2)), milliseconds(-1));
  for (const char* text : {"", "d", "7x", "1 month", "-7d", "9223372036854775807s", "0.5", "0.0001s"})
    EXPECT_THAT(std::string(ParseDuration(text).status().message()), HasSubstr("such as 500ms")) << text;
}

TEST(Units, MonthsAndYearsAreToBeWrittenInDays) {
  for (const char* text : {"1y", "6mo", "2 Years"})
    EXPECT_THAT(std::string(ParseDuration(text).status().message()), HasSubstr("in days")) << text;
}

TEST(Units, ASecondMeaningIsFound) {
  const struct {
    DoubtFinder find;
    const char *text, *other;  // "": it has none
    bool may_mean_more = false;
  } cases[] = {{DoubtAboutDuration, "6M", "months", true},
               {DoubtAboutDuration, " 1.5 M ", "months", true},
               {DoubtAboutDuration, "604.800", "thousands", true},
               {DoubtAboutDuration, "1.000d", "thousands", true},
               {DoubtAboutDuration, "6m", ""},
               {DoubtAboutDuration, "6MIN", ""},
               {DoubtAboutDuration, "500MS", ""},
               {DoubtAboutDuration, "0.125s", ""},
               {DoubtAboutDuration, "1.25h", ""},
               {DoubtAboutDuration, "-1", ""},
               {DoubtAboutRetention, "6m", "months", false},
               {DoubtAboutRetention, "84M", "months", true},
               {DoubtAboutRetention, "90m", "months", false},
               {DoubtAboutRetention, "6min", ""},
               {DoubtAboutRetention, "none", ""},
               {DoubtAboutBytes, "10Gb", "bits", false},
               {DoubtAboutBytes, "500.000", "thousands", true},
               {DoubtAboutBytes, "64mb", ""},
               {DoubtAboutBytes, "6M", ""},
               {DoubtAboutByteRate, "100Mb/s", "bits"},
               {DoubtAboutByteRate, "100mb", "bits"},
               {DoubtAboutByteRate, "100", "megabytes"},
               {DoubtAboutByteRate, "100B/s", ""},
               {DoubtAboutByteRate, "100MB/s", ""},
               {DoubtAboutByteRate, "800000", ""},
               {DoubtAboutByteRate, "none", ""}};
  for (const auto& each : cases) {
    const std::optional<Doubt> doubt = each.find(each.text);
    EXPECT_STREQ(doubt ? doubt->other : "", each.other) << each.text;
    EXPECT_EQ(doubt && doubt->may_mean_more, each.may_mean_more) << each.text;
  }
  EXPECT_EQ(FormatRetention(milliseconds(300'000)), "5min");
}

TEST(Units, WhatIsShownCanBeReadAgain) {
  const std::pair<int64_t, const char*> sizes[] = {{1 << 30, "1GiB"},
                                                   {50'000'000, "50MB"},
                                                   {128 << 20, "128MiB"},
                                                   {4096, "4KiB"},
                                                   {4000, "4kB"},
                                                   {17, "17"},
                                                   {0, "0"},
                                                   {-1, "-1"}};
  for (const auto& [bytes, text] : sizes) {
    EXPECT_EQ(FormatBytes(bytes), text);
    EXPECT_EQ(ParseBytes(text).value_or(-2), bytes);
  }
  const std::pair<int64_t, const char*> durations[] = {
      {604'800'000, "7d"}, {30'000, "30s"}, {500, "500ms"}, {-1, "-1"}, {0, "0"}};
  for (const auto& [ms, text] : durations) {
    EXPECT_EQ(FormatDuration(milliseconds(ms)), text);
    EXPECT_EQ(ParseDuration(text).value_or(milliseconds(-2)), milliseconds(ms));
  }
}

}  // namespace
}  // namespace slipstream
