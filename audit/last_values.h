// Decides which keys of a compacted partition differ between a source and its copy. Pure; used on one thread.
//
// The two logs have other offsets, and are cleaned at other times. What places the copy in the source are the records
// that both have: the copy has come at least as far as the newest of them, and neither log has deleted by age what
// follows the oldest.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <limits>
#include <vector>

#include "fetcher/client/key_table.h"

namespace slipstream {

struct DifferentKeys {
  static constexpr size_t kNamedMax = 3;
  int64_t count = 0;
  std::vector<Offset> named;  // of the last records of the first keys, in order

  void Add(Offset offset);
};

struct KeyVerdict {
  DifferentKeys only_in_source, other_value;  // with offsets of the source
  DifferentKeys only_in_copy;                 // with offsets of the copy
  int64_t pending = 0;                        // keys that have changed beyond the copy's end
  // Keys that one side has, and that the other may have deleted by age.
  DifferentKeys older_in_source, older_in_copy;
  Timestamp newest_of_older{-1};  // in the source

  bool differs() const { return only_in_source.count + other_value.count + only_in_copy.count > 0; }
};

// For each slice of the keys the caller adds the copy's records, then the source's in order, and then calls Judge.
class LastValues {
 public:
  // `copied_to`: the copy is known to have come as far as this offset of the source. `lag_end`: the source's records
  // from here on count as no lag.
  LastValues(Offset copied_to, Offset lag_end, size_t keys_max = KeyTable::kKeysMax)
      : table_(keys_max), copied_to_(copied_to), lag_end_(lag_end) {}

  void AddOfCopy(const Record& record) { Add(KeyTable::Side::kCopy, record); }
  // Returns true if the copy's last record of the key has this value. `follows_hole`: the source has removed records
  // below this one.
  bool AddOfSource(const Record& record, bool follows_hole);
  // Adds the present slice to `verdict`. `source_may_lack`, `copy_may_lack`: this side may have deleted keys by age.
  void Judge(bool source_may_lack, bool copy_may_lack, KeyVerdict& verdict) const;
  bool NextSlice();  // false: this was the last

  int64_t lag() const { return lag_; }  // records of the source beyond the copy's end

 private:
  static constexpr Offset kNoRecord{std::numeric_limits<int64_t>::max()};

  void Add(KeyTable::Side side, Record record);
  bool IsPending(const KeyEntry& key) const;

  KeyTable table_;
  absl::flat_hash_set<int64_t> found_;  // offsets of the copy's last records of this slice that the source has too
  Offset copied_to_;
  const Offset lag_end_;
  Offset whole_to_{0};                                              // the source has removed no record below it
  Offset first_in_source_ = kNoRecord, first_in_copy_ = kNoRecord;  // of the records that both have
  int64_t lag_ = 0;
};

}  // namespace slipstream
