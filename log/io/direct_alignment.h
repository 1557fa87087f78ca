// Finds out whether an open file allows direct reads and writes. Changes no data.
#pragma once

#include <optional>

#include "log/io/file_io.h"

namespace slipstream {

// Returns the alignment that statx reports, or else ProbeDirectAlignment. nullopt: use the page cache.
std::optional<DirectAlignment> AskDirectAlignment(int descriptor);

// Decides by the type of the file system, since statx reports no alignment before Linux 6.1. Only ext4 and XFS count:
// others, such as tmpfs, may accept O_DIRECT and gain nothing by it. The caller must handle a refused open or write.
std::optional<DirectAlignment> ProbeDirectAlignment(int descriptor);

}  // namespace slipstream
