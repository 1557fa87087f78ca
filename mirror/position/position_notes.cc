#include "mirror/position/position_notes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "log/status.h"
#include "log/trouble.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kNoteInterval{5}, kLookForDeletedInterval{30};
constexpr size_t kSampledNotes = 1'000;
constexpr std::chrono::milliseconds kNoteRetry{200};
constexpr std::chrono::milliseconds kNoteCountedAfter{300};  // so that one request covers many partitions
constexpr std::chrono::milliseconds kLastNotesMax{2'000};
// From storing a new producer id to reading it again. Another mirror's request has this long to arrive.
constexpr std::chrono::nanoseconds kOtherProposalMin = std::chrono::milliseconds(100),
                                   kOtherProposalMax = std::chrono::seconds(1);
constexpr std::chrono::seconds kWithoutNotes{10};
constexpr std::chrono::seconds kReadNotesAgain{10};  // while the mirror does without

bool NeedsStoredNote(const MirroredPartition& partition) {
  return partition.state() == MirrorState::kRunning || partition.state() == MirrorState::kPaused;
}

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
  are_read_ = false;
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

asio::awaitable<void> PositionNotes::Run() {
  store_all_at_ = std::chrono::steady_clock::now() + kNoteInterval;
  auto look_at = std::chrono::steady_clock::now() + kLookForDeletedInterval;
  while (!tasks_.cancelled()) {
    const auto now = std::chrono::steady_clock::now();
    if (now >= look_at) {
      const bool has_sample = co_await HasSampleOfNotes();
      if (!has_sample) co_await FindDeleted();
      look_at = std::chrono::steady_clock::now() + kLookForDeletedInterval;
      continue;
    }
    const bool all = now >= store_all_at_;
    if (all) store_all_at_ = now + kNoteInterval;
    if (!all && !std::exchange(is_wanted_, false)) {
      co_await pause_.For(store_all_at_ - now);
    } else if (!co_await Store(all)) {
      is_wanted_ = true;
      co_await pause_.For(kNoteRetry);
    }
  }
  co_await tasks_.WaitForAll();
}

bool PositionNotes::HasProposals() const {
  return std::ranges::any_of(may_wait_, [this](const TopicPartition& name) {
    const auto found = partitions_.find(name);
    return found != partitions_.end() && found->second.ProposesId();
  });
}

std::vector<PositionNotes::Noted*> PositionNotes::ListWaiting() {
  std::vector<Noted*> waiting;
  std::erase_if(may_wait_, [&](const TopicPartition& name) {
    const auto found = partitions_.find(name);
    if (found == partitions_.end()) return true;
    Noted& noted = found->second;
    if (noted.Waits()) waiting.push_back(&noted);
    return noted.awaited_epoch < LeaderEpoch{0} && !noted.awaits_first_note;
  });
  return waiting;
}

std::vector<PositionNotes::Noted*> PositionNotes::ListWaitingOrMoved() {
  std::vector<Noted*> listed = ListWaiting();
  for (auto& [name, noted] : partitions_) {
    if (!noted.note || noted.Waits()) continue;
    const MirroredPartition& partition = noted.partition;
    const Offset next = partition.is_attached() ? partition.copied_to : noted.note->next.source;
    if (next != noted.noted_to) listed.push_back(&noted);
  }
  return listed;
}

asio::awaitable<bool> PositionNotes::YieldToOtherMirrors() {
  if (!HasProposals()) co_return true;
  const absl::Status read = co_await store_.Read();
  if (!read.ok() || tasks_.cancelled()) co_return HasToDoWithout();
  for (Noted* const waiting : ListWaiting()) {
    Noted& noted = *waiting;
    const PositionNote* const stored = store_.Find(noted.partition.target);
    if (!noted.ProposesId() || !noted.note || stored == nullptr) continue;
    const int64_t id = stored->producer.producer_id;
    if (id == noted.note->producer.producer_id || id == noted.replaced_producer_id) continue;
    noted.awaits_first_note = false;  // or it would jump, and fence the other mirror
    noted.note = std::nullopt;
    owner_.LookForPosition(noted.partition, {.why = absl::AbortedError("another mirror has begun the copy")});
  }
  co_return true;
}

asio::awaitable<bool> PositionNotes::Store(bool all) {
  while (is_storing_) co_await store_ended_.Wait();
  is_storing_ = true;
  const bool have_all = co_await StoreNow(all);
  is_storing_ = false;
  store_ended_.NotifyAll();
  co_return have_all;
}

asio::awaitable<bool> PositionNotes::StoreNow(bool all) {
  const auto began_at = std::chrono::steady_clock::now();
  bool may_go_on = co_await YieldToOtherMirrors();
  if (!owner_.IsHeardByGroup()) co_return tasks_.cancelled();
  struct Sent {
    TopicPartition source;
    uint64_t detaches;
    bool waited;  // for this note
  };
  std::vector<Sent> all_sent;
  std::vector<PositionStore::Entry> entries;
  for (Noted* const listed : all ? ListWaitingOrMoved() : ListWaiting()) {
    Noted& noted = *listed;
    if (!noted.note) continue;
    if (noted.partition.is_attached()) noted.note = NoteNow(noted.partition);  // which keeps older pairs
    entries.push_back({noted.partition.target, *noted.note});
    entries.back().note.read_epoch = std::max(noted.note->read_epoch, noted.awaited_epoch);
    all_sent.push_back({noted.partition.source, noted.detaches, noted.Waits()});
  }
  if (entries.empty()) co_return true;
  const bool has_proposals = HasProposals();
  std::set<TopicPartition> stored;
  if (may_go_on) stored = co_await store_.Store(std::move(entries));
  if (has_proposals && !stored.empty() && !store_.is_refused()) {
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began_at;
    InterruptibleSleep pause(tasks_);
    co_await pause.For(std::clamp(took, kOtherProposalMin, kOtherProposalMax));
    may_go_on = co_await YieldToOtherMirrors();
    if (!may_go_on) stored.clear();
  }
  NoteAvailable(!stored.empty());
  bool have_all = true, has_begun = false;
  for (const Sent& sent : all_sent) {
    const auto found = partitions_.find(sent.source);
    if (found == partitions_.end() || found->second.detaches != sent.detaches) continue;
    Noted& noted = found->second;
    MirroredPartition& partition = noted.partition;
    const bool waits = sent.waited && noted.Waits(), is_running = partition.is_attached();
    const bool is_stored = stored.contains(partition.target);
    have_all = have_all && (is_stored || !waits);
    if (waits && !is_stored && !is_running)
      partition.BecomeFindingPosition(absl::UnavailableError("its position cannot be noted in the target yet"));
    if (!is_stored && !(waits && (is_running || !noted.has_jumped) && HasToDoWithout())) continue;
    if (const PositionNote* const note = store_.Find(partition.target); note != nullptr && is_stored) {
      noted.noted_to = note->next.source;
      noted.replaced_producer_id = note->producer.producer_id;
    }
    if (!waits) continue;
    if (is_running) noted.note->read_epoch = std::exchange(noted.awaited_epoch, LeaderEpoch{-1});
    noted.awaits_first_note = false;
    owner_.OnNoted(partition);
    has_begun = true;
  }
  if (has_begun) owner_.UseLeadersSoon();
  co_return have_all || tasks_.cancelled();
}

asio::awaitable<void> PositionNotes::StoreLast() {
  if (tasks_.cancelled()) co_return;
  const auto wait = std::make_shared<LastStore>(tasks_);  // of this call: a stop may come during a handover
  tasks_.Spawn(StoreAllAndWake(wait));
  if (!wait->is_done) co_await wait->pause.For(kLastNotesMax);
}

asio::awaitable<void> PositionNotes::StoreAllAndWake(std::shared_ptr<LastStore> wait) {
  co_await Store(/*all=*/true);
  const bool has_lost = co_await FindDeleted();
  if (has_lost) co_await Store(/*all=*/true);
  wait->is_done = true;
  wait->pause.Interrupt();
}

asio::awaitable<bool> PositionNotes::HasSampleOfNotes() {
  if (store_.is_refused() || partitions_.size() <= kSampledNotes) co_return false;
  std::vector<TopicPartition> sample;
  auto each = partitions_.lower_bound(sample_from_);
  for (size_t seen = 0; seen < partitions_.size() && sample.size() < kSampledNotes; ++seen, ++each) {
    if (each == partitions_.end()) each = partitions_.begin();
    if (NeedsStoredNote(each->second.partition)) sample.push_back(each->second.partition.target);
  }
  sample_from_ = each == partitions_.end() ? TopicPartition() : each->first;
  if (sample.empty()) co_return true;
  std::ranges::sort(sample);
  co_return co_await store_.HasNotesOf(std::move(sample));
}

asio::awaitable<bool> PositionNotes::FindDeleted() {
  if (tasks_.cancelled() || store_.is_refused() || partitions_.empty()) co_return false;
  const absl::StatusOr<NotesByPartition> present = co_await store_.Look();
  bool has_lost = false;
  for (auto& [name, noted] : partitions_) {
    if (!present.ok() || !NeedsStoredNote(noted.partition) || present->contains(noted.partition.target)) continue;
    noted.noted_to = {};
    has_lost = true;
  }
  co_return has_lost;
}

}  // namespace slipstream
