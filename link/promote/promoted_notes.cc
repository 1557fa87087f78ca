#include "link/promote/promoted_notes.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "link/topics/noted_origins.h"
#include "log/status.h"
#include "mirror/topics/topic_sync.h"
#include "session/backoff.h"
#include "session/reopening_connection.h"
#include "session/wire/messages/offset_delete.h"

namespace slipstream {
namespace {

constexpr char kCompleteNote[] = "promoted ", kBegunNote[] = "handing-over ";
constexpr std::chrono::milliseconds kSyncNotes{10'000}, kSyncNotesAgainMin{200}, kSyncNotesAgainMax{5'000};
constexpr int kQuietSyncFailures = 10;  // a coordinator may be loading its groups

std::optional<PromotedNote> NoteIn(const FetchedOffsetsOfTopic& stored, const ClusterTopic& topic) {
  const auto first = std::ranges::find(stored.partitions, 0, &FetchedOffset::partition_index);
  if (first == stored.partitions.end() || !first->metadata) return std::nullopt;
  absl::string_view text = *first->metadata;
  const bool is_complete = absl::ConsumePrefix(&text, kCompleteNote);
  if (!is_complete && !absl::ConsumePrefix(&text, kBegunNote)) return std::nullopt;
  std::optional<PromotedTopic> promoted = ParsePromotedTopic(text);
  if (!promoted || promoted->topic_id != topic.id) return std::nullopt;
  for (const FetchedOffset& end : stored.partitions) {
    if (end.committed_offset < Offset{0} || !topic.partitions.contains(end.partition_index)) continue;
    const auto index = static_cast<size_t>(end.partition_index);
    promoted->ends.resize(std::max(promoted->ends.size(), index + 1), Offset{0});
    promoted->ends[index] = end.committed_offset;
  }
  return PromotedNote{*std::move(promoted), is_complete};
}

}  // namespace

asio::awaitable<absl::StatusOr<PromotedNotes>> ReadPromotedNotes(Admin& target, const ClusterImage& image) {
  PromotedNotes notes;
  if (image.FindTopic(std::string("__consumer_offsets")) == nullptr) co_return notes;  // asking would create it
  SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await target.ReadOffsets(kPromotedGroup));
  for (const FetchedOffsetsOfTopic& stored : topics)
    if (const ClusterTopic* const topic = image.FindTopic(stored.name))
      if (std::optional<PromotedNote> note = NoteIn(stored, *topic)) notes[stored.name] = *std::move(note);
  co_return notes;
}

asio::awaitable<absl::Status> StorePromotedNotes(Admin& target, PromotedNotes notes) {
  std::vector<OffsetCommitTopic> topics;
  for (const auto& [name, note] : notes) {
    OffsetCommitTopic& topic = topics.emplace_back();
    topic.name = name;
    const std::string text =
        absl::StrCat(note.is_complete ? kCompleteNote : kBegunNote, PrintPromotedTopic(note.topic));
    for (size_t i = 0; i < note.topic.ends.size(); ++i)
      topic.partitions.push_back({.partition_index = static_cast<int32_t>(i),
                                  .committed_offset = note.topic.ends[i],
                                  .committed_metadata = i == 0 ? text : ""});
  }
  co_return co_await target.StoreNotes(kPromotedGroup, std::move(topics),
                                       absl::StrCat("writing group ", kPromotedGroup));
}

NoteKeeper::NoteKeeper(TaskGroup& tasks, const MirrorConfig& config, BrokerId self, const ClusterImage& image,
                       const ClusterMetadata& source, const ClusterMetadata& target, LinkedTopics& linked,
                       const std::function<void(const FollowNotice&)>& notice, std::function<void()> on_news)
    : tasks_(tasks),
      config_(config),
      self_(self),
      image_(image),
      source_(source),
      linked_(linked),
      on_news_(std::move(on_news)),
      target_(tasks_, config.target.client, target, "target"),
      pause_(tasks_),
      synced_(tasks.io().get_executor()),
      failure_(notice, "the target's list of promoted topics is not up to date, so no topic is taken over") {}

