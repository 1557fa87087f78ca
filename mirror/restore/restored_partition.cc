#include "mirror/restore/restored_partition.h"

#include <algorithm>

#include "log/check.h"

namespace slipstream {

void RestoredPartition::Rewind(const OffsetPair& to) {
  note.next = to;
  if (!note.places) note.places.emplace();
  note.places->erase(note.places->lower_bound(to.source), note.places->end());
  unplaced_.clear();
  for (const RestoredCommit& commit : commits)
    if (commit.offset >= to.source) unplaced_.insert(commit.offset);
}

void RestoredPartition::Pass(const OffsetRun& run) {
  Place(run.source + run.count, {run.source, run.target});
  note.next = {run.source + run.count, run.target + run.count};
  is_note_stored = false;
}

void RestoredPartition::Confirm(const OffsetRun& run) {
  if (!note.append) return Pass(run);
  if (note.append->first_batch < Offset{0}) note.append->first_batch = run.target;
  note.append->checkpoint = run.target + run.count;
  Pass({run.source, note.next.target, run.count});
}

void RestoredPartition::Finish(Offset source_end) {
  Place(source_end, {source_end, note.next.target});
  note.next.source = source_end;
  note.step = std::max(note.step, RestoreStep::kWritten);
  is_note_stored = false;
}

void RestoredPartition::BecomeConfigured() {
  SLIP_CHECK(note.step != RestoreStep::kWriting);
  note.step = RestoreStep::kConfigured;
  is_note_stored = false;
}

// Places the groups below an offset. If `next` is 50 at the source and 40 at the target, 47 becomes 40, and 53
// becomes 43.
void RestoredPartition::Place(Offset below, const OffsetPair& next) {
  while (!unplaced_.empty() && *unplaced_.begin() < below) {
    const Offset committed = unplaced_.extract(unplaced_.begin()).value();
    const Offset place = next.target + std::max<int64_t>(committed - next.source, 0);
    if (place != PlaceWithoutHoles(committed)) note.places->emplace(committed, place);
  }
}

Offset RestoredPartition::PlaceOf(Offset committed) const {
  if (committed >= note.next.source) return note.next.target;
  SLIP_CHECK(note.places.has_value());
  const auto noted = note.places->find(committed);
  return noted != note.places->end() ? noted->second : PlaceWithoutHoles(committed);
}

}  // namespace slipstream
