// Where the copy of a partition ends, and so where it continues.
#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "fetcher/client/partition_reader.h"
#include "mirror/position/mirror_position.h"
#include "mirror/position/position_note.h"

namespace slipstream {

struct CopyEnd {
  MirrorPosition position;
  bool follows_note = false;  // false: the note does not count any more
  bool is_way_back = false;
};

// Returns what the first of these tells, unless comparing records shows that there is more:
// 1. `way_back`, from the notes of a mirror in the other direction: see way_back.h
// 2. `note`, of a mirror in this direction: see noted_position.h
// 3. batches at equal offsets, without a note: see same_offsets.h
// 4. the tombstones of a repair of the copy with this `copy_id`: see repair_header.h
// 5. equal records: see position_finder.h
asio::awaitable<absl::StatusOr<CopyEnd>> FindCopyEnd(PartitionReader& source, TopicPartition from,
                                                     PartitionReader& target, TopicPartition to,
                                                     std::optional<MirrorPosition> way_back,
                                                     std::optional<PositionNote> note, std::string copy_id);

}  // namespace slipstream
