// The shape of a response to WriteTxnMarkers.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <utility>
#include <vector>

#include "session/wire/messages/write_txn_markers.h"

namespace slipstream {

// Leaves one result for each producer. A coordinator that retries sends several markers for one producer, but reads
// only its last result. It would wait for ever for the partitions of the others, and so would the producer.
inline void MergeResultsByProducer(WriteTxnMarkersResponse& response) {
  if (response.markers.size() < 2) return;
  absl::flat_hash_map<int64_t, size_t> places;
  for (WrittenTxnMarker& result : std::exchange(response.markers, {})) {
    const auto [place, is_first] = places.try_emplace(result.producer_id, response.markers.size());
    if (is_first) response.markers.push_back({.producer_id = result.producer_id});
    for (WrittenTxnMarkerTopic& topic : result.topics)
      response.markers[place->second].topics.push_back(std::move(topic));
  }
}

}  // namespace slipstream
