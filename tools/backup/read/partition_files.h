// Finds out which offsets the files of a partition have, without a PartitionLog: the log may be in use, or closed.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>
#include <vector>

#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "log/io/file_io.h"

namespace slipstream {

struct SegmentOnDisk {
  Offset base, end;  // `end` follows its last whole batch
  uint64_t bytes = 0;
};

struct PartitionFiles {
  Uuid topic_id;                        // zero: it has none
  std::vector<SegmentOnDisk> segments;  // in offset order; empty: the directory or all its segments are gone
};

// Reads the last batch headers of each segment, unless `before` has it with the same size. Blocks.
absl::StatusOr<PartitionFiles> LookAtPartitionFiles(FileIo& io, const std::filesystem::path& directory,
                                                    const PartitionFiles& before);

}  // namespace slipstream
