#include "settings/follow_settings.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class FollowSettingsTest : public ::testing::Test {
 protected:
  // From a file alone, unless options_ says more.
  absl::Status Read(const std::string& content, FollowSettings& settings) {
    options_.config = dir_.path() / "follow.properties";
    std::ofstream(options_.config) << content;
    return ReadSettings(options_, settings);
  }
  std::string ErrorOf(const std::string& content) {
    FollowSettings settings;
    return std::string(Read(content, settings).message());
  }

  TempDir dir_;
  FollowOptions options_;
};

constexpr char kWhole[] = "bootstrap.servers=a:1\ntopics=t\nlog.dirs=/copy\n";

TEST_F(FollowSettingsTest, TheFlagForTheStatusPageWins) {
  FollowSettings of_file, of_flag;
  const std::string content = absl::StrCat(kWhole, "http=127.0.0.1:8080\n");
  ASSERT_EQ(Read(content, of_file), absl::OkStatus());
  EXPECT_EQ(of_file.run.http, "127.0.0.1:8080");
  options_.given["--http"] = {"127.0.0.1:9090"};
  ASSERT_EQ(Read(content, of_flag), absl::OkStatus());
  EXPECT_EQ(of_flag.run.http, "127.0.0.1:9090");
}

TEST_F(FollowSettingsTest, AFileAloneIsEnough) {
  FollowSettings settings;
  const absl::Status read = Read(
      "bootstrap.servers = broker1:9092,broker2:9092\ntopics = orders.*, payments\nlog.dirs=/disk1/copy, /disk2/copy\n"
      "fetch.min.bytes=64KiB\nfetch.max.wait.ms=2s\nmax.partition.fetch.bytes=1048576\nfetch.max.bytes=52428800\n"
      "log.segment.bytes=64MB\nlog.retention.hours=168\nclient.id=standby\nsecurity.protocol=PLAINTEXT\n",
      settings);
  ASSERT_TRUE(read.ok()) << read;
  EXPECT_THAT(settings.follow.bootstrap, ElementsAre(Endpoint{"broker1", 9092}, Endpoint{"broker2", 9092}));
  EXPECT_THAT(settings.follow.topics, ElementsAre("orders.*, payments"));
  EXPECT_THAT(settings.logs.log_dirs, ElementsAre("/disk1/copy", "/disk2/copy"));
  EXPECT_EQ(settings.follow.num_replica_alter_log_dirs_threads, 2);
  const FetcherConfig& fetcher = settings.follow.fetcher;
  EXPECT_EQ(fetcher.replica_fetch_min_bytes, 65'536);
  EXPECT_EQ(fetcher.replica_fetch_wait_max, milliseconds(2000));
  EXPECT_EQ(fetcher.replica_fetch_max_bytes, 1'048'576);
  EXPECT_EQ(fetcher.replica_fetch_response_max_bytes, 52'428'800);
  EXPECT_EQ(settings.logs.log.segment_bytes, 64'000'000);
  EXPECT_EQ(settings.logs.log.retention_ms, milliseconds(604'800'000));
  EXPECT_EQ(settings.follow.client.client_id, "standby");
  EXPECT_THAT(settings.notices, ElementsAre(HasSubstr("log.retention.hours: the copies of all topics lose records")));
}

TEST_F(FollowSettingsTest, WarnsOfABrokersFileThatCompactsCopies) {
  FollowSettings settings;
  ASSERT_EQ(Read(absl::StrCat(kWhole, "log.cleanup.policy=compact"), settings), absl::OkStatus());
  EXPECT_THAT(settings.notices, ElementsAre(HasSubstr("lose records without a key, or with a newer record")));
}

TEST_F(FollowSettingsTest, FlagsWinOverTheFile) {
  options_.given["--bootstrap-server"] = {"b:2"};
  options_.given["--topic"] = {"u"};
  options_.given["--log-dir"] = {"/x,/y", "/z"};
  options_.given["--throttle"] = {"50M"};
  options_.properties = {"client.id=flag"};
  FollowSettings settings;
  const absl::Status read = Read(absl::StrCat(kWhole, "client.id=file\nthrottle=1MB/s"), settings);
  ASSERT_TRUE(read.ok()) << read;
  EXPECT_THAT(settings.follow.bootstrap, ElementsAre(Endpoint{"b", 2}));
  EXPECT_THAT(settings.follow.topics, ElementsAre("u"));
  EXPECT_THAT(settings.logs.log_dirs, ElementsAre("/x", "/y", "/z"));
  EXPECT_EQ(settings.bytes_per_second, 52'428'800);
  EXPECT_EQ(settings.follow.client.client_id, "flag");
}

TEST_F(FollowSettingsTest, WhatIsMissingIsNamedAsAFlagAndAsASetting) {
  EXPECT_THAT(ErrorOf(""), AllOf(HasSubstr("--bootstrap-server"), HasSubstr("bootstrap.servers")));
  EXPECT_THAT(ErrorOf("bootstrap.servers=a:1"), AllOf(HasSubstr("--topic"), HasSubstr("topics")));
  EXPECT_THAT(ErrorOf("bootstrap.servers=a:1\ntopics=t"), AllOf(HasSubstr("--log-dir"), HasSubstr("log.dirs")));
  EXPECT_EQ(ErrorOf(""),
            "--bootstrap-server, --topic, --log-dir are required, or bootstrap.servers, topics, log.dirs in a --config "
            "file");
}

// A copy into a broker's own log dirs would damage it.
TEST_F(FollowSettingsTest, ABrokersOwnFileDoesNotSayWhereTheCopyLies) {
  EXPECT_THAT(ErrorOf(absl::StrCat("node.id=1\n", kWhole)),
              AllOf(HasSubstr("names a broker's directories"), HasSubstr("--log-dir")));
  options_.given["--log-dir"] = {"/copy"};
  EXPECT_EQ(ErrorOf(absl::StrCat("node.id=1\n", kWhole)), "");
}

TEST_F(FollowSettingsTest, SettingsThatMustNotBeIgnoredAreRefused) {
  EXPECT_THAT(ErrorOf(absl::StrCat(kWhole, "security.protocol=TLS")),
              HasSubstr("line 4: security.protocol = 'TLS' is none of PLAINTEXT, SSL"));
  EXPECT_THAT(ErrorOf(absl::StrCat(kWhole, "security.protocol=SASL_SSL\nsasl.mechanism=NTLM")),
              HasSubstr("line 5: sasl.mechanism = 'NTLM' is not supported"));
  EXPECT_THAT(ErrorOf(absl::StrCat(kWhole, "topics.exclude=test-(")), HasSubstr("line 4: 'test-(' is not a regular"));
  EXPECT_THAT(ErrorOf(absl::StrCat(kWhole, "segment.bytes=5")),
              HasSubstr("line 4: segment.bytes is 5, must be at least 14, such as 1GiB"));
}

TEST_F(FollowSettingsTest, ValuesThatWouldMeanSomethingElseAreRefused) {
  EXPECT_THAT(ErrorOf("bootstrap.servers=a:1\ntopics=t\nlog.dirs=\"/copy\""),
              AllOf(HasSubstr("line 3: '\"/copy\"' does not exist"), HasSubstr("quotes")));
  EXPECT_THAT(ErrorOf(absl::StrCat(kWhole, "replication.quota.window.size.seconds=1500ms")),
              HasSubstr("not a whole number of seconds"));
}

TEST_F(FollowSettingsTest, SettingsWithoutAnEffectAreNamed) {
  FollowSettings settings;
  const absl::Status read = Read(absl::StrCat(kWhole, "follower.replication.throttled.rate=1MB/s\nreplica.id=1\n",
                                              "remote.log.storage.dir=", (dir_.path() / "tier").native()),
                                 settings);
  ASSERT_TRUE(read.ok()) << read;
  EXPECT_THAT(settings.notices, ElementsAre(HasSubstr("line 4: follower.replication.throttled.rate limits nothing"),
                                            HasSubstr("tier' does not exist")));
}

TEST_F(FollowSettingsTest, AThrottleInTheFileCanBeTakenOff) {
  options_.given["--throttle"] = {"none"};
  FollowSettings settings;
  const absl::Status read = Read(absl::StrCat(kWhole, "throttle=1MB/s\ngap.policy=SET_ASIDE"), settings);
  ASSERT_TRUE(read.ok()) << read;
  EXPECT_EQ(settings.bytes_per_second, kUnlimitedRate);
  EXPECT_EQ(settings.follow.fetcher.gap_policy, GapPolicy::kSetAside);
}

TEST_F(FollowSettingsTest, ChangesThatWaitForARestartAreKnown) {
  FollowSettings running, same, changed;
  ASSERT_TRUE(Read(absl::StrCat(kWhole, "retention.bytes=1MB\nthrottle=1MB/s"), running).ok());
  ASSERT_TRUE(Read(absl::StrCat(kWhole, "retention.bytes=1000000\nthrottle=5MB/s\nclient.id=slipstream"), same).ok());
  EXPECT_THAT(HeldUntilRestart(running, same), IsEmpty());
  ASSERT_TRUE(Read("bootstrap.servers=a:1\ntopics=t,u\nlog.dirs=/copy\nretention.bytes=2MB", changed).ok());
  EXPECT_THAT(HeldUntilRestart(running, changed), ElementsAre("retention.bytes", "topics"));
}

}  // namespace
}  // namespace slipstream
