#include "mirror/position/position_store.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "log/status.h"
#include "session/admin/committed_offsets.h"
#include "session/wire/messages/offset_commit.h"

namespace slipstream {
namespace {

constexpr size_t kEntryBytes = 100;  // that the coordinator writes besides group, topic and metadata
// Brokers forget the offsets of a group without members after offsets.retention.minutes, a week by default, unless the
// request says how long to keep them. Version 4 is the last one that can.
constexpr int16_t kVersionWithRetention = 4;
constexpr std::chrono::milliseconds kNotesKept = std::chrono::hours(24 * 365 * 10);

}  // namespace

std::string PositionStore::GroupId() const {
  return absl::StrCat(kMirrorGroups, "positions.", source_.cluster_id, ".", target_.cluster_id);
}

const PositionNote* PositionStore::Find(const TopicPartition& target) const {
  const auto found = notes_.find(target);
  return found == notes_.end() ? nullptr : &found->second;
}

void PositionStore::Refuse(const absl::Status& why) {
  if (std::exchange(is_refused_, true) || absl::IsUnimplemented(why)) return;
  notice_({.severity = NoticeSeverity::kWarning,
           .text = absl::StrCat("the mirror cannot note its positions in the target, so each start has to compare ",
                                "records, and asks where that is not clear: ", why.message(),
                                "; allow its user to READ group ", GroupId(), " there")});
}

asio::awaitable<absl::Status> PositionStore::Read() {
  if (is_refused_) co_return absl::OkStatus();
  const std::string group = GroupId();
  const absl::StatusOr<std::shared_ptr<Connection>> coordinator = co_await coordinators_.Of(group);
  absl::Status read = coordinator.status();
  std::vector<FetchedOffsetsOfGroup> groups;
  if (read.ok()) {
    std::vector<std::string> one = {group};
    absl::StatusOr<std::vector<FetchedOffsetsOfGroup>> fetched =
        co_await FetchCommittedOffsets(**coordinator, std::move(one));
    if (!fetched.ok()) co_return Annotate(fetched.status(), "target");
    groups = *std::move(fetched);
  }
  for (const FetchedOffsetsOfGroup& of_group : groups)
    if (of_group.error_code != KafkaError::kNone)
      read = coordinators_.Refused(group, absl::StrCat("reading group ", group), of_group.error_code);
  if (!read.ok()) {
    if (MayPass(read)) co_return read;
    Refuse(read);
    co_return absl::OkStatus();
  }
  notes_.clear();
  for (const FetchedOffsetsOfGroup& of_group : groups)
    for (const FetchedOffsetsOfTopic& topic : of_group.topics)
      for (const FetchedOffset& partition : topic.partitions)
        if (std::optional<PositionNote> note = ParsePositionNote(partition.metadata.value_or("")))
          notes_[{topic.name, partition.partition_index}] = *std::move(note);
  co_return absl::OkStatus();
}

asio::awaitable<std::set<TopicPartition>> PositionStore::Store(std::vector<Entry> entries) {
  std::set<TopicPartition> stored;
  while (!entries.empty() && !is_refused_) {
    const absl::Status result = co_await StoreSome(entries, stored);
    if (result.ok()) continue;
    if (MayPass(result) || absl::IsCancelled(result)) co_return stored;
    Refuse(result);
  }
  for (const Entry& entry : entries) stored.insert(entry.partition);
  co_return stored;
}

asio::awaitable<absl::Status> PositionStore::StoreSome(std::vector<Entry>& entries, std::set<TopicPartition>& stored) {
  const std::string group = GroupId();
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> coordinator, co_await coordinators_.Of(group));
  OffsetCommitRequest request;
  request.group_id = group;
  request.retention_time_ms = kNotesKept.count();
  std::map<std::string, std::vector<OffsetCommitPartition>> topics;
  std::map<TopicPartition, PositionNote> sent;
  for (size_t bytes = 0; !entries.empty() && bytes < request_bytes_max_; entries.pop_back()) {
    Entry& entry = entries.back();
    std::string text = PrintPositionNote(entry.note, older_max_);
    bytes += text.size() + entry.partition.topic.size() + group.size() + kEntryBytes;
    topics[entry.partition.topic].push_back({.partition_index = entry.partition.partition,
                                             .committed_offset = entry.note.next.target,
                                             .committed_metadata = std::move(text)});
    sent.emplace(std::move(entry.partition), std::move(entry.note));
  }
  for (auto& [name, partitions] : topics) request.topics.push_back({name, std::move(partitions)});
  OffsetCommitResponse response;
  BufferPool frames{1};
  ReceivedFrame frame;
  const bool knows_retention =
      coordinator->VersionFor(ApiKey::kOffsetCommit, OffsetCommitRequest::kVersionMin, kVersionWithRetention).ok();
  const absl::Status called = co_await coordinator->Call(
      request, response, frames, frame, knows_retention ? kVersionWithRetention : OffsetCommitRequest::kVersionMax);
  if (!called.ok()) co_return called;
  absl::Status refused;
  bool has_large_notes = false, is_large = false;
  for (const CommittedOffsetsOfTopic& topic : response.topics) {
    for (const CommittedOffset& partition : topic.partitions) {
      const TopicPartition name{topic.name, partition.partition_index};
      if (partition.error_code == KafkaError::kNone) {
        stored.insert(name);
        if (const auto note = sent.find(name); note != sent.end()) notes_[name] = std::move(note->second);
      } else if (partition.error_code == KafkaError::kOffsetMetadataTooLarge && older_max_ > 0) {
        has_large_notes = true;
        refused = absl::UnavailableError("the target takes less metadata");
      } else if (partition.error_code != KafkaError::kUnknownTopicOrPartition) {  // which was deleted since
        const absl::Status why =
            coordinators_.Refused(group, absl::StrCat("writing group ", group), partition.error_code);
        if (partition.error_code == KafkaError::kTopicAuthorizationFailed) {
          stored.insert(name);  // never: the right to READ this topic is missing
        } else if (MayPass(why) || partition.error_code == KafkaError::kGroupAuthorizationFailed) {
          refused = why;
        } else {
          is_large = true;  // probably: the coordinator writes it as one batch
          refused = absl::UnavailableError(why.message());
        }
      }
    }
  }
  if (has_large_notes) older_max_ /= 2;
  if (is_large) request_bytes_max_ = std::max<size_t>(1, request_bytes_max_ / 2);
  co_return refused;
}

}  // namespace slipstream
