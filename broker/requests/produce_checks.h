// Checks a producer's records before they are appended: format, size, CRC and timestamps (LOG-76..LOG-79). Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/clock.h"
#include "log/log_config.h"
#include "log/record/record_batch.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

// All about the records of a batch that a topic's settings could object to, besides their largest timestamp.
struct RecordFacts {
  Timestamp min_timestamp{std::numeric_limits<int64_t>::max()};  // of those that have one
  int64_t unpacked_record_bytes_max = 0;                         // 0: the batch is not compressed
  size_t unpacked_bytes = 0;                                     // that the check has unpacked
  bool lacks_key = false;
};

struct ProduceVerdict {
  static constexpr size_t kRecordsMax = 1'000;  // that are named

  KafkaError error = KafkaError::kNone;
  std::string message = {};           // for the client; empty without an error
  std::vector<int32_t> records = {};  // that the error is about; empty: about the batch
  bool is_large = false;              // not an error yet: CheckLargeRecords has to look inside
  Timestamp max_timestamp = {};       // without an error: of the records, whatever the batch's header says
  RecordFacts facts = {};
};

// What each record of a batch must keep to.
struct RecordLimits {
  Timestamp earliest{std::numeric_limits<int64_t>::min()}, latest{std::numeric_limits<int64_t>::max()};
  int32_t decompressed_bytes_max = std::numeric_limits<int32_t>::max();
};
// Returns the limits for records that arrive now. Reads the clock only if the topic limits timestamps.
RecordLimits RecordLimitsOf(const LogConfig& topic, Clock& clock);

// Accepts exactly one batch of magic 2. `version`: of the Produce request; zstd needs 7 or higher. `batch_bytes_max`:
// max.message.bytes. `compacted`: the topic is compacted, so each record needs a key.
ProduceVerdict CheckProducedRecords(ByteSpan records, int16_t version, int32_t batch_bytes_max, bool compacted,
                                    const RecordLimits& limits = {});

// Does the same for a topic that sets no limit. So a network thread can check a batch without knowing any setting.
ProduceVerdict CheckForAnyTopic(ByteSpan records, int16_t version);
// Returns true if CheckProducedRecords would return that verdict with these settings too, and without an error.
bool HoldsForTopic(const ProduceVerdict& for_any_topic, ByteSpan records, int32_t batch_bytes_max, bool compacted,
                   const RecordLimits& limits);

// Finishes the check of a batch that unpacks to more than a megabyte. Takes up to a second, so call it on a thread that
// serves nobody. It needs little memory.
ProduceVerdict CheckLargeRecords(RecordBatchView batch, bool compacted, const RecordLimits& limits = {});

}  // namespace slipstream
