// The text format of all of Kafka's checkpoint files (LOG-50): a version line, a count line, then one entry per line.
// Every line ends with LF.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "log/io/file_io.h"

namespace slipstream {

using CheckpointFields = std::span<const absl::string_view>;

// Calls `entry` with the fields of each entry, in the order of the file. Returns kDataLoss with file and line if
// `entry` fails or the text is malformed. A missing or empty file has no entries. A file without its last LF is
// malformed: only a torn write leaves one, and its last number may be incomplete.
absl::Status ReadCheckpointText(FileIo& io, const std::filesystem::path& path, size_t fields_per_entry,
                                absl::FunctionRef<absl::Status(CheckpointFields)> entry);

// Replaces the file atomically (LOG-53); durable on return. Entries come without LF.
absl::Status WriteCheckpointText(FileIo& io, const std::filesystem::path& path,
                                 const std::vector<std::string>& entries);

// Returns the content of such a file.
std::string CheckpointText(const std::vector<std::string>& entries);

// Parses a whole number in [0, max]. kDataLoss names `what` it is, and the text.
absl::StatusOr<int64_t> ParseCheckpointNumber(absl::string_view text, absl::string_view what, int64_t max);

}  // namespace slipstream
