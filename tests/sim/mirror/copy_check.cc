#include "tests/sim/mirror/copy_check.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/check.h"

namespace slipstream::mirror_sim {

void CopyCheck::OnWritten(const std::vector<ModelRecord>& records, int64_t transaction_of) {
  for (const ModelRecord& record : records) {
    by_offset_[record.offset] = written_.size();
    written_.push_back({record, transaction_of, transaction_of < 0 ? Fate::kCommitted : Fate::kOpen});
  }
}

void CopyCheck::OnTransactionEnd(int64_t producer, bool is_committed) {
  for (Written& written : written_) {
    if (written.transaction_of != producer || written.fate != Fate::kOpen) continue;
    written.fate = is_committed ? Fate::kCommitted : Fate::kAborted;
    written.committed_at = SystemClock().WallTime();
  }
}

void CopyCheck::OnRemoved(Offset offset) { written_.at(by_offset_.at(offset)).is_removed = true; }

void CopyCheck::OnRemovedBelow(Offset start) {
  start_ = start;
  for (auto each = by_offset_.begin(); each != by_offset_.end() && each->first < start; ++each)
    written_.at(each->second).is_removed = true;
}

size_t CopyCheck::SourceOf(const ModelRecord& copy) const {
  const auto is_copy = [&](const Written& written) {
    return written.record.timestamp == copy.timestamp && written.record.key == copy.key &&
           written.record.value == copy.value;
  };
  // The next one first: where rows repeat it is the only right one.
  const auto next = std::find_if(written_.begin() + static_cast<ptrdiff_t>(next_), written_.end(),
                                 [this](const Written& written) { return IsMissing(written); });
  if (next != written_.end() && is_copy(*next)) return static_cast<size_t>(next - written_.begin());
  if (rows_repeat_) return kNone;
  const auto found = std::ranges::find_if(written_, is_copy);
  return found == written_.end() ? kNone : static_cast<size_t>(found - written_.begin());
}

void CopyCheck::OnProduced(ByteSpan batch, const ModelLog::Appended& appended) {
  SLIP_CHECK_EQ(appended.base_offset.value, static_cast<int64_t>(copies_.size()));
  // A dead mirror's late batch continues its own records, whatever a later mirror has noted for another epoch.
  const std::pair<int64_t, int16_t> producer(RecordBatchView(batch).producer_id(),
                                             RecordBatchView(batch).producer_epoch());
  const int32_t sequence = RecordBatchView(batch).base_sequence();
  if (std::exchange(last_producer_, producer) == producer) {
    next_ = after_last_batch_;
    // Where rows repeat, its records may look like the next ones.
    if (sequence <= last_sequence_) trace_.Report("ONCE", absl::StrCat(name_, ": sequence ", sequence, " comes again"));
  }
  last_sequence_ = sequence;
  for (const ModelRecord& copy : RecordsOf(batch)) {
    if (!copy.tombstone_header.empty() && copy.tombstone_header != kRowHeader) {
      OnRepaired(copy);
      continue;
    }
    const size_t source = SourceOf(copy);
    const auto at = static_cast<int64_t>(copies_.size());
    copies_.push_back(source);
    const std::string what = absl::StrCat(name_, ": offset ", at, " of the target (", copy.value, ")");
    if (source == kNone) {
      trace_.Report("ORDER", absl::StrCat(what, " is not the next record of the source"));
      return;
    }
    Written& written = written_[source];
    if (written.last_copy >= 0) ++doubles_;
    written.last_copy = at;
    const std::string of = absl::StrCat(what, " is a copy of ", written.record.offset.value);
    if (written.fate != Fate::kCommitted) trace_.Report("COMMITTED", absl::StrCat(of, ", which is not committed"));
    if (source < next_) trace_.Report("ONCE", absl::StrCat(of, ", again"));
    // A checkpoint that goes back permits duplicates. A mirror that finds the end of the copy needs none.
    if (source >= after_last_batch_) next_ = std::max(next_, after_last_batch_);
    for (size_t skipped = next_; skipped < source; ++skipped)
      if (IsMissing(written_[skipped]))
        trace_.Report("ALL", absl::StrCat(of, ", but ", written_[skipped].record.offset.value, " was skipped"));
    after_last_batch_ = next_ = source + 1;
  }
}

// The source must have deleted the key since its last copied record. It may have written it again: that is still to be
// copied.
void CopyCheck::OnRepaired(const ModelRecord& tombstone) {
  const std::string what = absl::StrCat(name_, ": offset ", copies_.size(), " of the target removes ", tombstone.key);
  const auto last = std::find_if(copies_.rbegin(), copies_.rend(), [&](size_t source) {
    return source != kNone && written_[source].record.key == tombstone.key;
  });
  const size_t copied = last == copies_.rend() ? kNone : *last;
  copies_.push_back(kNone);
  ++repaired_;
  if (copied == kNone || !written_[copied].record.tombstone_header.empty())
    return trace_.Report("NEEDED", absl::StrCat(what, ", which the target does not have"));
  const bool is_deleted =
      std::any_of(written_.begin() + static_cast<ptrdiff_t>(copied), written_.end(), [&](const Written& later) {
        return later.record.key == tombstone.key && !later.record.tombstone_header.empty() &&
               later.fate == Fate::kCommitted;
      });
  if (!is_deleted) trace_.Report("LIVE", absl::StrCat(what, ", which the source has not deleted"));
}

void CopyCheck::CheckKeys(const std::map<std::string, std::string>& at_target) {
  std::map<std::string, std::string> wanted;  // "": deleted
  for (const Written& written : written_)
    if (written.fate == Fate::kCommitted)
      wanted[written.record.key] = written.record.tombstone_header.empty() ? written.record.value : "";
  for (const auto& [key, value] : wanted)
    if (const std::string there = at_target.contains(key) ? at_target.at(key) : ""; there != value)
      trace_.Report("KEYS", absl::StrCat(name_, ": ", key, " is '", there, "' at the target, not '", value, "'"));
}

void CopyCheck::OnGroupMoved(Offset read, Offset target, const std::vector<Offset>& left) {
  if (trace_.violation()) return;
  for (const Offset at : left) {
    const size_t source = copies_.at(static_cast<size_t>(at.value));
    if (source >= next_) continue;  // it will be copied again
    const Written& skipped = written_[source];
    if (skipped.record.offset >= read && !skipped.is_removed && skipped.last_copy < target.value)
      return trace_.Report("GROUP",
                           absl::StrCat(name_, ": a group that has read the source up to ", read.value, " gets offset ",
                                        target.value, ", which skips ", skipped.record.offset.value, " at ", at.value));
  }
}

int64_t CopyCheck::CountMissing(Offset from, Offset to) const {
  int64_t missing = std::clamp<int64_t>(start_ - from, 0, std::max<int64_t>(0, to - from));
  for (const Written& written : written_)
    missing += written.is_removed && written.record.offset >= std::max(from, start_) && written.record.offset < to;
  return missing;
}

bool CopyCheck::HaveAllCopiesFrom(Offset from) const {
  return start_ <= from && std::ranges::none_of(written_, [&](const Written& written) {
           return written.record.offset >= from && written.last_copy >= 0 &&
                  (written.is_removed || written.last_copy <= last_removed_copy_.value);
         });
}

// A new producer, or epoch, may begin before the end of the copy, and double records. That is right where the mirror
// had to count offsets that the source has removed since the last checkpoint, and then not by more than these.
// Holes that are older than the copy permit none. If the target has no batch left, nothing shows who wrote its last
// records, so the mirror may go back to its last checkpoint.
void CopyCheck::OnCheckpointStored(const MirrorCheckpoint& checkpoint, bool is_late) {
  // The next mirror may have read the checkpoints before a late one arrives.
  const Offset noted =
      std::exchange(noted_, is_late ? std::min(noted_, checkpoint.next.source) : checkpoint.next.source);
  const bool has_compared = std::exchange(may_lack_position_, may_lack_position_ && is_late);
  // A checkpoint of an older epoch may arrive late. The next mirror sees that it no longer counts.
  const auto [producer, is_unknown] =
      producers_.emplace(checkpoint.producer.producer_id, checkpoint.producer.producer_epoch);
  if (!is_late) timely_checkpoint_of_ = *producer;
  late_checkpoint_of_ = *producer == timely_checkpoint_of_ ? std::nullopt : std::optional(*producer);
  const auto later = std::next(producer);
  // An earlier checkpoint may have named an epoch that nobody has written with.
  const bool is_unused = !is_late && *producer > last_producer_;
  const bool is_new = is_unused || (is_unknown && (later == producers_.end() || later->first != producer->first));
  // The same holds once a newer producer id has written. Such a checkpoint permits no duplicate.
  const bool is_outdated = is_late && checkpoint.producer.producer_id < last_producer_.first;
  if (!is_new || is_outdated || checkpoint.next.source >= copied_to()) return;
  const auto next = std::ranges::find_if(
      written_, [&](const Written& written) { return written.record.offset >= checkpoint.next.source; });
  const int64_t doubled = std::count_if(next, written_.begin() + static_cast<ptrdiff_t>(next_),
                                        [this](const Written& written) { return IsMissing(written); });
  const Offset from = std::min(noted, checkpoint.next.source);
  const int64_t missing = CountMissing(from, copied_to());
  const bool may_go_back = has_compared || (emptied_at_ == copies_.size() && checkpoint.next.source >= noted);
  if (doubled > missing && !may_go_back)
    trace_.Report("ONCE", absl::StrCat(name_, ": a checkpoint goes back to ", checkpoint.next.source.value, " from ",
                                       copied_to().value, ", though only ", missing, " offsets are missing"));
  else if (doubled > 0 && !may_go_back && HaveAllCopiesFrom(from))
    trace_.Report("ONCE", absl::StrCat(name_, ": a checkpoint goes back to ", checkpoint.next.source.value, " from ",
                                       copied_to().value, ", though both logs have all copied records"));
  next_ = static_cast<size_t>(next - written_.begin());
}

bool CopyCheck::CanBePlaced(bool ends_late) const {
  if (!may_lack_position_ && !ends_late && !HasOutdatedCheckpoint()) return true;
  const auto is_removed = [this](size_t source) { return source != kNone && written_[source].is_removed; };
  return !rows_repeat_ && doubles_ == 0 && std::ranges::none_of(copies_, is_removed);
}

void CopyCheck::CheckCompleteUntil(Timestamp time) {
  for (const Written& written : written_)
    if (IsMissing(written) && written.last_copy < 0 && written.committed_at < time)
      return trace_.Report("LOSS",
                           absl::StrCat(name_, ": the copy lacks ", written.record.offset.value, ", committed ",
                                        time.value - written.committed_at.value, " ms before it counts as complete"));
}

bool CopyCheck::has_all() const {
  return std::none_of(written_.begin() + static_cast<ptrdiff_t>(next_), written_.end(),
                      [this](const Written& written) { return IsMissing(written); });
}

Offset CopyCheck::copied_to() const { return next_ == 0 ? Offset{0} : written_[next_ - 1].record.offset + 1; }

int64_t CopyCheck::CountUncopied(Offset read, Offset end) const {
  return end - read - std::ranges::count_if(written_, [&](const Written& written) {
           return written.record.offset >= read && written.last_copy >= 0;
         });
}

Offset CopyCheck::TargetOf(Offset read) const {
  auto target = static_cast<int64_t>(copies_.size());
  for (const Written& written : written_)
    if (written.record.offset >= read && written.last_copy >= 0) target = std::min(target, written.last_copy);
  // A group that reads the tombstones of a repair repeats no record of the source.
  while (target > 0 && copies_[static_cast<size_t>(target - 1)] == kNone) --target;
  return {target};
}

}  // namespace slipstream::mirror_sim
