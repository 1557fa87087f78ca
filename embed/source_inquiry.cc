#include "embed/source_inquiry.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <map>
#include <span>
#include <utility>

#include "audit/subscribed_source.h"
#include "log/base/bytes.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

// Returns true for the settings that clients rely on, or that decide when records are deleted.
bool IsPromiseToClients(absl::string_view setting) {
  return setting == "min.insync.replicas" || setting == "max.compaction.lag.ms" || setting == "segment.ms" ||
         setting == "segment.bytes" || setting == "min.cleanable.dirty.ratio" ||
         absl::StartsWith(setting, "message.timestamp.") || absl::StartsWith(setting, "flush.") ||
         absl::StartsWith(setting, "compression.");
}

// The source is running, so its retention deletes nothing here that it keeps there.
Follower::Source::Topic ToSourceTopic(const std::string& name, const DescribedTopic& described) {
  Follower::Source::Topic topic{.name = name, .partitions = described.partitions};
  const std::span<std::byte> id = std::as_writable_bytes(std::span(topic.id));
  WriteBigEndian(id, 0, described.id.high);
  WriteBigEndian(id, 8, described.id.low);
  for (const auto& [setting, value] : SettingsToBeginWith(described)) topic.settings[setting] = value;
  for (const auto& [setting, value] : RetentionOf(described)) topic.settings[setting] = value;
  return topic;
}

void FillSource(const SourceDescription& description, Follower::Source& source) {
  source.topics.clear();
  source.offsets.clear();
  for (const auto& [name, topic] : description.topics) source.topics.push_back(ToSourceTopic(name, topic));
  for (const auto& [group, offsets] : description.groups)
    for (const auto& [partition, committed] : offsets)
      source.offsets.push_back(
          {group, {partition.topic, partition.partition}, committed.offset.value, committed.metadata});
}

}  // namespace

SourceInquiry::SourceInquiry(asio::io_context& io, const ClientConfig& client, Subscription& source,
                             ListCopies list_copies)
    : source_(source), list_copies_(std::move(list_copies)), describer_(io, client, source.metadata()), tasks_(io) {
  tasks_.CloseOnCancel(describer_);
}

absl::StatusOr<SourceDescription> SourceInquiry::ListTopics() const {
  SourceDescription description;
  for (const PartitionSnapshot& copy : list_copies_()) {
    const std::string& name = copy.partition.topic;
    if (copy.state == PartitionState::kStoppedByGap)
      return absl::OutOfRangeError(absl::StrCat(copy.partition.ToString(), " is stopped by a gap"));
    const auto listed = source_.metadata().topics.find(name);
    if (listed == source_.metadata().topics.end())
      return absl::UnavailableError(absl::StrCat("the source does not list topic ", name, " now"));
    description.topics[name] = {.id = listed->second.topic_id,
                                .partitions = static_cast<int32_t>(listed->second.partitions.size())};
  }
  if (!source_.is_settled()) return absl::UnavailableError("the source's brokers do not agree about its topics yet");
  return description;
}

asio::awaitable<absl::Status> SourceInquiry::Ask(Follower::Source& described) {
  SLIP_CO_RETURN_IF_ERROR(co_await AwaitFreshSelection(tasks_, source_));
  SLIP_CO_ASSIGN_OR_RETURN(SourceDescription description, ListTopics());
  std::vector<std::string> names;
  names.reserve(description.topics.size());
  for (const auto& [name, topic] : description.topics) names.push_back(name);
  SLIP_CO_ASSIGN_OR_RETURN(const SourceDescriber::SettingsByTopic settings,
                           co_await describer_.SettingsOf(names, IsPromiseToClients));
  for (auto& [name, topic] : description.topics) {
    const auto found = settings.find(name);
    const std::string what = absl::StrCat("the settings of topic ", name);
    if (found == settings.end()) co_return absl::UnavailableError(absl::StrCat("the source did not return ", what));
    if (!found->second.ok()) co_return Annotate(found->second.status(), what);
    topic.settings = *found->second;
  }

  const TopicPatterns all = *TopicPatterns::Parse({".*"});
  SLIP_CO_ASSIGN_OR_RETURN(description.groups, co_await describer_.Groups(all, known_groups_));
  if (tasks_.cancelled()) co_return absl::CancelledError("the follower is closed");
  std::map<TopicPartition, Offset> ends;
  for (const PartitionSnapshot& copy : list_copies_())
    if (description.topics.contains(copy.partition.topic)) ends[copy.partition] = copy.log_end_offset;
  LimitOffsets(ends, description.groups);
  known_groups_.clear();
  for (const auto& [group, offsets] : description.groups) known_groups_.push_back(group);
  FillSource(description, described);
  co_return absl::OkStatus();
}

}  // namespace slipstream
