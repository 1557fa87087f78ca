// What a cluster knows about its topics besides their records: settings, and the offsets of consumer groups. A backup
// has this for each restore point. `follow` and `restore` leave it in their log dir for `hand-over`.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/topic_settings.h"
#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "log/io/file_io.h"

namespace slipstream {

struct TopicAcl {
  std::string principal, host;
  int8_t operation = 0, permission = 0;  // Kafka's codes
  auto operator<=>(const TopicAcl&) const = default;
};

struct DescribedTopic {
  Uuid id;  // zero: the source has no topic ids
  int32_t partitions = 0;
  // The topic's own settings, and those of its brokers that decide what it keeps and accepts. nullopt: not known.
  std::optional<TopicSettings> settings;
  int16_t replicas = -1;  // -1: not known
  // The rules that name it, also by a prefix or by "*". nullopt: not known.
  std::optional<std::vector<TopicAcl>> acls = std::nullopt;
  bool operator==(const DescribedTopic&) const = default;
};

bool IsCompacted(const DescribedTopic& topic);

struct GroupPosition {
  Offset offset;
  std::string metadata;
  bool operator==(const GroupPosition&) const = default;
};
using GroupPositions = std::map<TopicPartition, GroupPosition>;
using OffsetsByGroup = std::map<std::string, GroupPositions>;

struct SourceDescription {
  std::map<std::string, DescribedTopic> topics;
  OffsetsByGroup groups;
  bool operator==(const SourceDescription&) const = default;
};

inline constexpr char kSourceDescriptionFile[] = "slipstream-source.json";

// Reads the file of a log dir. Without one the result is empty. kDataLoss names the file and the remedy.
absl::StatusOr<SourceDescription> ReadSourceDescription(FileIo& io, const std::filesystem::path& log_dir);
absl::Status WriteSourceDescription(FileIo& io, const std::filesystem::path& log_dir, const SourceDescription& source);

// Drops the offsets of partitions that are not in `ends`, and lowers those beyond the end: such a group would skip
// records that are written later.
void LimitOffsets(const std::map<TopicPartition, Offset>& ends, OffsetsByGroup& groups);

// Returns the settings with which a topic begins in another cluster. Retention is off, because the old one could delete
// the records at once. Settings that name the old cluster's brokers or storage are left out, and unknown ones too.
TopicSettings SettingsToBeginWith(const DescribedTopic& topic);

// Returns the limits that SettingsToBeginWith turns off, as far as they are known. The others must stay off: the
// default of the new cluster may delete what the source kept.
TopicSettings RetentionOf(const DescribedTopic& topic);

inline constexpr char kRetentionScript[] = "slipstream-apply-retention.sh";
std::string RetentionCommandOf(const std::filesystem::path& log_dir);  // runs it
// Writes a shell script into the log dir that gives the topics their old settings, retention too, with kafka-configs.
absl::Status WriteRetentionScript(FileIo& io, const std::filesystem::path& log_dir, const SourceDescription& source);

}  // namespace slipstream
