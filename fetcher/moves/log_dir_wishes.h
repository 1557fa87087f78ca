// Which log dir partitions belong in, as the user wants it. Plain data.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "fetcher/follow/name_pattern.h"
#include "log/base/topic_partition.h"

namespace slipstream {

class LogDirWishes {
 public:
  // "PATTERN:DIR[,PATTERN:DIR...]": a pattern is a regular expression for a whole TOPIC-NUMBER. Empty: there are none.
  // kInvalidArgument names the piece and what is wrong.
  static absl::StatusOr<LogDirWishes> Parse(absl::string_view text);

  // Returns the log dir of the first pattern that matches; nullopt: the partition may lie anywhere. A pattern that
  // takes too long does not match.
  std::optional<std::filesystem::path> DirFor(const TopicPartition& partition) const;
  // Returns the patterns that match none of these partitions.
  std::vector<std::string> FindMisses(const std::vector<TopicPartition>& partitions) const;
  // Replaces each dir by the entry of `log_dirs` for the same directory, which may be spelled differently.
  // kInvalidArgument names the first dir without such an entry.
  absl::Status ResolveAmong(const std::vector<std::filesystem::path>& log_dirs);
  bool empty() const { return wishes_.empty(); }
  const std::string& text() const { return text_; }  // as parsed

 private:
  struct Wish {
    NamePattern pattern;
    std::filesystem::path log_dir;
  };
  std::vector<Wish> wishes_;
  std::string text_;
};

}  // namespace slipstream
