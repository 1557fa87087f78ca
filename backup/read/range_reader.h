// Downloads ranges of a plan in the order of their objects, several requests ahead, and checks their CRCs.
#pragma once

#include <absl/status/statusor.h>

#include <deque>
#include <future>
#include <memory>
#include <optional>
#include <vector>

#include "backup/restore_plan.h"
#include "log/io/aligned_buffer.h"

namespace slipstream {

// Used on one thread. Blocks.
class RangeReader {
 public:
  struct Read {
    PlannedRange range;
    std::span<std::byte> bytes;
    BufferPool::Buffer memory;  // keeps `bytes`
    uint64_t memory_bytes = 0;  // its share of `memory`, with the unwanted bytes before it
    absl::Status damage;        // names an object that is missing or damaged; `bytes` is empty then
  };
  static constexpr uint64_t kAheadBytes = 96 << 20;

  // `ranges`: of different partitions. `ahead_bytes`: of all downloads together. `store` and `plan` outlive this.
  RangeReader(ObjectStore& store, const RestorePlan& plan, std::vector<RangeList::Cursor> ranges,
              uint64_t ahead_bytes = kAheadBytes);

  // Returns the next range; nullopt: there is none. Errors are those of the store, and no call may follow one.
  absl::StatusOr<std::optional<Read>> Next();

 private:
  // Neighbouring ranges of one object.
  struct Request {
    std::vector<PlannedRange> ranges;
    uint64_t position = 0, size = 0;
  };
  struct Download {
    Request request;
    BufferPool::Buffer buffer;
    std::future<absl::Status> ended;  // its destructor waits, so it is destroyed before the buffer
    absl::Status result = {};
    size_t returned_ranges = 0;
    uint64_t returned_bytes = 0;
  };
  Request TakeRequest();  // without ranges if none is left
  void StartDownloads();
  // Returns kDataLoss if the range is missing, or is wrong also when it is read again. `downloaded`: of its request.
  absl::Status Check(const PlannedRange& range, std::span<std::byte> bytes, const absl::Status& downloaded);

  ObjectStore& store_;
  const RestorePlan& plan_;
  std::vector<RangeList::Cursor> cursors_;
  std::vector<RangeList::Cursor*> unread_;  // a heap, with the next range first
  const uint64_t ahead_bytes_;
  Request next_;  // to start
  BufferPool buffers_;
  std::deque<Download> downloads_;
  uint64_t download_bytes_ = 0;
};

}  // namespace slipstream
