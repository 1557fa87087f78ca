#include "fetcher/follow/checkpoint_loop.h"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <thread>

#include "tests/support/failing_io.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

// Freeing disk space takes up to a second per GB, and a control thread that is busy with it follows no election.
TEST(CheckpointLoopTest, AnotherThreadRemovesWhatWasDeleted) {
  TempDir dir;
  FailingIo files;
  const std::thread::id here = std::this_thread::get_id();
  std::atomic<int> removed_here = 0, removed = 0;
  LogManagerConfig config;
  config.log_dirs = {dir.path()};
  config.log.file_delete_delay = std::chrono::milliseconds(0);
  const auto logs = LogManager::Open(files, config);
  ASSERT_TRUE(logs.ok()) << logs.status();
  ASSERT_TRUE((*logs)->GetOrCreate({"t", 0}, Uuid{1, 2}).ok());
  ASSERT_TRUE((*logs)->Delete({"t", 0}).ok());
  files.before_remove = [&](const std::filesystem::path&) {
    ++removed;
    if (std::this_thread::get_id() == here) ++removed_here;
    return absl::OkStatus();
  };
  asio::io_context io;
  const PartitionCopies copies;
  CheckpointLoop loop(io, **logs, copies, SystemClock());
  asio::co_spawn(io, loop.Run(std::chrono::milliseconds(1), [](const absl::Status&) {}), RethrowException{});
  RunUntil(io, [&] { return SystemFileIo().List(dir.path(), /*directories=*/true)->empty(); });
  bool ended = false;
  loop.Stop();
  asio::co_spawn(io, loop.WaitForEnd(), [&](std::exception_ptr) { ended = true; });
  RunUntil(io, [&] { return ended; });
  EXPECT_GT(removed, 0);
  EXPECT_EQ(removed_here, 0);
}

}  // namespace
}  // namespace slipstream
