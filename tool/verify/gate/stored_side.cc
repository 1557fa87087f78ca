#include <absl/strings/str_cat.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "audit/deletion_rules.h"
#include "backup/read/coordinator_state.h"
#include "backup/read/partition_files.h"
#include "backup/restore.h"
#include "backup/source_description.h"
#include "backup/unfinished_restore.h"
#include "log/meta_properties.h"
#include "log/status.h"
#include "settings/paths.h"
#include "tool/backup/backup_source.h"
#include "tool/follow/copy_excuses.h"
#include "tool/verify/gate/audited_side.h"
#include "tool/verify/log_dir_source.h"

namespace slipstream {
namespace {

// What log dirs and backups have in common: a list of partitions, and a description of their source.
class StoredSide : public AuditedSide {
 public:
  std::set<std::string> ListTopics() const override {
    std::set<std::string> names;
    for (const TopicPartition& partition : partitions()) names.insert(partition.topic);
    return names;
  }

  asio::awaitable<AuditedCluster::Topics> AskTopics(std::set<std::string> names) override {
    AuditedCluster::Topics topics;
    for (const std::string& name : names) topics[name] = absl::NotFoundError(absl::StrCat("it has no topic ", name));
    for (const TopicPartition& partition : partitions()) {
      const auto found = topics.find(partition.topic);
      if (found == topics.end()) continue;
      if (!found->second.ok()) found->second = TopicSide();
      found->second->partitions[partition.partition] = FindEnds(partition, found->second->id);
    }
    co_return topics;
  }

  // A topic without a description is one that keeps all records.
  asio::awaitable<AuditedCluster::Settings> AskSettings(std::set<std::string> names) override {
    AuditedCluster::Settings settings;
    for (const std::string& name : names) {
      const auto found = description().topics.find(name);
      settings[name] =
          found == description().topics.end() ? TopicSettings() : found->second.settings.value_or(TopicSettings());
    }
    co_return settings;
  }

  asio::awaitable<void> AskAsCopy(AuditFacts& facts) override {
    std::set<std::string> names;
    for (const TopicFacts& topic : facts.topics) names.insert(topic.copy_name);
    AuditedCluster::Topics topics = co_await AskTopics(std::move(names));
    for (TopicFacts& topic : facts.topics) {
      topic.copy = topics[topic.copy_name];
      for (const auto& [index, note] : topic.notes) topic.copy_bytes[index] = bytes_[{topic.copy_name, index}];
    }
    if (facts.groups.empty()) co_return;
    absl::StatusOr<OffsetsByGroup> stored = ReadStoredGroups();
    for (GroupFacts& group : facts.groups) {
      group.copy_read = stored.status();
      group.runs_at_copy = false;
      if (!stored.ok() || !group.offsets.ok()) continue;
      const GroupPositions& positions = (*stored)[group.copy_name];
      for (AuditedOffset& offset : *group.offsets)
        if (const auto found = positions.find(offset.partition); found != positions.end())
          offset.copy = found->second.offset;
    }
  }

  // No retention excuses a copy that lacks stored records.
  asio::awaitable<void> AskAsSource(AuditFacts& facts) override {
    std::set<std::string> names;
    for (const TopicFacts& topic : facts.topics) names.insert(topic.name);
    AuditedCluster::Topics topics = co_await AskTopics(std::move(names));
    for (TopicFacts& topic : facts.topics) {
      topic.source = topics[topic.name];
      for (const auto& [index, note] : topic.notes) topic.retained_from[index] = Offset{0};
    }
  }

  asio::awaitable<GroupsAtSource> ReadGroups(const GroupChoice& is_chosen, std::set<std::string> named) override {
    GroupsAtSource found;
    const absl::StatusOr<OffsetsByGroup> stored = ReadStoredGroups();
    found.incomplete = stored.status();
    if (!stored.ok()) co_return found;
    for (const std::string& name : named) found.offsets[name] = CommittedOffsets();
    for (const auto& [name, positions] : *stored) {
      if (!is_chosen(name)) continue;
      CommittedOffsets offsets;
      for (const auto& [partition, position] : positions) offsets[partition] = position.offset;
      found.offsets[name] = std::move(offsets);
    }
    co_return found;
  }

