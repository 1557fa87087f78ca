// Kafka's offset checkpoint files, of which a log dir has several. Text: a version line, a count line, then lines of
// "topic partition offset" (LOG-50..LOG-53).
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <map>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/io/file_io.h"

namespace slipstream {

inline constexpr char kRecoveryPointCheckpoint[] = "recovery-point-offset-checkpoint";  // everything below is durable
inline constexpr char kLogStartCheckpoint[] = "log-start-offset-checkpoint";            // where file names do not tell
inline constexpr char kHighWatermarkCheckpoint[] = "replication-offset-checkpoint";
inline constexpr char kCleanerCheckpoint[] = "cleaner-offset-checkpoint";  // compaction has cleaned everything below

using OffsetCheckpoint = std::map<TopicPartition, Offset>;

// Reads a checkpoint. A missing or empty file has no entries. kDataLoss names file and line of a malformed entry.
absl::StatusOr<OffsetCheckpoint> ReadOffsetCheckpoint(FileIo& io, const std::filesystem::path& path);
// Replaces the file atomically; durable on return.
absl::Status WriteOffsetCheckpoint(FileIo& io, const std::filesystem::path& path, const OffsetCheckpoint& offsets);

}  // namespace slipstream
