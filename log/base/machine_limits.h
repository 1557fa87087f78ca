// The cores and the memory that this process may use. A container or a systemd service often has less than its machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>

namespace slipstream {

struct CgroupLimits {
  std::optional<double> cores;  // nullopt: no limit
  std::optional<int64_t> memory_bytes;
};

// Returns the lowest limits of this process's cgroup and those above it, of version 1 or 2. `root` has proc/ and sys/.
CgroupLimits ReadCgroupLimits(const std::filesystem::path& root = "/");

// Returns the share of their default sizes that buffers get, if `copies` flows have to fit into this limit: 1/8 to 1.
double BufferShare(std::optional<int64_t> memory_bytes, size_t copies);

// These two read the limits once. Any thread.
size_t UsableCores();  // at least 1
// Returns a default number of bytes or connections, reduced by BufferShare.
int64_t FitToMemory(int64_t amount, size_t copies = 1);

}  // namespace slipstream
