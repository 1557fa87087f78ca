// What the user asks of `restore`. Each field has the value of a flag, which messages and checkpoints quote.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace slipstream {

struct RestoreRequest {
  std::string at;                                    // "": the newest restore point
  std::vector<std::string> topics, exclude, groups;  // patterns
  std::vector<int32_t> partitions;                   // empty: all
  bool accepts_gaps = false, dry_run = false;

  // For a new log dir.
  std::string log_dir;
  bool check = false;  // reads everything, and writes nothing

  // For a running cluster.
  std::string target;  // its brokers, as the user wrote them
  bool no_groups = false, acls = false, applies_retention = false;
  bool appends = false, takes_last_deletion = false;
  std::string from_time, to_time;
  std::optional<int64_t> from_offset, to_offset;
};

}  // namespace slipstream
