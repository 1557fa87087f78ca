// Checks the disk of a log dir.
#pragma once

#include <cstdint>
#include <filesystem>

#include "mirror/plan/finding.h"

namespace slipstream {

// Reports the free space of a log dir, which may not exist yet, and how fast it takes records that must be on the disk.
// Warns if root runs this for a log dir of another user.
// Writes for about a second, at most 256 MiB, to a file without a name: nothing stays, even after a kill.
// `segment_bytes`: segment.bytes; less free space is a warning.
void CheckDisk(const std::filesystem::path& log_dir, int64_t segment_bytes, const ReportFinding& report);

}  // namespace slipstream
