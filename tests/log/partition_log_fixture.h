// One partition's log on a real file system.
#pragma once

#include <gtest/gtest.h>
#include <filesystem>
#include <memory>
#include <vector>

#include "log/partition_log.h"
#include "log/record/record_batch.h"
#include "log/segment/segment_name.h"
#include "tests/support/batches.h"
#include "tests/support/failing_queue.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

class PartitionLogTest : public testing::Test {
 protected:
  void SetUp() override { Reopen({.clean = true}); }

  void Reopen(LogOpenOptions options) {
    log_.reset();
    auto opened = PartitionLog::Open(SystemFileIo(), directory(), {"orders", 3}, config_, options);
    ASSERT_TRUE(opened.ok()) << opened.status();
    log_ = *std::move(opened);
  }
  std::filesystem::path directory() const { return dir_.path() / "orders-3"; }
  bool HasFile(int64_t base, absl::string_view suffix) const {
    return std::filesystem::exists(directory() / SegmentFileName(Offset{base}, suffix));
  }

  absl::Status Append(ByteSpan batches, WriteHint hint = WriteHint::kCached) {
    return RunToEnd(log_->AppendAsFollower(queue_, batches, hint));
  }
  absl::Status Append(const BatchSpec& spec) { return Append(MakeBatch(spec)); }
  absl::Status Flush() { return RunToEnd(log_->Flush(queue_)); }

  // Base offsets of the whole batches in a slice.
  std::vector<int64_t> Bases(const LogSlice& slice) {
    std::vector<int64_t> bases;
    if (slice.file == nullptr) return bases;
    std::vector<std::byte> bytes(slice.bytes);
    EXPECT_EQ(*slice.file->ReadAt(bytes, slice.position), bytes.size());
    BatchWalker walker(bytes);
    while (walker.Next()) bases.push_back(walker.batch().base_offset().value);
    return bases;
  }
  std::vector<int64_t> Read(int64_t offset, int64_t bound, uint64_t bytes_max = 1 << 20) {
    const auto slice = log_->Read(Offset{offset}, Offset{bound}, bytes_max);
    EXPECT_TRUE(slice.ok()) << slice.status();
    return slice.ok() ? Bases(*slice) : std::vector<int64_t>{-1};
  }

  TempDir dir_;
  LogConfig config_;
  FailingQueue queue_;
  std::unique_ptr<PartitionLog> log_;
};

}  // namespace slipstream
