// Gives a produced batch the codec that its topic's compression.type demands (LOG-79). Pure.
#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <vector>

#include "broker/topic_settings.h"
#include "log/record/record_batch.h"

namespace slipstream {

// Another level of the same codec is no reason.
inline bool NeedsRecompression(RecordBatchView batch, const TopicConfig& topic) {
  return topic.log.compression && static_cast<int8_t>(*topic.log.compression) != batch.compression_code();
}

// Returns the batch with the same records and the topic's codec. May take seconds, so call it on a thread that serves
// nobody. kResourceExhausted: the result exceeds max.message.bytes, or the records are too many to hold in memory.
// REQUIRES: NeedsRecompression, and the batch has passed CheckProducedRecords.
absl::StatusOr<std::vector<std::byte>> Recompress(RecordBatchView batch, const TopicConfig& topic);

}  // namespace slipstream
