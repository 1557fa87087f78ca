// Creates the directories of many new partitions at once: an fsync per name and per file would cost milliseconds each.
#pragma once

#include <absl/status/status.h>

#include <filesystem>
#include <span>

#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "log/io/file_io.h"

namespace slipstream {

struct NewLog {
  TopicPartition partition;
  Uuid topic_id;                  // zero: not known yet
  std::filesystem::path log_dir;  // where to create it; empty: the LogManager decides
  LeaderEpoch leader_epoch = {};  // with which it begins; -1: none
};

// Creates the missing partition directories in `log_dir`, with their partition.metadata; all are durable on return.
// Does what MakeDirectory and WritePartitionMetadata do, but with two syncs of the whole file system. After an error
// some may exist; they are durable unless a sync failed. REQUIRES: `log_dir` is open as a directory; topic names are
// valid. Blocking.
absl::Status MakePartitionDirectories(FileIo& io, File& log_dir, std::span<const NewLog> logs);

}  // namespace slipstream
