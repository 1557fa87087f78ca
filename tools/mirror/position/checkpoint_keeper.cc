#include "tools/mirror/position/checkpoint_keeper.h"

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "log/base/trouble.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kCheckpointCountedAfter{300};  // so that one request covers many partitions
constexpr std::chrono::seconds kWithoutCheckpoints{10};
constexpr std::chrono::seconds kReadCheckpointsAgain{10};  // while the mirror does without

}  // namespace

CheckpointKeeper::CheckpointKeeper(TaskGroup& parent, const MirrorConfig& config, MirrorClusters& clusters,
                                   const MirrorNotices& notice, Owner& owner)
    : tasks_(parent),
      clusters_(clusters),
      owner_(owner),
      store_(tasks_, config.target, clusters.source(), clusters.target(), notice),
      pause_(tasks_),
      store_ended_(parent.io().get_executor()) {}

CheckpointKeeper::KeptPartition& CheckpointKeeper::Of(MirroredPartition& partition) {
  return partitions_.try_emplace(partition.source, KeptPartition{.partition = partition}).first->second;
}

void CheckpointKeeper::NoteAvailable(bool are_available) {
  if (are_available)
    lost_at_ = std::nullopt;
  else if (!lost_at_)
    lost_at_ = std::chrono::steady_clock::now();
}

bool CheckpointKeeper::HasToDoWithout() const {
  return lost_at_ && std::chrono::steady_clock::now() - *lost_at_ > kWithoutCheckpoints;
}

asio::awaitable<absl::Status> CheckpointKeeper::ReadIfDue() {
  if (are_read_ || std::chrono::steady_clock::now() < read_at_) co_return absl::OkStatus();
  absl::Status read;
  // A further round of a rebalance may bring partitions while the checkpoints for the last one are read.
  do {
    is_read_outdated_ = false;
    read = co_await store_.Read();
  } while (read.ok() && is_read_outdated_ && !tasks_.cancelled());
  are_read_ = read.ok();
  NoteAvailable(are_read_);
  if (HasToDoWithout()) read_at_ = std::chrono::steady_clock::now() + kReadCheckpointsAgain;
  co_return read;
}

void CheckpointKeeper::ReadAgain() {
  // A store that failed long ago must not let one failed read count as an outage: the search would use
  // outdated checkpoints.
  if (std::exchange(are_read_, false)) lost_at_ = std::nullopt;
  is_read_outdated_ = true;
}

void CheckpointKeeper::Load(MirroredPartition& partition) {
  KeptPartition& noted = Of(partition);
  const MirrorCheckpoint* const stored = store_.Find(partition.target);
  if (noted.checkpoint) return;
  noted.replaced_producer_id = stored == nullptr ? -1 : stored->producer.producer_id;
  if (stored == nullptr) return;
  noted.checkpoint = *stored;
  noted.noted_to = stored->next.source;
}

void CheckpointKeeper::Reload(MirroredPartition& partition) {
  KeptPartition& noted = Of(partition);
  if (FindStored(partition) != nullptr && noted.noted_to == noted.checkpoint->next.source) Discard(partition);
  ReadAgain();
}

const MirrorCheckpoint* CheckpointKeeper::Find(const MirroredPartition& partition) const {
  const auto found = partitions_.find(partition.source);
  return found != partitions_.end() && found->second.checkpoint ? &*found->second.checkpoint : nullptr;
}

const MirrorCheckpoint* CheckpointKeeper::FindStored(const MirroredPartition& partition) const {
  const MirrorCheckpoint *const now = Find(partition), *const stored = store_.Find(partition.target);
  const bool is_same_copy = now != nullptr && stored != nullptr &&
                            stored->producer.producer_id == now->producer.producer_id &&
                            stored->producer.producer_epoch == now->producer.producer_epoch;
  return is_same_copy ? stored : nullptr;
}

std::optional<MirrorCheckpoint> CheckpointKeeper::CheckpointNow(const MirroredPartition& partition) const {
  std::optional<MirrorCheckpoint> now = partitions_.at(partition.source).checkpoint;
  if (now) now->Advance({partition.copied_to, partition.target_end}, partition.copied_epoch);
  return now;
}

asio::awaitable<absl::Status> CheckpointKeeper::GetProducerId(BrokerId broker) {
  SLIP_CO_ASSIGN_OR_RETURN(new_producer_, co_await clusters_.target_admin().NewProducerId(broker));
  co_return absl::OkStatus();
}

// Renews for one partition at a time: the others get an error, and try again.
asio::awaitable<absl::Status> CheckpointKeeper::RenewProducerIdFor(MirroredPartition& partition) {
  if (Of(partition).new_producer_id != new_producer_.producer_id) co_return absl::OkStatus();
  const BrokerId leader = clusters_.target().LeaderOf(partition.target).value_or(PartitionLeader()).leader;
  if (leader < BrokerId{0} || is_renewing_id_) co_return absl::UnavailableError("waiting for a new producer id");
  is_renewing_id_ = true;
  const absl::Status given = co_await GetProducerId(leader);
  is_renewing_id_ = false;
  co_return given.ok() ? given : Restate(given, absl::StatusCode::kUnavailable);
}

bool CheckpointKeeper::Begin(MirroredPartition& partition, MirrorPosition position) {
  KeptPartition& noted = Of(partition);
  std::optional<MirrorCheckpoint>& checkpoint = noted.checkpoint;
  const OffsetPair next{position.source_next, position.target_end};
  // The same place gets the same checkpoint again. The first one may still arrive, and must not undo a later epoch.
  const bool was_unstored = std::exchange(noted.has_unstored_checkpoint, false);
  const bool stores_again = was_unstored && checkpoint && checkpoint->next == next &&
                            checkpoint->producer.producer_id == position.producer.producer_id &&
                            checkpoint->producer.producer_epoch == position.producer.producer_epoch;
  position.is_jump = std::exchange(noted.must_jump, false) || position.is_jump || (was_unstored && !stores_again);
  noted.has_jumped = position.is_jump || (stores_again && noted.has_jumped);
  const bool has_new_epoch = position.producer.producer_id < 0 || position.is_jump;
  const ProducerStamp producer = has_new_epoch ? ProducerForJump(position.producer, new_producer_) : position.producer;
  if (producer.producer_id == new_producer_.producer_id) noted.new_producer_id = producer.producer_id;
  noted.has_new_id = producer.producer_id != position.producer.producer_id || (was_unstored && noted.has_new_id);
  if (!checkpoint)
    checkpoint = MirrorCheckpoint{.next = next, .last_epoch = position.last_epoch, .producer = producer, .older = {}};
  else if (has_new_epoch)
    checkpoint->Jump(next, position.last_epoch, producer, position.breaks_pairs);
  else
    checkpoint->Advance(next, position.last_epoch);
  const bool begins_copy =
      checkpoint->own_from < Offset{0} || position.chosen != ChosenPlace::kNone || position.failback;
  checkpoint->own_from = begins_copy ? next.target : std::min(checkpoint->own_from, next.target);
  if (position.failback) checkpoint->failback = position.failback;
  checkpoint->chosen = std::max(checkpoint->chosen, position.chosen);
  checkpoint->returning_producer_id = position.returning_producer_id;
  checkpoint->late = position.returning;
  // An id from an upgrade is stored even if no record follows.
  if (std::exchange(checkpoint->source_topic_id, partition.source_topic_id) != partition.source_topic_id)
    noted.noted_to = {};
  checkpoint->target_topic_id = partition.target_topic_id.value_or(Uuid{});
  const bool waits = has_new_epoch || stores_again;
  if (waits) noted.awaits_first_checkpoint = is_wanted_ = true;
  // Stores a counted position soon, before the source deletes the records that are needed to count again.
  if (!waits && next.source != noted.noted_to)
    store_all_at_ = std::min(store_all_at_, std::chrono::steady_clock::now() + kCheckpointCountedAfter);
  if (waits) may_wait_.insert(partition.source);
  pause_.Interrupt();
  return !waits;
}

void CheckpointKeeper::NoteLoss(MirroredPartition& partition, const MirrorPosition& position) {
  KeptPartition& noted = Of(partition);
  const Offset source = position.gap_start >= Offset{0} ? position.gap_start : position.source_next;
  // It has no older pairs, since the records that are left lie at other offsets.
  noted.checkpoint = MirrorCheckpoint{.source_topic_id = partition.source_topic_id,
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

bool CheckpointKeeper::MaySendEpoch(MirroredPartition& partition, LeaderEpoch epoch) {
  KeptPartition& noted = Of(partition);
  LeaderEpoch& read_epoch = noted.checkpoint->read_epoch;
  if (epoch <= read_epoch) return true;
  // The first epoch does not wait, and none does while checkpoints cannot be stored.
  // A restart may then copy records again.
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

void CheckpointKeeper::BeforeDetach(MirroredPartition& partition) {
  KeptPartition& noted = Of(partition);
  ++noted.detaches;
  noted.awaited_epoch = LeaderEpoch{-1};
  // The checkpoint of its jump may not be stored. The next mirror would not find what is written with this epoch.
  noted.has_unstored_checkpoint = std::exchange(noted.awaits_first_checkpoint, false) || noted.has_unstored_checkpoint;
  if (partition.is_attached()) noted.checkpoint = CheckpointNow(partition);
}

}  // namespace slipstream
