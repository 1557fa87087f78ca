// Reads the ages of the records that a copy has deleted. A broker's search by time also finds transaction markers,
// which have the time of the commit, and aborted records. A mirror copies neither, so they keep nothing at its target.
#pragma once

#include <absl/status/statusor.h>

#include "audit/facts.h"
#include "fetcher/client/partition_reader.h"

namespace slipstream {

struct DeletedRecords {
  TopicPartition partition;  // of the source
  const ExpectedCopy* note = nullptr;
  Offset copy_start;
  Timestamp oldest;  // that the copy must keep

  // Returns true if the copy lacks records from this offset of the source on.
  bool Reach(Offset offset) const {
    return offset < note->position().source && note->PlaceOf(offset).highest < copy_start;
  }
};

// `found`: what the source's search for `deleted.oldest` has returned. If all deleted records from there on are older,
// returns an offset after them; else `found`. Unless the promise is kComplete it reads only both ends of a long range,
// and returns kUnimplemented if these are older. REQUIRES: deleted.Reach(found); the arguments outlive the call.
asio::awaitable<absl::StatusOr<Offset>> PassExpiredRecords(PartitionReader& source, const DeletedRecords& deleted,
                                                           Offset found, Promise promise);

}  // namespace slipstream
