#include "tools/kraft/settings/join_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using ::testing::HasSubstr;

class JoinSettingsTest : public ::testing::Test {
 protected:
  // Reads the file of a broker that has these lines too.
  absl::StatusOr<JoinSettings> Read(const std::string& lines) {
    const std::filesystem::path path = dir_.path() / "server.properties";
    std::ofstream(path) << "node.id=3\ncontroller.quorum.bootstrap.servers=127.0.0.1:9\n"
                           "controller.listener.names=CONTROLLER\nlog.dirs="
                        << (dir_.path() / "data").native() << "\n"
                        << lines;
    return ReadJoinSettings({.config = path, .properties = {}, .mode = "passive", .http = {}});
  }
  LogConfig Defaults(const std::string& lines) {
    const absl::StatusOr<JoinSettings> read = Read(lines);
    EXPECT_TRUE(read.ok()) << lines << ": " << read.status();
    return read.ok() ? read->member.topic_defaults.log : LogConfig();
  }

  TempDir dir_;
};

TEST_F(JoinSettingsTest, HonoursWhatDecidesAboutDeletion) {
  EXPECT_TRUE(Defaults("log.message.timestamp.type=LogAppendTime").log_append_time);
  EXPECT_FALSE(Defaults("").log_append_time);
  EXPECT_FALSE(Defaults("log.cleaner.enable=false\nlog.cleanup.policy=compact,delete").MayDeleteOld());
  EXPECT_FALSE(Defaults("log.cleanup.policy=").MayDeleteOld());
  EXPECT_EQ(Defaults("log.retention.minutes=3\nlog.retention.hours=5").retention_ms, milliseconds(180'000));
}

TEST_F(JoinSettingsTest, TakesTheLimitsOfKafka) {
  for (const char* name :
       {"log.cleaner.backoff.ms", "log.cleaner.delete.retention.ms", "log.cleaner.min.compaction.lag.ms",
        "log.retention.bytes", "log.retention.check.interval.ms", "log.retention.ms", "log.roll.ms",
        "log.segment.delete.delay.ms"})
    Defaults(absl::StrCat(name, "=9223372036854775807"));
  Defaults("log.index.size.max.bytes=4");
  Defaults("log.cleaner.backoff.ms=0");
  EXPECT_EQ(Defaults("log.retention.hours=2147483647").retention_ms, hours(2147483647));
  for (const char* unlimited : {"log.retention.hours=-7", "log.retention.minutes=-1", "log.retention.ms=-2"})
    EXPECT_EQ(Defaults(unlimited).retention_ms, milliseconds(-1)) << unlimited;
}

TEST_F(JoinSettingsTest, RefusesARetentionThatKafkaRefuses) {
  for (const char* line : {"log.retention.hours=0", "log.retention.ms=0"})
    EXPECT_THAT(std::string(Read(line).status().message()), HasSubstr("would delete all records")) << line;
}

TEST_F(JoinSettingsTest, SaysNothingAboutRemovingSettings) {
  const absl::StatusOr<JoinSettings> read = Read("log.local.retention.ms=5");
  ASSERT_TRUE(read.ok()) << read.status();
  ASSERT_EQ(read->notices.size(), 1u);
  EXPECT_THAT(read->notices[0], testing::Not(HasSubstr("remove")));
}

}  // namespace
}  // namespace slipstream
