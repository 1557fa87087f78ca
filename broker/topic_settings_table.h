// The rows of Kafka's topic settings: how each value is read and shown, and what happens if it cannot be read.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <absl/strings/string_view.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/topic_settings.h"

namespace slipstream {

// What a topic gets instead of a value that cannot be read.
struct Substitute {
  void (*apply)(TopicConfig&);
  const char* consequence;  // continues "NAME=VALUE: WHY; "
};

// Deletes nothing. This is the rule; a setting must be known to have no part in deletion to get another substitute.
inline constexpr Substitute kKeepRecords = {[](TopicConfig& config) { config.log.keep_all_records = true; },
                                            "this broker deletes no records of the topic by itself"};

// Kafka's followers take over the leader's log start, and then delete older records from remote storage too. So this
// broker never raises it by itself, and keeps one that lies below its own first record. Unknown settings get this too:
// there are other kinds of tiered storage than Kafka's own.
inline constexpr Substitute kAsIfTiered = {[](TopicConfig& config) {
                                             kKeepRecords.apply(config);
                                             config.log.remote_storage = true;
                                           },
                                           kKeepRecords.consequence};

struct TopicSetting {
  const char* name;
  ConfigType type;
  std::function<std::string(const TopicConfig&)> show;
  std::function<absl::Status(absl::string_view value, TopicConfig&)> set;  // its error continues "NAME=VALUE: "
  bool changes_something = true;
  Substitute substitute = kKeepRecords;
};

// Sets cleanup.policy. Returns false, and changes nothing, if the list has other words than "delete" and "compact". An
// empty list keeps everything, as in Kafka from 4.2 on. Inline, because settings/ uses it without linking this folder.
inline bool SetCleanupPolicy(absl::string_view list, LogConfig& log) {
  bool has_delete = false, has_compact = false;
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    const absl::string_view word = absl::StripAsciiWhitespace(item);
    if (word != "compact" && word != "delete") return false;
    (word == "compact" ? has_compact : has_delete) = true;
  }
  log.cleanup_delete = has_delete;
  log.cleanup_compact = has_compact;
  return true;
}

// The values of compression.type.
inline constexpr std::pair<const char*, std::optional<Compression>> kCompressionTypes[] = {
    {"producer", std::nullopt},       {"uncompressed", Compression::kNone}, {"gzip", Compression::kGzip},
    {"snappy", Compression::kSnappy}, {"lz4", Compression::kLz4},           {"zstd", Compression::kZstd}};

// The settings of brokers that are defaults for topics, and that have an effect here.
struct TopicDefaultName {
  const char *of_topic, *of_broker;
};
inline constexpr TopicDefaultName kTopicDefaultNames[] = {
    {"cleanup.policy", "log.cleanup.policy"},
    {"compression.gzip.level", "compression.gzip.level"},
    {"compression.lz4.level", "compression.lz4.level"},
    {"compression.type", "compression.type"},
    {"compression.zstd.level", "compression.zstd.level"},
    {"delete.retention.ms", "log.cleaner.delete.retention.ms"},
    {"file.delete.delay.ms", "log.segment.delete.delay.ms"},
    {"flush.messages", "log.flush.interval.messages"},
    {"flush.ms", "log.flush.interval.ms"},
    {"index.interval.bytes", "log.index.interval.bytes"},
    {"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
    {"max.decompressed.message.bytes", "max.decompressed.message.bytes"},
    {"max.message.bytes", "message.max.bytes"},
    {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
    {"message.timestamp.type", "log.message.timestamp.type"},
    {"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
    {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
    {"min.insync.replicas", "min.insync.replicas"},
    {"retention.bytes", "log.retention.bytes"},
    {"retention.ms", "log.retention.ms"},
    {"segment.bytes", "log.segment.bytes"},
    {"segment.index.bytes", "log.index.size.max.bytes"},
    {"segment.ms", "log.roll.ms"},
};

// Sorted by name.
const std::vector<TopicSetting>& TopicSettingsTable();
const TopicSetting* FindTopicSetting(absl::string_view name);  // nullptr: the table has none of this name
// Returns true for settings that topics of older clusters still have, and that change nothing any more.
bool WasRemovedFromKafka(absl::string_view topic_setting);

}  // namespace slipstream
