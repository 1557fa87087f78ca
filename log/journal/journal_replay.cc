#include "log/journal/journal_replay.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "log/base/in_parallel.h"
#include "log/base/status.h"
#include "log/dir/directory_lock.h"
#include "log/dir/partition_metadata.h"
#include "log/record/record_batch.h"
#include "log/segment/segment_name.h"

namespace slipstream {
namespace {

// Returns fewer bytes where the file ends.
absl::StatusOr<std::string> ReadBytesAt(File& file, FilePosition at, uint64_t bytes) {
  std::string content(bytes, '\0');
  SLIP_ASSIGN_OR_RETURN(const size_t got, file.ReadAt(std::as_writable_bytes(std::span(content)), at));
  content.resize(got);
  return content;
}

absl::StatusOr<JournalMark> ReadNewestMark(File& file, uint64_t generation) {
  std::optional<JournalMark> newest;
  for (const uint64_t place : {0, 1}) {
    SLIP_ASSIGN_OR_RETURN(const std::string bytes,
                          ReadBytesAt(file, JournalLayout::PlaceOfMark(place), JournalLayout::kMarkBytes));
    std::optional<JournalMark> mark = DecodeMark(AsBytes(bytes), generation);
    if (mark && (!newest || mark->number > newest->number)) newest = std::move(mark);
  }
  if (newest) return *std::move(newest);
  return absl::DataLossError(absl::StrCat(file.path().native(),
                                          " is damaged, and may hold acknowledged records that the logs lack; ",
                                          "check the disk, then move its folder away to start without them"));
}

// Returns header and entries; empty: no intact write has this position.
absl::StatusOr<std::string> ReadJournalWrite(File& file, const JournalLayout& layout, uint64_t generation,
                                             uint64_t position) {
  SLIP_ASSIGN_OR_RETURN(std::string bytes,
                        ReadBytesAt(file, layout.PlaceOfWrite(position), JournalWrite::kHeaderBytes));
  if (bytes.size() < JournalWrite::kHeaderBytes) return "";
  const JournalWrite write = DecodeWriteHeader(AsBytes(bytes));
  if (write.position != position || write.bytes < bytes.size() || write.bytes > layout.write_bytes_max) return "";

  SLIP_ASSIGN_OR_RETURN(bytes, ReadBytesAt(file, layout.PlaceOfWrite(position), write.bytes));
  return bytes.size() == write.bytes && IsIntactWrite(AsBytes(bytes), generation) ? bytes : "";
}

void AddToRuns(const JournalEntry& entry, std::vector<JournaledRun>& runs) {
  const bool continues =
      !runs.empty() && runs.back().segment == entry.segment && runs.back().at + runs.back().batches.size() == entry.at;
  if (!continues) runs.push_back({.topic_id = entry.topic_id, .segment = entry.segment, .at = entry.at});

  JournaledRun& run = runs.back();
  absl::StrAppend(&run.batches, AsText(entry.batches));
  for (BatchWalker walker(entry.batches); walker.Next();) {
    if (run.from < Offset{0}) run.from = walker.batch().base_offset();
    run.end = walker.batch().next_offset();
  }
}

// A write begins after the one before it has ended. So the last one may be torn, but any other gap is damage.
absl::StatusOr<StoredJournal> ReadJournalFile(File& file, uint64_t generation) {
  SLIP_ASSIGN_OR_RETURN(const JournalMark mark, ReadNewestMark(file, generation));
  const std::set<uint32_t> forgotten(mark.forgotten.begin(), mark.forgotten.end());
  StoredJournal journal;
  bool lacks_a_write = false, lacks_a_mark = false;

  uint64_t expected = mark.position;
  for (uint64_t position = expected; position < mark.position + mark.layout.ring_bytes;) {
    SLIP_ASSIGN_OR_RETURN(const std::string write, ReadJournalWrite(file, mark.layout, generation, position));
    if (write.empty()) {
      position += JournalLayout::kBlockBytes;
      continue;
    }
    lacks_a_write |= position != expected;
    lacks_a_mark |= DecodeWriteHeader(AsBytes(write)).mark_number > mark.number;
    position = expected = mark.layout.PositionAfter(position, write.size());

    for (ByteCursor cursor(AsBytes(write).subspan(JournalWrite::kHeaderBytes)); cursor.remaining() > 0;) {
      const JournalEntry entry = DecodeEntry(cursor);
      lacks_a_write |= cursor.failed();
      if (cursor.failed()) break;
      if (!forgotten.contains(entry.history)) AddToRuns(entry, journal.runs[std::string(entry.directory)]);
    }
  }

  const auto report = [&](absl::string_view effect) {
    journal.damage.push_back(absl::StrCat(file.path().native(), " was damaged, so ", effect, "; check the disk"));
  };
  if (lacks_a_write) report("logs may lack acknowledged records");
  if (lacks_a_mark) report("logs may have truncated records again");
  return journal;
}

// Tells where the runs of one log belong. Changes nothing.
class RunPlaces {
 public:
  struct Place {
    std::unique_ptr<File> file = nullptr;  // nullptr: the run is a misfit, or retention has deleted its segment
    bool has_run = false;
    std::string misfit = {};
  };

