// The whole program on wrong command lines: a usage error is exit code 2 and one line that names what is wrong.
#include "tools/cli/commands.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <vector>

#include "tests/support/temp_dir.h"
#include "tools/common/exit_code.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;

class UsageTest : public ::testing::Test {
 protected:
  // What is printed on stderr.
  std::string ErrorOf(std::vector<std::string> words) {
    words.insert(words.begin(), "slipstream");
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    ::testing::internal::CaptureStderr();
    exit_ = RunSlipstream(static_cast<int>(argv.size()), argv.data());
    return ::testing::internal::GetCapturedStderr();
  }
  std::string ErrorOfFollow(const std::string& bootstrap, const std::string& topic, const std::string& log_dir) {
    return ErrorOf({"follow", "--bootstrap-server", bootstrap, "--topic", topic, "--log-dir", log_dir});
  }
  void ExpectUsageError(const std::string& error, const std::vector<std::string>& words) {
    EXPECT_EQ(exit_, static_cast<int>(ExitCode::kUsage)) << error;
    EXPECT_EQ(std::count(error.begin(), error.end(), '\n'), 1) << error;
    for (const std::string& word : words) EXPECT_THAT(error, HasSubstr(word));
  }

  TempDir dir_;
  int exit_ = -1;
};

TEST_F(UsageTest, EmptyValuesNameTheirFlag) {
  ExpectUsageError(ErrorOfFollow("127.0.0.1:1", "", dir_.path()), {"--topic", "empty"});
  ExpectUsageError(ErrorOfFollow("127.0.0.1:1", "t", ""), {"--log-dir", "empty"});
  ExpectUsageError(ErrorOfFollow("", "t", dir_.path()), {"--bootstrap-server", "empty"});
  ExpectUsageError(
      ErrorOf({"follow", "--bootstrap-server", "127.0.0.1:1", "--topic", "t", "--topic", "", "--log-dir", dir_.path()}),
      {"--topic", "empty"});
  ExpectUsageError(ErrorOf({"follow", "--bootstrap-server", "127.0.0.1:1", "--topic", "t", "--log-dir", dir_.path(),
                            "--config", ""}),
                   {"--config", "empty"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", ""}), {"--log-dir", "empty"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", dir_.path(), "--listen", ""}), {"--listen", "empty"});
  ExpectUsageError(ErrorOf({"verify", "", dir_.path()}), {"A", "empty"});
  ExpectUsageError(ErrorOf({"verify", dir_.path(), ""}), {"B", "empty"});
  ExpectUsageError(ErrorOf({"dump", ""}), {"PATH", "empty"});
}

// A stray word after --log-dir must not become a second log dir that gets some of the partitions.
TEST_F(UsageTest, AnExtraWordIsNotAnotherValueOfAFlag) {
  const std::vector<std::string> flags = {"follow",    "--bootstrap-server", "127.0.0.1:1", "--topic",    "t",
                                          "--log-dir", dir_.path(),          "--property",  "client.id=x"};
  for (const ptrdiff_t behind : {5, 7, 9}) {
    std::vector<std::string> words = flags;
    words.insert(words.begin() + behind, "stray");
    ExpectUsageError(ErrorOf(words), {"stray"});
  }
}

// A script with a mistyped subcommand must fail, even with --help.
TEST_F(UsageTest, HelpForAnUnknownSubcommandIsAnError) {
  ExpectUsageError(ErrorOf({"folow", "--help"}), {"'folow'", "'follow'"});
  ExpectUsageError(ErrorOf({}), {"no subcommand", "there are follow, "});
  ExpectUsageError(ErrorOf({"--folow"}), {"'--folow'", "(see slipstream --help)"});
  ExpectUsageError(ErrorOf({"follow", "--bootstrp-server", "x:1"}), {"(see slipstream follow --help)"});
}

// The flag exists, so the error must not call it unknown and then suggest the same flag.
TEST_F(UsageTest, AFlagInTheWrongPlaceIsToldItsPlace) {
  ExpectUsageError(ErrorOf({"--topic", "t", "follow", "--log-dir", dir_.path()}),
                   {"'--topic' belongs after 'follow': slipstream follow --topic ..."});
  ExpectUsageError(ErrorOf({"--topic=t", "config", "follow"}), {"'--topic' belongs after 'config follow'"});
  ExpectUsageError(ErrorOf({"mirror", "--target-config", "x", "--without-source", "promote"}),
                   {"'--without-source' belongs after 'mirror promote'"});
  ExpectUsageError(ErrorOf({"--topic", "t"}), {"the subcommand comes first; '--topic' is a flag of follow, mirror"});
  ExpectUsageError(ErrorOf({"promote"}), {"write slipstream mirror promote"});
}

// An unescaped NUL would end the message before it says what is wrong.
TEST_F(UsageTest, ControlCharactersOfAConfigFileAreShown) {
  const std::filesystem::path config = dir_.path() / "follow.properties";
  std::ofstream(config) << "segment.b" << '\0' << "tes\x1b[2J=1\n";
  ExpectUsageError(ErrorOf({"follow", "--bootstrap-server", "127.0.0.1:1", "--topic", "t", "--log-dir",
                            dir_.path() / "copy", "--config", config}),
                   {"line 1", "'segment.b\\x00tes\\x1b[2J'"});
}

