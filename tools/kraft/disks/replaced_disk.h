// Tells a disk that an operator has replaced from one that is only not mounted, as Kafka does: by its format.
#pragma once

#include <filesystem>
#include <vector>

#include "log/io/file_io.h"

namespace slipstream {

// Returns true if all log dirs are formatted, and one holds only what `kafka-storage format` has written. Call it
// before the log dirs are opened.
bool HasReplacedDisk(FileIo& io, const std::vector<std::filesystem::path>& log_dirs);

}  // namespace slipstream
