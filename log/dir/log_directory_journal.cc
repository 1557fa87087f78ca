// LogDirectory: the journal of the last run, and the one of this run.
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/status.h"
#include "log/dir/directory_survey.h"
#include "log/dir/log_directory.h"
#include "log/io/make_directory.h"
#include "log/io/reserved_blocks.h"
#include "log/journal/journal_replay.h"
#include "log/journal/journaled_log.h"
#include "log/segment/segment_name.h"

namespace slipstream {

// Other file systems have cheap fsyncs, such as tmpfs, or need room for each write into old blocks, such as btrfs.
void LogDirectory::PrepareJournal() {
  const bool is_simulated = handle_->descriptor() < 0;
  if (!MayReserveBlocks(handle_->descriptor()) || (is_simulated && config_.journal.has_thread)) return;
  journal_ = Journal::Create(io_, config_.log_dir, health_, pacer_, *config_.clock, config_.journal);
}

// The journal stays until the logs are open, so a start that fails on the way leaves it to the next one.
absl::Status LogDirectory::ReplayAndLoad() {
  SLIP_ASSIGN_OR_RETURN(std::optional<StoredJournal> journal, ReadJournal(io_, config_.log_dir));
  if (journal) {
    clean_start_ = false;  // a marker is that of another program
    previous_broker_epoch_ = -1;
    const auto threads = static_cast<size_t>(config_.num_sync_threads);
    SLIP_RETURN_IF_ERROR(ReplayJournal(io_, config_.log_dir, *journal, threads));
  }

  SLIP_ASSIGN_OR_RETURN(const std::vector<Found> partitions, FindPartitions());
  SLIP_RETURN_IF_ERROR(LoadAll(partitions));

  if (journal) {
    journal_notices_ = std::move(journal->damage);
    for (auto& [directory, runs] : journal->runs) SLIP_RETURN_IF_ERROR(SetMisfitsAside(directory, std::move(runs)));
  }
  return RemoveJournal(io_, config_.log_dir);
}

absl::Status LogDirectory::SetMisfitsAside(const std::string& directory, std::vector<JournaledRun> runs) {
  SLIP_ASSIGN_OR_RETURN(const LogSubdirectory named, ParseLogSubdirectory(config_, directory));
  const bool is_future = named.kind == LogSubdirectory::Kind::kFuture;
  const PartitionLog* const log = is_future ? FindFuture(named.partition) : Find(named.partition);
  std::erase_if(runs, [log](const JournaledRun& run) {
    return run.misfit.empty() && log != nullptr && run.end <= log->log_end_offset();
  });
  if (runs.empty()) return absl::OkStatus();

  SLIP_ASSIGN_OR_RETURN(const std::filesystem::path stray, MakeStrayLogDir(named.partition));
  const std::filesystem::path kept = stray / named.partition.ToString();
  SLIP_RETURN_IF_ERROR(MakeDirectory(io_, kept));
  for (const JournaledRun& run : runs)
    SLIP_RETURN_IF_ERROR(ReplaceFile(io_, kept / SegmentFileName(run.from, kLogSuffix), run.batches));

  const std::string& why = runs.front().misfit;
  journal_notices_.push_back(absl::StrCat(directory, ": the journal has records between offsets ",
                                          runs.front().from.value, " and ", runs.back().end.value - 1, ", but ",
                                          why.empty() ? "the log ends before them" : why, "; they are kept in ",
                                          kept.native()));
  return absl::OkStatus();
}

absl::Status LogDirectory::ForgetEntries(const std::vector<const PartitionLog*>& logs) {
  std::vector<JournaledLog*> journaled;
  for (const PartitionLog* log : logs)
    if (log->journaled() != nullptr) journaled.push_back(log->journaled());
  return JournaledLog::Forget(journaled);
}

}  // namespace slipstream
