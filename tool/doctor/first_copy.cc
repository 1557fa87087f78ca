#include "tool/doctor/first_copy.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "tool/output/counted.h"
#include "tool/output/eta.h"
#include "tool/output/human_bytes.h"

namespace slipstream {
namespace {

// Nothing measures the bandwidth, because that would load both clusters.
constexpr double kAssumedBytesPerSecond = 100e6;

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

Finding DescribeCopySize(const FirstCopy& copy) {
  std::string text =
      absl::StrCat(HumanBytes(static_cast<double>(copy.bytes)), " in ", Counted(copy.offsets, "offset", "offsets"));
  if (copy.bytes_left < copy.bytes)
    absl::StrAppend(&text, ", of which about ", HumanBytes(static_cast<double>(copy.bytes_left)), " are left to copy");
  absl::StrAppend(&text, "; each replica at the target needs that room");
  if (copy.estimated_partitions > 0)
    absl::StrAppend(&text, ". Estimated from samples for ",
                    Counted(copy.estimated_partitions, "partition", "partitions"),
                    ", whose size the source does not show");
  if (copy.unknown_partitions > 0)
    absl::StrAppend(&text, ". Without ", Counted(copy.unknown_partitions, "partition", "partitions"),
                    " that could not be read");
  return {.check = "size",
          .text = text,
          .figures = {{"bytes", copy.bytes}, {"bytes_left", copy.bytes_left}, {"offsets", copy.offsets}}};
}

Finding DescribeCopyTime(const FirstCopy& copy, const std::optional<ExpectedRate>& from_source,
                         const std::optional<ExpectedRate>& to_target, int64_t throttle) {
  const auto bytes = static_cast<double>(copy.bytes_left);
  if (copy.bytes_left == 0) return {.check = "time", .text = "nothing is left to copy", .figures = {{"seconds", 0}}};
  double seconds = 0;
  std::string limit;
  const auto consider = [&](double needed, std::string why) {
    if (needed <= seconds) return;
    seconds = needed;
    limit = std::move(why);
  };
  consider(bytes / static_cast<double>(throttle), "The limit is the throttle");
  consider(bytes / kAssumedBytesPerSecond, "That assumes a network of 1 Gbit/s, and brokers that keep up with it");
  for (const auto& [rate, cluster] : {std::pair(from_source, "source"), std::pair(to_target, "target")}) {
    if (!rate) continue;
    consider(bytes / rate->total(), absl::StrCat("The limit is the round trip to the ", cluster, ": see its rate"));
    consider(
        static_cast<double>(copy.largest_bytes) / rate->per_connection,
        absl::StrCat("The limit is ", copy.largest.ToString(), ", whose ",
                     HumanBytes(static_cast<double>(copy.largest_bytes)), " take one connection to the ", cluster));
  }
  return {
      .check = "time",
      .text = absl::StrCat("the first copy takes about ", RoughDuration(std::ceil(seconds)), " at ",
                           HumanBytes(bytes / seconds), "/s, without records that arrive meanwhile. ", limit),
      .figures = {{"seconds", std::llround(std::ceil(seconds))}, {"bytes_per_second", std::llround(bytes / seconds)}}};
}

}  // namespace slipstream
