// One log's part of the journal: the batches that it has appended since its last sync, for the next entry.
#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "log/journal/journal.h"

namespace slipstream {

class Segment;

// Used on the log's thread.
class JournaledLog {
 public:
  // `directory` is the name of the log's, and outlives this. `paced` is only compared, and may be nullptr.
  JournaledLog(std::shared_ptr<Journal> journal, absl::string_view directory, const PacedLog* paced)
      : journal_(std::move(journal)), directory_(directory), paced_(paced) {}
  ~JournaledLog() { ClearBatches(); }
  JournaledLog(const JournaledLog&) = delete;
  JournaledLog& operator=(const JournaledLog&) = delete;

  Journal& journal() const { return *journal_; }

  // Entries need a descriptor of their own: see Journal::Add. If Open fails, the segment gets none. Open is blocking.
  bool MustOpen(const Segment& active) const;
  void Open(FileIo& io, const Segment& active);
  // Lets the next entry begin where the segment ends now.
  // REQUIRES: a sync of all files and names up to there begins, and AddEntry is not called before it has succeeded.
  void ContinueAfter(const Segment& active);
  void OnAppended(const Segment& active, ByteSpan batches);
  // Gives the journal the batches up to `end`, and returns the position of the write that makes them durable. nullopt:
  // the log has to sync its files.
  std::optional<uint64_t> AddEntry(Uuid topic_id, Offset end);
  void OnFilesSynced(Offset end);
  // Gives back memory and descriptor. The next sync is one of files.
  void Pause();

  // Call it before files of the logs are truncated, replaced, moved or deleted: a replay would write into them. Syncs
  // what their entries cover, and lets the journal forget those. Blocking. REQUIRES: the logs have one log dir.
  static absl::Status Forget(std::span<JournaledLog* const> logs);

 private:
  void ClearBatches();
  void DropBatches();  // and the place of the next ones

  const std::shared_ptr<Journal> journal_;
  const absl::string_view directory_;
  const PacedLog* const paced_;
  std::shared_ptr<JournalHistory> history_;  // nullptr: no entry since the last Forget

  std::optional<uint64_t> segment_id_;  // of the segment that was opened last, or could not be
  Offset segment_base_;
  std::shared_ptr<File> file_;

  std::optional<FilePosition> batches_at_;  // nullopt: there can be no entry
  std::string batches_;
  std::optional<uint64_t> last_write_;  // has the batches before those
};

}  // namespace slipstream
