// PartitionLog: starting behind records that are in remote storage only (TS-06, TS-09).
//
// Nothing on this disk can rebuild the epochs and producers of those records. So the new segment is created last: if it
// exists, everything else does. Each step is durable before the next one:
//   1. the producer snapshot at the new start; while the old log exists, a start would remove it as above the log end
//   2. the old segments and snapshots are removed
//   3. the new epochs
//   4. the checkpoints; with a lower recovery point the snapshot would not be trusted
//   5. the new, empty segment. Without it a start creates an empty log at the checkpointed log start.
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/partition_log.h"
#include "log/producer_snapshot.h"
#include "log/producer_state_loading.h"
#include "log/segment/segment.h"

namespace slipstream {
namespace {

// The state comes from outside: from a leader and from a remote storage that may contradict each other.
absl::Status CheckState(const RemoteLogState& state) {
  if (state.log_start_offset < Offset{0} || state.log_start_offset > state.next_offset)
    return absl::InvalidArgumentError(
        absl::StrCat("log start ", state.log_start_offset.value, " is not within 0 and ", state.next_offset.value));
  EpochStart before;
  for (const EpochStart& entry : state.epochs) {
    if (entry.epoch <= before.epoch || entry.start_offset <= before.start_offset ||
        entry.start_offset >= state.next_offset)
      return absl::DataLossError(absl::StrCat("invalid leader epoch history: epoch ", entry.epoch.value,
                                              " starts at offset ", entry.start_offset.value, ", the previous epoch ",
                                              before.epoch.value, " at offset ", before.start_offset.value,
                                              ", and the log ends at offset ", state.next_offset.value));
    before = entry;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PartitionLog::RebuildFrom(const RemoteLogState& state, absl::FunctionRef<absl::Status()> checkpoint) {
  SLIP_RETURN_IF_ERROR(Usable());
  SLIP_CHECK(state.next_offset > log_end_offset_);
  SLIP_RETURN_IF_ERROR(CheckState(state));
  SLIP_ASSIGN_OR_RETURN(ProducerStateTable producers,
                        ProducersFromSnapshot(AsBytes(state.producer_snapshot), state.next_offset));
  SLIP_RETURN_IF_ERROR(ForgetJournalEntries());
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> names, io_.Open(directory_, OpenMode::kDirectory));
  SLIP_RETURN_IF_ERROR(ReplaceFile(io_, ProducerSnapshotPath(directory_, state.next_offset), state.producer_snapshot));
  truncations_.Raise();
  NoteSegmentNamesChanged();
  const auto rebuild = [&]() -> absl::Status {
    for (auto segment = segments_.rbegin(); segment != segments_.rend(); ++segment)
      SLIP_RETURN_IF_ERROR(MarkDeleted((*segment)->base_offset()));
    SLIP_RETURN_IF_ERROR(RemoveSnapshotsAbove(io_, directory_, Offset{-1}, snapshots_));
    SLIP_RETURN_IF_ERROR(names->Sync());
    SLIP_RETURN_IF_ERROR(epochs_->Replace(state.epochs));
    SLIP_RETURN_IF_ERROR(checkpoint());
    // Even if the next calls fail, later checkpoints must repeat these offsets.
    log_start_offset_ = state.log_start_offset;
    high_watermark_ = log_end_offset_ = recovery_point_ = state.next_offset;
    CheckOffsets();
    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Segment> fresh, Segment::Create(io_, directory_, state.next_offset, config_));
    SLIP_RETURN_IF_ERROR(names->Sync());
    open_segment_ = nullptr;
    segments_.clear();
    segments_.push_back(std::move(fresh));
    return absl::OkStatus();
  };
  SLIP_RETURN_IF_ERROR(FailUnlessOk(
      rebuild(), absl::StrCat("cannot start the local log after the segments in remote storage, at offset ",
                              state.next_offset.value)));
  snapshots_ = {state.next_offset};
  unsynced_snapshots_.clear();
  producers_ = std::move(producers);
  producers_.OnHighWatermark(state.next_offset);
  first_dirty_offset_.reset();
  dirty_times_.clear();
  UpdateDamage();
  uncleanable_ = absl::OkStatus();
  epochs_ahead_ = start_unsynced_ = false;
  return absl::OkStatus();
}

}  // namespace slipstream
