// Segments on a real file system.
#pragma once

#include <gtest/gtest.h>
#include <filesystem>
#include <memory>
#include <vector>

#include "log/log_config.h"
#include "log/segment/segment.h"
#include "log/segment/segment_name.h"
#include "tests/support/batches.h"
#include "tests/support/failing_queue.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {

class SegmentTest : public testing::Test {
 protected:
  std::filesystem::path FilePath(int64_t base, absl::string_view suffix) const {
    return dir_.path() / SegmentFileName(Offset{base}, suffix);
  }
  std::unique_ptr<Segment> Create(int64_t base) {
    return *Segment::Create(SystemFileIo(), directory_, Offset{base}, config_);
  }
  std::unique_ptr<Segment> Open(int64_t base) {
    return *Segment::Open(SystemFileIo(), directory_, Offset{base}, config_);
  }

  absl::Status Append(Segment& segment, ByteSpan run) {
    if (absl::Status loaded = segment.LoadForAppend(); !loaded.ok()) return loaded;
    BatchWalker walker(run);
    while (walker.Next()) {
      SLIP_CHECK(segment.Fits(walker.batch()));
      if (absl::Status staged = segment.Stage(walker.batch()); !staged.ok()) return staged;
    }
    return RunToEnd(segment.WriteStaged(queue_, run, WriteHint::kCached));
  }
  std::vector<OffsetIndexEntry> OffsetEntries(int64_t base) {
    OffsetIndex index(SystemFileIo(), directory_, Offset{base}, 10 << 20);
    std::vector<OffsetIndexEntry> entries;
    SLIP_CHECK(index.Load().ok());
    for (OffsetIndexEntry last = *index.LastEntry(); index.count() > 0; last = *index.LastEntry()) {
      entries.insert(entries.begin(), last);
      SLIP_CHECK(index.TruncateToCount(index.count() - 1).ok());
    }
    return entries;
  }
  uint64_t FileBytes(int64_t base, absl::string_view suffix) {
    return std::filesystem::file_size(FilePath(base, suffix));
  }
  bool Fits(Segment& segment, const BatchSpec& spec) {
    const std::vector<std::byte> batch = MakeBatch(spec);
    return segment.Fits(RecordBatchView(batch));
  }

  TempDir dir_;
  const StoredPath directory_{dir_.path()};
  LogConfig config_;
  FailingQueue queue_;
};

}  // namespace slipstream
