// What of a file lies in the page cache, so that a thread with clients never waits for a read from the disk.
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>
#include <span>

#include "log/base/offset.h"

namespace slipstream {

// Returns false if a part of these bytes is not in memory yet. Takes about a microsecond per MiB.
bool IsInPageCache(int descriptor, FilePosition at, uint64_t bytes);
// Reads the bytes into the page cache and waits for them. Returns 0 or an errno; the end of the file is no error.
int ReadIntoPageCache(int descriptor, FilePosition at, uint64_t bytes);

// Reads until `into` is full or the file ends, and returns the bytes read. nullopt: the read would wait, or it failed.
// On a file system without RWF_NOWAIT it does a plain read, which may wait, and sets `lacks_nowait`. The caller keeps
// that flag with the file.
std::optional<size_t> ReadFromPageCache(int descriptor, std::span<std::byte> into, FilePosition at,
                                        std::atomic<bool>& lacks_nowait);

// Returns how many pages these bytes touch. REQUIRES: bytes > 0.
inline uint64_t CountPagesTouched(FilePosition at, uint64_t bytes, uint64_t page_bytes) {
  return (at.value + bytes - 1) / page_bytes - at.value / page_bytes + 1;
}

}  // namespace slipstream
