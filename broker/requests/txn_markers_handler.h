// WriteTxnMarkers: a transaction's coordinator asks this broker to write the commit or abort marker to its partitions.
#pragma once

#include "broker/partition/delayed_operation.h"
#include "broker/partition/led_flushes.h"
#include "broker/topic_catalog.h"
#include "log/io/file_io.h"
#include "session/wire/messages/write_txn_markers.h"

namespace slipstream {

// Appends the marker to the partition's log. Returns the offset after it. REQUIRES: the caller has the append_turn, and
// the partition is not leaving.
asio::awaitable<absl::StatusOr<Offset>> AppendTxnMarker(HostedPartition& partition, const WritableTxnMarker& marker,
                                                        IoQueue& queue);

// Writes the markers, and responds once the in-sync replicas have them: a new leader without one would keep the
// transaction open for ever. Coordinators ask again after errors that may pass. With `flushes` the response also waits
// for an fsync that the topic's settings demand.
asio::awaitable<void> HandleWriteTxnMarkers(const WriteTxnMarkersRequest& request, TopicCatalog& catalog,
                                            IoQueue& queue, DelayedOperations& delayed, WaitingClient& client,
                                            WriteTxnMarkersResponse& response, LedFlushes* flushes = nullptr);

}  // namespace slipstream
