#include "tools/mirror/plan/first_copy.h"

#include <algorithm>
#include <cmath>
#include <optional>

namespace slipstream {
namespace {

// Returns the part of a partition's offsets that is still to copy, from 0 to 1.
double PartLeftToCopy(const SurveyedPartition& partition, const SurveyedPartition* copy,
                      const std::vector<StartAt>& start_at) {
  int64_t left = partition.offsets();
  if (copy != nullptr && copy->has_records())
    left -= copy->offsets();
  else if (const StartAt* const chosen = FindStart(start_at, partition.name); chosen == nullptr)
    return 1;
  else if (chosen->place == StartPlace::kEnd)
    left = 0;
  else if (chosen->place == StartPlace::kOffset)
    left = partition.end.value - chosen->value;
  return std::clamp(static_cast<double>(left) / static_cast<double>(partition.offsets()), 0.0, 1.0);
}

// Scales the first sample that has records. Returns nullopt if none has.
std::optional<int64_t> ScaleSamples(int64_t offsets, std::initializer_list<RecordSample> samples) {
  for (const RecordSample& sample : samples)
    if (sample.offsets > 0)
      return std::llround(static_cast<double>(sample.bytes) / static_cast<double>(sample.offsets) *
                          static_cast<double>(offsets));
  return std::nullopt;
}

}  // namespace

FirstCopy MeasureFirstCopy(const std::vector<MovedTopic>& topics, const std::vector<StartAt>& start_at) {
  RecordSample of_all;
  for (const MovedTopic& topic : topics) {
    const RecordSample sample = JoinSamples(topic.at_source);
    of_all.bytes += sample.bytes;
    of_all.offsets += sample.offsets;
  }
  FirstCopy copy;
  for (const MovedTopic& topic : topics) {
    const RecordSample of_topic = JoinSamples(topic.at_source);
    const bool is_tiered = ValueIn(topic.source_settings, "remote.storage.enable") == "true";  // disks have only a part
    for (size_t i = 0; i < topic.at_source.size(); ++i) {
      const SurveyedPartition& partition = topic.at_source[i];
      if (partition.is_known() && !partition.has_records()) continue;
      const bool is_on_disk = partition.log_bytes && !is_tiered && !partition.is_read_whole;
      const std::optional<int64_t> bytes =
          is_on_disk ? partition.log_bytes : ScaleSamples(partition.offsets(), {partition.sample, of_topic, of_all});
      if (!partition.is_known() || !bytes) {
        ++copy.unknown_partitions;
        continue;
      }
      copy.estimated_partitions += is_on_disk || partition.is_read_whole ? 0 : 1;
      copy.bytes += *bytes;
      copy.offsets += partition.offsets();
      const SurveyedPartition* const there = i < topic.at_target.size() ? &topic.at_target[i] : nullptr;
      const int64_t left = std::llround(static_cast<double>(*bytes) * PartLeftToCopy(partition, there, start_at));
      copy.bytes_left += left;
      copy.partitions_left += left > 0 ? 1 : 0;
      if (left <= copy.largest_bytes) continue;
      copy.largest = partition.name;
      copy.largest_bytes = left;
    }
  }
  return copy;
}

}  // namespace slipstream
