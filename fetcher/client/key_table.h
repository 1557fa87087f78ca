// Compares the last record of each key of a partition and of its copy, in bounded memory. Pure; used on one thread.
//
// The table holds one slice of the keys' hash space at a time. The caller reads both logs once for each slice:
//
//   KeyTable table;
//   do {
//     ...  // table.Add(side, record) for all records of both sides
//     ...  // table.ForEachDifference(...), or table.Find(key)
//   } while (table.NextSlice());
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "log/record.h"

namespace slipstream {

// The last record of a key on one side.
struct LastOfKey {
  Offset offset;  // -1: this side has no record of the key
  Timestamp timestamp;
  uint64_t value = 0;  // a hash that differs from process to process; 0: a tombstone, or no record

  bool is_live() const { return value != 0; }
};

struct KeyEntry {
  LastOfKey source, copy;

  bool differs() const { return source.value != copy.value; }  // a tombstone equals no record
  bool is_only_in_copy() const { return copy.is_live() && !source.is_live(); }
};

// Knows a key by 128 bits of its SHA-256, so the size of keys does not matter. To name a key, read its record again.
class KeyTable {
 public:
  enum class Side : uint8_t { kSource, kCopy };
  static constexpr size_t kKeysMax = 1'600'000;  // 136 MB, and half as much again while the table grows

  explicit KeyTable(size_t keys_max = kKeysMax);  // REQUIRES: at least 1
  ~KeyTable();

  // Ignores a record without a key, or with a key of another slice. The highest offset counts, whatever the order of
  // the calls. A full table narrows its slice, and leaves the keys that it drops to a later one.
  void Add(Side side, const Record& record);

  // Returns nullptr for a key of another slice, or one that neither side has. Valid until the next Add or NextSlice.
  const KeyEntry* Find(ByteSpan key) const;
  // Visits the keys of this slice whose last values differ, in no particular order.
  void ForEachDifference(absl::FunctionRef<void(const KeyEntry&)> visit) const;
  size_t size() const { return entries_.size(); }  // the keys of this slice, also the deleted ones

  // Empties the table. Returns false if this slice was the last: each key has then been in exactly one.
  bool NextSlice();

 private:
  using Digest = std::pair<uint64_t, uint64_t>;  // the first half decides about the slice
  class Hasher;

  void Narrow();

  const size_t keys_max_;
  std::unique_ptr<Hasher> hasher_;
  uint64_t first_ = 0, last_ = std::numeric_limits<uint64_t>::max();  // of the slice
  absl::flat_hash_map<Digest, KeyEntry> entries_;
};

}  // namespace slipstream
