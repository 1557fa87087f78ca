// Why a log dir of `follow` may start later than its source. A file in the log dir has it, for later runs and `verify`.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>

#include "audit/facts.h"
#include "log/log_config.h"

namespace slipstream {

inline constexpr char kCopyExcusesFile[] = "slipstream-excuses.txt";
inline constexpr char kStartBeforeAudits[] = "the log dir began there before it was first audited";  // for `starts`

// Plain data.
struct CopyExcuses {
  std::optional<int64_t> retention_ms, retention_bytes;  // the lowest that any run had
  bool compacts = false;                                 // any run did
  // The log start offsets that partitions had before the log dir got this file. The proof begins there.
  std::map<TopicPartition, Offset> starts;

  void Add(const LogConfig& config);
  void Add(const CopyExcuses& other);
  TopicSettings AsSettings() const;  // for TopicOrder::asked
  bool operator==(const CopyExcuses&) const = default;
};

// kNotFound: no `follow` of this release has written to the log dir. Skips lines that it does not know.
absl::StatusOr<CopyExcuses> ReadCopyExcuses(const std::filesystem::path& log_dir);
absl::Status WriteCopyExcuses(const std::filesystem::path& log_dir, const CopyExcuses& excuses);

}  // namespace slipstream
