// Records as a program gives them to a Producer, and what it learns of them.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"

namespace slipstream {

struct ProducerHeader {
  std::string key;
  std::optional<std::string> value;  // nullopt: null
};

// Keys and values are bytes; serializers.h makes them of numbers and other types.
struct ProducerRecord {
  std::string topic;
  std::optional<std::string> key;    // nullopt: null
  std::optional<std::string> value;  // nullopt: null, a tombstone in a compacted topic
  std::vector<ProducerHeader> headers = {};
  std::optional<int32_t> partition = std::nullopt;  // nullopt: chosen by the key; without a key, any
  Timestamp timestamp = {};                         // -1: now
};

// Where a record lies.
struct RecordMetadata {
  absl::string_view topic;  // valid during the callback
  int32_t partition = 0;
  Offset offset;        // -1: unknown, as with acks 0
  Timestamp timestamp;  // that the producer gave it
};

// Called once per accepted record, on the producer's own thread: it must return soon. It may call Send, which then does
// not wait, and no other function of the producer.
using SendCallback = std::function<void(const absl::StatusOr<RecordMetadata>& result)>;

}  // namespace slipstream
