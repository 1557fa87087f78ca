#include "tools/backup/read/partition_files.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>

#include "log/base/status.h"
#include "log/dir/partition_metadata.h"
#include "log/segment/batch_header_reader.h"
#include "log/segment/offset_index.h"
#include "log/segment/segment_name.h"

namespace slipstream {
namespace {

// Returns the last position below `bytes` that the index has, or 0. The index of an active segment ends with zeros.
FilePosition LastIndexedPosition(FileIo& io, const std::filesystem::path& path, uint64_t bytes) {
  FilePosition last{0};
  const absl::StatusOr<std::unique_ptr<File>> index = io.Open(path, OpenMode::kRead);
  if (!index.ok()) return last;
  for (uint64_t low = 0, high = (*index)->Size().value_or(0) / OffsetIndex::kEntryBytes; low < high;) {
    const uint64_t middle = low + (high - low) / 2;
    std::array<std::byte, OffsetIndex::kEntryBytes> entry{};
    if (!(*index)->ReadAt(entry, FilePosition{middle * entry.size()}).ok()) break;
    if (const uint64_t position = ReadBigEndian<uint32_t>(entry, 4); position > 0 && position < bytes) {
      last = FilePosition{position};
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return last;
}

// Returns the offset after the last whole batch; nullopt: there is none from this position on.
absl::StatusOr<std::optional<Offset>> EndOfWholeBatches(File& log, FilePosition from, uint64_t bytes) {
  std::optional<Offset> end;
  for (BatchHeaderReader reader(log, from, FilePosition{bytes});;) {
    const absl::StatusOr<bool> has_batch = reader.Next();
    if (!has_batch.ok() && !absl::IsDataLoss(has_batch.status())) return has_batch.status();
    if (!has_batch.value_or(false)) return end;
    end = reader.header().next_offset();
  }
}

absl::StatusOr<SegmentOnDisk> LookAtSegmentFile(FileIo& io, const std::filesystem::path& directory, Offset base,
                                                const PartitionFiles& before) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> log,
                        io.Open(directory / SegmentFileName(base, kLogSuffix), OpenMode::kRead));
  SLIP_ASSIGN_OR_RETURN(const uint64_t bytes, log->Size());
  // The last segment may be written within its size.
  const auto known = std::ranges::lower_bound(before.segments, base, {}, &SegmentOnDisk::base);
  if (before.segments.end() - known > 1 && known->base == base && known->bytes == bytes && known->end == known[1].base)
    return *known;
  const FilePosition indexed = LastIndexedPosition(io, directory / SegmentFileName(base, kOffsetIndexSuffix), bytes);
  SLIP_ASSIGN_OR_RETURN(std::optional<Offset> end, EndOfWholeBatches(*log, indexed, bytes));
  if (!end && indexed.value > 0) {
    SLIP_ASSIGN_OR_RETURN(end, EndOfWholeBatches(*log, FilePosition{0}, bytes));
  }
  return SegmentOnDisk{base, end.value_or(base), bytes};
}

}  // namespace

absl::StatusOr<PartitionFiles> LookAtPartitionFiles(FileIo& io, const std::filesystem::path& directory,
                                                    const PartitionFiles& before) {
  PartitionFiles files;
  const absl::StatusOr<std::vector<std::string>> names = io.List(directory, /*directories=*/false);
  if (!names.ok() && !io.Exists(directory)) return files;
  if (!names.ok()) return names.status();
  SLIP_ASSIGN_OR_RETURN(const std::optional<Uuid> topic_id, ReadPartitionMetadata(io, directory));
  files.topic_id = topic_id.value_or(Uuid());
  for (const std::string& name : *names) {
    const std::optional<Offset> base = OffsetFromFileName(name);
    if (!base || name != SegmentFileName(*base, kLogSuffix)) continue;
    const absl::StatusOr<SegmentOnDisk> segment = LookAtSegmentFile(io, directory, *base, before);
    if (absl::IsNotFound(segment.status())) continue;  // retention has just deleted it
    if (!segment.ok()) return segment.status();
    files.segments.push_back(*segment);
  }
  return files;
}

}  // namespace slipstream
