// Records of Replicas::AppendRecord that share a batch, and the `done` of each. They are packed on their callers'
// threads, and go to a shard as one AppendCall.
#pragma once

#include <absl/container/inlined_vector.h>

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "log/record/record_batch_writer.h"
#include "slipstream/replicas.h"

namespace slipstream {

inline constexpr size_t kOwnBatchBytesMax = size_t{1} << 30;  // lengths in a batch have 31 bits

size_t PayloadBytes(const Replicas::RecordRequest& request);  // of key, value and headers
Timestamp TimestampOrNow(int64_t timestamp);
std::optional<ByteSpan> BytesOrNull(std::optional<std::string_view> text);

class RecordPack {
 public:
  using Done = std::function<void(const Replicas::Status&, int64_t offset)>;
  using Halves = std::array<std::unique_ptr<RecordPack>, 2>;

  // Takes `done`, unless it throws. REQUIRES: PayloadBytes(request) <= kOwnBatchBytesMax; before Finish.
  void Add(const Replicas::RecordRequest& request, Done& done);
  std::vector<std::byte> Finish();  // returns the batch; once
  // Returns packs with the first and the second half of the records. `batch`: of Finish. REQUIRES: size() > 1.
  Halves Halve(ByteSpan batch);
  void Report(const Replicas::Status& status, int64_t first_offset) const;
  Done TakeDone(size_t place) { return std::exchange(dones_[place], nullptr); }  // Report then skips that record

  size_t size() const { return dones_.size(); }

 private:
  RecordBatchWriter writer_{BatchOptions{}};
  absl::InlinedVector<Done, 4> dones_;
};

}  // namespace slipstream
