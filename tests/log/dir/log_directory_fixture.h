// A log dir on a real file system.
#pragma once

#include <gtest/gtest.h>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "log/dir/log_directory.h"
#include "tests/support/batches.h"
#include "tests/support/failing_queue.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

inline const TopicPartition kOrders{"orders", 0};
inline const Uuid kTopicId{11, 12};

class LogDirectoryTest : public testing::Test {
 protected:
  LogDirectoryTest() { config_.log_dir = dir_.path() / "logs"; }

  absl::Status TryOpen() {
    directory_.reset();
    auto opened = LogDirectory::Open(SystemFileIo(), config_);
    if (!opened.ok()) return opened.status();
    directory_ = *std::move(opened);
    return absl::OkStatus();
  }
  void Open() {
    const absl::Status opened = TryOpen();
    ASSERT_TRUE(opened.ok()) << opened;
  }
  void Append(const TopicPartition& partition, int count) {
    PartitionLog* log = *directory_->GetOrCreate(partition, kTopicId);
    const std::vector<std::byte> run = MakeRun({.base_offset = log->log_end_offset().value}, count);
    const absl::Status appended = RunToEnd(log->AppendAsFollower(queue_, run, WriteHint::kCached));
    ASSERT_TRUE(appended.ok()) << appended;
  }
  bool Has(const std::string& name) const { return std::filesystem::exists(config_.log_dir / name); }
  std::string Content(const std::string& name) const { return *ReadWholeFile(SystemFileIo(), config_.log_dir / name); }
  void MakeDirectory(const std::string& name) { std::filesystem::create_directories(config_.log_dir / name); }

  void RemoveDeleted() {
    for (const int64_t now : {int64_t{0}, int64_t{60'000}}) ASSERT_TRUE(directory_->RemoveDeleted(Timestamp{now}).ok());
  }

  TempDir dir_;
  LogDirectoryConfig config_;
  FailingQueue queue_;
  std::unique_ptr<LogDirectory> directory_;
};

}  // namespace slipstream
