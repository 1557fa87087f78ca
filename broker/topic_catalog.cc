#include "broker/topic_catalog.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <random>

#include "log/base/check.h"
#include "log/base/kernel_random.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

// The source of a copy goes on electing leaders, and writes its own records in the next epochs. If the copy were led
// and written to in an epoch of the same number, nobody could tell the two apart, and a follower would mix them.
int32_t EpochsToSkip() {
  KernelRandom random;
  return std::uniform_int_distribution<int32_t>(1'000, 1'000'000)(random);
}

}  // namespace

HostedPartition* HostedTopic::Find(int32_t partition) const {
  const auto found = partitions.find(partition);
  return found == partitions.end() ? nullptr : found->second.get();
}

absl::StatusOr<std::unique_ptr<TopicCatalog>> TopicCatalog::Open(LogManager& logs, FileIo& io,
                                                                 std::filesystem::path log_dir) {
  std::unique_ptr<TopicCatalog> catalog(new TopicCatalog(logs, io, std::move(log_dir)));
  SLIP_RETURN_IF_ERROR(catalog->ReadEpochFile());
  const LeaderEpoch last_led = catalog->largest_epoch_;
  for (const TopicPartition& partition : logs.partitions()) SLIP_RETURN_IF_ERROR(catalog->Adopt(partition));
  const bool was_led = last_led >= LeaderEpoch{0};
  catalog->is_new_copy_ = !logs.partitions().empty() && (!was_led || catalog->largest_epoch_ > last_led);
  SLIP_RETURN_IF_ERROR(catalog->AssignIds());
  SLIP_RETURN_IF_ERROR(catalog->LoadSettings());
  return catalog;
}

std::unique_ptr<TopicCatalog> TopicCatalog::OpenEmpty(LogManager& logs, FileIo& io, std::filesystem::path log_dir) {
  return std::unique_ptr<TopicCatalog>(new TopicCatalog(logs, io, std::move(log_dir)));
}

std::unique_ptr<HostedPartition> TopicCatalog::MakeHosted(PartitionLog& log, InSyncReplicas replicas) {
  auto hosted = std::make_unique<HostedPartition>(log, clock(), std::move(replicas));
  hosted->recent_batches = &recent_batches_;
  return hosted;
}

absl::Status TopicCatalog::Adopt(const TopicPartition& partition) {
  PartitionLog* log = logs_.Find(partition);
  SLIP_CHECK(log != nullptr);
  std::unique_ptr<HostedTopic>& topic = topics_[partition.topic];
  if (topic == nullptr) {
    topic = std::make_unique<HostedTopic>();
    topic->name = partition.topic;
  }
  const Uuid id = log->topic_id().value_or(Uuid{});
  if (!id.IsZero() && !topic->id.IsZero() && id != topic->id)
    return absl::FailedPreconditionError(absl::StrCat(log->directory().native(), ": topic id ", id.ToString(),
                                                      ", other partitions of the topic have ", topic->id.ToString()));
  if (!id.IsZero()) topic->id = id;
  topic->partitions.emplace(partition.partition, MakeHosted(*log));
  largest_epoch_ = std::max(largest_epoch_, log->latest_epoch().value_or(LeaderEpoch{}));
  return absl::OkStatus();
}

absl::Status TopicCatalog::AssignIds() {
  for (const auto& [name, topic] : topics_) {
    if (topic->id.IsZero()) topic->id = Uuid::Random();
    for (const auto& [number, partition] : topic->partitions)
      SLIP_RETURN_IF_ERROR(partition->log.AssignTopicId(topic->id));
    const auto [other, added] = by_id_.try_emplace(topic->id, topic.get());
    if (!added)
      return absl::FailedPreconditionError(
          absl::StrCat("topics ", other->second->name, " and ", name, " have the same topic id, ", topic->id.ToString(),
                       "; check whether one topic's directories were copied from the other topic"));
  }
  return absl::OkStatus();
}

absl::Status TopicCatalog::ReadEpochFile() {
  const std::filesystem::path path = log_dir_ / kEpochFile;
  if (!io_.Exists(path)) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const std::string content, ReadWholeFile(logs_.io(log_dir_), path));
  if (absl::SimpleAtoi(content, &largest_epoch_.value) && largest_epoch_ >= LeaderEpoch{0}) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat(path.string(), ": the file does not contain a valid leader epoch: '", content, "'"));
}

absl::Status TopicCatalog::ElectAll() {
  LeaderEpoch epoch{largest_epoch_.value + 1};
  if (std::exchange(is_new_copy_, false) && epoch.value < std::numeric_limits<int32_t>::max() / 2)
    epoch.value += EpochsToSkip();
  SLIP_RETURN_IF_ERROR(NoteEpoch(epoch));
  std::vector<HostedPartition*> partitions;
  for (const auto& [name, topic] : topics_)
    for (const auto& [number, partition] : topic->partitions) partitions.push_back(partition.get());
  return Elect(partitions, epoch);
}

// NoteEpoch has stored the epoch, so the epoch files can wait for the next flush.
absl::Status TopicCatalog::Elect(const std::vector<HostedPartition*>& partitions, LeaderEpoch epoch) {
  for (HostedPartition* partition : partitions)
    SLIP_RETURN_IF_ERROR(Annotate(partition->ElectUnsaved(epoch), partition->log.partition().ToString()));
  return absl::OkStatus();
}

absl::Status TopicCatalog::ElectNext(HostedTopic& topic) {
  LeaderEpoch epoch;
  std::vector<HostedPartition*> partitions;
  for (const auto& [number, partition] : topic.partitions) {
    epoch = std::max(epoch, partition->leader_epoch);
    partitions.push_back(partition.get());
  }
  ++epoch.value;
  SLIP_RETURN_IF_ERROR(NoteEpoch(epoch));
  return Elect(partitions, epoch);
}

// Before any log has it: an epoch given twice would hide a divergence from every follower.
absl::Status TopicCatalog::NoteEpoch(LeaderEpoch epoch) {
  if (epoch <= largest_epoch_) return absl::OkStatus();  // the next start begins above that one anyway
  SLIP_RETURN_IF_ERROR(ReplaceFile(logs_.io(log_dir_), log_dir_ / kEpochFile, absl::StrCat(epoch.value, "\n")));
  largest_epoch_ = epoch;
  return absl::OkStatus();
}

HostedTopic* TopicCatalog::Find(absl::string_view name) {
  const auto found = topics_.find(std::string_view(name.data(), name.size()));
  return found == topics_.end() ? nullptr : found->second.get();
}

HostedTopic* TopicCatalog::Find(const Uuid& id) {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

HostedPartition* TopicCatalog::FindPartition(const TopicPartition& name) const {
  const auto topic = topics_.find(name.topic);
  return topic == topics_.end() ? nullptr : topic->second->Find(name.partition);
}

KafkaError TopicCatalog::ErrorOfAbsent(const std::string& topic, const Uuid& topic_id, int32_t partition) const {
  if (is_elsewhere_ && is_elsewhere_(topic, topic_id, partition)) return KafkaError::kNotLeaderOrFollower;
  const bool unknown_id = !topic_id.IsZero() && !by_id_.contains(topic_id);
  return unknown_id ? KafkaError::kUnknownTopicId : KafkaError::kUnknownTopicOrPartition;
}

std::vector<LogOffsets> TopicCatalog::Offsets() const {
  std::vector<LogOffsets> offsets;
  for (const auto& [name, topic] : topics_)
    for (const auto& [number, partition] : topic->partitions) offsets.push_back(OffsetsOf(partition->log));
  return offsets;
}

}  // namespace slipstream
