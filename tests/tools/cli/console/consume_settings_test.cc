#include "tools/cli/console/consume.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::HasSubstr;

absl::StatusOr<ConsumeSettings> ReadConsumeFlags(std::vector<std::string> words) {
  CLI::App command;
  ConsumeFlags flags;
  AddConsumeFlags(command, flags);
  words.insert(words.end(), {"--topic", "t", "--bootstrap-server", "h:9092"});
  command.parse(std::vector<std::string>(words.rbegin(), words.rend()));
  ConsumeSettings settings;
  const absl::Status read = ReadSettings(flags, settings);
  if (!read.ok()) return read;
  return settings;
}

TEST(ConsumeSettings, FlagsOfTheConsoleConsumerWork) {
  const ConsumeSettings settings =
      *ReadConsumeFlags({"--from-beginning", "--isolation-level", "read_committed", "--property", "print.key=true",
                         "--property", "key.separator= ", "--consumer-property", "client.rack=north", "--property",
                         "key.deserializer=org.apache.kafka.common.serialization.StringDeserializer"});
  EXPECT_EQ(settings.reader.start, kEarliestTimestamp);
  EXPECT_TRUE(settings.reader.read_committed);
  EXPECT_EQ(settings.reader.client.client_rack, "north");
  EXPECT_TRUE(settings.lines.print_key);
  EXPECT_EQ(settings.lines.key_separator, " ");
}

TEST(ConsumeSettings, AnOffsetCountsInOnePartition) {
  EXPECT_EQ(ReadConsumeFlags({"--partition", "3", "--offset", "17"})->reader.offset, Offset{17});
  EXPECT_EQ(ReadConsumeFlags({"--partition", "3", "--offset", "earliest"})->reader.start, kEarliestTimestamp);
  EXPECT_EQ(ReadConsumeFlags({"--partition", "3"})->reader.start, kLatestTimestamp);
  EXPECT_THAT(std::string(ReadConsumeFlags({"--offset", "17"}).status().message()), HasSubstr("--partition"));
  EXPECT_THAT(std::string(ReadConsumeFlags({"--partition", "3", "--offset", "x"}).status().message()),
              HasSubstr("--offset 'x'"));
  EXPECT_THAT(
      std::string(ReadConsumeFlags({"--partition", "3", "--offset", "1", "--from-beginning"}).status().message()),
      HasSubstr("--from-beginning"));
}

TEST(ConsumeSettings, SettingsOfTheConsumerAreRefusedAmongThoseOfLines) {
  EXPECT_THAT(std::string(ReadConsumeFlags({"--property", "isolation.level=read_committed"}).status().message()),
              HasSubstr("--consumer-property"));
  EXPECT_THAT(std::string(ReadConsumeFlags({"--property", "print.kee=true"}).status().message()),
              HasSubstr("print.key"));
}

}  // namespace
}  // namespace slipstream
