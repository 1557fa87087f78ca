// Writes __consumer_offsets into a log dir that `hand-over` gives to a new cluster.
#pragma once

#include <absl/status/status.h>

#include <filesystem>

#include "broker/description/source_description.h"

namespace slipstream {

// Creates all partitions, with the offsets as if they were committed at `now`: Kafka forgets old ones. Durable on
// return. REQUIRES: the log dir has no partition of the topic.
absl::Status WriteOffsetsTopic(FileIo& io, const std::filesystem::path& log_dir, const OffsetsByGroup& groups,
                               Timestamp now);
// Removes what a WriteOffsetsTopic has left that did not return. A copied topic stays.
absl::Status RemoveUnfinishedOffsetsTopic(FileIo& io, const std::filesystem::path& log_dir);

}  // namespace slipstream
