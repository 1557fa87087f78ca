// partition.metadata: which topic id a partition directory belongs to (LOG-47, LOG-48).
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <optional>
#include <string>

#include "log/base/uuid.h"
#include "log/io/file_io.h"

namespace slipstream {

// Reads the topic id; nullopt: there is no file. kDataLoss: the file is malformed or has the zero id.
absl::StatusOr<std::optional<Uuid>> ReadPartitionMetadata(FileIo& io, const std::filesystem::path& partition_directory);
// Writes the file; durable on return. REQUIRES: the id is not zero.
absl::Status WritePartitionMetadata(FileIo& io, const std::filesystem::path& partition_directory, Uuid topic_id);

// Return the file's path and content, for callers that write many at once.
std::filesystem::path PartitionMetadataPath(const std::filesystem::path& partition_directory);
std::string PartitionMetadataText(Uuid topic_id);

}  // namespace slipstream
