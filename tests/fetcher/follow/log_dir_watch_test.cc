#include "fetcher/follow/log_dir_watch.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

TEST(LogDirWatchTest, ReportsCheckpointFailureAndRecoveryOnceEach) {
  const TempDir dir;
  LogManagerConfig config;
  config.log_dirs = {dir.path()};
  const auto logs = LogManager::Open(SystemFileIo(), config);
  ASSERT_TRUE(logs.ok()) << logs.status();
  asio::io_context io;
  std::vector<std::string> lines;
  NoticeReporter reporter(io, [&](const FollowNotice& notice) { lines.push_back(notice.text); });
  LogDirWatch watch(**logs, reporter);

  const absl::Status full = absl::ResourceExhaustedError("copy: no space"), written;
  for (const absl::Status& result : {written, full, full, written, written})
    EXPECT_TRUE(watch.OnCheckpointsWritten(result).ok());

  EXPECT_EQ(lines, (std::vector<std::string>{"checkpoints: copy: no space; will be retried",
                                             "checkpoints are written again; they had failed: copy: no space"}));
}

}  // namespace
}  // namespace slipstream
