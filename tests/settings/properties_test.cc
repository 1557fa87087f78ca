#include "settings/properties.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <map>
#include <thread>

#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class PropertiesTest : public ::testing::Test {
 protected:
  PropertiesTest() {
    table_.AddBytes("fetch.bytes", "how many", bytes_);
    table_.AddBool("fetch.fast", "whether", fast_);
    table_.AddInt32("threads", "how many", threads_);
    table_.AddRatio("ratio", "how full", ratio_);
    table_.AddDuration("retention.ms", "how long", retention_);
    table_.AddAlias("log.retention.hours", "retention.ms", std::chrono::hours(1));
    table_.AddAlias("log.retention.ms", "retention.ms");
  }
  std::string File(const std::string& content) {
    const std::string path = directory_.path() / "some.properties";
    std::ofstream(path) << content;
    return path;
  }
  std::string ErrorOf(const std::string& content) { return std::string(table_.ApplyFile(File(content)).message()); }

  TempDir directory_;
  PropertyTable table_;
  int32_t bytes_ = 5'000'000;
  bool fast_ = false;
  int32_t threads_ = 2;
  double ratio_ = 0.5;
  milliseconds retention_{-1};
};

TEST_F(PropertiesTest, FlagsSetFields) {
  EXPECT_TRUE(table_.ApplyFlags({"fetch.bytes=-12", "fetch.fast=TRUE"}).ok());
  EXPECT_EQ(bytes_, -12);
  EXPECT_TRUE(fast_);
  EXPECT_THAT(std::string(table_.ApplyFlags({"fetch.bytes"}).message()), HasSubstr("not KEY=VALUE"));
}

TEST_F(PropertiesTest, OfEqualKeysTheLastOneCounts) {
  const absl::Status applied =
      table_.ApplyFile(File("# one\nfetch.bytes = nonsense\nfetch.fast: true\r\nfetch.bytes 7\n"));
  EXPECT_TRUE(applied.ok()) << applied;
  EXPECT_EQ(bytes_, 7);
  EXPECT_TRUE(fast_);
}

