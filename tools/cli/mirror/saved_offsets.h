// Reads and writes offsets in the forms in which Spark, Flink and Kafka Connect keep them. Pure.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <map>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

enum class OffsetsForm {
  kNone,     // a line of Spark's checkpoint that has no offsets of Kafka
  kJson,     // {"orders":{"0":42}}
  kFlink,    // partition:0,offset:42;partition:1,offset:300
  kConnect,  // {"offsets":[{"partition":{"kafka_topic":"orders","kafka_partition":0},"offset":{"kafka_offset":42}}]}
};

// One line of the output. Only Spark's offsets/N has several.
struct SavedOffsets {
  std::string prefix;  // is written as it was read
  OffsetsForm form = OffsetsForm::kNone;
  // The next offset to read. A negative one is no place: -1 is the latest, -2 the earliest, and Connect's null is -1.
  std::map<TopicPartition, Offset> offsets;
};

// Recognizes the form. `flink_topic` is the value of --topic, since Flink's text names no topic.
// The message of an error continues a sentence that begins with the file's name.
absl::StatusOr<std::vector<SavedOffsets>> ParseSavedOffsets(absl::string_view content, const std::string& flink_topic);

// Returns the line as its program takes it back, without the end of the line.
std::string FormatSavedOffsets(const SavedOffsets& saved);

}  // namespace slipstream
