#include "broker/partition/recent_records.h"

#include <algorithm>
#include <utility>

#include "log/record/record_batch.h"

namespace slipstream {
namespace {

constexpr size_t kBytesBetweenEnds = 16 << 10;

}  // namespace

void RecentRecords::Add(ByteSpan batches, std::shared_ptr<const void> memory, std::shared_ptr<const void> held) {
  Run run{batches, std::move(memory), std::move(held), RecordBatchView(batches).base_offset(), {}};
  size_t last_end = 0;
  for (BatchWalker walker(batches); walker.Next();) {
    const size_t end = walker.valid_bytes();
    if (end - last_end < kBytesBetweenEnds && end < batches.size()) continue;
    run.ends.push_back({walker.batch().next_offset(), end});
    last_end = end;
  }
  runs_.push_back(std::move(run));
}

RecentRecords::Slice RecentRecords::Find(Offset offset, uint64_t bytes_max) const {
  const auto after = std::ranges::upper_bound(runs_, offset, {}, &Run::base_offset);
  if (after == runs_.begin()) return {};
  const Run& run = *std::prev(after);
  const auto end = std::ranges::upper_bound(run.ends, offset, {}, &BatchEnd::next_offset);
  if (end == run.ends.end()) return {};
  size_t first = end == run.ends.begin() ? 0 : std::prev(end)->bytes;
  BatchWalker walker(run.batches.subspan(first));
  while (walker.Next() && walker.batch().next_offset() <= offset) {
  }
  first += walker.position().value;
  const uint64_t limit = first + std::max<uint64_t>(bytes_max, walker.batch().bytes().size());
  // The last end within the limit. There may be none behind a small batch, whose own end is not noted.
  const auto beyond = std::ranges::upper_bound(run.ends, limit, {}, &BatchEnd::bytes);
  size_t last = beyond == run.ends.begin() ? 0 : std::prev(beyond)->bytes;
  if (last <= first) last = first + walker.batch().bytes().size();
  return {run.batches.subspan(first, last - first), run.memory};
}

void RecentRecords::ForgetBelow(Offset offset) {
  while (!runs_.empty() && runs_.front().ends.back().next_offset <= offset) runs_.pop_front();
}

}  // namespace slipstream
