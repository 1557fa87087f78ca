#include "tools/backup/read/range_list.h"

#include <algorithm>

#include "log/base/bytes.h"
#include "log/record/varint.h"

namespace slipstream {
namespace {

constexpr size_t kRangesPerBlock = 128;
constexpr uint64_t kSkippedBytesMax = 256 << 10, kRequestedBytesMax = 4 << 20;

}  // namespace

bool SharesDownload(const PlannedRange& first, const PlannedRange& last, const PlannedRange& next) {
  const uint64_t end = last.position + last.size;
  return next.object == last.object && next.position >= end && next.position <= end + kSkippedBytesMax &&
         next.position + next.size - first.position <= kRequestedBytesMax;
}

uint64_t RequestsForDownload(uint64_t size) { return (std::max<uint64_t>(size, 1) - 1) / kRequestedBytesMax + 1; }

void RangeList::Add(const PlannedRange& range) {
  if (size_++ % kRangesPerBlock == 0) {
    if (!blocks_.empty()) blocks_.back().packed.shrink_to_fit();
    blocks_.push_back({range.from, range.object});
    last_.end = range.from;
    last_.object = range.object;
  }
  std::vector<std::byte>& packed = blocks_.back().packed;
  const auto pack = [&](auto... numbers) { (AppendVarint(packed, Zigzag(static_cast<int64_t>(numbers))), ...); };
  pack(range.object - last_.object, range.position, range.size, range.from - last_.end, range.end - range.from);
  for (const int shift : {24, 16, 8, 0}) packed.push_back(static_cast<std::byte>(range.crc >> shift));
  last_ = range;
  bytes_ += range.size;
  range_bytes_max_ = std::max(range_bytes_max_, range.size);
}

RangeList::Cursor RangeList::From(size_t number, size_t count_max) const {
  number = std::min(number, size_);
  Cursor cursor(*this, number / kRangesPerBlock, number + std::min(count_max, size_ - number));
  while (cursor.range().number < number) cursor.Advance();
  return cursor;
}

RangeList::Cursor RangeList::From(Offset offset) const {
  const auto later = static_cast<size_t>(std::ranges::upper_bound(blocks_, offset, {}, &Block::from) - blocks_.begin());
  Cursor cursor(*this, std::max<size_t>(later, 1) - 1, size_);
  while (!cursor.at_end() && cursor.range().end <= offset) cursor.Advance();
  return cursor;
}

RangeList::Cursor::Cursor(const RangeList& list, size_t block, size_t end) : list_(&list), end_(end) {
  range_.partition = list.last_.partition;
  range_.number = block * kRangesPerBlock;
  Unpack();
}

void RangeList::Cursor::Advance() {
  ++range_.number;
  Unpack();
}

void RangeList::Cursor::Unpack() {
  if (at_end()) return;
  const Block& block = list_->blocks_[range_.number / kRangesPerBlock];
  if (range_.number % kRangesPerBlock == 0) {
    position_ = 0;
    range_.object = block.object;
    range_.end = block.from;
  }
  ByteCursor packed(ByteSpan(block.packed).subspan(position_));
  range_.object += static_cast<size_t>(packed.ZigzagVarlong());
  range_.position = static_cast<uint64_t>(packed.ZigzagVarlong());
  range_.size = static_cast<uint64_t>(packed.ZigzagVarlong());
  range_.from = range_.end + packed.ZigzagVarlong();
  range_.end = range_.from + packed.ZigzagVarlong();
  range_.crc = packed.UInt32();
  position_ += packed.position();
}

}  // namespace slipstream
