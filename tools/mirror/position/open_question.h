// What the mirror asks where guessing could lose or double records.
#pragma once

#include <string>
#include <vector>

#include "log/base/advice.h"
#include "log/base/topic_partition.h"
#include "session/client/cluster_metadata.h"
#include "tools/mirror/position/mirror_position.h"

namespace slipstream {

// Returns what has happened to the partition, and the ways on. REQUIRES: there is a question.
Explanation DescribeQuestion(const MirrorPosition& position, const TopicPartition& source, const TopicPartition& target,
                             const ClusterMetadata& target_cluster);

// REQUIRES: position.has_expired().
std::string DescribeExpired(const MirrorPosition& position, const TopicPartition& target);
// Returns where the records are that were never copied, such as "offsets 7 to 9". REQUIRES: the question is kAhead.
std::string DescribeUncopied(const MirrorPosition& position);

// Returns such as "offsets 10 to 19, 25 to 25".
std::string DescribeOffsets(const std::vector<OffsetRange>& ranges);

}  // namespace slipstream
