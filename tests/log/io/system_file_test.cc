// What differs between kernels and file systems.
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>

#include "log/dir/many_logs.h"
#include "log/io/aligned_buffer.h"
#include "log/io/direct_alignment.h"
#include "log/io/page_cache.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

class KernelFileTest : public ::testing::Test {
 protected:
  TempDir directory_;
  std::unique_ptr<File> file_ = SystemFileIo().Open(directory_.path() / "file", OpenMode::kCreate).value();
  const std::vector<std::byte> written_ = std::vector<std::byte>(100, std::byte{7});
  std::vector<std::byte> read_ = std::vector<std::byte>(100);
};

TEST_F(KernelFileTest, TheProbedAlignmentAllowsDirectWrites) {
  const std::optional<DirectAlignment> probed = ProbeDirectAlignment(file_->descriptor());
  if (!probed || !file_->PrepareDirect()) GTEST_SKIP() << "needs ext4 or XFS";
  EXPECT_EQ(file_->Size().value(), 0u);
  AlignedBuffer block(probed->file);
  std::ranges::fill(block.span(), std::byte{7});
  EXPECT_EQ(::pwrite(file_->direct_descriptor(), block.data(), probed->file, probed->file), ssize_t{probed->file});
}

TEST_F(KernelFileTest, ARefusedDirectWriteUsesThePageCache) {
  if (!file_->PrepareDirect()) GTEST_SKIP() << "needs direct writes";
  ASSERT_TRUE(file_->WriteDirectAt(DirectParts{ByteSpan(written_)}, FilePosition{1}).ok());  // misaligned: EINVAL
  EXPECT_EQ(file_->ReadAt(read_, FilePosition{1}).value(), 100u);
  EXPECT_EQ(read_, written_);
}

TEST_F(KernelFileTest, TmpfsHasCachedReadsButNoDirectWrites) {
  const int descriptor = ::memfd_create("test", MFD_CLOEXEC);
  ASSERT_EQ(::write(descriptor, written_.data(), written_.size()), 100);
  EXPECT_FALSE(AskDirectAlignment(descriptor).has_value());
  std::atomic<bool> lacks_nowait = false;
  EXPECT_EQ(ReadFromPageCache(descriptor, read_, FilePosition{0}, lacks_nowait), 100u);
  EXPECT_EQ(read_, written_);
  ::close(descriptor);
}

TEST_F(KernelFileTest, ACachedReadStopsAtTheEndOfTheFile) {
  ASSERT_TRUE(file_->WriteAt(written_, FilePosition{0}).ok());
  EXPECT_EQ(file_->ReadCachedAt(read_, FilePosition{0}), 100u);
  EXPECT_EQ(read_, written_);
  EXPECT_EQ(file_->ReadCachedAt(read_, FilePosition{60}), 40u);
  EXPECT_EQ(file_->ReadCachedAt(read_, FilePosition{200}), 0u);
}

TEST_F(KernelFileTest, AFailedCachedReadReturnsNothing) {
  std::atomic<bool> lacks_nowait = false;
  EXPECT_EQ(ReadFromPageCache(-1, read_, FilePosition{0}, lacks_nowait), std::nullopt);
}

TEST(KernelRulesTest, PagesOfAnySizeAreCounted) {
  EXPECT_EQ(CountPagesTouched(FilePosition{0}, 65536, 4096), 16u);
  EXPECT_EQ(CountPagesTouched(FilePosition{0}, 65536, 65536), 1u);
  EXPECT_EQ(CountPagesTouched(FilePosition{65535}, 2, 65536), 2u);
}

TEST(KernelRulesTest, LogsSyncTogetherOnlyWhereSyncfsReportsErrors) {
  for (const char* release : {"4.18.0-553.el8_10.x86_64", "5.7.19"}) EXPECT_FALSE(SyncsTogetherOn(release, kManyLogs));
  for (const char* release : {"5.8.0", "5.10.0-28-amd64", "6.1-rc1"}) {
    EXPECT_TRUE(SyncsTogetherOn(release, kManyLogs));
    EXPECT_FALSE(SyncsTogetherOn(release, kManyLogs - 1));
  }
}

}  // namespace
}  // namespace slipstream
