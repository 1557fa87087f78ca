// Finds the records of a life in the backup that the topic in use lacks.
//
// It lacks all of an earlier life, and those of its own life below its log start offsets, except for what was restored
// or appended. A write counts as long as its copies are in the topic, or in the backup of the topic's own life: from
// there they come back like any other record. So no record has two ways back.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fetcher/client/record_set.h"
#include "tools/restore/append/earlier_writes.h"
#include "tools/restore/cluster/restore_order.h"

namespace slipstream {

// All calls block.
class LackingRecords {
 public:
  // Both outlive this.
  LackingRecords(const AppendRequest& request, const EarlierWrites& earlier) : request_(request), earlier_(earlier) {}

  // Returns those of the restore point's life from offset 0 on, within the flags for partitions and offsets. The result
  // lives as long as this. It downloads records only to learn how transactions have ended.
  absl::StatusOr<const RecordSets*> At(size_t restore_point);
  // Returns the last restore point of that life, up to this one, that has some of them.
  TopicRestorePoints::Found FindLastRestorePointWithSome(size_t restore_point);
  // Returns the offset after the last record that may be lacking.
  Offset EndOf(const TopicAtRestorePoint& then, int32_t partition) const;

  // What At could not decide, with what to do.
  std::vector<std::string> Remarks() const;
  // At has met a write whose deleted copies are in the backup.
  bool has_deleted_copies() const { return has_deleted_copies_; }

 private:
  struct Present {
    int32_t partition = 0;
    RecordSet records;
    bool is_sure = true;  // false: the topic lacks some of them, and it is not known which
  };

  absl::StatusOr<std::vector<Present>> FindPresent(const std::string& life, size_t restore_point);
  absl::Status TakeOutDeleted(const FinishedWrite& write, Present& present);
  absl::StatusOr<RecordSets> FindOwnLifeInBackup() const;
  absl::Status DropUncommitted(size_t restore_point, RecordSets& lacking);
  void TakeOutUnsure(const Present& present, size_t restore_point, const std::string& life, RecordSet& lacking);

  const AppendRequest& request_;
  const EarlierWrites& earlier_;
  std::map<size_t, RecordSets> by_restore_point_;
  std::optional<RecordSets> own_life_;
  std::map<std::pair<std::string, int32_t>, std::string> remarks_;  // by life and partition
  bool has_deleted_copies_ = false;
};

// Return the part of `sets` from the log start offsets of a restore point on, and the part below them.
RecordSets RecordsSince(const RecordSets& sets, const TopicAtRestorePoint& then);
RecordSets RecordsBefore(const RecordSets& sets, const TopicAtRestorePoint& then);
int64_t CountOffsetsOf(const RecordSets& sets);
// Leaves out the empty sets.
PartitionRanges BoundsOfRecords(const RecordSets& sets);

}  // namespace slipstream
