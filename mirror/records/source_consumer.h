// How a mirror and a link read their source.
#pragma once

#include "fetcher/client/consumer.h"
#include "mirror/mirror_config.h"

namespace slipstream {

inline ConsumerConfig SourceConsumerOf(const MirrorConfig& config, ReadMode mode) {
  return {.client = config.source.client,
          .mode = mode,
          .bytes_per_second = config.bytes_per_second,
          .responses_bytes = config.buffer_bytes,
          .response_bytes_max = config.fetch_bytes,
          .far_response_bytes_max = 4 * config.fetch_bytes,
          // A Produce request takes one batch of each partition, so the more partitions have records, the better. A
          // link writes to files, where one long run costs less.
          .shares_responses = mode != ReadMode::kExactBatches,
          // A response stays in memory until its last batch is confirmed, and about half of the others are by then.
          .kept_bytes = 2 * config.buffer_bytes + config.fetch_bytes};
}

}  // namespace slipstream
