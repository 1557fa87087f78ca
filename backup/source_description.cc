#include "backup/source_description.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <array>
#include <vector>

#include "backup/json_forms.h"
#include "broker/topic_settings_table.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr int kDescriptionFormat = 1;
constexpr std::array<const char*, 2> kRetentionSettings = {"retention.ms", "retention.bytes"};

bool BelongsToOldCluster(absl::string_view setting) {
  return absl::EndsWith(setting, ".throttled.replicas") || absl::StartsWith(setting, "remote.") ||
         absl::StartsWith(setting, "local.retention.");
}

// Returns the lines of a script that undo what SettingsToBeginWith does to the retention. A limit that is not known
// stays off: the default of the new cluster may delete what the source kept.
std::string RetentionCommands(const std::string& topic, const TopicSettings& settings) {
  std::vector<std::string> added;
  bool knows_time = false;
  for (const std::string name : kRetentionSettings) {
    const auto found = settings.find(name);
    int64_t value = 0;
    if (found == settings.end() || !absl::SimpleAtoi(found->second, &value)) continue;
    added.push_back(absl::StrCat(name, "=", value));
    knows_time |= name == "retention.ms";
  }
  std::string lines;
  if (!added.empty())
    absl::StrAppend(&lines, "\"$@\" --alter --entity-type topics --entity-name \"${TOPIC_PREFIX}", topic,
                    "\" --add-config ", absl::StrJoin(added, ","), "\n");
  if (!knows_time)
    absl::StrAppend(
        &lines, "echo \"${TOPIC_PREFIX}", topic,
        " keeps records of any age, because the source's retention.ms is not known; set it yourself\" >&2\n");
  return lines;
}

}  // namespace

absl::StatusOr<SourceDescription> ReadSourceDescription(FileIo& io, const std::filesystem::path& log_dir) {
  const std::filesystem::path path = log_dir / kSourceDescriptionFile;
  SourceDescription source;
  if (!io.Exists(path)) return source;
  SLIP_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(io, path, kLargeFileBytesMax));
  try {
    const nlohmann::json json = nlohmann::json::parse(text);
    if (json.at("format") != kDescriptionFormat)
      return absl::FailedPreconditionError(absl::StrCat(path.native(), " is from a newer slipstream: use that one"));
    json.at("topics").get_to(source.topics);
    json.at("groups").get_to(source.groups);
  } catch (const std::exception& error) {
    return absl::DataLossError(absl::StrCat(path.native(), " cannot be read: ", error.what(),
                                            "; correct it, or rename it to go on without the source's topic settings "
                                            "and groups"));
  }
  return source;
}

absl::Status WriteSourceDescription(FileIo& io, const std::filesystem::path& log_dir, const SourceDescription& source) {
  const nlohmann::json json = {{"format", kDescriptionFormat}, {"topics", source.topics}, {"groups", source.groups}};
  return ReplaceFile(io, log_dir / kSourceDescriptionFile, JsonText(json, 1) + "\n");
}

void LimitOffsets(const std::map<TopicPartition, Offset>& ends, OffsetsByGroup& groups) {
  for (auto& [group, offsets] : groups) {
    std::erase_if(offsets, [&](const auto& committed) { return !ends.contains(committed.first); });
    for (auto& [partition, committed] : offsets) committed.offset = std::min(committed.offset, ends.at(partition));
  }
  std::erase_if(groups, [](const auto& group) { return group.second.empty(); });
}

TopicSettings SettingsToBeginWith(const DescribedTopic& topic) {
  TopicSettings settings = topic.settings.value_or(TopicSettings{});
  std::erase_if(settings, [](const auto& setting) {
    return BelongsToOldCluster(setting.first) || FindTopicSetting(setting.first) == nullptr;
  });
  for (const char* name : kRetentionSettings) settings[name] = "-1";
  return settings;
}

absl::Status WriteRetentionScript(FileIo& io, const std::filesystem::path& log_dir, const SourceDescription& source) {
  std::string script = absl::StrCat(
      "# Gives the topics the retention that they had at the source. Kafka then deletes the older records at once.\n"
      "# Usage: sh ",
      kRetentionScript,
      " kafka-configs --bootstrap-server HOST:PORT\n"
      "# If the topics have a prefix now, set TOPIC_PREFIX.\n"
      "set -e\n"
      ": \"${1:?name kafka-configs and its flags}\"\n");
  for (const auto& [name, topic] : source.topics)
    if (!IsInternalTopic(name) && ValidateTopicName(name).ok())
      script += RetentionCommands(name, topic.settings.value_or(TopicSettings{}));
  return ReplaceFile(io, log_dir / kRetentionScript, script);
}

}  // namespace slipstream
