#include "tools/cli/settings_page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "log/io/file_io.h"
#include "tests/support/test_data.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;

TEST(SettingsPageTest, TheManualHasWhatTheProgramPrints) {
  const absl::StatusOr<std::string> manual =
      ReadWholeFile(SystemFileIo(), TestData() + "/../docs/reference/settings.md", 1 << 20);
  ASSERT_TRUE(manual.ok()) << manual.status();
  const std::string page = SettingsPage();
  const size_t at = manual->find(page.substr(0, page.find('\n')));
  ASSERT_NE(at, std::string::npos);
  // The manual leaves the settings of `lead`, `produce` and `consume`, which come last, to --help-all.
  EXPECT_EQ(manual->substr(at), page.substr(0, page.find("\n## Settings of `lead`")))
      << "write it again: sed -i '/^<!-- Printed/,$d' docs/reference/settings.md; build/quick/slipstream settings | "
         "sed '/^## Settings of .lead/,$d' | head -n -1 >> docs/reference/settings.md";
}

TEST(SettingsPageTest, BoundsComeFromTheChecksInTheUnitOfTheDefault) {
  const std::string page = SettingsPage();
  EXPECT_THAT(page, HasSubstr("| `num.replica.fetchers` | `1` | 1 to 64 |"));
  EXPECT_THAT(page, HasSubstr("| `num.replica.alter.log.dirs.threads` | `0` | 0, or 1 to 64 |"));
  EXPECT_THAT(page, HasSubstr("| `request.timeout.ms` | `30s` | 1ms to 1h |"));
  EXPECT_THAT(page, HasSubstr("| `failed.partition.backoff.max.ms` | `1m` | 1ms to 1h |"));
  EXPECT_THAT(page, HasSubstr("| `gap.policy` | `stop` | stop, restart, set-aside, continue |"));
  EXPECT_THAT(page, HasSubstr("| `exclude.internal.topics` | `true` | true, false |"));
}

}  // namespace
}  // namespace slipstream
