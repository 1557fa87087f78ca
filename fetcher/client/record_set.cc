#include "fetcher/client/record_set.h"

#include <algorithm>

namespace slipstream {
namespace {

RecordSet::Piece SubtractProducers(OffsetRange offsets, const RecordSet::Piece& one, const RecordSet::Piece& other) {
  RecordSet::Piece left{offsets, one.has_all && !other.has_all};
  for (const std::set<int64_t>* const exceptions : {&one.exceptions, &other.exceptions})
    for (const int64_t producer : *exceptions)
      if ((one.Has(producer) && !other.Has(producer)) != left.has_all) left.exceptions.insert(producer);
  return left;
}

}  // namespace

void RecordSet::Add(Piece piece) {
  if (piece.offsets.from >= piece.offsets.to || (!piece.has_all && piece.exceptions.empty())) return;
  Piece* const last = pieces_.empty() ? nullptr : &pieces_.back();
  if (last != nullptr && last->offsets.to == piece.offsets.from && last->has_all == piece.has_all &&
      last->exceptions == piece.exceptions)
    last->offsets.to = piece.offsets.to;
  else
    pieces_.push_back(std::move(piece));
}

RecordSet RecordSet::Without(const RecordSet& other) const {
  RecordSet left;
  for (const Piece& piece : pieces_) {
    Offset next = piece.offsets.from;
    for (const Piece& taken : other.pieces_) {
      const OffsetRange both{std::max(next, taken.offsets.from), std::min(piece.offsets.to, taken.offsets.to)};
      if (both.from >= both.to) continue;
      left.Add({{next, both.from}, piece.has_all, piece.exceptions});
      left.Add(SubtractProducers(both, piece, taken));
      next = both.to;
    }
    left.Add({{next, piece.offsets.to}, piece.has_all, piece.exceptions});
  }
  return left;
}

std::vector<OffsetRange> RecordSet::PartsOf(OffsetRange offsets, int64_t producer_id) const {
  std::vector<OffsetRange> parts;
  for (const Piece& piece : pieces_) {
    const OffsetRange both{std::max(offsets.from, piece.offsets.from), std::min(offsets.to, piece.offsets.to)};
    if (both.from >= both.to || !piece.Has(producer_id)) continue;
    if (!parts.empty() && parts.back().to == both.from)
      parts.back().to = both.to;
    else
      parts.push_back(both);
  }
  return parts;
}

int64_t RecordSet::CountOffsets() const {
  int64_t count = 0;
  for (const Piece& piece : pieces_) count += piece.offsets.to - piece.offsets.from;
  return count;
}

}  // namespace slipstream
