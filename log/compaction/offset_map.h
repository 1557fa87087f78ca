// Maps each key to the offset of its newest record, for one round of compaction, in bounded memory: 24 bytes a key.
// Plain data; used on one thread.
//
// The map holds a digest of the key only. If two keys had the same digest, the older record would be lost. So the
// digest is 128 bits of SHA-256 with a secret salt per map: among 2^32 keys the odds of a collision are 2^-65, and a
// client that chooses the keys cannot search for one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/offset.h"

namespace slipstream {

class OffsetMap {
 public:
  static constexpr uint64_t kEntryBytes = 24;

  // Makes room for `keys`, but at most for what fits into `bytes_max` at `load_factor` (above 0 and below 1); at least
  // for one.
  OffsetMap(uint64_t keys, uint64_t bytes_max, double load_factor);
  ~OffsetMap();

  // Sets the offset of a key. False: the key is new and there is no room for it. REQUIRES: offsets rise.
  bool Put(ByteSpan key, Offset offset);
  std::optional<Offset> Find(ByteSpan key) const;

  uint64_t size() const { return size_; }
  uint64_t size_max() const { return size_max_; }

 private:
  struct Entry {
    uint64_t high = 0, low = 0;  // of the digest
    Offset offset;               // -1: free
  };
  struct Hasher;

  size_t SlotOf(ByteSpan key, Entry& wanted) const;  // the key's entry, or the free one where it belongs

  std::unique_ptr<Hasher> hasher_;
  std::vector<Entry> entries_;  // open addressing, probed linearly; at least one is free
  uint64_t size_ = 0, size_max_;
};

}  // namespace slipstream