 protected:
  std::map<TopicPartition, int64_t> bytes_;  // of the logs that FindEnds has measured

 private:
  virtual const std::vector<TopicPartition>& partitions() const = 0;
  virtual const SourceDescription& description() const = 0;
  virtual absl::StatusOr<LogEnds> FindEnds(const TopicPartition& partition, Uuid& topic_id) = 0;
  virtual absl::StatusOr<OffsetsByGroup> ReadStoredGroups() const = 0;
};

class LogDirSide final : public StoredSide {
 public:
  explicit LogDirSide(const VerifiedSide& side) : side_(side) {}

  asio::awaitable<absl::Status> Open() override { co_return OpenFiles(); }
  std::string cluster_id() const override { return cluster_id_; }

  asio::awaitable<absl::StatusOr<BatchesOfSide>> ReadBatches(TopicPartition partition, Offset from,
                                                             int32_t bytes) override {
    SLIP_CO_ASSIGN_OR_RETURN(const std::unique_ptr<BatchStream> stream, logs_->Open(partition));
    stream->SkipTo(from);
    BatchesOfSide batches;
    while (std::ssize(batches.bytes) < bytes) {
      SLIP_CO_ASSIGN_OR_RETURN(const bool goes_on, stream->Next());
      if (!goes_on) break;
      if (!stream->crc_valid())
        co_return absl::DataLossError(absl::StrCat("corrupt batch at offset ", stream->batch().base_offset().value));
      const ByteSpan batch = stream->batch().bytes();
      batches.bytes.insert(batches.bytes.end(), batch.begin(), batch.end());
    }
    co_return batches;
  }

 private:
  absl::Status OpenFiles() {
    FileIo& io = SystemFileIo();
    SLIP_ASSIGN_OR_RETURN(logs_, LogDirSource::Open(io, side_.text));
    is_compacted_ = RetentionOf(ReadRetentionOfLogDirs(side_)).compacts;
    for (const std::filesystem::path path : logs_->paths()) {
      if (io.Exists(path / kUnfinishedRestore))
        return absl::FailedPreconditionError(absl::StrCat("the restore into ", path.native(), " is unfinished"));
      SLIP_ASSIGN_OR_RETURN(const std::optional<MetaProperties> properties, ReadMetaProperties(io, path));
      if (properties) cluster_id_ = properties->cluster_id;
      SLIP_ASSIGN_OR_RETURN(SourceDescription described, ReadSourceDescription(io, path));
      description_.topics.merge(described.topics);
      for (auto& [group, positions] : described.groups) description_.groups[group].merge(positions);
    }
    return absl::OkStatus();
  }

  const std::vector<TopicPartition>& partitions() const override { return logs_->partitions(); }
  const SourceDescription& description() const override { return description_; }
  absl::StatusOr<OffsetsByGroup> ReadStoredGroups() const override { return description_.groups; }
  absl::StatusOr<LogEnds> FindEnds(const TopicPartition& partition, Uuid& topic_id) override {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<BatchStream> stream, logs_->Open(partition));
    SLIP_ASSIGN_OR_RETURN(const PartitionFiles files,
                          LookAtPartitionFiles(SystemFileIo(), logs_->DirectoryOf(partition), PartitionFiles()));
    if (!files.topic_id.IsZero()) topic_id = files.topic_id;
    Offset start = stream->start_offset();
    if (!files.segments.empty()) start = std::max(start, files.segments.front().base);  // retention may have just run
    // Compaction leaves holes between segments too.
    const auto described = description_.topics.find(partition.topic);
    const bool has_all_offsets = described != description_.topics.end() && described->second.settings &&
                                 !IsCompacted(described->second) && !is_compacted_;
    Offset end = start;
    int64_t& bytes = bytes_[partition] = 0;
    for (const SegmentOnDisk& segment : files.segments) {
      if (has_all_offsets && segment.base > end)
        return absl::DataLossError(absl::StrCat("no segment has offsets ", end.value, " to ", segment.base.value - 1));
      end = std::max(end, segment.end);
      bytes += static_cast<int64_t>(segment.bytes);
    }
    return LogEnds{start, end};
  }