// A client that connects to an advertised 0.0.0.0 reaches its own host.
TEST_F(UsageTest, ALeaderAdvertisesOnlyWhereClientsCanConnect) {
  const auto error_of = [this](std::vector<std::string> flags) {
    flags.insert(flags.begin(), {"lead", "--log-dir", dir_.path()});
    return ErrorOf(flags);
  };
  for (const std::string wildcard : {"0.0.0.0:0", "[::]:0", "[::0]:9092"})
    ExpectUsageError(error_of({"--listen", wildcard}), {"--listen", wildcard, "--advertise HOST:PORT"});
  for (const std::string wildcard : {"0.0.0.0:9092", "[::]:9092"})
    ExpectUsageError(error_of({"--listen", "0.0.0.0:0", "--advertise", wildcard}), {"--advertise", wildcard});
  ExpectUsageError(error_of({"--advertise", "kafka:0"}), {"--advertise", "port"});
  ExpectUsageError(error_of({"--listen", "127.0.0.1:0,127.0.0.1:0"}), {"two listeners", "PLAINTEXT"});
  const std::string two = "A://127.0.0.1:0,B://127.0.0.1:0";
  ExpectUsageError(error_of({"--listen", two, "--advertise", "a:1"}), {"--advertise", "each of the 2"});
  ExpectUsageError(error_of({"--listen", two, "--advertise", "B://b:1,A://a:1"}), {"--advertise", "same order"});
  ExpectUsageError(error_of({"--listen", two, "--property", "listener.security.protocol.map=B:SASL_SSL"}),
                   {"B://", "without authentication"});
  ExpectUsageError(error_of({"--advertise", ""}), {"--advertise", "empty"});
  ExpectUsageError(error_of({"--listen", "localhost:0"}), {"--listen", "localhost:0", "IP address"});
}

// If a mistyped protocol counted as a listener's name, the port would be open to everybody.
TEST_F(UsageTest, AListenerThatWasMeantToBeSecureIsNotServedWithoutTls) {
  for (const std::string name : {"SASLSSL", "SSL_SASL", "tls"})
    ExpectUsageError(ErrorOf({"lead", "--log-dir", dir_.path(), "--listen", name + "://127.0.0.1:0"}),
                     {"--listen", "'" + name + "://'", "SASL_SSL://"});
}

TEST_F(UsageTest, MessagesAboutFlagsArePlain) {
  const auto error_of = [this](std::vector<std::string> flags) {
    flags.insert(flags.begin(), "follow");
    return ErrorOf(flags);
  };
  ExpectUsageError(error_of({"--until", "caught-up", "--until", "caught-up"}),
                   {"--until takes one value, but was given 2"});
  ExpectUsageError(error_of({"--until", "now"}), {"--until: 'now' is not caught-up"});
  ExpectUsageError(error_of({"--until", "Caught_up"}), {"--bootstrap-server, --topic"});
  ExpectUsageError(error_of({"--topic"}), {"--topic needs a value"});
  ExpectUsageError(error_of({"--topic", "t"}), {"--bootstrap-server, --log-dir are required"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", dir_.path(), "--segment-bytes", "64XB"}),
                   {"--segment-bytes", "'64XB' is not a number of bytes, such as 64MB"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", dir_.path(), "--segment-bytes", "4GB"}),
                   {"--segment-bytes: '4GB' must be at most 2147483647 bytes, such as 1GiB"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", dir_.path(), "--auto-create=maybe"}),
                   {"--auto-create takes no value"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", "\"/x\""}), {"--log-dir: '\"/x\"' does not exist", "quotes"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", dir_.path(), "--generate-epochs", "two"}),
                   {"--generate-epochs: 'two' is not a whole number"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", "/x,/y"}), {"--log-dir: '/x,/y' is not one directory"});
  ExpectUsageError(ErrorOf({"help", "folow"}), {"'folow'", "'follow'"});
}

TEST_F(UsageTest, VerifySaysHowItsSidesAreWritten) {
  ExpectUsageError(ErrorOf({"verify", "broker1:9092/orders", dir_.path()}),
                   {"'broker1:9092/orders' does not exist", "kafka://broker1:9092/TOPIC-REGEX"});
  ExpectUsageError(ErrorOf({"verify", "--max-lag", "-1", "a", "b"}), {"--max-lag: must not be negative"});
}

TEST_F(UsageTest, HelpAndVersionHaveTheNamesPeopleTry) {
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
           {"help"}, {"help", "follow"}, {"-h"}, {"follow", "-h"}, {"-v"}, {"version"}, {"--version"}}) {
    ::testing::internal::CaptureStdout();
    EXPECT_EQ(ErrorOf(words), "");
    EXPECT_EQ(exit_, 0) << words.front();
    EXPECT_NE(::testing::internal::GetCapturedStdout(), "");
  }
}

TEST_F(UsageTest, AddressesThatLackSomethingSayWhat) {
  ExpectUsageError(ErrorOfFollow("kafka:9092;b:1", "t", dir_.path()),
                   {"--bootstrap-server", "'kafka:9092;b:1'", "commas"});
  ExpectUsageError(ErrorOfFollow("[::1]", "t", dir_.path()), {"--bootstrap-server", "'[::1]'", "no port"});
  ExpectUsageError(ErrorOf({"lead", "--log-dir", dir_.path(), "--listen", "[::1]"}), {"--listen", "no port"});
}

// Values at the documented upper bounds pass the checks, so this run fails only because it finds no broker.
TEST_F(UsageTest, TheLargestSettingsOfAFetchCanWork) {
  const std::string error =
      ErrorOf({"follow", "--bootstrap-server", "127.0.0.1:1", "--topic", "t", "--log-dir", dir_.path(), "--property",
               "bootstrap.timeout.ms=1", "--property", "replica.fetch.response.max.bytes=1073741824", "--property",
               "replica.fetch.backoff.ms=300000", "--property", "failed.partition.backoff.max.ms=300000"});
  EXPECT_EQ(exit_, static_cast<int>(ExitCode::kCannotStart)) << error;
}

}  // namespace
}  // namespace slipstream
