// The .snapshot files of a partition directory: its producers' state at an offset, so that opening a log does not have
// to read all of it. Format: LOG-44. The file name has the offset up to which batches are applied, exclusive.
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/io/file_io.h"
#include "log/producer_state.h"

namespace slipstream {

// One entry of the file, with only the last batch of the producer (LOG-114).
struct ProducerSnapshotEntry {
  int64_t producer_id = -1;
  ProducerState state;
  bool operator==(const ProducerSnapshotEntry&) const = default;
};

std::string EncodeProducerSnapshot(const ProducerStateTable& table);
uint64_t ProducerSnapshotBytes(const ProducerStateTable& table);  // the size of that encoding
// kDataLoss says what is wrong: truncated, another version, a wrong CRC or a wrong count.
absl::StatusOr<std::vector<ProducerSnapshotEntry>> DecodeProducerSnapshot(ByteSpan content);

std::filesystem::path ProducerSnapshotPath(const std::filesystem::path& directory, Offset offset);

// Returns the producers' state from the content of the snapshot at `end`. kDataLoss as for DecodeProducerSnapshot.
absl::StatusOr<ProducerStateTable> ProducersFromSnapshot(ByteSpan content, Offset end);

// Writes the snapshot of `table`, named by its end offset. It gets its name once it is complete (LOG-45). Returns the
// file; the caller must fsync it before the recovery point passes it (LOG-86).
absl::StatusOr<std::shared_ptr<File>> WriteProducerSnapshot(FileIo& io, const std::filesystem::path& directory,
                                                            const ProducerStateTable& table);
// Does the same with what EncodeProducerSnapshot has returned.
absl::StatusOr<std::shared_ptr<File>> WriteProducerSnapshot(FileIo& io, const std::filesystem::path& directory,
                                                            Offset end, const std::string& content);

// Loads the newest sound one of `snapshots` (rising) within `start` and `bound`. Removes damaged ones, from the list
// too (LOG-46). If there is none, returns an empty table that ends at `start`.
absl::StatusOr<ProducerStateTable> LoadProducerSnapshot(FileIo& io, const std::filesystem::path& directory,
                                                        std::vector<Offset>& snapshots, Offset bound, Offset start);

}  // namespace slipstream
