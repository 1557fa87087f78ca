#include "mirror/groups/copied_offsets.h"

#include <algorithm>

namespace slipstream {

void CopiedOffsets::Begin(Offset source, Offset target) {
  begin_ = source;
  target_end_ = target;
  runs_.clear();
}

void CopiedOffsets::Add(const OffsetRun& run) {
  target_end_ = run.target + run.count;
  if (!runs_.empty() && runs_.back().source + runs_.back().count == run.source &&
      runs_.back().target + runs_.back().count == run.target) {
    runs_.back().count += run.count;
    return;
  }
  runs_.push_back(run);
  if (runs_.size() <= kRunsMax) return;
  begin_ = runs_.front().source + runs_.front().count;
  runs_.pop_front();
}

std::optional<Offset> CopiedOffsets::Translate(Offset source) const {
  if (source < begin_) return std::nullopt;
  const auto next = std::ranges::upper_bound(runs_, source, {}, &OffsetRun::source);
  if (next != runs_.begin()) {
    const OffsetRun& run = *std::prev(next);
    if (source < run.source + run.count) return run.target + (source - run.source);
  }
  return next == runs_.end() ? target_end_ : next->target;
}

}  // namespace slipstream
