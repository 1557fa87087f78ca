// Recognises exact copies, as `mirror --mode link` makes them: both logs have the same batches at the same offsets.
// After an unplanned failover this tells where the copy ended, although no mirror has written anything down.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <optional>

#include "fetcher/client/partition_reader.h"
#include "tools/mirror/position/mirror_position.h"

namespace slipstream {

struct ExactCopyCaller {
  std::function<void(const absl::Status&)> on_open;         // gets the error about an open transaction
  std::function<asio::awaitable<bool>()> may_be_compacted;  // says that of the source's topic
  // Says whether a link has noted that it copied the target's topic to the source.
  std::function<asio::awaitable<absl::StatusOr<bool>>()> was_linked;
};

// Returns where the target continues after the last batch that both logs have at the same offsets. The question is
// kAhead if the target has records after it, or lost commits. Without such a batch it is kAhead if the caller knows of
// a link, and the target has records; otherwise the result is nullopt. So it is for a copy of MirrorMaker 2 that ends
// with duplicates.
// kUnavailable also while an open transaction hides where they part. `caller` outlives the call.
asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindExactCopy(PartitionReader& source,
                                                                             TopicPartition from,
                                                                             PartitionReader& target, TopicPartition to,
                                                                             const ExactCopyCaller& caller);

}  // namespace slipstream
