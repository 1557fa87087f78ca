// Reads the journal that a crash has left, and writes its batches into their segments again. That comes before the logs
// are opened, so recovery finds the batches as if their files had been synced. All calls are blocking, and may be
// repeated after another crash.
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "log/io/file_io.h"
#include "log/journal/journal_format.h"

namespace slipstream {

// Entries of one log that follow each other in a segment.
struct JournaledRun {
  Uuid topic_id;
  Offset segment;
  FilePosition at;
  Offset from, end;
  std::string batches;
  std::string misfit = {};  // why ReplayJournal has left it out; empty: it has not
};

struct StoredJournal {
  std::map<std::string, std::vector<JournaledRun>> runs;  // that count, by the name of their directory; oldest first
  std::vector<std::string> damage;                        // in words for the user
};

// nullopt: the log dir has no journal. kDataLoss: both marks are damaged.
absl::StatusOr<std::optional<StoredJournal>> ReadJournal(FileIo& io, const std::filesystem::path& log_dir);

// Writes the runs, and syncs them. It also writes those that seem to be there: after a failed write-back the page cache
// has bytes that the disk lacks. Drops those of segments that retention has deleted.
absl::Status ReplayJournal(FileIo& io, const std::filesystem::path& log_dir, StoredJournal& journal, size_t threads);

// After this no power cut brings an entry back. OK if there is no journal.
absl::Status RemoveJournal(FileIo& io, const std::filesystem::path& log_dir);

// For programs that read a log dir without opening it. kDataLoss: after a crash, records are only in the journal.
absl::Status CheckJournalIsReplayed(FileIo& io, const std::filesystem::path& log_dir);

}  // namespace slipstream
