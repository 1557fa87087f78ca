#include "fetcher/moves/log_dir_wishes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {

absl::StatusOr<LogDirWishes> LogDirWishes::Parse(absl::string_view text) {
  LogDirWishes wishes;
  wishes.text_ = std::string(text);
  if (text.empty()) return wishes;
  for (const std::string& piece : SplitPatterns(text)) {
    // A pattern may have a colon too, as in "(?:a|b)-.*:/disk1".
    size_t colon = piece.find(":/");
    if (colon == std::string::npos) colon = piece.rfind(':');
    if (colon == std::string::npos || colon == 0 || colon + 1 == piece.size())
      return absl::InvalidArgumentError(absl::StrCat("'", piece, "' is not PATTERN:DIR"));
    SLIP_ASSIGN_OR_RETURN(NamePattern pattern, NamePattern::Parse(piece.substr(0, colon)));
    wishes.wishes_.push_back({std::move(pattern), piece.substr(colon + 1)});
  }
  return wishes;
}

std::optional<std::filesystem::path> LogDirWishes::DirFor(const TopicPartition& partition) const {
  if (wishes_.empty()) return std::nullopt;  // asked for each partition that is new
  const std::string name = partition.ToString();
  const auto wish =
      std::ranges::find_if(wishes_, [&](const Wish& one) { return one.pattern.Matches(name).value_or(false); });
  return wish == wishes_.end() ? std::nullopt : std::optional(wish->log_dir);
}

std::vector<std::string> LogDirWishes::FindMisses(const std::vector<TopicPartition>& partitions) const {
  std::vector<std::string> misses;
  for (const Wish& wish : wishes_)
    if (std::ranges::none_of(partitions, [&](const TopicPartition& partition) {
          return wish.pattern.Matches(partition.ToString()).value_or(false);
        }))
      misses.push_back(wish.pattern.text());
  return misses;
}

absl::Status LogDirWishes::ResolveAmong(const std::vector<std::filesystem::path>& log_dirs) {
  const auto plain = [](const std::filesystem::path& path) { return (path / "").lexically_normal(); };
  for (Wish& wish : wishes_) {
    const auto same = std::ranges::find(log_dirs, plain(wish.log_dir), plain);
    if (same == log_dirs.end())
      return absl::InvalidArgumentError(
          absl::StrCat("'", wish.log_dir.native(), "' is not one of the configured log dirs"));
    wish.log_dir = *same;
  }
  return absl::OkStatus();
}

}  // namespace slipstream
