// A restore point, the source at one time: its topics, where each partition began and ended, its groups.
// Plain data. docs/reference/backup-format.md has the same as JSON.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "broker/description/source_description.h"
#include "fetcher/follow_notice.h"
#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

inline constexpr char kOffsetsTopic[] = "__consumer_offsets", kTransactionsTopic[] = "__transaction_state";

// Names one history of one partition. A new branch begins when the source has truncated stored records, and when the
// partition is copied again. Later branches have higher ids.
using BranchId = int64_t;

struct Ancestor {
  BranchId branch = 0;
  Offset end;  // its batches from here on belong to another history
  bool operator==(const Ancestor&) const = default;
};

// The branches that hold a partition's batches.
struct Lineage {
  BranchId branch = 0;
  std::vector<Ancestor> ancestors = {};  // the oldest first

  // Returns the offset up to which the batches of a branch count; -1: none does.
  Offset EndOf(BranchId other) const {
    if (other == branch) return {std::numeric_limits<int64_t>::max()};
    for (const Ancestor& ancestor : ancestors)
      if (ancestor.branch == other) return ancestor.end;
    return {};
  }
  bool operator==(const Lineage&) const = default;
};

// A partition at one restore point.
struct PartitionMark {
  Lineage lineage;
  Offset start, end;  // log start offset and high watermark
  // The high watermark a few milliseconds earlier. It decides which transactions and commits of groups count.
  Offset earlier_end;
  std::vector<OffsetRange> gaps = {};  // between start and end: the backup did not get these records
  bool end_is_unknown = false;         // no leader confirmed it, or an entry is lost: the source may have had more
  bool may_be_compacted = false;       // compaction may have removed records between the restore point and their copy

  bool is_whole() const { return gaps.empty() && !end_is_unknown; }
  // The last mark of a deleted topic is later than the rest of its restore point.
  // So only its own markers end transactions.
  bool is_last() const { return earlier_end > end; }
  void BecomeLast() { earlier_end = end + 1; }
  bool operator==(const PartitionMark&) const = default;
};

struct RestorePointSummary {
  Timestamp time;                   // by the store's clock; nothing that happened later is in the restore point
  int64_t entry = 0;                // the number of the catalog entry that has it
  int64_t partitions = 0;           // without Kafka's internal topics
  int64_t partitions_lacking = 0;   // that are not whole
  BranchId last_branch = 0;         // the highest one of its marks, and of those of earlier restore points
  std::vector<std::string> groups;  // patterns: the groups that the user wanted
  bool groups_are_old = false;      // the source did not list them, so they are those of the restore point before
};

struct RestorePoint {
  RestorePointSummary summary;
  // Its groups are empty if the restore point has __consumer_offsets: they are read from there.
  SourceDescription source;
  std::map<TopicPartition, PartitionMark> marks;
};

}  // namespace slipstream
