// Whether the process comes close to its limit of open files (RLIMIT_NOFILE).
#pragma once

#include <cstdint>
#include <string>

namespace slipstream {

// How much of the limit each log needs to keep its files open. A log that gets records has up to four: the .log, a
// second time for direct writes or the journal, and two indexes. They may be half of the limit, see
// NearsOpenFilesLimit.
constexpr uint64_t kOpenFilesLimitPerLog = 2 * 4;

// Returns true if at least half of the files that the process may open are open. `descriptor` is the one opened last:
// its number alone shows this, since the system gives out the lowest free one. -1, of a simulated disk: false.
bool NearsOpenFilesLimit(int descriptor);
// Counts how often NearsOpenFilesLimit has returned true in this process. While it rises, idle logs close their files.
uint32_t DescriptorShortages();

uint64_t OpenFilesMax();
// Returns "this process may have 1024 files open: raise that limit (ulimit -n, LimitNOFILE= of systemd)".
std::string DescribeOpenFilesLimit();

}  // namespace slipstream
