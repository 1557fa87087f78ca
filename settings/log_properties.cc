#include "settings/log_properties.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/topic_settings_table.h"
#include "log/status.h"
#include "settings/units.h"

namespace slipstream {
namespace {

// The names of these settings in a broker's file, where they are the defaults for topics without own settings.
void AddBrokerAliases(PropertyTable& table) {
  const std::pair<const char*, const char*> aliases[] = {
      {"log.segment.bytes", "segment.bytes"},
      {"log.index.interval.bytes", "index.interval.bytes"},
      {"log.index.size.max.bytes", "segment.index.bytes"},
      {"log.cleanup.policy", "cleanup.policy"},
      {"log.retention.bytes", "retention.bytes"},
      {"log.segment.delete.delay.ms", "file.delete.delay.ms"},
      {"log.cleaner.delete.retention.ms", "delete.retention.ms"},
      {"log.cleaner.min.compaction.lag.ms", "min.compaction.lag.ms"},
      {"log.cleaner.max.compaction.lag.ms", "max.compaction.lag.ms"},
      {"log.cleaner.min.cleanable.ratio", "min.cleanable.dirty.ratio"},
      {"log.flush.interval.messages", "flush.messages"},
      {"log.flush.scheduler.interval.ms", "flush.ms"},
      {"log.flush.interval.ms", "flush.ms"}};
  for (const auto& [alias, name] : aliases) table.AddAlias(alias, name);
  table.AddAlias("log.roll.hours", "segment.ms", std::chrono::hours(1));
  table.AddAlias("log.roll.ms", "segment.ms");
  table.AddLimitAlias("log.retention.hours", "retention.ms", std::chrono::hours(1));
  table.AddLimitAlias("log.retention.minutes", "retention.ms", std::chrono::minutes(1));
  table.AddLimitAlias("log.retention.ms", "retention.ms", std::chrono::milliseconds(1));
}

}  // namespace

void AddLogProperties(PropertyTable& table, LogConfig& log) {
  table.AddBytes("segment.bytes", "maximum size of a log segment", log.segment_bytes);
  table.AddDuration("segment.ms", "begin a new segment after this time, measured by the records' timestamps",
                    log.segment_ms);
  table.AddBytes("segment.index.bytes", "maximum size of a segment's index files", log.segment_index_bytes);
  table.AddBytes("index.interval.bytes", "bytes of records between two index entries", log.index_interval_bytes);
  table.Add(
      "cleanup.policy",
      "delete: old segments are deleted; compact: the newest record of each key is kept; compact,delete: both",
      [&log](absl::string_view value) {
        if (SetCleanupPolicy(absl::AsciiStrToLower(value), log)) return absl::OkStatus();
        return absl::InvalidArgumentError("is none of delete, compact and compact,delete");
      },
      [&log] {
        if (log.cleanup_compact) return log.cleanup_delete ? "compact,delete" : "compact";
        return log.cleanup_delete ? "delete" : "";
      });
  table.AddDuration("retention.ms", "delete segments older than this, by the records' timestamps; -1: no limit",
                    log.retention_ms);
  table.AddBytes("retention.bytes", "delete the oldest segments of a partition that is larger than this; -1: no limit",
                 log.retention_bytes);
  table.AddDuration("file.delete.delay.ms", "how long files of deleted segments stay on the disk",
                    log.file_delete_delay);
  table.AddDuration("delete.retention.ms", "how long compaction keeps tombstones", log.delete_retention);
  table.AddDuration("min.compaction.lag.ms", "compact only records older than this", log.min_compaction_lag);
  table.AddDuration("max.compaction.lag.ms", "compact segments older than this even below min.cleanable.dirty.ratio",
                    log.max_compaction_lag);
  table.AddRatio("min.cleanable.dirty.ratio",
                 "compact a log if more than this share of it is new since the last compaction",
                 log.min_cleanable_dirty_ratio);
  table.AddBool("log.cleaner.enable", "false: topics with compact in their cleanup.policy keep all records",
                log.cleaner_enabled);
  table.AddInt64("flush.messages", "fsync after this many records; none: the operating system decides",
                 log.flush_messages);
  table.AddDuration("flush.ms", "fsync this long after the last one; none: the operating system decides", log.flush_ms);
  table.AddDuration("producer.id.expiration.ms", "how long the state of an idle producer is kept",
                    log.producer_id_expiration);
  table.AddChoice("log.write.mode",
                  "how segments are written; auto: without the page cache while catching up, else buffered",
                  {{"auto", WriteMode::kAuto},
                   {"direct", WriteMode::kDirect},
                   {"dontcache", WriteMode::kUncached},
                   {"buffered", WriteMode::kBuffered}},
                  log.write_mode);
  AddBrokerAliases(table);
}

void AddLeaderProperties(PropertyTable& table, LogConfig& log) {
  table.AddChoice(
      "message.timestamp.type",
      "CreateTime: records keep the producers' timestamps; LogAppendTime: they get the time at which they are written, "
      "from which their age then counts",
      {{"CreateTime", false}, {"LogAppendTime", true}}, log.log_append_time);
  table.AddAlias("log.message.timestamp.type", "message.timestamp.type");
  table.AddDuration("message.timestamp.before.max.ms", "refuse records that are dated further in the past",
                    log.timestamp_before_max);
  table.AddAlias("log.message.timestamp.before.max.ms", "message.timestamp.before.max.ms");
  table.AddDuration("message.timestamp.after.max.ms", "refuse records that are dated further in the future",
                    log.timestamp_after_max);
  table.AddAlias("log.message.timestamp.after.max.ms", "message.timestamp.after.max.ms");
  table.AddBytes("max.decompressed.message.bytes", "maximum size of a record in a compressed batch",
                 log.record_bytes_max);
  std::vector<std::pair<std::string, std::optional<Compression>>> codecs(std::begin(kCompressionTypes),
                                                                         std::end(kCompressionTypes));
  codecs.emplace_back("none", Compression::kNone);  // as clients write it
  table.AddChoice("compression.type", "how batches are stored; producer: as they come", std::move(codecs),
                  log.compression);
  table.AddInt32("compression.gzip.level", "for batches that this broker compresses with gzip", log.gzip_level);
  table.AddInt32("compression.lz4.level", "for batches that this broker compresses with lz4", log.lz4_level);
  table.AddInt32("compression.zstd.level", "for batches that this broker compresses with zstd", log.zstd_level);
}

void AddInterval(PropertyTable& table, std::string name, std::string help, std::chrono::milliseconds& field) {
  const auto set = [&field](absl::string_view value) {
    constexpr std::chrono::milliseconds kLongest = std::chrono::hours(24 * 365 * 100);
    SLIP_ASSIGN_OR_RETURN(const std::chrono::milliseconds interval, ParseDuration(value));
    // Kafka also takes 0 for log.cleaner.backoff.ms, which would keep a core busy.
    field = interval.count() == 0 ? std::chrono::milliseconds(1) : std::min(interval, kLongest);
    return absl::OkStatus();
  };
  table.Add(std::move(name), std::move(help), set, [&field] { return FormatDuration(field); });
}

void AddCleanerProperties(PropertyTable& table, CompactionLimits& limits) {
  table.AddBytes("log.cleaner.dedupe.buffer.size", "memory for the keys of one round of compaction",
                 limits.dedupe_buffer_bytes);
  table.AddRatio("log.cleaner.io.buffer.load.factor", "how full log.cleaner.dedupe.buffer.size may get",
                 limits.load_factor);
  AddInterval(table, "log.cleaner.backoff.ms", "time between two checks for logs to compact", limits.backoff);
}

std::vector<std::string> WarnOfRetention(const PropertyTable& table, absl::string_view consequence) {
  std::vector<std::string> warnings;
  const std::map<std::string, std::string> values = table.Values();
  for (const char* name : {"retention.ms", "retention.bytes"})
    if (const std::string place = table.PlaceOf(name);
        absl::StrContains(place, ", log.retention.") && values.at(name) != "-1")
      warnings.push_back(absl::StrCat(place, ": ", consequence, " beyond ", name, " = ", values.at(name)));
  const std::string policy = table.PlaceOf("cleanup.policy");
  if (absl::StrContains(policy, ", log.cleanup.policy") && absl::StrContains(values.at("cleanup.policy"), "compact"))
    warnings.push_back(absl::StrCat(policy, ": ", consequence, " without a key, or with a newer record of their key"));
  return warnings;
}

}  // namespace slipstream
