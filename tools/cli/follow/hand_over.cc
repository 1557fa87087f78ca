#include "tools/cli/follow/hand_over.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "log/base/clock.h"
#include "log/base/status.h"
#include "log/base/topic_partition.h"
#include "log/dir/directory_lock.h"
#include "log/dir/meta_properties.h"
#include "log/dir/partition_metadata.h"
#include "log/journal/journal_format.h"
#include "log/leader_epoch_cache.h"
#include "tools/backup/restore.h"
#include "tools/cli/common_flags.h"
#include "tools/cli/follow/kraft_records.h"
#include "tools/cli/follow/offsets_topic.h"
#include "tools/common/exit_code.h"
#include "tools/status/output/print.h"
#include "tools/verify/log_dir_source.h"

namespace slipstream {
namespace {

constexpr char kMetadataLog[] = "__cluster_metadata-0";
constexpr char kFormatFirst[] = "run kafka-storage format on it first";

absl::Status Refuse(const std::filesystem::path& log_dir, absl::string_view why) {
  return absl::FailedPreconditionError(absl::StrCat("log dir ", log_dir.native(), " ", why));
}

// Returns the file that `kafka-storage format` has written for the first start of a cluster. Kafka 4.1 reads the first
// of these, Kafka 4.4 writes and reads only the second one.
absl::StatusOr<std::filesystem::path> FindBootstrap(FileIo& io, const std::filesystem::path& log_dir) {
  const std::filesystem::path metadata = log_dir / kMetadataLog;
  if (io.Exists(metadata / "00000000000000000000.log"))
    return Refuse(log_dir,
                  "was started by a broker already: a cluster accepts topics from a copy only at its first start");
  for (std::filesystem::path path :
       {log_dir / "bootstrap.checkpoint", metadata / "00000000000000000000-0000000000.checkpoint"})
    if (io.Exists(path)) return path;
  return Refuse(log_dir, absl::StrCat("is not prepared for a new cluster: ", kFormatFirst));
}

absl::StatusOr<std::vector<TopicToHandOver>> FindTopics(FileIo& io, const std::filesystem::path& log_dir) {
  std::map<std::string, std::map<int32_t, std::string>> directories;
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, io.List(log_dir, /*directories=*/true));
  for (const std::string& name : names)
    if (const auto partition = ParsePartitionDirectoryName(name); partition.ok() && name != kMetadataLog)
      directories[partition->topic][partition->partition] = name;
  std::vector<TopicToHandOver> topics;
  for (const auto& [topic, partitions] : directories) {
    TopicToHandOver& found = topics.emplace_back();
    found.name = topic;
    for (const auto& [partition, name] : partitions) {
      if (partition != static_cast<int32_t>(found.latest_epochs.size()))
        return Refuse(log_dir, absl::StrCat("lacks partition ", found.latest_epochs.size(), " of topic ", topic,
                                            ": copy it with follow. To leave the topic out, move its directories "
                                            "elsewhere"));
      SLIP_ASSIGN_OR_RETURN(const std::optional<Uuid> id, ReadPartitionMetadata(io, log_dir / name));
      if (!id || (partition > 0 && *id != found.id))
        return Refuse(log_dir, absl::StrCat("has no topic id for ", name, ", or its topic id differs from the id of ",
                                            topic, "-0"));
      found.id = *id;
      SLIP_ASSIGN_OR_RETURN(const LeaderEpochCache epochs,
                            LeaderEpochCache::Load(io, log_dir / name / "leader-epoch-checkpoint"));
      found.latest_epochs.push_back(epochs.latest_epoch().value_or(LeaderEpoch{0}));
    }
  }
  if (topics.empty()) return Refuse(log_dir, "has no partitions");
  return topics;
}

// Returns what the log dir knows of the source, as far as it is about these topics. It has no groups if the topics
// include __consumer_offsets.
absl::StatusOr<SourceDescription> DescriptionOf(FileIo& io, const std::filesystem::path& log_dir,
                                                const std::vector<TopicToHandOver>& topics) {
  SLIP_ASSIGN_OR_RETURN(SourceDescription stored, ReadSourceDescription(io, log_dir));
  SourceDescription source{.topics = {}, .groups = std::move(stored.groups)};
  for (const TopicToHandOver& topic : topics) {
    if (topic.name == kOffsetsTopic) source.groups.clear();
    const auto found = stored.topics.find(topic.name);
    if (found != stored.topics.end() && found->second.id == topic.id) source.topics.insert(*found);
  }
  return source;
}

// Keeps the offsets within the logs. `follow` asks for them while it copies, so they may be ahead.
absl::Status LimitToLogs(FileIo& io, const std::filesystem::path& log_dir, SourceDescription& source) {
  if (source.groups.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<BatchSource> logs, LogDirSource::Open(io, log_dir));
  std::map<TopicPartition, Offset> ends;
  for (const TopicPartition& partition : logs->partitions()) {
    const auto has_offset = [&](const auto& group) { return group.second.contains(partition); };
    if (!source.topics.contains(partition.topic) || std::ranges::none_of(source.groups, has_offset)) continue;
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<BatchStream> log, logs->Open(partition));
    SLIP_ASSIGN_OR_RETURN(ends[partition], log->EndOffset());
  }
  LimitOffsets(ends, source.groups);
  return absl::OkStatus();
}

