#include "log/io/log_writer.h"

#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>

#include <vector>

#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

TEST(LogWriterTest, EachCallerOfARoundGetsItsOwnResults) {
  const TempDir dir;
  const std::unique_ptr<File> writable = SystemFileIo().Open(dir.path() / "file", OpenMode::kCreate).value();
  const std::unique_ptr<File> read_only = SystemFileIo().Open(dir.path() / "file", OpenMode::kRead).value();
  const std::vector<std::byte> bytes(10);
  std::vector<FileWrite> first = {{writable.get(), bytes, FilePosition{0}}, {read_only.get(), bytes, FilePosition{0}}};
  std::vector<FileWrite> second = {{read_only.get(), bytes, FilePosition{0}},
                                   {writable.get(), bytes, FilePosition{10}}};

  asio::io_context io;
  LogWriter writer;
  int ended = 0;
  for (std::vector<FileWrite>* const writes : {&first, &second})
    asio::co_spawn(io, writer.WriteAll(*writes), [&](const std::exception_ptr&) { ++ended; });
  RunUntil(io, [&] { return ended == 2; });

  for (const FileWrite& write : {first[0], first[1], second[0], second[1]})
    EXPECT_EQ(write.result.ok(), write.file == writable.get()) << write.result;
  EXPECT_EQ(writable->Size().value(), 20u);
}

}  // namespace
}  // namespace slipstream