  static absl::StatusOr<RunPlaces> Of(FileIo& io, std::filesystem::path directory) {
    RunPlaces places(io, std::move(directory));
    const absl::StatusOr<std::vector<std::string>> names = io.List(places.directory_, /*directories=*/false);
    if (absl::IsNotFound(names.status())) return places;
    SLIP_RETURN_IF_ERROR(names.status());
    for (const std::string& name : *names)
      if (const std::optional<Offset> base = OffsetFromFileName(name); base && absl::EndsWith(name, kLogSuffix))
        places.segments_.insert(*base);

    const absl::StatusOr<std::optional<Uuid>> topic_id = ReadPartitionMetadata(io, places.directory_);
    if (!absl::IsDataLoss(topic_id.status())) SLIP_RETURN_IF_ERROR(topic_id.status());
    places.topic_id_ = topic_id.value_or(std::nullopt);
    return places;
  }

  bool has_segments() const { return !segments_.empty(); }

  absl::StatusOr<Place> Find(const JournaledRun& run, OpenMode mode) const {
    if (topic_id_ && !run.topic_id.IsZero() && *topic_id_ != run.topic_id)
      return Place{.misfit = "the log belongs to another topic id"};
    if (has_segments() && *segments_.begin() >= run.end) return Place{};
    if (!segments_.contains(run.segment)) return Place{.misfit = "their segment is gone"};
    if (const auto next = segments_.upper_bound(run.segment); next != segments_.end() && *next < run.end)
      return Place{.misfit = "another segment has their offsets"};

    SLIP_ASSIGN_OR_RETURN(std::unique_ptr<File> file,
                          io_->Open(directory_ / SegmentFileName(run.segment, kLogSuffix), mode));
    SLIP_ASSIGN_OR_RETURN(const uint64_t size, file->Size());
    if (size < run.at.value) return Place{.misfit = "the records before them are gone"};

    SLIP_ASSIGN_OR_RETURN(const std::string present, ReadBytesAt(*file, run.at, run.batches.size()));
    for (BatchWalker walker(AsBytes(run.batches)); walker.Next();) {
      const absl::string_view rest = absl::ClippedSubstr(present, walker.position().value);
      if (absl::StartsWith(rest, AsText(walker.batch().bytes()))) continue;
      SLIP_ASSIGN_OR_RETURN(const bool is_taken,
                            HasBatchAt(*file, run.at + walker.position().value, size, walker.batch().base_offset()));
      return is_taken ? Place{.misfit = "another program has written to the log"} : Place{.file = std::move(file)};
    }
    return Place{.file = std::move(file), .has_run = true};
  }

 private:
  RunPlaces(FileIo& io, std::filesystem::path directory) : io_(&io), directory_(std::move(directory)) {}

  // No crash leaves an intact batch of this offset that the log has not written there.
  static absl::StatusOr<bool> HasBatchAt(File& file, FilePosition at, uint64_t file_bytes, Offset base_offset) {
    SLIP_ASSIGN_OR_RETURN(std::string bytes, ReadBytesAt(file, at, kBatchHeaderBytes));
    if (bytes.size() < kBatchHeaderBytes || RecordBatchView(AsBytes(bytes)).base_offset() != base_offset) return false;
    const uint64_t size = kBatchOverheadBytes + ReadBigEndian<uint32_t>(AsBytes(bytes), BatchField::kLength);
    if (at.value + size > file_bytes) return false;

    SLIP_ASSIGN_OR_RETURN(bytes, ReadBytesAt(file, at, size));
    BatchWalker walker(AsBytes(bytes));
    return walker.Next() && walker.batch().CrcValid();
  }

