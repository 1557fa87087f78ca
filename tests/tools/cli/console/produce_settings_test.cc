#include "tools/cli/console/produce.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// As the program reads them.
absl::StatusOr<ProduceSettings> ReadProduceFlags(std::vector<std::string> words) {
  CLI::App command;
  ProduceFlags flags;
  AddProduceFlags(command, flags);
  words.insert(words.end(), {"--topic", "t", "--bootstrap-server", "h:9092"});
  command.parse(std::vector<std::string>(words.rbegin(), words.rend()));
  ProduceSettings settings;
  const absl::Status read = ReadSettings(flags, settings);
  if (!read.ok()) return read;
  return settings;
}

TEST(ProduceSettings, FlagsOfTheConsoleProducerWork) {
  const ProduceSettings settings = *ReadProduceFlags(
      {"--batch-size", "1000", "--compression-codec", "zstd", "--request-required-acks", "1", "--timeout", "7",
       "--property", "key.separator= ", "--property", "parse.key=true", "--producer-property", "client.id=me"});
  EXPECT_EQ(settings.producer.batch_size, 1000);
  EXPECT_EQ(settings.producer.grown_batch_size, 0);
  EXPECT_EQ(settings.producer.compression, Compression::kZstd);
  EXPECT_EQ(settings.producer.acks, 1);
  EXPECT_FALSE(settings.producer.idempotent());
  EXPECT_EQ(settings.producer.linger, std::chrono::milliseconds(7));
  EXPECT_EQ(settings.producer.client.client_id, "me");
  EXPECT_TRUE(settings.lines.parse_key);
  EXPECT_EQ(settings.lines.key_separator, " ");
  EXPECT_EQ(settings.lines.null_marker, std::nullopt);
}

// Kafka's console producer accepts these values, so `produce` accepts them too.
TEST(ProduceSettings, LongTimesWork) {
  const ProduceSettings settings =
      *ReadProduceFlags({"--request-timeout-ms", "150000", "--metadata-expiry-ms", "7200000"});
  EXPECT_EQ(settings.producer.client.metadata_max_age, std::chrono::hours(2));
  EXPECT_GE(settings.producer.delivery_timeout, std::chrono::milliseconds(150'000));
  EXPECT_FALSE(
      ReadProduceFlags({"--request-timeout-ms", "150000", "--producer-property", "delivery.timeout.ms=1000"}).ok());
}

TEST(ProduceSettings, RecordsOfALogDirMayWaitADay) {
  EXPECT_EQ(ReadProduceFlags({"--from-log-dir", "/d"})->producer.delivery_timeout, std::chrono::hours(24));
  EXPECT_EQ(ReadProduceFlags({"--from-log-dir", "/d", "--producer-property", "delivery.timeout.ms=50000"})
                ->producer.delivery_timeout,
            std::chrono::seconds(50));
}

TEST(ProduceSettings, ACodecWithoutANameIsGzip) {
  EXPECT_EQ(ReadProduceFlags({"--compression-codec"})->producer.compression, Compression::kGzip);
}

TEST(ProduceSettings, ErrorsNameTheFlag) {
  EXPECT_THAT(std::string(ReadProduceFlags({"--request-required-acks", "7"}).status().message()),
              HasSubstr("--request-required-acks"));
  EXPECT_THAT(std::string(ReadProduceFlags({"--producer-property", "batch.sise=1"}).status().message()),
              HasSubstr("batch.size"));
  EXPECT_THAT(std::string(ReadProduceFlags({"--property", "parse.kee=true"}).status().message()),
              HasSubstr("parse.key"));
}

// If they were ignored, lines would be written without the transaction that the user asks for.
TEST(ProduceSettings, SettingsOfTheProducerAreRefusedAmongThoseOfLines) {
  for (const std::string name : {"transactional.id", "acks", "compression.type", "partitioner.ignore.keys"}) {
    const absl::Status read = ReadProduceFlags({"--property", name + "=1"}).status();
    EXPECT_TRUE(absl::IsInvalidArgument(read)) << name;
    EXPECT_THAT(std::string(read.message()), AllOf(HasSubstr(name), HasSubstr("--producer-property"))) << name;
  }
}

TEST(ProduceSettings, SecretsAreRefusedOnTheCommandLine) {
  for (const char* flag : {"--property", "--producer-property"}) {
    const absl::Status read = ReadProduceFlags({flag, "sasl.password=hidden"}).status();
    EXPECT_THAT(std::string(read.message()), AllOf(HasSubstr(std::string(flag) + " sasl.password"),
                                                   HasSubstr("--config"), Not(HasSubstr("hidden"))));
  }
}

}  // namespace
}  // namespace slipstream
