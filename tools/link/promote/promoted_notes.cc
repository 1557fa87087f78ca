#include "tools/link/promote/promoted_notes.h"

#include <utility>
#include <vector>

#include "log/base/status.h"
#include "session/client/backoff.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kSyncNotes{10'000}, kSyncNotesAgainMin{200}, kSyncNotesAgainMax{5'000};
constexpr int kQuietSyncFailures = 10;  // a coordinator may be loading its groups

}  // namespace

asio::awaitable<absl::StatusOr<PromotedNotes>> ReadPromotedNotes(Admin& target, const ClusterImage& image) {
  if (image.FindTopic(std::string("__consumer_offsets")) == nullptr) co_return PromotedNotes();  // asking creates it

  NoteStore store(target);
  NotesOfGroup read = co_await store.Read(kPromotedGroup);
  SLIP_CO_RETURN_IF_ERROR(read.notes.status());

  std::erase_if(*read.notes, [&image](const auto& note) { return image.Find(note.first) == nullptr; });
  PromotedNotes notes = ParsePromotedNotes(*read.notes);
  std::erase_if(notes,
                [&image](const auto& note) { return image.FindTopic(note.first)->id != note.second.topic.topic_id; });
  co_return notes;
}

asio::awaitable<absl::Status> StorePromotedNotes(Admin& target, PromotedNotes notes) {
  NoteStore store(target);
  const WrittenNotes written = co_await store.Write(kPromotedGroup, PrintPromotedNotes(notes));
  co_return written.status();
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

  std::vector<TopicPartition> partitions;
  for (const auto& [name, promoted] : linked_.promoted())
    for (int32_t index = 0; index < std::ssize(promoted.ends); ++index) partitions.push_back({name, index});

  NoteStore store(target_);
  co_return co_await store.Remove(kPromotedGroup, std::move(partitions));
}

}  // namespace slipstream
