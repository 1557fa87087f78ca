// What the mirror asks where guessing could lose or double records.
#pragma once

#include <string>

#include "log/topic_partition.h"
#include "mirror/position/mirror_position.h"
#include "session/cluster_metadata.h"

namespace slipstream {

// Returns what has happened to the partition, and the ways on. REQUIRES: there is a question.
std::string DescribeQuestion(const MirrorPosition& position, const TopicPartition& source, const TopicPartition& target,
                             const ClusterMetadata& target_cluster);

}  // namespace slipstream
