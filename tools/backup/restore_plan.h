// Finds a restore point in a backup, and the stored ranges that hold its records.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tools/backup/catalog.h"
#include "tools/backup/range_index.h"
#include "tools/backup/read/range_list.h"
#include "tools/backup/restore_point_order.h"

namespace slipstream {

// What a backup offers.
struct BackupHistory {
  std::vector<RestorePointSummary> restore_points;  // that can be restored, in the order of their entries
  size_t marked = 0;                                // a prune has marked the first of them for deletion
  std::vector<BackupEvent> events;                  // since the oldest of them
  mutable std::vector<std::shared_ptr<const RestorePoint>> last_read = {};  // by ShareRestorePoint
};
// Also fills `index`, if there is one. Blocks, as all functions here do.
absl::StatusOr<BackupHistory> ReadHistory(const Catalog& catalog, RangeIndex* index = nullptr);

// REQUIRES: ReadHistory has returned `summary`.
absl::StatusOr<RestorePoint> ReadRestorePoint(const Catalog& catalog, const RestorePointSummary& summary);
// Keeps the last few results in `history`, since the topics of a request mostly need the same restore points.
absl::StatusOr<std::shared_ptr<const RestorePoint>> ShareRestorePoint(const Catalog& catalog,
                                                                      const BackupHistory& history,
                                                                      const RestorePointSummary& summary);

// Returns true if the range has batches of the partition as it was at the mark.
bool BelongsToMark(const StoredRange& range, const PartitionMark& mark);

struct PlannedPartition {
  PartitionMark mark;  // its gaps include what the catalog has lost
  RangeList ranges;
  bool lacks_ranges = false;  // the catalog has lost some
};

// Its ranges point to its partitions, so it cannot be copied.
struct RestorePlan {
  RestorePlan() = default;
  RestorePlan(RestorePlan&&) = default;
  RestorePlan& operator=(RestorePlan&&) = default;

  RestorePointSummary summary;
  SourceDescription source;                               // of the chosen topics
  std::map<TopicPartition, PlannedPartition> partitions;  // the chosen ones, and Kafka's two internal topics
  std::vector<StoredObject> objects;                      // their sizes reach to their last planned range
  uint64_t requests = 0;                                  // that download all ranges
  // If set, readers pass a damaged range and call this, on any thread, each time they meet it. Otherwise they fail.
  std::function<void(const PlannedRange& range, const absl::Status& why)> on_damage;
};

using PartitionChooser = std::function<absl::StatusOr<bool>(const TopicPartition&)>;
using PartVisitor = std::function<void(const CatalogEntry&, CatalogPart)>;
// The plan has the ranges of the objects that `is_read`; nullptr: of all. Its gaps are the same either way. `on_part`
// sees the catalog as it is read.
absl::StatusOr<RestorePlan> PlanRestore(const Catalog& catalog, RestorePoint restore_point,
                                        const PartitionChooser& is_chosen,
                                        const std::function<bool(const DataObject&)>& is_read = nullptr,
                                        const PartVisitor& on_part = nullptr);
inline absl::StatusOr<bool> AnyPartition(const TopicPartition&) { return true; }
// Plans all marks without a request to the store. A partition's ranges after the first `ranges_max` count as lost.
// REQUIRES: the index covers the topics.
absl::StatusOr<RestorePlan> PlanFromIndex(const RangeIndex& index, RestorePoint restore_point, size_t ranges_max);

// Checks by their names and sizes that `stored`, the listing of data/, has the objects of a plan. kDataLoss names the
// first few that differ.
absl::Status CheckObjects(const ObjectStore& store, const std::vector<StoredObject>& stored, const RestorePlan& plan);
// Returns the objects of the plan that must be retrieved first. Reads one byte of each that `stored` shows as archived.
absl::StatusOr<std::vector<std::string>> FindArchived(ObjectStore& store, const std::vector<StoredObject>& stored,
                                                      const RestorePlan& plan);

}  // namespace slipstream
