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
    std::span<std::byte> bytes;  // until the next call
  };

  // `ranges`: in plan.ranges, rising. `store` and `plan` outlive this.
  RangeReader(ObjectStore& store, const RestorePlan& plan, std::vector<size_t> ranges);

  // Returns the next range; nullopt: there is none. kDataLoss names an object that is missing or damaged.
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
  };
  void StartDownloads();

  ObjectStore& store_;
  const RestorePlan& plan_;
  const std::vector<size_t> ranges_;
  std::vector<Request> requests_;
  BufferPool buffers_;
  std::deque<Download> downloads_;  // of the requests from request_ on
  uint64_t download_bytes_ = 0;
  size_t request_ = 0, range_ = 0;  // the next ones to return
};

}  // namespace slipstream
