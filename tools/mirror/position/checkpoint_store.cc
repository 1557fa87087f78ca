#include "tools/mirror/position/checkpoint_store.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "session/wire/error_status.h"

namespace slipstream {
namespace {

absl::StatusOr<CheckpointsByPartition> MirrorCheckpointsIn(const NotesOfGroup& read) {
  SLIP_RETURN_IF_ERROR(read.notes.status());

  CheckpointsByPartition checkpoints;
  for (const auto& [partition, note] : *read.notes)
    if (std::optional<MirrorCheckpoint> checkpoint = ParseMirrorCheckpoint(note.text))
      checkpoints.emplace_hint(checkpoints.end(), partition, *std::move(checkpoint));
  return checkpoints;
}

}  // namespace

asio::awaitable<absl::StatusOr<CheckpointsByPartition>> ReadMirrorCheckpoints(Admin& target, std::string group,
                                                                              NoteLookup lookup) {
  NoteStore store(target);
  const NotesOfGroup read = co_await store.Read(std::move(group), lookup);
  co_return MirrorCheckpointsIn(read);
}

const MirrorCheckpoint* CheckpointStore::Find(const TopicPartition& target) const {
  const auto found = checkpoints_.find(target);
  return found == checkpoints_.end() ? nullptr : &found->second;
}

void CheckpointStore::Refuse(const absl::Status& why) {
  if (std::exchange(is_refused_, true) || absl::IsUnimplemented(why)) return;
  notice_({.severity = NoticeSeverity::kWarning,
           .text = absl::StrCat("the mirror cannot store its checkpoints in the target, so each start has to compare ",
                                "records, and stops a partition if the result is ambiguous: ", why.message(),
                                "; allow its user to READ group ", GroupId(), " there")});
}

asio::awaitable<absl::Status> CheckpointStore::Read() {
  if (is_refused_) co_return absl::OkStatus();
  absl::StatusOr<CheckpointsByPartition> read = co_await Look();
  if (!read.ok()) {
    if (!IsWithoutGroups(read.status())) co_return read.status();
    Refuse(read.status());
    co_return absl::OkStatus();
  }
  checkpoints_ = *std::move(read);
  co_return absl::OkStatus();
}

asio::awaitable<bool> CheckpointStore::HasCheckpointsOf(std::vector<TopicPartition> partitions) {
  const size_t count = partitions.size();
  const NotesOfGroup read = co_await notes_.ReadSome(GroupId(), std::move(partitions));
  const absl::StatusOr<CheckpointsByPartition> checkpoints = MirrorCheckpointsIn(read);
  co_return checkpoints.ok() && checkpoints->size() == count;
}

asio::awaitable<std::set<TopicPartition>> CheckpointStore::Store(std::vector<Entry> entries) {
  std::set<TopicPartition> settled;
  const size_t older_max = older_max_;  // so that many refusals lower it only once
  StoredNotes notes;
  for (const auto& [partition, checkpoint] : entries) {
    settled.insert(partition);
    if (!is_refused_) notes[partition] = {checkpoint.next.target, PrintMirrorCheckpoint(checkpoint, older_max)};
  }
  if (is_refused_) co_return settled;

  const WrittenNotes written = co_await notes_.Write(GroupId(), std::move(notes));
  if (written.is_refused()) Refuse(written.of_group);

  for (auto& [partition, checkpoint] : entries)
    if (!written.failed.contains(partition)) checkpoints_[partition] = std::move(checkpoint);

  for (const auto& [partition, why] : written.failed) {
    const KafkaError error = KafkaErrorOf(why);
    if (error == KafkaError::kOffsetMetadataTooLarge) older_max_ = std::min(older_max_, older_max / 2);

    const bool is_final = is_refused_ || error == KafkaError::kTopicAuthorizationFailed;  // it may not READ the topic
    if (!is_final) settled.erase(partition);
  }
  co_return settled;
}

}  // namespace slipstream
