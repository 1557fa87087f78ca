// Replaces segments by their compacted versions (LOG-134). After a crash at any point, clearing the leftovers gives the
// old segments or the new ones (LOG-133). The steps: log/README.md.
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <span>
#include <vector>

#include "log/base/offset.h"
#include "log/io/file_io.h"

namespace slipstream {

// Gives the `cleaned` segments their final names and renames the `replaced` ones to .deleted; returns the .deleted
// names, for removal later. Durable on return. Blocking, for renames and at most five fsyncs of the directory, whatever
// the segments' size. REQUIRES: `cleaned` (base offsets, rising) are complete and durable as .cleaned files.
// kResourceExhausted: the disk was full, or there was no free descriptor; everything is as it was, durably. Any other
// error leaves the directory half swapped, and only opening the log again shows which segments it has.
absl::StatusOr<std::vector<std::filesystem::path>> SwapSegments(FileIo& io, const std::filesystem::path& directory,
                                                                std::span<const Offset> cleaned,
                                                                std::span<const Offset> replaced);

}  // namespace slipstream
