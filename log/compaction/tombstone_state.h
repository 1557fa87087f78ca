// What a replica of a compacted partition knows about the tombstones and transaction markers that its log lacks.
// broker/README.md has the rules.
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <string>

#include "log/base/offset.h"
#include "log/io/file_io.h"

namespace slipstream {

// In the partition's directory; Kafka ignores it. One line: "bound=120 whole=1700000000000 missed=0".
inline constexpr char kTombstoneFile[] = "slipstream-tombstones";

struct TombstoneState {
  // Tombstones and markers may be missing below this offset, and so is every record that one of them deletes or aborts.
  // It is above the log end while a new replica copies that part.
  Offset bound{0};

  // For leaders that keep no bound.
  Timestamp whole_at = {};       // when the log last had all records, or was empty; -1: unknown
  bool may_have_missed = false;  // the leader has compacted records that this log lacked for too long

  bool operator==(const TombstoneState&) const = default;
};

// Returns the default if there is no file. kDataLoss: it is damaged.
absl::StatusOr<TombstoneState> ReadTombstoneState(FileIo& io, const std::filesystem::path& partition_directory);
// Durable on return.
absl::Status WriteTombstoneState(FileIo& io, const std::filesystem::path& partition_directory,
                                 const TombstoneState& state);

// Returns the warning for a log with `may_have_missed`.
std::string MissedTombstonesLine(absl::string_view partition);

}  // namespace slipstream
