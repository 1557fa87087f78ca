// A set of records of one partition, named by their offsets and their producers. The records of a transaction lie
// between those of others, so offsets alone cannot name them. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "fetcher/follow_notice.h"
#include "log/base/topic_partition.h"

namespace slipstream {

class RecordSet {
 public:
  // Has the records of all producers but the exceptions, or only those of the exceptions.
  struct Piece {
    OffsetRange offsets;
    bool has_all = true;
    std::set<int64_t> exceptions = {};

    bool Has(int64_t producer_id) const { return has_all != exceptions.contains(producer_id); }
    bool operator==(const Piece&) const = default;
  };

  RecordSet() = default;
  explicit RecordSet(OffsetRange offsets) { Add({offsets}); }
  RecordSet(OffsetRange offsets, int64_t producer_id) { Add({offsets, false, {producer_id}}); }

  // REQUIRES: it lies after the others.
  void Add(Piece piece);

  RecordSet Without(const RecordSet& other) const;
  RecordSet Within(OffsetRange offsets) const { return Without(Without(RecordSet(offsets))); }
  // Returns the parts of `offsets` in which it has this producer's records.
  std::vector<OffsetRange> PartsOf(OffsetRange offsets, int64_t producer_id) const;

  const std::vector<Piece>& pieces() const { return pieces_; }
  bool empty() const { return pieces_.empty(); }
  int64_t CountOffsets() const;
  // From its first offset to its last. REQUIRES: it is not empty.
  OffsetRange bounds() const { return {pieces_.front().offsets.from, pieces_.back().offsets.to}; }
  bool operator==(const RecordSet&) const = default;

 private:
  std::vector<Piece> pieces_;  // in order; none is empty
};

using RecordSets = std::map<TopicPartition, RecordSet>;

}  // namespace slipstream
