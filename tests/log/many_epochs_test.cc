// A log of tens of thousands of leader epochs, as of a partition whose leader went back and forth for years: the epoch
// file names all of them, so it must not be written for each.
#include <absl/strings/match.h>
#include <gtest/gtest.h>

#include "log/partition_log.h"
#include "tests/support/batches.h"
#include "tests/support/failing_io.h"
#include "tests/support/failing_queue.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

constexpr int32_t kEpochs = 50'000;
constexpr char kEpochFileName[] = "leader-epoch-checkpoint";

class ManyEpochsTest : public testing::Test {
 protected:
  ManyEpochsTest() {
    io_.before_write = [this](const std::filesystem::path& path) {
      if (absl::StartsWith(path.filename().string(), kEpochFileName)) ++epoch_files_written_;
      return absl::OkStatus();
    };
  }

  void Open(const LogOpenOptions& options) {
    log_.reset();
    epoch_files_written_ = 0;
    auto opened = PartitionLog::Open(io_, dir_.path(), {"orders", 0}, {}, options);
    ASSERT_TRUE(opened.ok()) << opened.status();
    log_ = *std::move(opened);
  }
  // One batch an epoch.
  void Append(int32_t from, int32_t to) {
    std::vector<std::byte> run;
    for (int32_t epoch = from; epoch < to; ++epoch) AppendBatch(run, {.base_offset = epoch, .leader_epoch = epoch});
    const absl::Status appended = RunToEnd(log_->AppendAsFollower(queue_, run, WriteHint::kCached));
    ASSERT_TRUE(appended.ok()) << appended;
  }

  FailingIo io_;
  FailingQueue queue_;
  TempDir dir_;
  std::unique_ptr<PartitionLog> log_;
  int epoch_files_written_ = 0;
};

TEST_F(ManyEpochsTest, AppendingAndTruncatingWriteTheEpochFileOnce) {
  Open({.clean = true});
  Append(0, kEpochs);
  EXPECT_EQ(epoch_files_written_, 0);
  ASSERT_TRUE(log_->FlushBlocking().ok());
  EXPECT_EQ(epoch_files_written_, 1);
  ASSERT_TRUE(log_->TruncateTo(Offset{kEpochs / 2}).ok());
  EXPECT_EQ(epoch_files_written_, 2);
  EXPECT_EQ(log_->epochs().entries().size(), size_t{kEpochs / 2});
}

// Each write of the epoch file costs an fsync, so recovery must not write it for each epoch that it finds.
TEST_F(ManyEpochsTest, Log138_TheFlushAfterARecoveryWritesTheEpochFileOnce) {
  Open({.clean = true});
  Append(0, kEpochs);
  for (const bool file_is_there : {false, true}) {
    Open({.recovery_point = Offset{0}});
    EXPECT_EQ(log_->epochs().entries().size(), size_t{kEpochs});
    EXPECT_EQ(epoch_files_written_, 0);
    ASSERT_TRUE(log_->FlushBlocking().ok());
    EXPECT_EQ(epoch_files_written_, file_is_there ? 0 : 1);
  }
  std::filesystem::remove(dir_.path() / kEpochFileName);
  Open({.clean = true});
  EXPECT_EQ(epoch_files_written_, 1);
  EXPECT_EQ(log_->epochs().entries().size(), size_t{kEpochs});
}

}  // namespace
}  // namespace slipstream