  FileIo* io_;
  std::filesystem::path directory_;
  std::set<Offset> segments_;
  std::optional<Uuid> topic_id_;
};

absl::Status ReplayRuns(FileIo& io, const std::filesystem::path& directory, std::vector<JournaledRun>& runs) {
  SLIP_ASSIGN_OR_RETURN(const RunPlaces places, RunPlaces::Of(io, directory));
  std::vector<JournaledRun> kept;
  std::unique_ptr<File> written;
  for (JournaledRun& run : runs) {
    SLIP_ASSIGN_OR_RETURN(RunPlaces::Place place, places.Find(run, OpenMode::kReadWrite));
    if (place.file == nullptr && place.misfit.empty()) continue;
    run.misfit = std::move(place.misfit);

    if (place.file != nullptr) {
      if (written != nullptr && written->path() != place.file->path())
        SLIP_RETURN_IF_ERROR(std::exchange(written, nullptr)->Sync());
      if (written == nullptr) written = std::move(place.file);
      SLIP_RETURN_IF_ERROR(written->WriteAt(AsBytes(run.batches), run.at));
    }
    kept.push_back(std::move(run));
  }
  runs = std::move(kept);

  if (written != nullptr) SLIP_RETURN_IF_ERROR(written->Sync());
  // A deleted segment must not come back without its entries.
  return places.has_segments() ? io.SyncDirectory(directory) : absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::optional<StoredJournal>> ReadJournal(FileIo& io, const std::filesystem::path& log_dir) {
  const std::filesystem::path folder = log_dir / kJournalFolder;
  if (!io.Exists(folder)) return std::nullopt;
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(folder, /*directories=*/false));
  for (const std::string& name : names) {
    const std::optional<uint64_t> generation = GenerationOf(name);
    if (!generation) continue;
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, io.Open(folder / name, OpenMode::kRead));
    return ReadJournalFile(*file, *generation);
  }
  return std::nullopt;
}

absl::Status ReplayJournal(FileIo& io, const std::filesystem::path& log_dir, StoredJournal& journal, size_t threads) {
  std::vector<std::pair<const std::string, std::vector<JournaledRun>>*> logs;
  for (auto& log : journal.runs) logs.push_back(&log);
  std::vector<absl::Status> results(logs.size());
  InParallel(logs.size(), threads,
             [&](size_t i) { results[i] = ReplayRuns(io, log_dir / logs[i]->first, logs[i]->second); });

  for (const absl::Status& replayed : results) SLIP_RETURN_IF_ERROR(Annotate(replayed, "cannot replay the journal"));
  return absl::OkStatus();
}

// The file goes first, and durably. A start that finds no folder could not tell whether its removal is durable.
absl::Status RemoveJournal(FileIo& io, const std::filesystem::path& log_dir) {
  const std::filesystem::path folder = log_dir / kJournalFolder;
  if (!io.Exists(folder)) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(folder, /*directories=*/false));
  for (const std::string& name : names) SLIP_RETURN_IF_ERROR(io.Remove(folder / name));
  SLIP_RETURN_IF_ERROR(io.SyncDirectory(folder));
  SLIP_RETURN_IF_ERROR(io.RemoveTree(folder));
  return io.SyncDirectory(log_dir);
}

// While the log dir is in use, and after a kill, the page cache has all records.
absl::Status CheckJournalIsReplayed(FileIo& io, const std::filesystem::path& log_dir) {
  if (!io.Exists(log_dir / kJournalFolder) || DirectoryLock::IsHeld(io, log_dir)) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::optional<StoredJournal> journal, ReadJournal(io, log_dir));
  if (!journal) return absl::OkStatus();
  if (!journal->damage.empty()) return absl::DataLossError(journal->damage.front());

  for (const auto& [directory, runs] : journal->runs) {
    SLIP_ASSIGN_OR_RETURN(const RunPlaces places, RunPlaces::Of(io, log_dir / directory));
    for (const JournaledRun& run : runs) {
      SLIP_ASSIGN_OR_RETURN(const RunPlaces::Place place, places.Find(run, OpenMode::kRead));
      if (place.has_run || (place.file == nullptr && place.misfit.empty())) continue;
      return absl::DataLossError(absl::StrCat(
          log_dir.native(), " has crashed, and records of ", directory,
          " and other logs may be only in its journal; start and stop the program that wrote it, which replays them"));
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream
