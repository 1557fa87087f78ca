#include "mirror/position/position_notes.h"

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "log/trouble.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kNoteCountedAfter{300};  // so that one request covers many partitions
constexpr std::chrono::seconds kWithoutNotes{10};
constexpr std::chrono::seconds kReadNotesAgain{10};  // while the mirror does without

}  // namespace

PositionNotes::PositionNotes(TaskGroup& parent, const MirrorConfig& config, MirrorClusters& clusters,
                             const MirrorNotices& notice, Owner& owner)
    : tasks_(parent),
      clusters_(clusters),
      owner_(owner),
      store_(tasks_, config.target, clusters.source(), clusters.target(), notice),
      pause_(tasks_),
      store_ended_(parent.io().get_executor()) {}

PositionNotes::Noted& PositionNotes::Of(MirroredPartition& partition) {
  return partitions_.try_emplace(partition.source, Noted{.partition = partition}).first->second;
}

void PositionNotes::NoteAvailable(bool are_available) {
  if (are_available)
    lost_at_ = std::nullopt;
  else if (!lost_at_)
    lost_at_ = std::chrono::steady_clock::now();
}

bool PositionNotes::HasToDoWithout() const {
  return lost_at_ && std::chrono::steady_clock::now() - *lost_at_ > kWithoutNotes;
}

asio::awaitable<absl::Status> PositionNotes::ReadIfDue() {
  if (are_read_ || std::chrono::steady_clock::now() < read_at_) co_return absl::OkStatus();
  absl::Status read;
  // A further round of a rebalance may bring partitions while the notes for the last one are read.
  do {
    is_read_outdated_ = false;
    read = co_await store_.Read();
  } while (read.ok() && is_read_outdated_ && !tasks_.cancelled());
  are_read_ = read.ok();
  NoteAvailable(are_read_);
  if (HasToDoWithout()) read_at_ = std::chrono::steady_clock::now() + kReadNotesAgain;
  co_return read;
}

void PositionNotes::ReadAgain() {
  // A store that failed long ago must not let one failed read count as an outage: the search would use outdated notes.
  if (std::exchange(are_read_, false)) lost_at_ = std::nullopt;
  is_read_outdated_ = true;
}

void PositionNotes::Load(MirroredPartition& partition) {
  Noted& noted = Of(partition);
  const PositionNote* const stored = store_.Find(partition.target);
  if (noted.note) return;
  noted.replaced_producer_id = stored == nullptr ? -1 : stored->producer.producer_id;
  if (stored == nullptr) return;
  noted.note = *stored;
  noted.noted_to = stored->next.source;
}

const PositionNote* PositionNotes::Find(const MirroredPartition& partition) const {
  const auto found = partitions_.find(partition.source);
  return found != partitions_.end() && found->second.note ? &*found->second.note : nullptr;
}

const PositionNote* PositionNotes::FindStored(const MirroredPartition& partition) const {
  const PositionNote *const now = Find(partition), *const stored = store_.Find(partition.target);
  const bool is_same_copy = now != nullptr && stored != nullptr &&
                            stored->producer.producer_id == now->producer.producer_id &&
                            stored->producer.producer_epoch == now->producer.producer_epoch;
  return is_same_copy ? stored : nullptr;
}

std::optional<PositionNote> PositionNotes::NoteNow(const MirroredPartition& partition) const {
  std::optional<PositionNote> now = partitions_.at(partition.source).note;
  if (now) now->Advance({partition.copied_to, partition.target_end}, partition.copied_epoch);
  return now;
}

asio::awaitable<absl::Status> PositionNotes::GetProducerId(BrokerId broker) {
  SLIP_CO_ASSIGN_OR_RETURN(new_producer_, co_await clusters_.target_admin().NewProducerId(broker));
  co_return absl::OkStatus();
}

// Renews for one partition at a time: the others get an error, and try again.
asio::awaitable<absl::Status> PositionNotes::RenewProducerIdFor(MirroredPartition& partition) {
  if (Of(partition).new_producer_id != new_producer_.producer_id) co_return absl::OkStatus();
  const BrokerId leader = clusters_.target().LeaderOf(partition.target).value_or(PartitionLeader()).leader;
  if (leader < BrokerId{0} || is_renewing_id_) co_return absl::UnavailableError("waiting for a new producer id");
  is_renewing_id_ = true;
  const absl::Status given = co_await GetProducerId(leader);
  is_renewing_id_ = false;
  co_return given.ok() ? given : Restate(given, absl::StatusCode::kUnavailable);
}

bool PositionNotes::Begin(MirroredPartition& partition, MirrorPosition position) {
  Noted& noted = Of(partition);
  std::optional<PositionNote>& note = noted.note;
  const OffsetPair next{position.source_next, position.target_end};
  // The same place gets the same note again. The first one may still arrive, and must not undo a later epoch.
  const bool was_unstored = std::exchange(noted.has_unstored_note, false);
  const bool notes_again = was_unstored && note && note->next == next &&
                           note->producer.producer_id == position.producer.producer_id &&
                           note->producer.producer_epoch == position.producer.producer_epoch;
  position.is_jump = std::exchange(noted.must_jump, false) || position.is_jump || (was_unstored && !notes_again);
  noted.has_jumped = position.is_jump || (notes_again && noted.has_jumped);
  const bool has_new_epoch = position.producer.producer_id < 0 || position.is_jump;
  const ProducerStamp producer = has_new_epoch ? ProducerForJump(position.producer, new_producer_) : position.producer;
  if (producer.producer_id == new_producer_.producer_id) noted.new_producer_id = producer.producer_id;
  noted.has_new_id = producer.producer_id != position.producer.producer_id || (was_unstored && noted.has_new_id);
  if (!note)
    note = PositionNote{.next = next, .last_epoch = position.last_epoch, .producer = producer, .older = {}};
  else if (has_new_epoch)
    note->Jump(next, position.last_epoch, producer, position.breaks_pairs);
  else
    note->Advance(next, position.last_epoch);
  note->chosen = std::max(note->chosen, position.chosen);
  // An id from an upgrade is stored even if no record follows.
  if (std::exchange(note->source_topic_id, partition.source_topic_id) != partition.source_topic_id) noted.noted_to = {};
  note->target_topic_id = partition.target_topic_id.value_or(Uuid{});
  const bool waits = has_new_epoch || notes_again;
  if (waits) noted.awaits_first_note = is_wanted_ = true;
  // Stores a counted position soon, before the source deletes the records that are needed to count again.
  if (!waits && next.source != noted.noted_to)
    store_all_at_ = std::min(store_all_at_, std::chrono::steady_clock::now() + kNoteCountedAfter);
  if (waits) may_wait_.insert(partition.source);
  pause_.Interrupt();
  return !waits;
}

void PositionNotes::NoteLoss(MirroredPartition& partition, const MirrorPosition& position) {
  Noted& noted = Of(partition);
  const Offset source = position.gap_start >= Offset{0} ? position.gap_start : position.source_next;
  // It has no older pairs, since the records that are left lie at other offsets.
  noted.note = PositionNote{.source_topic_id = partition.source_topic_id,
                            .target_topic_id = partition.target_topic_id.value_or(Uuid{}),
                            .next = {source, position.target_end + position.lacking},
                            .last_epoch = position.last_epoch,
                            .read_epoch = position.last_epoch,
                            .producer = position.producer,
                            .older = {}};
  noted.noted_to = {};
  store_all_at_ = std::chrono::steady_clock::now();
  pause_.Interrupt();
}

bool PositionNotes::MaySendEpoch(MirroredPartition& partition, LeaderEpoch epoch) {
  Noted& noted = Of(partition);
  LeaderEpoch& read_epoch = noted.note->read_epoch;
  if (epoch <= read_epoch) return true;
  // The first epoch does not wait, and none does while notes cannot be stored. A restart may then copy records again.
  if (read_epoch < LeaderEpoch{0} || HasToDoWithout()) {
    read_epoch = epoch;
    return true;
  }
  noted.awaited_epoch = epoch;
  may_wait_.insert(partition.source);
  is_wanted_ = true;
  pause_.Interrupt();
  return false;
}

void PositionNotes::BeforeDetach(MirroredPartition& partition) {
  Noted& noted = Of(partition);
  ++noted.detaches;
  noted.awaited_epoch = LeaderEpoch{-1};
  // The note of its jump may not be stored. The next mirror would not find what is written with this epoch.
  noted.has_unstored_note = std::exchange(noted.awaits_first_note, false) || noted.has_unstored_note;
  if (partition.is_attached()) noted.note = NoteNow(partition);
}

}  // namespace slipstream
