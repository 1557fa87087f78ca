// PartitionLog: what it knows of its damage and holes, and how that is kept across restarts (LOG-204, LOG-206).
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "log/base/trouble.h"
#include "log/log_recovery.h"
#include "log/partition_log.h"
#include "log/segment/segment.h"

namespace slipstream {

absl::Status PartitionLog::ErrorOf(const LogDamage& damage) {
  return WithTrouble(
      absl::DataLossError(absl::StrCat(damage.ToString(), "; see damaged-records on the troubleshooting page")),
      TroubleKind::kDamagedRecords);
}

std::string LogDamage::ToString() const {
  const std::string offsets = absl::StrCat("offsets ", from.value, " to ", end.value - 1);
  if (!position)
    return absl::StrCat("the ", offsets, " are missing after ", path.native(), is_doubt ? ", which may be damage" : "");
  return absl::StrCat(path.native(), " is damaged at byte ", position->value, ", so some or all of the ", offsets,
                      " cannot be read here");
}

bool PartitionLog::ShowsCompaction() const {
  return config_.cleanup_compact || has_seen_compaction_ || first_dirty_offset_ > Offset{0} ||
         tombstones_.bound > Offset{0};
}

bool PartitionLog::HasUnexplainedHole(size_t number) const {
  const std::optional<Offset> hole = segments_[number]->state().hole;
  return hole && IsClosed(number) &&
         !notes_.gaps.Explain(std::max(*hole, log_start_offset_), SegmentEnd(number), ShowsCompaction());
}

std::optional<LogDamage> PartitionLog::DamageOf(size_t number) const {
  const Segment& segment = *segments_[number];
  const SegmentState& state = segment.state();
  if (!state.damage && !HasDoubt(number)) return std::nullopt;

  LogDamage damage{.path = segment.path(),
                   .segment = segment.base_offset(),
                   .from = state.damage ? state.damage->offset : *state.hole,
                   .end = SegmentEnd(number),
                   .is_doubt = !state.damage};
  if (state.damage && state.hole != damage.from) damage.position = state.damage->position;
  return damage;
}

std::vector<LogDamage> PartitionLog::ListDamage() const {
  std::vector<LogDamage> all;
  for (const DamageNote& note : notes_.of_segments)
    if (std::optional<LogDamage> damage = DamageOf(FloorSegment(note.base_offset))) all.push_back(*std::move(damage));
  return all;
}

absl::Status PartitionLog::damage() const {
  const std::vector<LogDamage> all = ListDamage();
  if (!all.empty()) return ErrorOf(all.front());

  // Only a replica searches for the place of the damage that compaction has met.
  return !is_replica_ && absl::IsDataLoss(uncleanable_) ? uncleanable_ : absl::OkStatus();
}

bool PartitionLog::IsInDoubt(Offset offset) const {
  const size_t number = FloorSegment(offset);
  return HasDoubt(number) && offset >= *segments_[number]->state().hole;
}

void PartitionLog::ServeHoles(bool serves) {
  for (const DamageNote& note : notes_.of_segments)
    segments_[FloorSegment(note.base_offset)]->state().serves_hole = serves;
}

void PartitionLog::Note(size_t number, const SegmentFindings& found) {
  segments_[number]->Note(found);
  has_seen_compaction_ |= found.shows_compaction;
  if (found.damage || found.hole || !notes_.of_segments.empty()) UpdateDamage();
}

void PartitionLog::NoteGap(const KnownGap& gap) {
  notes_.gaps.Add(gap);
  is_damage_unsaved_ = true;
  UpdateDamage();
}

void PartitionLog::UpdateDamage() {
  is_damage_unsaved_ |= notes_.gaps.KeepWithin(log_start_offset_, std::max(log_end_offset_, active_base_offset()));
  std::vector<DamageNote> notes;
  bool has_damage = false, has_hole = false;
  for (size_t i = FloorSegment(log_start_offset_); i < segments_.size(); ++i) {
    Segment& segment = *segments_[i];
    const SegmentState& state = segment.state();
    const bool is_unexplained = HasUnexplainedHole(i);
    if (!state.damage && !is_unexplained) continue;

    notes.push_back({segment.base_offset(), SegmentEnd(i), segment.size_bytes(), state.damage, state.hole});
    has_damage |= state.damage.has_value();
    has_hole |= is_unexplained;
    // A CRC may show that the damage begins earlier, and batches after it may be intact.
    if (state.damage && !state.later_runs) Suspect(segment);
  }

  has_damage_ = has_damage;
  has_hole_ = has_hole;
  is_damage_unsaved_ |= notes != notes_.of_segments;
  notes_.of_segments = std::move(notes);
}

absl::Status PartitionLog::LoadDamage(const LoadedLog& loaded) {
  SLIP_ASSIGN_OR_RETURN(notes_, ReadDamageNotes(io_, directory_));
  is_damage_unsaved_ = notes_.empty() && io_.Exists(directory_ / kDamageFile);  // so that the file goes
  for (const DamageNote& note : notes_.of_segments) {
    const size_t number = FloorSegment(note.base_offset);
    Segment& segment = *segments_[number];
    const bool is_same = segment.base_offset() == note.base_offset && segment.size_bytes() == note.bytes;
    if (is_same && SegmentEnd(number) == note.end_offset) segment.Note({.damage = note.damage, .hole = note.hole});
  }

  const std::vector<KnownGap> known = notes_.gaps.all();
  for (const KnownGap& gap : loaded.inherited_gaps)
    if (!std::ranges::contains(known, gap)) notes_.gaps.Add(gap);
  UpdateDamage();
  // At once, because the next start inherits none. On a full disk they may become doubts.
  if (notes_.gaps.all() != known) WriteDamageNotes(io_, directory_, notes_).IgnoreError();
  return absl::OkStatus();
}

absl::Status PartitionLog::SaveDamage() {
  SLIP_RETURN_IF_ERROR(CloseDamagedSegment());
  if (!std::exchange(is_damage_unsaved_, false)) return absl::OkStatus();
  const absl::Status saved = WriteDamageNotes(io_, directory_, DamageNotes(notes_));
  is_damage_unsaved_ |= !saved.ok();
  return saved;
}

// Only a closed segment is repaired.
absl::Status PartitionLog::CloseDamagedSegment() {
  if (active().damage() == nullptr) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(Usable());
  SLIP_RETURN_IF_ERROR(ForgetJournalEntries());
  SLIP_RETURN_IF_ERROR(CreateIfMissing(segments_.size() - 1));
  SLIP_RETURN_IF_ERROR(log_end_offset_ > active_base_offset() ? RollNow() : active().CutAtDamage());
  UpdateDamage();
  return absl::OkStatus();
}

// A leader sends from one segment, so a gap further on shows compaction. A gap at the start may be a lost segment.
bool PartitionLog::BeginsAfterHole(ByteSpan batches) const {
  if (!is_replica_ || batches.empty() || RecordBatchView(batches).base_offset() <= log_end_offset_) return false;
  if (ShowsCompaction()) return false;

  Offset next = RecordBatchView(batches).base_offset();
  for (BatchWalker walker(batches); walker.Next(); next = walker.batch().next_offset())
    if (walker.batch().record_count() < walker.batch().next_offset() - next) return false;
  return true;
}

// The note comes before the records: recovery takes an unknown gap for the end of the log.
absl::Status PartitionLog::RollOverHole(Offset base_offset) {
  const Offset hole = BatchesEnd();
  Segment& old = active();
  SLIP_RETURN_IF_ERROR(StartSegment(base_offset, [&old] { return old.Seal(); }));
  if (!is_replica_) return absl::OkStatus();
  old.Note({.hole = hole});
  NoteGap({.from = hole, .end = base_offset});
  return SaveDamage();
}

}  // namespace slipstream
