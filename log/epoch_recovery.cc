#include "log/epoch_recovery.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "log/base/status.h"
#include "log/segment/batch_header_reader.h"

namespace slipstream {
namespace {

// Returns whether the epoch file is missing or contradicts the first or last batch (KAFKA-10432, KAFKA-7897).
absl::StatusOr<bool> EpochsDisagree(const std::vector<std::unique_ptr<Segment>>& segments,
                                    const LeaderEpochCache& epochs, Offset log_start_offset) {
  const auto disagrees = [&](const BatchPlace& batch) {
    const Offset at = std::max(batch.base_offset, log_start_offset);
    if (batch.leader_epoch < LeaderEpoch{0} || batch.last_offset < at) return false;
    return epochs.EpochForOffset(at) != std::optional(batch.leader_epoch);
  };
  // Compares the first batch at the log start, not the first one of the first segment: the epochs may have been
  // truncated to the log start before the checkpoint had it, and then have no entry for older batches.
  for (const std::unique_ptr<Segment>& segment : segments) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<BatchPlace> first, segment->Find(log_start_offset));
    if (!first) continue;
    if (disagrees(*first)) return true;
    break;
  }
  for (auto segment = segments.rbegin(); segment != segments.rend(); ++segment) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<BatchPlace> last, (*segment)->LastBatch());
    if (last) return disagrees(*last);
  }
  return false;
}

// Rebuilds the epochs in one step. If a crash left only some of them, the next appends would hide the gap.
absl::Status RebuildEpochs(const std::vector<std::unique_ptr<Segment>>& segments, LeaderEpochCache& epochs) {
  std::vector<EpochStart> found;
  for (const std::unique_ptr<Segment>& segment : segments) {
    SLIP_RETURN_IF_ERROR(segment->ForEachHeader([&](const BatchHeaderReader& reader) {
      const LeaderEpoch epoch = reader.header().partition_leader_epoch();
      if (epoch > (found.empty() ? LeaderEpoch{} : found.back().epoch))
        found.push_back({epoch, reader.header().base_offset()});
      return absl::OkStatus();
    }));
    segment->Release();
  }
  return epochs.Replace(std::move(found));
}

// A log that has deleted all its records keeps the epoch at its end, because an election by logs compares it.
absl::Status AlignEpochsOfEmptied(const Segment& first, Offset end, LeaderEpochCache& epochs) {
  SLIP_RETURN_IF_ERROR(epochs.TruncateFromEnd(Offset{end.value + 1}));

  // A file from before the deletion may lack the newest epochs, and recovery cannot read them from deleted segments.
  // A follower that fetched with an older epoch would truncate committed offsets.
  const bool is_saved_at_end = !epochs.entries().empty() && epochs.entries().back().start_offset == end;
  const bool has_batches = first.base_offset() < end;
  return is_saved_at_end || has_batches ? epochs.TruncateFromStart(end) : epochs.Clear();
}

}  // namespace

absl::StatusOr<LeaderEpochCache> LoadEpochs(FileIo& io, const std::filesystem::path& path, std::string& notice) {
  absl::StatusOr<LeaderEpochCache> epochs = LeaderEpochCache::Load(io, path);
  if (!absl::IsDataLoss(epochs.status())) return epochs;
  notice = absl::StrCat(path.native(), " is damaged, so the leader epochs are read from the log");
  SLIP_RETURN_IF_ERROR(io.Remove(path));
  return LeaderEpochCache::Load(io, path);
}

absl::Status NoteIfNewer(LeaderEpochCache& epochs, const RecordBatchView& header) {
  const LeaderEpoch epoch = header.partition_leader_epoch();
  if (epoch <= epochs.latest_epoch().value_or(LeaderEpoch{})) return absl::OkStatus();
  return epochs.NoteToBeSaved(epoch, header.base_offset());
}

absl::Status AlignEpochs(const std::vector<std::unique_ptr<Segment>>& segments, Offset log_start_offset,
                         Offset log_end_offset, LeaderEpochCache& epochs) {
  if (log_start_offset == log_end_offset && log_end_offset > Offset{0})
    return AlignEpochsOfEmptied(*segments.front(), log_end_offset, epochs);

  // A leader notes its epoch before it has written anything, so many files end with an epoch without records. Rewriting
  // them all would take most of a start's time.
  epochs.ForgetFromEnd(log_end_offset);
  SLIP_ASSIGN_OR_RETURN(const bool disagree, EpochsDisagree(segments, epochs, log_start_offset));
  if (disagree) SLIP_RETURN_IF_ERROR(RebuildEpochs(segments, epochs));
  return epochs.TruncateFromStart(log_start_offset);
}

}  // namespace slipstream
