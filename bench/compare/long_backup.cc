// Writes the backup of a cluster whose partitions each got one record in every minute, for `scripts/compare restore`.
// The catalog is stored by the backup's own code. The last restore point is now.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <string>

#include "log/base/status.h"
#include "log/record/crc32c.h"
#include "log/record/record_batch_writer.h"
#include "tools/backup/catalog.h"
#include "tools/backup/store/open_store.h"

namespace slipstream {
namespace {

constexpr int64_t kMinuteMs = 60'000;
constexpr char kClusterId[] = "AAAAAAAAQACAAAAAAAAAAg";

struct BackupShape {
  int32_t partitions = 0, partitions_per_topic = 0;
  int64_t minutes = 0, kept_minutes = 0;  // of the backup, and of the source's retention
};

RestorePoint EmptyCluster(int32_t partitions, int32_t partitions_per_topic) {
  RestorePoint restore_point;
  restore_point.summary = {.partitions = partitions, .last_branch = partitions, .groups = {".*"}};
  for (int32_t i = 0; i < partitions; ++i) {
    const TopicPartition name{absl::StrCat("shop.events.", i / partitions_per_topic), i % partitions_per_topic};
    restore_point.source.topics[name.topic] = {Uuid::Random(), name.partition + 1,
                                               TopicSettings{{"retention.ms", "-1"}}};
    restore_point.marks[name] = {.lineage = {.branch = i + 1}, .start = Offset{0}, .end = Offset{0}};
  }
  return restore_point;
}

absl::Status StoreMinute(Catalog& catalog, const EntryHeader& header, int64_t kept_minutes,
                         RestorePoint& restore_point) {
  CatalogEntry entry{.header = header, .first = header.number};
  DataObject& object = entry.objects.emplace_back();
  std::string bytes;
  for (auto& [name, mark] : restore_point.marks) {
    const Offset offset = mark.end;
    mark.end = mark.earlier_end = offset + 1;
    mark.start = std::max(mark.start, mark.end + -kept_minutes);
    RecordBatchWriter writer({.base_offset = offset});
    writer.Append({.timestamp = header.time, .value = AsBytes(absl::StrCat(mark.lineage.branch))});
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::byte> batch, std::move(writer).Finish());
    object.ranges.push_back({name, mark.lineage.branch, offset, mark.end, bytes.size(), batch.size(), Crc32c(batch)});
    absl::StrAppend(&bytes, AsText(batch));
    entry.tails[name] = {.topic_id = restore_point.source.topics.at(name.topic).id,
                         .lineage = mark.lineage,
                         .start = mark.start,
                         .end = mark.end,
                         .last_batch = offset,
                         .last_crc = RecordBatchView(batch).crc(),
                         .epochs = {{LeaderEpoch{0}, Offset{0}}},
                         .complete_at = header.time};
  }
  bytes += EncodeObjectIndex(object.ranges);
  object.name = DataObjectName(header.writer.id, static_cast<uint64_t>(header.number));
  object.size = bytes.size();
  object.entry = restore_point.summary.entry = header.number;
  restore_point.summary.time = header.time;
  entry.restore_points = {restore_point.summary};
  catalog.head().AddChanges(restore_point, entry);
  SLIP_RETURN_IF_ERROR(CreateCatalogObject(catalog.store(), object.name, bytes));
  return catalog.Append(entry);
}

absl::Status WriteLongBackup(const std::string& location, const BackupShape& shape) {
  const std::atomic<bool> never = false;
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store, OpenObjectStore(location, {.stop = &never}));
  SLIP_ASSIGN_OR_RETURN(Catalog catalog, Catalog::OpenOrCreate(*store, kClusterId));
  RestorePoint restore_point = EmptyCluster(shape.partitions, shape.partitions_per_topic);
  EntryHeader header{.time = {TimeOf(*store).value - shape.minutes * kMinuteMs},
                     .cluster_id = kClusterId,
                     .writer = {.first_entry = 1, .id = WriterId(1, 1), .interval_ms = kMinuteMs},
                     .last_branch = shape.partitions};
  for (header.number = 1; header.number <= shape.minutes; ++header.number) {
    header.time.value += kMinuteMs;
    SLIP_RETURN_IF_ERROR(StoreMinute(catalog, header, shape.kept_minutes, restore_point));
  }
  return absl::OkStatus();
}

}  // namespace
}  // namespace slipstream

int main(int argc, char** argv) {
  const absl::Status written =
      argc == 6 ? slipstream::WriteLongBackup(
                      argv[1], {std::stoi(argv[2]), std::stoi(argv[3]), std::stoll(argv[4]), std::stoll(argv[5])})
                : absl::InvalidArgumentError(
                      "usage: long_backup NEW-DIRECTORY PARTITIONS PARTITIONS-PER-TOPIC MINUTES KEPT-MINUTES");
  if (!written.ok()) std::fprintf(stderr, "%s\n", std::string(written.message()).c_str());
  return written.ok() ? 0 : 1;
}
