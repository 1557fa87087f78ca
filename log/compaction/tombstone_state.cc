#include "log/compaction/tombstone_state.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <map>

#include "log/base/status.h"

namespace slipstream {
namespace {

struct TombstoneLine {
  TombstoneState state;
  Offset removed_below{0};
};

absl::StatusOr<TombstoneLine> ReadTombstoneLine(FileIo& io, const std::filesystem::path& partition_directory) {
  const std::filesystem::path path = partition_directory / kTombstoneFile;
  if (!io.Exists(path)) return TombstoneLine();

  SLIP_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(io, path));
  // Later releases may add fields.
  std::map<std::string, std::string> fields = absl::StrSplit(text, absl::ByAnyChar("= \r\n"), absl::SkipEmpty());
  TombstoneState state;
  const bool is_valid = absl::SimpleAtoi(fields["bound"], &state.bound.value) &&
                        absl::SimpleAtoi(fields["whole"], &state.whole_at.value) &&
                        absl::SimpleAtob(fields["missed"], &state.may_have_missed);
  if (!is_valid || state.bound < Offset{0}) return absl::DataLossError(absl::StrCat(path.native(), " is damaged"));

  // Earlier releases do not record a removal, and drop this field when they write the file.
  Offset removed_below;
  if (!absl::SimpleAtoi(fields["removed"], &removed_below.value)) removed_below = state.bound;
  return TombstoneLine{state, removed_below};
}

absl::Status WriteTombstoneLine(FileIo& io, const std::filesystem::path& partition_directory,
                                const TombstoneLine& line) {
  const TombstoneState& state = line.state;
  const std::string removed =
      line.removed_below < state.bound ? absl::StrCat(" removed=", line.removed_below.value) : "";
  return ReplaceFile(io, partition_directory / kTombstoneFile,
                     absl::StrCat("bound=", state.bound.value, " whole=", state.whole_at.value,
                                  " missed=", state.may_have_missed ? 1 : 0, removed, "\n"));
}

}  // namespace

absl::StatusOr<TombstoneState> TombstoneFile::Read(FileIo& io, const std::filesystem::path& partition_directory,
                                                   Offset compacted) {
  const absl::StatusOr<TombstoneLine> read = ReadTombstoneLine(io, partition_directory);
  TombstoneLine line = read.value_or(TombstoneLine());
  // Kafka and earlier releases leave no state, and have removed tombstones wherever they have compacted.
  if (line.state == TombstoneState{}) line = {{.bound = compacted}, compacted};

  const std::lock_guard guard(mutex_);
  in_file_ = line.state;
  removed_below_ = saved_removed_below_ = line.removed_below;
  SLIP_RETURN_IF_ERROR(read.status());
  return line.state;
}

absl::Status TombstoneFile::Write(FileIo& io, const std::filesystem::path& partition_directory,
                                  const std::optional<TombstoneState>& state) {
  const std::lock_guard guard(mutex_);
  const TombstoneLine line{state.value_or(in_file_), removed_below()};
  SLIP_RETURN_IF_ERROR(WriteTombstoneLine(io, partition_directory, line));
  in_file_ = line.state;
  saved_removed_below_ = line.removed_below;
  return absl::OkStatus();
}

std::string MissedTombstonesLine(absl::string_view partition) {
  return absl::StrCat(partition,
                      ": this replica may have missed tombstones and keep deleted keys, because it was behind for "
                      "longer than delete.retention.ms; see missed-tombstones for how to rebuild it");
}

}  // namespace slipstream
