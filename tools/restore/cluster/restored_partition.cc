#include "tools/restore/cluster/restored_partition.h"

#include <algorithm>

#include "log/base/check.h"

namespace slipstream {

void RestoredPartition::Rewind(const OffsetPair& to) {
  checkpoint.next = to;
  if (!checkpoint.places) checkpoint.places.emplace();
  checkpoint.places->erase(checkpoint.places->lower_bound(to.source), checkpoint.places->end());
  unplaced_.clear();
  for (const RestoredCommit& commit : commits)
    if (commit.offset >= to.source) unplaced_.insert(commit.offset);
}

void RestoredPartition::Pass(const OffsetRun& run) {
  Place(run.source + run.count, {run.source, run.target});
  checkpoint.next = {run.source + run.count, run.target + run.count};
  is_checkpoint_stored = false;
}

void RestoredPartition::Confirm(const OffsetRun& run) {
  if (!checkpoint.append) return Pass(run);
  if (checkpoint.append->first_batch < Offset{0}) checkpoint.append->first_batch = run.target;
  checkpoint.append->counted_to = run.target + run.count;
  Pass({run.source, checkpoint.next.target, run.count});
}

void RestoredPartition::Finish(Offset source_end) {
  Place(source_end, {source_end, checkpoint.next.target});
  checkpoint.next.source = source_end;
  checkpoint.step = std::max(checkpoint.step, RestoreStep::kWritten);
  is_checkpoint_stored = false;
}

void RestoredPartition::BecomeConfigured() {
  SLIP_CHECK(checkpoint.step != RestoreStep::kWriting);
  checkpoint.step = RestoreStep::kConfigured;
  is_checkpoint_stored = false;
}

// Places the groups below an offset. If `next` is 50 at the source and 40 at the target, 47 becomes 40, and 53
// becomes 43.
void RestoredPartition::Place(Offset below, const OffsetPair& next) {
  while (!unplaced_.empty() && *unplaced_.begin() < below) {
    const Offset committed = unplaced_.extract(unplaced_.begin()).value();
    const Offset place = next.target + std::max<int64_t>(committed - next.source, 0);
    if (place != PlaceWithoutHoles(committed)) checkpoint.places->emplace(committed, place);
  }
}

Offset RestoredPartition::PlaceOf(Offset committed) const {
  if (committed >= checkpoint.next.source) return checkpoint.next.target;
  SLIP_CHECK(checkpoint.places.has_value());
  const auto noted = checkpoint.places->find(committed);
  return noted != checkpoint.places->end() ? noted->second : PlaceWithoutHoles(committed);
}

}  // namespace slipstream
