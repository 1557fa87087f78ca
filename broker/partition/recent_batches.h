// The newest small batches of all partitions that a thread leads, so that followers and consumers get them without a
// system call. Large batches are not kept: sendfile needs no copy for them. Used on the thread of the logs.
//
// All partitions share one ring, in which a new batch overwrites the oldest ones. Each batch points to the one before
// it in its partition. So nothing is allocated or evicted, and the number of partitions does not matter:
//
//   ring:  ... | a: 10..14 | b: 7..7 | a: 15..19 | c: 0..3 | a: 20..22 |
//                    ^---------------------' ^--------------------' ^-- the Chain of partition a
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "fetcher/log_responses.h"
#include "log/base/bytes.h"
#include "log/partition_log.h"

namespace slipstream {

class RecentBatches {
 public:
  static constexpr size_t kDefaultBudgetBytes = 32 << 20;
  static constexpr size_t kAppendBytesMax = 32 << 10;
  static constexpr size_t kReadBytesMax = 64 << 10;

  // The batches of one partition, without a gap. Discard it when this broker stops leading: a follower's log changes
  // unnoticed.
  class Chain {
    friend class RecentBatches;
    uint64_t newest_ = 0;  // its place in the ring
    Offset begin_, end_;   // the oldest ones may have been overwritten
    uint64_t truncations_ = 0;
  };
  // Bytes that stay as they are for as long as `memory` lives.
  struct Copy {
    ByteSpan bytes;
    std::shared_ptr<const void> memory;
  };

  // Three quarters of the budget are for the ring, the rest for copies that are being sent. Both are allocated when
  // they are first needed.
  explicit RecentBatches(size_t budget_bytes = kDefaultBudgetBytes);

  // Adds the batches that were just written at the end of `log`.
  void Add(Chain& chain, const PartitionLog& log, ByteSpan batches);
  // Returns the bytes that ReadRecords would find in the file; with `read_committed` only if it would find no aborted
  // transaction. nullopt: the caller must read the file.
  std::optional<Copy> Read(const Chain& chain, const PartitionLog& log, const RecordsToRead& wanted,
                           bool read_committed);

  size_t allocated_bytes() const { return (ring_ == nullptr ? 0 : ring_bytes_) + blocks_.size() * block_bytes_; }

 private:
  struct Entry;

  // A place is a byte position that only grows. At wraps it into the ring.
  std::byte* At(uint64_t place) const { return ring_.get() + place % ring_bytes_; }
  bool Holds(uint64_t place) const { return next_place_ - place <= ring_bytes_; }
  uint64_t Put(const Entry& entry, ByteSpan batch);
  // Fills `found_`, the newest first. Returns false if the file must be read.
  bool Find(const Chain& chain, const RecordsToRead& wanted, bool read_committed);
  // Returns room in blocks_[block_]; empty: responses that are not sent yet have all blocks.
  std::span<std::byte> Allocate(size_t bytes);

  size_t ring_bytes_, block_bytes_, blocks_max_;
  std::unique_ptr<std::byte[]> ring_;
  uint64_t next_place_ = 0;
  std::vector<ByteSpan> found_;  // its memory is reused
  std::vector<std::shared_ptr<std::byte[]>> blocks_;
  size_t block_ = 0, block_used_ = 0;
};

}  // namespace slipstream
