// Downloads ranges of a plan in their order, several requests ahead, and checks their CRCs.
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
    const PlannedRange* range = nullptr;
    std::span<std::byte> bytes;
    BufferPool::Buffer memory;  // keeps `bytes`
    uint64_t memory_bytes = 0;  // its share of `memory`, with the unwanted bytes before it
    absl::Status damage;        // names an object that is missing or damaged; `bytes` is empty then
  };
  static constexpr uint64_t kAheadBytes = 96 << 20;

  // `ranges`: in plan.ranges, rising. `ahead_bytes`: of all downloads together. `store` and `plan` outlive this.
  RangeReader(ObjectStore& store, const RestorePlan& plan, std::vector<size_t> ranges,
              uint64_t ahead_bytes = kAheadBytes);

  // Returns the next range; nullopt: there is none. Errors are those of the store, and no call may follow one.
  absl::StatusOr<std::optional<Read>> Next();

  size_t request_count() const { return requests_.size(); }

 private:
  // Neighbouring ranges of one object.
  struct Request {
    size_t object = 0;
    uint64_t position = 0, size = 0;
    size_t ranges_end = 0;  // in ranges_
  };
  struct Download {
    BufferPool::Buffer buffer;
    std::future<absl::Status> ended;  // its destructor waits, so it is destroyed before the buffer
    absl::Status result = {};
    uint64_t returned_bytes = 0;
  };
  void StartDownloads();
  // Returns kDataLoss if the range is missing, or is wrong also when it is read again. `downloaded`: of its request.
  absl::Status Check(const PlannedRange& range, std::span<std::byte> bytes, const absl::Status& downloaded);

  ObjectStore& store_;
  const RestorePlan& plan_;
  const std::vector<size_t> ranges_;
  const uint64_t ahead_bytes_;
  std::vector<Request> requests_;
  BufferPool buffers_;
  std::deque<Download> downloads_;  // of the requests from request_ on
  uint64_t download_bytes_ = 0;
  size_t request_ = 0, range_ = 0;  // the next ones to return
};

}  // namespace slipstream
