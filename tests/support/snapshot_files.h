// The producer snapshots that a log has on its disk.
#pragma once

#include <absl/strings/match.h>

#include <algorithm>
#include <vector>

#include "log/base/status.h"
#include "log/io/file_io.h"
#include "log/segment/segment_name.h"

namespace slipstream {

// Returns their offsets, rising.
inline absl::StatusOr<std::vector<Offset>> ListProducerSnapshots(FileIo& io, const std::filesystem::path& directory) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(directory, /*directories=*/false));
  std::vector<Offset> offsets;
  for (const std::string& name : names) {
    if (!absl::EndsWith(name, kSnapshotSuffix)) continue;
    if (const std::optional<Offset> offset = OffsetFromFileName(name)) offsets.push_back(*offset);
  }
  std::ranges::sort(offsets);
  return offsets;
}

}  // namespace slipstream