asio::awaitable<void> NoteKeeper::Run() {
  for (int failures = 0; !tasks_.cancelled();) {
    absl::Status synced;
    if (!knows_notes_ || !linked_.promoted().empty()) synced = co_await Sync();
    if (tasks_.cancelled()) co_return;
    failures = IsRetriable(synced) ? failures + 1 : 0;
    if (failures == 0 || failures > kQuietSyncFailures) failure_.Note(synced);
    co_await pause_.For(failures == 0 ? kSyncNotes
                                      : BackoffAfter(failures, kSyncNotesAgainMin, kSyncNotesAgainMax, kNoJitter));
  }
}

// One at a time: else an older note could replace a newer one.
asio::awaitable<absl::Status> NoteKeeper::Sync() {
  while (is_syncing_) co_await synced_.Wait();
  if (has_ended_) co_return absl::OkStatus();
  is_syncing_ = true;
  const absl::Status compared = co_await Compare();
  is_syncing_ = false;
  synced_.NotifyAll();
  co_return compared;
}

asio::awaitable<absl::Status> NoteKeeper::Compare() {
  SLIP_CO_ASSIGN_OR_RETURN(const PromotedNotes stored, co_await ReadPromotedNotes(target_, image_));
  if (!knows_notes_ && !source_.brokers.empty()) {
    SLIP_CO_RETURN_IF_ERROR(Adopt(stored));
    knows_notes_ = true;
    on_news_();
  }
  PromotedNotes changed;
  for (const auto& [name, topic] : linked_.promoted()) {
    const PromotedNote note{topic, linked_.Find(name) == nullptr};
    const auto there = stored.find(name);
    const bool is_deleted = image_.FindTopic(topic.topic_id) == nullptr;
    if (!is_deleted && (there == stored.end() || there->second != note)) changed[name] = note;
  }
  co_return co_await StorePromotedNotes(target_, std::move(changed));
}

absl::Status NoteKeeper::Adopt(const PromotedNotes& notes) {
  PromotedTopics complete, begun;
  for (const auto& [name, note] : notes) {
    // Another link may copy other topics of the same source.
    const bool is_ours = note.topic.link.source_cluster == source_.cluster_id &&
                         (note.topic.broker == self_ || IsWanted(note.topic.link.source_topic, config_).value_or(true));
    // The link may have ended with the topic, and failed to remove its note.
    const auto finished = linked_.finished().find(name);
    const bool is_finished = finished != linked_.finished().end() && finished->second.topic_id == note.topic.topic_id;
    if (is_ours && !linked_.IsPromoted(name)) (note.is_complete || is_finished ? complete : begun)[name] = note.topic;
  }
  return linked_.AddPromoted(complete, begun);
}

asio::awaitable<absl::Status> NoteKeeper::RemoveAll() {
  has_ended_ = true;
  while (is_syncing_) co_await synced_.Wait();
  OffsetDeleteRequest request;
  request.group_id = kPromotedGroup;
  for (const auto& [name, promoted] : linked_.promoted()) {
    OffsetDeleteTopic& topic = request.topics.emplace_back();
    topic.name = name;
    for (size_t i = 0; i < promoted.ends.size(); ++i) topic.partitions.push_back({static_cast<int32_t>(i)});
  }
  if (request.topics.empty()) co_return absl::OkStatus();
  OffsetDeleteResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(target_.CoordinatorOf(kPromotedGroup), request, response));
  KafkaError error = response.error_code == KafkaError::kGroupIdNotFound ? KafkaError::kNone : response.error_code;
  for (const DeletedOffsetsOfTopic& topic : response.topics)
    for (const DeletedOffset& deleted : topic.partitions)
      if (error == KafkaError::kNone && deleted.error_code != KafkaError::kUnknownTopicOrPartition)
        error = deleted.error_code;
  co_return target_.GroupRefusal(kPromotedGroup, absl::StrCat("deleting offsets of group ", kPromotedGroup), error);
}

}  // namespace slipstream