  const VerifiedSide& side_;
  std::unique_ptr<LogDirSource> logs_;
  std::string cluster_id_;
  bool is_compacted_ = false;  // by `follow` itself
  SourceDescription description_;
};

class BackupSide final : public StoredSide {
 public:
  BackupSide(const BackupSettings& settings, std::string at, bool is_copy)
      : settings_(settings), at_(std::move(at)), is_copy_(is_copy) {}

  asio::awaitable<absl::Status> Open() override {
    SLIP_CO_ASSIGN_OR_RETURN(backup_, BackupSource::Open(settings_, at_, /*reads_records=*/false));
    co_return CheckObjects(*backup_->backup().store, backup_->plan().objects, /*may_be_larger=*/true);
  }
  std::string cluster_id() const override { return backup_->backup().catalog.head().header.cluster_id; }
  const BackupSource* backup() const override { return backup_.get(); }

  asio::awaitable<absl::StatusOr<BatchesOfSide>> ReadBatches(TopicPartition, Offset, int32_t) override {
    co_return absl::UnimplementedError("only --records downloads the batches of a backup");
  }

 private:
  const std::vector<TopicPartition>& partitions() const override { return backup_->partitions(); }
  const SourceDescription& description() const override { return backup_->plan().source; }

  absl::StatusOr<OffsetsByGroup> ReadStoredGroups() const override {
    ObjectStore& store = *backup_->backup().store;
    SLIP_ASSIGN_OR_RETURN(const TransactionLedger ledger, ReadLedger(store, backup_->plan()));
    SLIP_ASSIGN_OR_RETURN(OffsetsByGroup groups, slipstream::ReadGroups(store, backup_->plan(), ledger));
    SLIP_ASSIGN_OR_RETURN(const TopicPatterns all, TopicPatterns::Parse({".*"}));
    return ChooseGroups(std::move(groups), backup_->plan(), all);
  }

  absl::StatusOr<LogEnds> FindEnds(const TopicPartition& partition, Uuid& topic_id) override {
    const PartitionMark& mark = backup_->plan().partitions.at(partition).mark;
    topic_id = description().topics.at(partition.topic).id;
    if (is_copy_ || mark.is_whole()) {
      Offset start = mark.start;
      for (const OffsetRange& gap : mark.gaps) start = std::max(start, gap.to);
      return LogEnds{std::min(start, mark.end), mark.end};
    }
    if (mark.gaps.empty()) return absl::DataLossError("the backup does not know where the partition ended");
    return absl::DataLossError(absl::StrCat("the backup lacks offsets ", mark.gaps.front().from.value, " to ",
                                            mark.gaps.front().to.value - 1));
  }

  const BackupSettings& settings_;
  const std::string at_;
  const bool is_copy_;
  std::unique_ptr<BackupSource> backup_;
};

}  // namespace

TopicSettings ReadRetentionOfLogDirs(const VerifiedSide& side) {
  if (side.backup || !side.brokers.empty()) return {};
  CopyExcuses all;
  for (const std::string& path : SplitPaths(SystemFileIo(), side.text))
    if (const absl::StatusOr<CopyExcuses> noted = ReadCopyExcuses(path); noted.ok()) all.Add(*noted);
  return all.AsSettings();
}

std::unique_ptr<AuditedSide> MakeStoredSide(const VerifiedSide& side, std::string at, bool is_copy) {
  if (side.backup) return std::make_unique<BackupSide>(*side.backup, std::move(at), is_copy);
  return std::make_unique<LogDirSide>(side);
}

}  // namespace slipstream
