#include "log/compaction/tombstone_state.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <map>

#include "log/base/status.h"

namespace slipstream {

absl::StatusOr<TombstoneState> ReadTombstoneState(FileIo& io, const std::filesystem::path& partition_directory) {
  const std::filesystem::path path = partition_directory / kTombstoneFile;
  TombstoneState state;
  if (!io.Exists(path)) return state;

  SLIP_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(io, path));
  // Later releases may add fields.
  std::map<std::string, std::string> fields = absl::StrSplit(text, absl::ByAnyChar("= \r\n"), absl::SkipEmpty());
  const bool is_valid = absl::SimpleAtoi(fields["bound"], &state.bound.value) &&
                        absl::SimpleAtoi(fields["whole"], &state.whole_at.value) &&
                        absl::SimpleAtob(fields["missed"], &state.may_have_missed);
  if (!is_valid || state.bound < Offset{0}) return absl::DataLossError(absl::StrCat(path.native(), " is damaged"));
  return state;
}

absl::Status WriteTombstoneState(FileIo& io, const std::filesystem::path& partition_directory,
                                 const TombstoneState& state) {
  return ReplaceFile(io, partition_directory / kTombstoneFile,
                     absl::StrCat("bound=", state.bound.value, " whole=", state.whole_at.value,
                                  " missed=", state.may_have_missed ? 1 : 0, "\n"));
}

std::string MissedTombstonesLine(absl::string_view partition) {
  return absl::StrCat(partition,
                      ": this replica may have missed tombstones and keep deleted keys, because it was behind for "
                      "longer than delete.retention.ms; see missed-tombstones for how to rebuild it");
}

}  // namespace slipstream
