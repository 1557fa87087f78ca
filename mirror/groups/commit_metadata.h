// Decides whether the metadata of a committed offset is still true at other offsets. Pure.
#pragma once

#include <absl/strings/escaping.h>

#include <string>

namespace slipstream {

// Kafka Streams commits the partition's time, in base64: a version of 1 or 2, then milliseconds in eight bytes.
inline bool IsMetadataOfStreams(const std::string& metadata) {
  std::string bytes;
  return absl::Base64Unescape(metadata, &bytes) && bytes.size() >= 9 && (bytes[0] == 1 || bytes[0] == 2) &&
         bytes[1] == bytes[2] && (bytes[1] == '\0' || bytes[1] == '\xff');
}

// Some consumers keep distances from the offset there, so unknown metadata moves only if these stay the same.
inline std::string MetadataAtTarget(const std::string& metadata, bool keeps_distances) {
  return keeps_distances || IsMetadataOfStreams(metadata) ? metadata : "";
}

}  // namespace slipstream
