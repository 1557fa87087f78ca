#include "tools/mirror/sharing/share.h"

namespace slipstream {

// FNV-1a, and a last step that spreads the final characters. All releases must compute the same key.
ShareKey ShareKeyOf(const TopicPartition& partition) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char letter : partition.topic) hash = (hash ^ static_cast<uint8_t>(letter)) * 0x100000001b3;
  hash = (hash ^ (hash >> 32)) * 0x9e3779b97f4a7c15;
  return (hash >> 16) + static_cast<uint32_t>(partition.partition);
}

}  // namespace slipstream