// Writes the groups and the script for the retention, and returns the topics with their settings.
absl::StatusOr<std::vector<TopicToHandOver>> PrepareTopics(FileIo& io, const HandOverOptions& options) {
  const std::filesystem::path& log_dir = options.log_dir;
  if (!options.dry_run) SLIP_RETURN_IF_ERROR(RemoveUnfinishedOffsetsTopic(io, log_dir));
  SLIP_ASSIGN_OR_RETURN(std::vector<TopicToHandOver> topics, FindTopics(io, log_dir));
  SLIP_ASSIGN_OR_RETURN(SourceDescription source, DescriptionOf(io, log_dir, topics));
  SLIP_RETURN_IF_ERROR(LimitToLogs(io, log_dir, source));
  if (!options.dry_run && !source.topics.empty()) SLIP_RETURN_IF_ERROR(WriteRetentionScript(io, log_dir, source));
  if (!options.dry_run && !source.groups.empty()) {
    SLIP_RETURN_IF_ERROR(WriteOffsetsTopic(io, log_dir, source.groups, SystemClock().WallTime()));
    SLIP_ASSIGN_OR_RETURN(topics, FindTopics(io, log_dir));
  }
  for (TopicToHandOver& topic : topics)
    if (source.topics.contains(topic.name)) topic.settings = SettingsToBeginWith(source.topics.at(topic.name));
  return topics;
}

absl::Status HandOver(FileIo& io, const HandOverOptions& options) {
  const std::filesystem::path& log_dir = options.log_dir;
  if (!io.Exists(log_dir)) return absl::NotFoundError(absl::StrCat("log dir ", log_dir.native(), " does not exist"));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<DirectoryLock> lock, DirectoryLock::Acquire(io, log_dir));
  if (io.Exists(log_dir / kUnfinishedRestore))
    return Refuse(log_dir, "holds a restore that has not finished: run `slipstream restore` again");
  if (io.Exists(log_dir / kJournalFolder))
    return Refuse(log_dir, "has a journal that Kafka cannot read: start and stop the broker that wrote it");
  SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> meta, ReadMetaProperties(io, log_dir));
  if (!meta || !meta->complete()) return Refuse(log_dir, absl::StrCat("has no meta.properties: ", kFormatFirst));
  SLIP_ASSIGN_OR_RETURN(const std::filesystem::path path, FindBootstrap(io, log_dir));
  SLIP_ASSIGN_OR_RETURN(const std::string bootstrap, ReadWholeFile(io, path));
  SLIP_ASSIGN_OR_RETURN(const std::vector<TopicToHandOver> topics, PrepareTopics(io, options));
  const auto content = AddTopicsToBootstrap(AsBytes(bootstrap), {BrokerId{meta->node_id}, meta->directory_id}, topics,
                                            SystemClock().WallTime());
  if (!content.ok()) return Annotate(content.status(), path.native());
  for (const TopicToHandOver& topic : topics)
    PrintTo(stdout, "{}: {} partitions\n", topic.name, topic.latest_epochs.size());
  if (options.dry_run) {
    PrintTo(stdout, "{} was not written\n", path.native());
    return absl::OkStatus();
  }
  SLIP_RETURN_IF_ERROR(ReplaceFile(io, path, AsText(*content)));
  PrintTo(stdout,
          "If the cluster has further controllers, copy {} over the same file of each, before any of them starts.\n",
          path.native());
  PrintTo(stdout,
          "Start broker {}. Its partitions have no leader until you run\n"
          "  kafka-leader-election --bootstrap-server HOST:PORT --election-type unclean --all-topic-partitions\n",
          meta->node_id);
  if (io.Exists(log_dir / kRetentionScript))
    PrintTo(stdout, "The topics keep all records until you run\n  {}\n", RetentionCommandOf(log_dir));
  return absl::OkStatus();
}

}  // namespace

void AddHandOverFlags(CLI::App& command, HandOverOptions& options) {
  AddPathFlag(command, "LOG_DIR", options.log_dir,
              "log dir with the copied topics; first format it for the new cluster with `kafka-storage format`")
      ->required();
  command.add_flag("--dry-run", options.dry_run, "check everything and list the topics, but write nothing");
}

absl::Status RunHandOver(FileIo& io, const HandOverOptions& options) {
  return WithExitCode(HandOver(io, options), ExitCode::kCannotStart);
}

}  // namespace slipstream
