// CRC-32C (Castagnoli), the checksum of record batches (LOG-02) and snapshots.
#pragma once

#include <cstdint>

#include "log/base/bytes.h"

namespace slipstream {

// Returns the CRC of `bytes`. To continue, pass the CRC of the bytes before; start with 0.
uint32_t Crc32c(ByteSpan bytes, uint32_t crc = 0);

// Returns the CRC of a message whose beginning was changed from `before` to `after`, without reading the rest of it.
// `crc`: of the old message. REQUIRES: before.size() == after.size().
uint32_t Crc32cWithNewBeginning(uint32_t crc, ByteSpan before, ByteSpan after, uint64_t rest_bytes);

}  // namespace slipstream
