#include "tools/common/copy_excuses.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <string>
#include <utility>

#include "log/base/status.h"
#include "log/io/file_io.h"

namespace slipstream {
namespace {

void LowerExcusedLimit(std::optional<int64_t>& limit, int64_t other) {
  if (other >= 0) limit = std::min(limit.value_or(other), other);
}

}  // namespace

void CopyExcuses::Add(const LogConfig& config) {
  compacts |= config.MayCompact();
  if (!config.MayDeleteOld()) return;
  LowerExcusedLimit(retention_ms, config.retention_ms.count());
  LowerExcusedLimit(retention_bytes, config.retention_bytes);
}

void CopyExcuses::Add(const CopyExcuses& other) {
  compacts |= other.compacts;
  LowerExcusedLimit(retention_ms, other.retention_ms.value_or(-1));
  LowerExcusedLimit(retention_bytes, other.retention_bytes.value_or(-1));
  starts.insert(other.starts.begin(), other.starts.end());
}

TopicSettings CopyExcuses::AsSettings() const {
  return {{"cleanup.policy", compacts ? "compact,delete" : "delete"},
          {"retention.ms", absl::StrCat(retention_ms.value_or(-1))},
          {"retention.bytes", absl::StrCat(retention_bytes.value_or(-1))}};
}

absl::StatusOr<CopyExcuses> ReadCopyExcuses(const std::filesystem::path& log_dir) {
  SLIP_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(SystemFileIo(), log_dir / kCopyExcusesFile));
  CopyExcuses excuses;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(line, absl::MaxSplits('=', 1));
    if (parts.first == "cleanup.policy") excuses.compacts = parts.second != "delete";
    int64_t number = 0;
    if (!absl::SimpleAtoi(parts.second, &number)) continue;
    if (parts.first == "retention.ms") LowerExcusedLimit(excuses.retention_ms, number);
    if (parts.first == "retention.bytes") LowerExcusedLimit(excuses.retention_bytes, number);
    if (!absl::ConsumePrefix(&parts.first, "start.")) continue;
    if (const auto partition = ParsePartitionDirectoryName(parts.first); partition.ok())
      excuses.starts[*partition] = Offset{number};
  }
  return excuses;
}

absl::Status WriteCopyExcuses(const std::filesystem::path& log_dir, const CopyExcuses& excuses) {
  std::string text;
  for (const auto& [name, value] : excuses.AsSettings()) absl::StrAppend(&text, name, "=", value, "\n");
  for (const auto& [partition, start] : excuses.starts)
    absl::StrAppend(&text, "start.", partition.ToString(), "=", start.value, "\n");
  // Not through the log dir's own FileIo: an error here must not take the copy offline.
  return ReplaceFile(SystemFileIo(), log_dir / kCopyExcusesFile, text);
}

}  // namespace slipstream
