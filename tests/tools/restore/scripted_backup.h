// A real backup in a directory, whose history a test writes. It has one topic, "orders", with one partition.
#pragma once

#include <string>
#include <vector>

#include "log/base/check.h"
#include "settings/time/point_in_time.h"
#include "tests/support/batches.h"
#include "tests/support/temp_dir.h"
#include "tools/backup/store/open_store.h"
#include "tools/common/opened_backup.h"

namespace slipstream {

// Restore point N is taken in hour N + 1. It adds ten records, which were written in the first ten minutes of hour N.
class ScriptedBackup {
 public:
  static constexpr char kCluster[] = "east";
  static constexpr int64_t kBeginMs = 1'700'000'000'000, kMinuteMs = 60'000;

  static TopicPartition Orders() { return {"orders", 0}; }
  static Timestamp TimeAt(int64_t hour, int64_t minute = 0) { return {kBeginMs + (60 * hour + minute) * kMinuteMs}; }
  static std::string TextAt(int64_t hour, int64_t minute = 0) { return FormatPointInTime(TimeAt(hour, minute)); }

  // Takes a restore point for each of these log start offsets.
  explicit ScriptedBackup(const std::vector<int64_t>& log_starts) {
    CreateTopicAgain();
    for (const int64_t start : log_starts) AddRestorePoint(start);
  }

  void CreateTopicAgain() { tail_ = {.topic_id = Uuid::Random(), .lineage = {tail_.lineage.branch + 1}}; }
  const Uuid& topic_id() const { return tail_.topic_id; }

  // The source has lost its last ten records, and continues on another branch.
  void Truncate() {
    tail_.end = tail_.end + -10;
    tail_.lineage.ancestors.push_back({tail_.lineage.branch++, tail_.end});
  }

  // The source gets ten records that the backup never sees.
  void MissRecords() {
    gaps_.push_back({tail_.end, tail_.end + 10});
    tail_.end = tail_.end + 10;
  }

  void AddRestorePoint(int64_t log_start) {
    CatalogEntry entry;
    entry.first = catalog_.head().header.number + 1;
    entry.header = {.number = entry.first,
                    .time = TimeAt(entry.first),
                    .cluster_id = kCluster,
                    .writer = {.first_entry = 1, .id = WriterId(1, 1), .interval_ms = 60 * kMinuteMs},
                    .last_branch = tail_.lineage.branch,
                    .last_state = catalog_.LastKnownState()};
    entry.objects.push_back(StoreRecords(entry.first));
    tail_.start = Offset{log_start};
    entry.tails[Orders()] = tail_;

    RestorePoint point{.summary = {.time = entry.header.time,
                                   .entry = entry.first,
                                   .partitions = 1,
                                   .partitions_lacking = gaps_.empty() ? 0 : 1,
                                   .last_branch = tail_.lineage.branch,
                                   .groups = {".*"}}};
    point.source.topics["orders"] = {.id = tail_.topic_id, .partitions = 1, .settings = TopicSettings()};
    point.source.groups["app"][Orders()] = {tail_.end, ""};
    point.marks[Orders()] = {tail_.lineage, tail_.start, tail_.end, tail_.end, gaps_};
    entry.restore_points = {point.summary};
    catalog_.head().AddChanges(point, entry);
    SLIP_CHECK(catalog_.Append(entry).ok());
  }

  void LoseRecordsOf(int64_t restore_point) { SLIP_CHECK(store_->Delete(ObjectOf(restore_point + 1)).ok()); }

  OpenedBackup Open() {
    return OpenedBackup::Open(
               OpenStore(), [this](absl::string_view line) { warnings.emplace_back(line); },
               [](const std::string&) { return true; })
        .value();
  }

  std::vector<std::string> warnings;

 private:
  static std::string ObjectOf(int64_t entry) { return DataObjectName(WriterId(1, 1), entry); }
  std::unique_ptr<ObjectStore> OpenStore() const { return OpenObjectStore(dir_.path() / "backup", {}).value(); }

  DataObject StoreRecords(int64_t entry) {
    const std::vector<std::byte> batch = MakeBatch({.base_offset = tail_.end.value,
                                                    .record_count = 10,
                                                    .base_timestamp = TimeAt(entry - 1).value,
                                                    .timestamp_step = kMinuteMs});
    DataObject object{.name = ObjectOf(entry), .entry = entry};
    object.ranges.push_back(
        {Orders(), tail_.lineage.branch, tail_.end, tail_.end + 10, 0, batch.size(), Crc32c(batch)});
    tail_.end = tail_.end + 10;

    const std::string content = std::string(AsText(batch)) + EncodeObjectIndex(object.ranges);
    object.size = content.size();
    SLIP_CHECK(CreateCatalogObject(*store_, object.name, content).ok());
    return object;
  }

  const TempDir dir_;
  const std::unique_ptr<ObjectStore> store_ = OpenStore();
  Catalog catalog_ = Catalog::OpenOrCreate(*store_, kCluster).value();
  PartitionTail tail_;
  std::vector<OffsetRange> gaps_;
};

}  // namespace slipstream
