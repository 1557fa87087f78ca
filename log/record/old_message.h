// Recognises messages in formats before magic 2. We cannot read them (LOG-26), but recovery must not mistake them for
// torn bytes and truncate them (LOG-29).
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/io/file_io.h"

namespace slipstream {

// Returns true if a whole message of magic 0 or 1 with the right CRC is at `at`. The CRC is needed: after a torn write
// there may be zeros where the magic byte should be.
absl::StatusOr<bool> IsOldMessage(File& file, FilePosition at, uint64_t file_bytes);
// Returns the same for the beginning of `bytes`.
bool IsOldMessage(ByteSpan bytes);

}  // namespace slipstream
