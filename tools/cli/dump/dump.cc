#include "tools/cli/dump/dump.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/status.h"
#include "log/base/topic_partition.h"
#include "log/base/wording.h"
#include "log/journal/journal_replay.h"
#include "tools/cli/dump/dump_files.h"

namespace slipstream {
namespace {

using DumpFunction = absl::Status (*)(FileIo&, const std::filesystem::path&, const DumpOptions&, DumpReport&);

struct FileKind {
  absl::string_view name_end;
  bool is_segment;  // its name is a base offset; "server.log" in a log dir is something else
  DumpFunction dump;
};

constexpr FileKind kKinds[] = {
    {".log", true, DumpLog},
    {".index", true, DumpOffsetIndex},
    {".timeindex", true, DumpTimeIndex},
    {".txnindex", true, DumpTransactionIndex},
    {".snapshot", true, DumpProducerSnapshot},
    {"-offset-checkpoint", false, DumpOffsetCheckpoint},
    {"leader-epoch-checkpoint", false, DumpLeaderEpochs},
    {"partition.metadata", false, DumpPartitionMetadata},
    {"meta.properties", false, DumpMetaProperties},
};

// Returns false if the file is of an unknown kind.
absl::StatusOr<bool> DumpFile(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                              DumpReport& report) {
  for (const FileKind& kind : kKinds) {
    if (!absl::EndsWith(path.filename().native(), kind.name_end)) continue;
    if (kind.is_segment && !SegmentBaseOffset(path).ok()) return false;
    report.Line(absl::StrCat("Dumping ", path.native()));
    SLIP_RETURN_IF_ERROR(kind.dump(io, path, options, report));
    return true;
  }
  return false;
}

// Returns false if there was no file of a known kind.
absl::StatusOr<bool> DumpDirectory(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                                   DumpReport& report, const std::vector<std::string>& files) {
  bool any_known = false;
  for (const std::string& name : files) {
    SLIP_ASSIGN_OR_RETURN(const bool known, DumpFile(io, path / name, options, report));
    if (!known) report.Line(absl::StrCat("Skipping ", (path / name).native()));
    any_known |= known;
  }
  // In a log dir the partitions follow. Other subdirectories are skipped.
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> directories, io.List(path, /*directories=*/true));
  for (const std::string& name : directories) {
    if (!ParsePartitionDirectoryName(name).ok()) continue;
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(path / name, /*directories=*/false));
    SLIP_ASSIGN_OR_RETURN(const bool known, DumpDirectory(io, path / name, options, report, names));
    any_known |= known;
  }
  return any_known;
}

absl::Status DumpAll(FileIo& io, const std::filesystem::path& path, const DumpOptions& options, DumpReport& report) {
  if (!io.Exists(path)) return absl::NotFoundError(absl::StrCat(path.native(), " does not exist"));
  const absl::StatusOr<std::vector<std::string>> names = io.List(path, /*directories=*/false);
  if (absl::IsPermissionDenied(names.status())) return names.status();
  if (names.ok()) {
    SLIP_ASSIGN_OR_RETURN(const bool known, DumpDirectory(io, path, options, report, *names));
    if (known) return absl::OkStatus();
    return absl::NotFoundError(absl::StrCat(path.native(), " contains no Kafka log dir or partition files"));
  }
  SLIP_ASSIGN_OR_RETURN(const bool known, DumpFile(io, path, options, report));
  if (known) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(path.native(), " is not a directory, nor a log, index, checkpoint or snapshot file"));
}

}  // namespace

absl::StatusOr<Offset> SegmentBaseOffset(const std::filesystem::path& path) {
  Offset base;
  const std::string digits = path.stem().native();
  if (!std::all_of(digits.begin(), digits.end(), absl::ascii_isdigit) || !absl::SimpleAtoi(digits, &base.value))
    return absl::InvalidArgumentError(absl::StrCat(path.native(), ": the name is not a segment's base offset"));
  return base;
}

absl::Status DumpPath(FileIo& io, const std::filesystem::path& path, const DumpOptions& options, std::ostream& out) {
  DumpReport report(out);
  SLIP_RETURN_IF_ERROR(DumpAll(io, path, options, report));

  // The path is a log dir, a partition in it, or a file of that.
  std::error_code unknown;
  std::filesystem::path log_dir = std::filesystem::weakly_canonical(path, unknown);
  for (int level = 0; level < 3; ++level, log_dir = log_dir.parent_path())
    if (const absl::Status replayed = CheckJournalIsReplayed(io, log_dir); !replayed.ok())
      report.Problem(kJournalFolder, replayed.message());

  if (report.problems() > 0)
    return absl::DataLossError(
        absl::StrCat(path.native(), ": ", Counted(report.problems(), "problem", "problems"), " found"));
  return absl::OkStatus();
}

}  // namespace slipstream