// Settings that Kubernetes mounts are links; those of a shell's <(command) come through a pipe.
TEST_F(PropertiesTest, AFileMayBeALinkOrAPipe) {
  const std::filesystem::path link = directory_.path() / "link", pipe = directory_.path() / "pipe";
  std::filesystem::create_symlink(File("fetch.bytes=7"), link);
  EXPECT_EQ(table_.ApplyFile(link), absl::OkStatus());
  EXPECT_EQ(bytes_, 7);
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  std::jthread writer([&] { std::ofstream(pipe) << "fetch.bytes=" << std::string(100'000, '0') << "8"; });
  EXPECT_EQ(table_.ApplyFile(pipe), absl::OkStatus());
  EXPECT_EQ(bytes_, 8);
  EXPECT_FALSE(table_.ApplyFile(directory_.path()).ok());
}

TEST_F(PropertiesTest, KafkasOtherNamesYieldAsTheyDoOnABroker) {
  ASSERT_TRUE(table_.ApplyFile(File("log.retention.ms=5\nlog.retention.hours=168\n")).ok());
  EXPECT_EQ(retention_, milliseconds(5));
  ASSERT_TRUE(table_.ApplyFile(File("retention.ms=7\nlog.retention.ms=5\n")).ok());
  EXPECT_EQ(retention_, milliseconds(7));
  ASSERT_TRUE(table_.ApplyFile(File("log.retention.hours=168")).ok());
  EXPECT_EQ(retention_, milliseconds(604'800'000));
  ASSERT_TRUE(table_.ApplyFile(File("log.retention.hours=-1")).ok());
  EXPECT_EQ(retention_, milliseconds(-1));
}

TEST_F(PropertiesTest, ErrorsNameThePlaceAndWhatWorks) {
  EXPECT_THAT(ErrorOf("fetch.bytes=1\n\nfetch.bytes=1x\n"),
              AllOf(HasSubstr("some.properties line 3: fetch.bytes = '1x' is not"), HasSubstr("such as 64MB")));
  EXPECT_THAT(ErrorOf("fetch.bytes=3GiB"), HasSubstr("must be at most 2147483647 bytes, such as 1GiB"));
  EXPECT_THAT(ErrorOf("fetch.fast=yes"), HasSubstr("neither true nor false"));
  for (const char* number : {"1.5", "two", "9999999999"})
    EXPECT_THAT(ErrorOf(absl::StrCat("threads=", number)),
                HasSubstr("is not a whole number up to 2147483647, such as 2"));
  EXPECT_THAT(ErrorOf("ratio=50%"), HasSubstr("is not a number, such as 0.5"));
  EXPECT_FALSE(table_.ApplyFile(directory_.path() / "absent").ok());
  ASSERT_TRUE(table_.ApplyFile(File("fetch.bytes=1")).ok());
  EXPECT_THAT(std::string(table_.Locate(absl::InvalidArgumentError("fetch.bytes is 1, must be at least 14")).message()),
              HasSubstr("some.properties line 1: fetch.bytes is 1, must be at least 14, such as 5MB"));
}

// A default such as -1 would contradict the bounds that the same message names.
TEST_F(PropertiesTest, ADefaultOutsideOfTheBoundsIsNoExample) {
  PropertyTable table;
  table.AddDuration({"retention.ms", {1000, 9000, -1}}, "how long", retention_);
  table.AddBytes({"fetch.bytes", {6'000'000}}, "how many", bytes_);
  ASSERT_TRUE(table.ApplyFlags({"retention.ms=1", "fetch.bytes=1"}).ok());
  EXPECT_EQ(table.CheckBounds().message(), "--property: retention.ms = 1, must be 1000 to 9000");
  ASSERT_TRUE(table.ApplyFlags({"retention.ms=-1"}).ok());
  EXPECT_EQ(table.CheckBounds().message(), "--property: fetch.bytes is 1, must be at least 6000000");
  EXPECT_EQ(table.Describe().at(0).accepted, "-1, or 1s to 9s");
  EXPECT_EQ(table.Describe().at(1).accepted, "at least 6MB");
}

TEST_F(PropertiesTest, ACommentAfterAValueIsNamed) {
  std::string id;
  table_.AddText("client.id", "who", id);
  ASSERT_EQ(ErrorOf("client.id=copy # ours"), "");
  EXPECT_EQ(id, "copy # ours");
  EXPECT_THAT(table_.Warnings(), AllOf(HasSubstr("line 1: client.id = 'copy # ours'"), HasSubstr("mean 'copy'?")));
  EXPECT_THAT(ErrorOf("threads=4 # ours"), HasSubstr("includes its comment"));
}

TEST_F(PropertiesTest, ManyUnknownNamesGiveAShortError) {
  std::string file(50'000, 'x');
  for (int i = 1; i < 1000; ++i) absl::StrAppend(&file, "\nunknown", i, "=1");
  EXPECT_THAT(ErrorOf(file), HasSubstr("; and 990 more"));
  EXPECT_LT(ErrorOf(file).size(), 3000u);
}

TEST_F(PropertiesTest, AFileOfAnotherKindIsNamed) {
  for (const auto& [content, kind] : std::map<std::string, std::string>{
           {"{\n  \"bootstrap.servers\": \"canary:1\"\n}", "JSON"},
           {"# ours\nspring:\n  kafka:\n    servers: canary", "YAML"},
           {"-----BEGIN PRIVATE KEY-----\ncanary\n", "a PEM file"},
           {"\xFE\xED\xFE\xED canary", "a keystore"},
           {"KafkaClient {\n a.PlainLoginModule required password=\"canary\";\n};", "a JAAS file"},
           {"export KAFKA_PASSWORD=canary", "a file of environment variables"},
           {"clusters=a,b\na.bootstrap.servers=a:1\na->b.enabled=true", "a file of MirrorMaker 2"}})
    EXPECT_THAT(ErrorOf(content), AllOf(HasSubstr("looks like " + kind), Not(HasSubstr("canary"))));
}

TEST_F(PropertiesTest, ASecondMeaningThatKeepsMoreIsRefused) {
  for (const char* line : {"retention.ms=6M", "log.retention.hours=6M", "log.retention.ms=604.800"})
    EXPECT_THAT(ErrorOf(line), AllOf(HasSubstr("line 1: "), HasSubstr("may mean"))) << line;
  EXPECT_EQ(retention_, milliseconds(-1));
  table_.AcceptDoubtfulLimits();
  EXPECT_EQ(ErrorOf("retention.ms=6M"), "");
}

TEST_F(PropertiesTest, AnotherSecondMeaningGetsAWarning) {
  ASSERT_TRUE(table_.ApplyFlags({"fetch.bytes=8Mb", "retention.ms=10m"}).ok());
  EXPECT_EQ(bytes_, 8'000'000);
  EXPECT_EQ(retention_, milliseconds(600'000));
  EXPECT_THAT(table_.Warnings(), AllOf(HasSubstr("--property: fetch.bytes = '8Mb' is read as bytes, not as bits"),
                                       HasSubstr("retention.ms = '10m' is read as minutes, not as months")));
  ASSERT_TRUE(table_.ApplyFlags({"fetch.bytes=8MB", "retention.ms=90min"}).ok());
  EXPECT_EQ(table_.Warnings(), "");
}

TEST_F(PropertiesTest, AllUnknownNamesAreToldAtOnce) {
  EXPECT_THAT(ErrorOf("fetch.bites=1\nnonsense\ngroup.id=x"),
              AllOf(HasSubstr("line 1: unknown property 'fetch.bites', did you mean 'fetch.bytes'?"),
                    HasSubstr("line 2: unknown property 'nonsense'"), Not(HasSubstr("group.id"))));
}

TEST_F(PropertiesTest, LinesOfOtherKindsOfFilesAreToldFromMisspeltNames) {
  for (const char* line : {"; ours", "// ours", "[copy]", "{", "- x"})
    EXPECT_THAT(ErrorOf(line), AllOf(HasSubstr("line 1: '"), HasSubstr("is not the start of a setting: KEY=VALUE")))
        << line;
  EXPECT_THAT(ErrorOf("--fetch.bytes=1"), HasSubstr("did you mean 'fetch.bytes'?"));
}

// Without backslashes the lines of a private key look like unknown settings, and the error must not print them.
TEST_F(PropertiesTest, LinesBehindASecretAreNotShown) {
  std::string key;
  table_.AddText("ssl.keystore.key", "a key", key);
  for (const char* setting : {"ssl.keystore.key", "sasl.jaas.config", "ssl.keystore.kye"}) {
    const std::string error = ErrorOf(
        absl::StrCat("threads=1\n", setting, "=-----BEGIN PRIVATE KEY-----\nMIIEcanary+/\ncanary\"x;==\nbites=1"));
    EXPECT_THAT(error, AllOf(HasSubstr("line 3: this line is not a setting"), HasSubstr(absl::StrCat(setting, " (")),
                             HasSubstr("backslash"), Not(HasSubstr("canary"))));
  }
}

// If ssl.client.aut=required were ignored, the listener would be open to everybody.
TEST_F(PropertiesTest, AMisspeltProtectionIsNotTakenForASettingOfKafka) {
  std::string auth;
  table_.AddText("ssl.client.auth", "who needs a certificate", auth);
  EXPECT_THAT(ErrorOf("ssl.client.aut=required"), HasSubstr("did you mean 'ssl.client.auth'?"));
  EXPECT_THAT(ErrorOf("listener.name.outside.ssl.cleint.auth=required"),
              HasSubstr("did you mean 'listener.name.outside.ssl.client.auth'?"));
  EXPECT_EQ(ErrorOf("ssl.provider=x\nssl.crl.location=x\nlistener.name.outside.ssl.client.auth=required"), "");
}

TEST_F(PropertiesTest, NoHintNamesASettingThatDeletes) {
  for (const char* typo : {"retention.mss=1", "retention=1", "log.retention.hour=1"})
    EXPECT_THAT(ErrorOf(typo), AllOf(HasSubstr("unknown property"), Not(HasSubstr("did you mean")))) << typo;
}

TEST_F(PropertiesTest, KafkasSettingsThatMeanNothingHereAreNamedInOneLine) {
  EXPECT_EQ(table_.DescribeIgnored(), "");
  ASSERT_TRUE(table_.ApplyFile(File("group.id=x\nfetch.bytes=1\nauto.offset.reset=latest\nnum.io.threads=8")).ok());
  EXPECT_THAT(table_.DescribeIgnored(),
              HasSubstr("some.properties line 1), auto.offset.reset (line 3), num.io.threads (line 4)"));
  EXPECT_EQ(table_.PlaceOf("num.io.threads"), File("") + " line 4");
}

// A reference such as "${file:...}" is resolved, so its own text is never sent as the password.
TEST_F(PropertiesTest, ValuesMayBeKeptElsewhere) {
  std::string password;
  table_.Add(
      "sasl.password", "a password",
      [&password](absl::string_view value) {
        password = std::string(value);
        return absl::OkStatus();
      },
      [&password] { return password; }, /*secret=*/true);
  const std::string secrets = directory_.path() / "secrets";
  std::ofstream(secrets) << "size=64MB\npw=canary\n";
  const std::string reference = absl::StrCat("${file:", secrets, ":");
  EXPECT_EQ(ErrorOf(absl::StrCat("config.providers=file\nfetch.bytes=", reference, "size}\nsasl.password=", reference,
                                 "pw}\ngroup.id=${vault:a:b}")),
            "");
  EXPECT_EQ(bytes_, 64'000'000);
  EXPECT_EQ(password, "canary");
  EXPECT_THAT(table_.DescribeIgnored(), AllOf(HasSubstr("group.id"), Not(HasSubstr("config.providers"))));
  std::map<std::string, std::string> shown;
  for (const SettingInUse& setting : table_.SettingsInUse()) shown[setting.name] = setting.value;
  EXPECT_EQ(shown["sasl.password"], "(hidden)");
  EXPECT_EQ(shown["fetch.bytes"], reference + "size}");
}

TEST_F(PropertiesTest, NoErrorShowsAValueThatIsKeptElsewhere) {
  const std::string secrets = directory_.path() / "secrets";
  std::ofstream(secrets) << "pw=canary\n";
  const std::string reference = absl::StrCat("${file:", secrets, ":pw}");
  EXPECT_THAT(ErrorOf("fetch.bytes=" + reference),
              AllOf(HasSubstr(absl::StrCat("line 1: fetch.bytes = '", reference, "' is not a number of bytes")),
                    Not(HasSubstr("canary"))));
  std::string servers;
  table_.AddText("bootstrap.servers", "brokers", servers);
  ASSERT_EQ(ErrorOf("bootstrap.servers=" + reference), "");
  const absl::Status blamed = table_.Blame("bootstrap.servers", absl::InvalidArgumentError("'canary' is no address"));
  EXPECT_THAT(std::string(blamed.message()), HasSubstr(absl::StrCat("line 1: '", reference, "' is no address")));
  EXPECT_THAT(ErrorOf("\nfetch.bytes=${env:SLIPSTREAM_ABSENT}"),
              HasSubstr("line 2: fetch.bytes refers to ${env:SLIPSTREAM_ABSENT}: "));
  EXPECT_THAT(std::string(table_.ApplyFlags({"fetch.bytes=${env:SIZE}"}).message()), HasSubstr("only in files"));
}

// The files of Kafka 4.4's brokers and clients can have these settings, and must be accepted.
TEST_F(PropertiesTest, SettingsThatAreNewInKafkaAreKnown) {
  for (const char* name : {"bootstrap.resolve.timeout.ms", "buffer.memory.allocation.strategy", "cordoned.log.dirs",
                           "follower.fetch.last.tiered.offset.enable", "log.remote.copy.lag.bytes",
                           "log.remote.copy.lag.ms", "max.decompressed.message.bytes", "metadata.cluster.check.enable"})
    EXPECT_EQ(ErrorOf(absl::StrCat(name, "=1")), "") << name;
}

TEST_F(PropertiesTest, HelpListsEachWithItsPurposeAndDefault) {
  EXPECT_THAT(PropertiesHelp(table_.Describe()),
              AllOf(HasSubstr("fetch.bytes\n      how many (default 5MB)"),
                    HasSubstr("fetch.fast\n      whether (default false)"),
                    HasSubstr("how long (default -1; also called log.retention.hours, log.retention.ms)")));
  EXPECT_THAT(PropertiesHelp(table_.Describe(), "--property KEY=VALUE"),
              StartsWith("Properties (--property KEY=VALUE):\n"));
}

}  // namespace
}  // namespace slipstream
