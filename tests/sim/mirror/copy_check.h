// Compares what a partition's source has committed with what the target got: each record once and in order, and groups
// that skip none. Knows which record a copy is of, also where rows repeat, since those must come in the source's order.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "log/base/clock.h"
#include "tests/sim/kafka/model_log.h"
#include "tests/sim/trace.h"
#include "tools/copies/notes/mirror_checkpoint.h"

namespace slipstream::mirror_sim {

using kafka_sim::ModelLog;
using kafka_sim::ModelRecord;
using kafka_sim::RecordsOf;

inline constexpr char kRowHeader[] = "row";  // of the source's tombstones

class CopyCheck {
 public:
  CopyCheck(sim::Trace& trace, std::string name, bool rows_repeat)
      : trace_(trace), name_(std::move(name)), rows_repeat_(rows_repeat) {}

  // At the source.
  void OnWritten(const std::vector<ModelRecord>& records, int64_t transaction_of);  // -1: of nobody
  void OnTransactionEnd(int64_t producer, bool is_committed);
  void OnRemoved(Offset offset);
  void OnRemovedBelow(Offset start);
  // The mirror has written down how far it is.
  void OnCheckpointStored(const MirrorCheckpoint& checkpoint,
                          bool is_late);  // is_late: it came over a closed connection

  // Somebody has deleted the checkpoint. A mirror that starts before the next one compares records.
  void OnCheckpointDeleted() { may_lack_position_ = true; }

  // At the target.
  void OnProduced(ByteSpan batch, const ModelLog::Appended& appended);  // REQUIRES: it was appended
  void OnWrittenByOthers(size_t records) { copies_.insert(copies_.end(), records, kNone); }
  void OnCopyRemoved(Offset offset) { last_removed_copy_ = std::max(last_removed_copy_, offset); }
  void OnAllCopiesRemoved() { emptied_at_ = copies_.size(); }
  // A group that has read the source up to `read` gets an offset of the target, before which these records are left.
  void OnGroupMoved(Offset read, Offset target, const std::vector<Offset>& left);

  // Reports a key whose value at the target is not the last one that the source has committed.
  void CheckKeys(const std::map<std::string, std::string>& at_target);

  // Reports a record that was committed before this time, and that the source has and the target never got.
  void CheckCompleteUntil(Timestamp time);

  bool has_all() const;
  // Returns false if neither a checkpoint nor the source's records show where the copy ends. `ends_late`: a dead
  // mirror's request has outdated the checkpoint.
  bool CanBePlaced(bool ends_late) const;
  // Returns true if a dead mirror's checkpoint has replaced that of the producer which has written last.
  bool HasOutdatedCheckpoint() const { return late_checkpoint_of_ && *late_checkpoint_of_ != last_producer_; }
  Offset copied_to() const;  // of the source: after the last copied record
  // Returns where a group continues that has read the source up to `read`, so that it repeats nothing.
  Offset TargetOf(Offset read) const;
  // Returns how many offsets of the source from `read` to `end` have no copy. A group that stands at `read` may repeat
  // as many records.
  int64_t CountUncopied(Offset read, Offset end) const;
  bool is_whole() const { return CountMissing(Offset{0}, copied_to()) == 0; }  // the source has removed nothing
  uint64_t records() const { return copies_.size(); }
  uint64_t repaired() const { return repaired_; }
  uint64_t doubles() const { return doubles_; }

 private:
  enum class Fate : uint8_t { kOpen, kCommitted, kAborted };
  struct Written {
    ModelRecord record;
    int64_t transaction_of;
    Fate fate;
    bool is_removed = false;
    int64_t last_copy = -1;  // its offset at the target
    Timestamp committed_at = SystemClock().WallTime();
  };
  static constexpr size_t kNone = static_cast<size_t>(-1);

  void OnRepaired(const ModelRecord& tombstone);
  size_t SourceOf(const ModelRecord& copy) const;
  int64_t CountMissing(Offset from, Offset to) const;  // offsets that the source has removed
  // Returns true if both logs still have all records that were copied from this offset of the source on.
  bool HaveAllCopiesFrom(Offset from) const;
  bool IsMissing(const Written& written) const { return written.fate == Fate::kCommitted && !written.is_removed; }

  sim::Trace& trace_;
  const std::string name_;
  const bool rows_repeat_;
  std::pair<int64_t, int16_t> last_producer_;         // id and epoch of the target's last batch
  std::pair<int64_t, int16_t> timely_checkpoint_of_;  // id and epoch of the last checkpoint that was not late
  int32_t last_sequence_ = -1;                        // its first one
  size_t after_last_batch_ = 0;                       // next_, without the checkpoints since that batch
  std::optional<std::pair<int64_t, int16_t>> late_checkpoint_of_;  // nullopt: the stored one replaced none late
  std::vector<Written> written_;
  std::map<Offset, size_t> by_offset_;
  std::vector<size_t> copies_;  // by their offsets: of which record; kNone: a repair or another producer wrote it
  size_t next_ = 0;             // after the last one that was copied
  uint64_t doubles_ = 0, repaired_ = 0;
  bool may_lack_position_ = false;
  std::optional<size_t> emptied_at_;                 // the target's end when its last batch was removed
  Offset noted_{0};                                  // of the source
  Offset last_removed_copy_;                         // of the target
  Offset start_{0};                                  // of the source's log
  std::set<std::pair<int64_t, int16_t>> producers_;  // with their epochs, that checkpoints have named
};

}  // namespace slipstream::mirror_sim
