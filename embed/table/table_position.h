// How far a table has read its log, and whether the log still continues it. Pure. README.md says why the rules hold.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"

namespace slipstream {

// Stored with each batch of changes.
struct TablePosition {
  static constexpr Offset kUnknown{std::numeric_limits<int64_t>::max()};

  TopicPartition partition;
  Uuid topic_id = {};
  Offset next{0};
  Offset seen_end{0};           // the highest high watermark at which records were applied
  LeaderEpoch seen_epoch = {};  // of the record before seen_end
  Offset tombstone_bound{0};    // the log's, when the table was empty
  Offset last_batch{-1};        // the base offset of the last batch that was applied
  uint64_t last_batch_crc = 0;
  Offset serves_from = kUnknown;  // with a lower `next` the table may be no state that ever was

  bool serves() const { return next >= serves_from; }
  bool operator==(const TablePosition&) const = default;
};

std::string EncodePosition(const TablePosition& position);
std::optional<TablePosition> DecodePosition(absl::string_view bytes);  // nullopt: damaged, or of a newer release

// A replica at one moment.
struct TableLogFacts {
  Uuid topic_id = {};
  Offset start{0}, end{0}, high_watermark{0}, last_stable{0};
  Offset compacted{0}, tombstone_bound{0}, tombstones_removed_below{0};
  LeaderEpoch seen_epoch = {};       // of its record before the position's seen_end
  LeaderEpoch confirmed_epoch = {};  // of its record before the high watermark
  bool deletes_old = false;          // by age or size

  LeaderEpoch leader_epoch = {};  // -1: it has no role
  bool leads = false, knows_end = false;
  std::optional<Offset> leader_high_watermark = {};  // on a follower, once the leader has responded

  // A log without a role may not have its topic's settings yet.
  bool RefusesTable() const { return deletes_old && leader_epoch >= LeaderEpoch{0}; }
};

// Returns why the log does not continue the position; nullptr: it does.
const char* FindBreak(const TablePosition& position, const TableLogFacts& log);
// Returns true if `batches`, which were read from the position's last_batch on, begin with other records than it had.
bool BeginsWithOtherBatch(const TablePosition& position, ByteSpan batches);
// Returns the position after the committed `batches` of that log are applied. REQUIRES: the log continues it.
TablePosition AdvancePosition(TablePosition position, const TableLogFacts& log, ByteSpan batches);
// Returns true if the position has all committed records that the replica knows of, also from its leader.
bool HasCaughtUp(const TablePosition& position, const TableLogFacts& log);

}  // namespace slipstream
