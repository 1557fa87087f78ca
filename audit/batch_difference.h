// Describes to the user how two sides differ that should be the same.
#pragma once

#include <optional>
#include <string>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/record/record_batch.h"

namespace slipstream {

struct Difference {
  TopicPartition partition;
  std::optional<Offset> offset;  // nullopt: the partitions as a whole differ
  std::string field, a, b;       // what differs, and its value on each side; an empty value is unknown
  size_t topic_partitions =
      0;  // above 0: one side lacks the whole topic, which has this many; `partition` is the first

  std::string Describe() const;  // one line
};

bool SameBytes(const RecordBatchView& a, const RecordBatchView& b);
// Returns true if they differ at most in the leader epoch, which a link replaces.
bool SameExceptEpoch(const RecordBatchView& a, const RecordBatchView& b);
// Returns true if compaction can have made `cleaned` from `whole`: each of its records is there too.
bool IsCompactedFrom(const RecordBatchView& cleaned, const RecordBatchView& whole);
// Returns the differing field that says most. REQUIRES: the bytes differ.
Difference Explain(const TopicPartition& partition, const RecordBatchView& a, const RecordBatchView& b);

}  // namespace slipstream
