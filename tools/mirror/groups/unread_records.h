// Places a group that is far behind in a compacted topic, by the records that it has not read yet.
#pragma once

#include "tools/mirror/groups/target_place.h"

namespace slipstream {

// Looks at the target for the first of the group's next 1,000 records that is still there. Returns a place that skips
// no record: that of the group's next record if the target has it, and at least `known`, which skips none either.
// With `search.last` it reads about as much as the group has consumed since. REQUIRES: `noted` has both pairs.
asio::awaitable<absl::StatusOr<Offset>> PlaceByUnreadRecords(const PlaceSearch& search, Offset offset,
                                                             TranslatedPlace noted, Offset known);

}  // namespace slipstream
