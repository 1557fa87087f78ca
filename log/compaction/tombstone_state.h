// What a replica of a compacted partition knows about the tombstones and transaction markers that its log lacks.
// broker/README.md has the rules.
#pragma once

#include <absl/status/statusor.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>

#include "log/base/offset.h"
#include "log/io/file_io.h"

namespace slipstream {

// In the partition's directory; Kafka ignores it. One line: "bound=120 whole=1700000000000 missed=0".
// " removed=80" follows if PartitionLog::tombstones_removed_below() is lower than the bound.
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

// The same file with the offset below which tombstones and markers were really removed. Any thread may call its
// functions: a flush saves the state while compaction saves a removal.
class TombstoneFile {
 public:
  // kDataLoss: the file is damaged. `compacted` is the bound of a log without a state.
  absl::StatusOr<TombstoneState> Read(FileIo& io, const std::filesystem::path& partition_directory, Offset compacted);
  // Writes removed_below() and `state`; nullopt: the state that the file has. Durable on return.
  absl::Status Write(FileIo& io, const std::filesystem::path& partition_directory,
                     const std::optional<TombstoneState>& state);

  Offset removed_below() const { return removed_below_; }
  void NoteRemoval(Offset below) { removed_below_ = std::max(removed_below(), below); }  // on the log's thread
  bool is_removal_saved() const { return saved_removed_below_.load() >= removed_below(); }

 private:
  std::mutex mutex_;  // held while the file is written
  TombstoneState in_file_;
  std::atomic<Offset> removed_below_ = Offset{0}, saved_removed_below_ = Offset{0};
};

// Returns the warning for a log with `may_have_missed`.
std::string MissedTombstonesLine(absl::string_view partition);

}  // namespace slipstream
