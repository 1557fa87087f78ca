// meta.properties, which says what cluster and node a log dir belongs to (LOG-54, LOG-55), and the clean-shutdown
// marker (LOG-56).
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <optional>
#include <string>

#include "log/base/uuid.h"
#include "log/io/file_io.h"

namespace slipstream {

// Version 0 of the file may lack any field. Kafka 3 with ZooKeeper wrote it, and a file without a version counts as it.
struct MetaProperties {
  std::string cluster_id;  // "": not in the file
  int32_t node_id = 0;     // -1: not in the file
  Uuid directory_id;       // zero: not in the file

  bool complete() const { return !cluster_id.empty() && node_id >= 0 && !directory_id.IsZero(); }
};

// Reads the file; nullopt: there is none. kDataLoss names the file and the key that is missing or wrong.
absl::StatusOr<std::optional<MetaProperties>> ReadMetaProperties(FileIo& io, const std::filesystem::path& log_dir);
absl::Status WriteMetaProperties(FileIo& io, const std::filesystem::path& log_dir, const MetaProperties& properties);

bool HasCleanShutdownMark(FileIo& io, const std::filesystem::path& log_dir);
// Removes the marker, durably, so that the next start after a crash does not find it. Returns the broker epoch in it,
// -1 if it has none; nullopt: there was no marker.
absl::StatusOr<std::optional<int64_t>> TakeCleanShutdownMark(FileIo& io, const std::filesystem::path& log_dir);
// Writes the marker. `broker_epoch`: of this broker's registration at a controller; -1: it had none. REQUIRES: all logs
// are closed and durable, and nothing changes them any more.
absl::Status WriteCleanShutdownMark(FileIo& io, const std::filesystem::path& log_dir, int64_t broker_epoch);

}  // namespace slipstream
