#include "tools/backup/read/log_dir_facts.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/groups/group_offsets.h"
#include "broker/topic_settings_file.h"
#include "log/dir/checkpoint_file.h"
#include "tools/backup/read/partition_files.h"

namespace slipstream {
namespace {

// `checkpointed`: the log start offset in the log dir's checkpoint.
absl::StatusOr<LogEnds> EndsOfSegments(const std::vector<SegmentOnDisk>& segments, Offset checkpointed,
                                       const ExpectedLog& expected) {
  if (segments.empty()) return LogEnds{checkpointed, checkpointed};
  uint64_t bytes = 0;
  for (const SegmentOnDisk& segment : segments) bytes += segment.bytes;
  const LogEnds ends{std::max(checkpointed, segments.front().base), segments.back().end};
  if (bytes >= expected.bytes || ends.start != expected.ends.start || ends.end != expected.ends.end) return ends;
  return absl::DataLossError(
      absl::StrCat("the partition's segments have ", bytes, " bytes instead of ", expected.bytes));
}

void AddLogOnDisk(FileIo& io, const std::filesystem::path& log_dir, const absl::StatusOr<OffsetCheckpoint>& starts,
                  const TopicPartition& name, const ExpectedLog& expected, TopicFacts& topic) {
  const std::filesystem::path directory = log_dir / name.ToString();
  if (!io.Exists(directory)) return;
  absl::StatusOr<LogEnds>& ends = topic.copy->partitions[name.partition];
  const absl::StatusOr<PartitionFiles> files = LookAtPartitionFiles(io, directory, PartitionFiles());
  if (!files.ok())
    ends = files.status();
  else if (files->topic_id != topic.copy_id)
    ends = absl::DataLossError("partition.metadata does not contain the expected topic id");
  else if (!starts.ok())
    ends = starts.status();
  else
    ends = EndsOfSegments(files->segments, starts->contains(name) ? starts->at(name) : Offset{0}, expected);
}

std::vector<GroupFacts> ReadGroupsOnDisk(FileIo& io, const std::filesystem::path& log_dir,
                                         const OffsetsByGroup& expected) {
  std::vector<GroupFacts> groups;
  if (expected.empty()) return groups;
  const absl::StatusOr<std::unique_ptr<GroupOffsets>> stored = GroupOffsets::Open(io, log_dir);
  groups.reserve(expected.size());
  for (const auto& [name, positions] : expected) {
    GroupFacts& group = groups.emplace_back();
    group.name = group.copy_name = name;
    group.copy_read = stored.status();
    group.runs_at_copy = false;
    group.offsets = std::vector<AuditedOffset>();
    for (const auto& [partition, position] : positions) {
      AuditedOffset& offset = group.offsets->emplace_back();
      offset.partition = partition;
      offset.place = {position.offset, position.offset};
      if (const auto found = stored.ok() ? (*stored)->Find(name, partition) : std::nullopt) offset.copy = found->offset;
    }
  }
  return groups;
}

}  // namespace

AuditFacts ReadLogDirFacts(FileIo& io, const std::filesystem::path& log_dir, const SourceDescription& source,
                           const std::map<TopicPartition, ExpectedLog>& logs) {
  const absl::StatusOr<OffsetCheckpoint> starts = ReadOffsetCheckpoint(io, log_dir / kLogStartCheckpoint);
  const absl::StatusOr<TopicSettingsById> settings = ReadTopicSettings(io, log_dir);
  AuditFacts facts;
  facts.promise = Promise::kRestore;
  facts.topics.reserve(source.topics.size());
  for (const auto& [name, described] : source.topics) {
    TopicFacts& topic = facts.topics.emplace_back();
    topic.name = topic.copy_name = name;
    topic.was_copied = topic.judges_settings = true;
    topic.copy_id = described.id;
    topic.source = topic.copy = TopicSide();
    topic.protecting = SettingsToBeginWith(described);
    if (!settings.ok()) {
      topic.copy_settings = settings.status();
    } else if (const auto found = settings->find(described.id); found == settings->end()) {
      topic.copy_settings = absl::DataLossError(absl::StrCat(kTopicSettingsFile, " lacks the topic"));
    } else {
      topic.copy_settings = found->second.settings;
      topic.copy_settings->try_emplace("cleanup.policy", "delete");  // the file has no defaults
    }
    for (auto log = logs.lower_bound({name, 0}); log != logs.end() && log->first.topic == name; ++log) {
      const LogEnds& ends = log->second.ends;
      topic.source->partitions[log->first.partition] = ends;
      topic.notes[log->first.partition] = ExpectedCopy::SameOffsets(ends.start, ends.end, ends.end);
      AddLogOnDisk(io, log_dir, starts, log->first, log->second, topic);
    }
  }
  facts.groups = ReadGroupsOnDisk(io, log_dir, source.groups);
  return facts;
}

}  // namespace slipstream
