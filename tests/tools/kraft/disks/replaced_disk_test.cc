#include "tools/kraft/disks/replaced_disk.h"

#include <gtest/gtest.h>

#include <fstream>

#include "log/dir/meta_properties.h"
#include "log/log_manager.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

TEST(ReplacedDisk, OnlyAFormattedAndUnusedLogDirCounts) {
  const TempDir dir;
  FileIo& io = SystemFileIo();
  const std::filesystem::path used = dir.path() / "used", formatted = dir.path() / "new", empty = dir.path() / "empty";
  std::filesystem::create_directory(empty);
  std::filesystem::create_directories(formatted / "lost+found");
  ASSERT_TRUE(WriteMetaProperties(io, formatted, {"cluster", 1, Uuid::Random()}).ok());
  { const std::ofstream bootstrap(formatted / "bootstrap.checkpoint"); }
  const std::unique_ptr<LogManager> logs = *LogManager::Open(io, {.log_dirs = {used}});
  EXPECT_FALSE(HasReplacedDisk(io, {used})) << "as a crash leaves it";
  ASSERT_TRUE(logs->Close().ok());
  EXPECT_FALSE(HasReplacedDisk(io, {used}));
  EXPECT_FALSE(HasReplacedDisk(io, {empty}));
  EXPECT_TRUE(HasReplacedDisk(io, {used, formatted}));
  EXPECT_FALSE(HasReplacedDisk(io, {formatted, empty})) << "the other disk may be unmounted";
}

}  // namespace
}  // namespace slipstream
