// What the backup has fetched since the last parcel, on its way to the store.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <tuple>
#include <vector>

#include "log/base/bytes.h"
#include "tools/backup/write/source_partition.h"

namespace slipstream {

// A data object that is not stored yet. Positions and CRCs of its ranges are filled in on the thread that stores it.
struct SpooledObject {
  std::vector<StoredRange> ranges;
  std::vector<std::vector<absl::string_view>> pieces;  // of each range; they point into the parcel
};

class Parcel {
 public:
  // Adds the batches of a partition from `from` up to its tail's end. `frame` is their memory, which the parcel keeps
  // and counts as `frame_bytes`; without one it copies them.
  // REQUIRES: they continue what the parcel has of this partition.
  void Add(const SourcePartition& partition, Offset from, ByteSpan batches, const std::shared_ptr<void>& frame,
           size_t frame_bytes);
  bool Has(const SourcePartition& partition) const { return ranges_.contains(partition.tail.lineage.branch); }
  size_t memory_bytes() const { return memory_bytes_; }

  // Returns an object for each Lifetime, sorted by partition.
  std::vector<SpooledObject> TakeObjects();
  void FreeMemory();

  // They count once the objects are stored.
  Changes<TopicPartition, PartitionTail> tails;
  std::vector<BackupEvent> events;
  std::optional<RestorePoint> restore_point;
  BranchId last_branch = 0;

 private:
  struct OpenRange {
    Lifetime lifetime{};
    StoredRange range;
    std::vector<absl::string_view> pieces;
  };
  void Copy(absl::string_view bytes, std::vector<absl::string_view>& pieces);

  std::map<BranchId, OpenRange> ranges_;
  std::vector<std::shared_ptr<void>> memory_;
  const void* last_frame_ = nullptr;
  std::span<char> free_;  // the rest of the newest block for copies
  size_t memory_bytes_ = 0;
};

}  // namespace slipstream
