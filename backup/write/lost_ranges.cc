#include "backup/write/lost_ranges.h"

#include <algorithm>
#include <utility>

#include "backup/read/range_reader.h"
#include "log/status.h"

namespace slipstream {
namespace {

// Reads these ranges of one entry or state, and adds the damaged ones to `lost`.
absl::Status ReadSuspects(ObjectStore& store, const RestorePlan& suspects,
                          const std::vector<const StoredRange*>& stored, std::vector<LostRange>& lost) {
  constexpr uint64_t kCheckedAheadBytes = 32 << 20;
  RangeReader reader(store, suspects, suspects.RangesOf([](const TopicPartition&) { return true; }),
                     kCheckedAheadBytes);
  for (const StoredRange* const range : stored) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<RangeReader::Read> read, reader.Next());
    if (read && !read->damage.ok()) lost.push_back({*range, std::string(read->damage.message())});
  }
  return absl::OkStatus();
}

}  // namespace

bool BelongsToTail(const StoredRange& range, const PartitionTail& tail) {
  return BelongsToMark(range, {.lineage = tail.lineage, .start = tail.start, .end = tail.end});
}

absl::StatusOr<std::vector<LostRange>> FindLostRanges(ObjectStore& store, bool reads_records) {
  // The catalog comes first: it names only objects that were stored before it.
  SLIP_ASSIGN_OR_RETURN(const Catalog catalog, Catalog::Open(store));
  const std::map<TopicPartition, PartitionTail>& tails = catalog.head().tails;
  std::vector<LostRange> lost;
  if (tails.empty()) return lost;
  SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> listed, store.List(kDataFolder, ""));
  absl::Status read;
  SLIP_RETURN_IF_ERROR(catalog.ForEachAddition([&](const CatalogEntry& entry) {
    RestorePlan suspects;
    std::vector<const StoredRange*> stored;
    for (const DataObject& object : entry.objects) {
      const auto found = std::ranges::lower_bound(listed, object.name, {}, &StoredObject::name);
      if (!reads_records && found != listed.end() && found->name == object.name && found->size == object.size) continue;
      suspects.objects.push_back({object.name, object.size});
      for (const StoredRange& range : object.ranges) {
        const auto tail = tails.find(range.partition);
        if (tail == tails.end() || !BelongsToTail(range, tail->second)) continue;
        suspects.ranges.push_back({&range.partition, suspects.objects.size() - 1, range.position, range.size, range.crc,
                                   range.from, range.to});
        stored.push_back(&range);
      }
    }
    if (read.ok()) read = ReadSuspects(store, suspects, stored, lost);
  }));
  SLIP_RETURN_IF_ERROR(read);
  return lost;
}

}  // namespace slipstream
