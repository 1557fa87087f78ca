// The part of Mirror that writes down how far the copies are, for the next start and for other mirrors of the group.
#include <utility>

#include "mirror/mirror.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kNoteInterval{5};
constexpr std::chrono::milliseconds kNoteRetry{200};
constexpr std::chrono::seconds kWithoutNotes{10};
// Together less than a group waits for its members.
constexpr std::chrono::milliseconds kLastBatchesMax{2'500}, kLastNotesMax{2'000};

}  // namespace

void Mirror::ReportNotes(bool are_available) {
  if (are_available)
    notes_lost_at_ = std::nullopt;
  else if (!notes_lost_at_)
    notes_lost_at_ = std::chrono::steady_clock::now();
}

// One broker coordinates the group of the notes. While it is down, and no other takes over, partitions of other brokers
// are copied all the same, where their records tell the position.
bool Mirror::HasToDoWithoutNotes() const {
  return notes_lost_at_ && std::chrono::steady_clock::now() - *notes_lost_at_ > kWithoutNotes;
}

asio::awaitable<void> Mirror::KeepNotes() {
  note_all_at_ = std::chrono::steady_clock::now() + kNoteInterval;
  while (!stopping_) {
    const auto now = std::chrono::steady_clock::now();
    const bool all = now >= note_all_at_;
    if (all) note_all_at_ = now + kNoteInterval;
    if (!all && !std::exchange(note_wanted_, false)) {
      co_await note_pause_.For(note_all_at_ - now);
    } else if (!co_await StoreNotes(all)) {
      note_wanted_ = true;
      co_await note_pause_.For(kNoteRetry);
    }
  }
}

asio::awaitable<bool> Mirror::StoreNotes(bool all) {
  if (membership_ && !membership_->is_heard()) co_return stopping_;  // others may note these partitions by now
  std::vector<PositionStore::Entry> entries;
  struct Noted {
    TopicPartition source;
    uint64_t searches;  // for its position, before
    bool waited;        // for this note
  };
  std::vector<Noted> all_noted;
  for (const auto& [name, partition] : partitions_) {
    const bool waits = partition->AwaitsNote();
    if (!partition->note || !(waits || all)) continue;
    if (partition->sender != nullptr) partition->note = partition->NoteNow();  // which keeps older pairs
    if (!waits && partition->note->next.source == partition->noted_to) continue;
    entries.push_back({partition->target, *partition->note});
    entries.back().note.read_epoch = std::max(partition->note->read_epoch, partition->awaited_epoch);
    all_noted.push_back({name, partition->searches, waits});
  }
  if (entries.empty()) co_return true;
  const std::set<TopicPartition> stored = co_await positions_.Store(std::move(entries));
  ReportNotes(!stored.empty());
  bool have_all = true, has_begun = false;
  for (const Noted& noted : all_noted) {
    const auto found = partitions_.find(noted.source);
    if (found == partitions_.end() || found->second->searches != noted.searches) continue;
    MirroredPartition& partition = *found->second;
    const bool waits = noted.waited && partition.AwaitsNote(), is_running = partition.sender != nullptr;
    const bool is_stored = stored.contains(partition.target);
    have_all = have_all && (is_stored || !waits);
    if (waits && !is_stored && !is_running)
      partition.BecomeFindingPosition(absl::UnavailableError("its position cannot be noted in the target yet"));
    if (!is_stored && !(waits && (is_running || !partition.has_jumped) && HasToDoWithoutNotes())) continue;
    if (const PositionNote* const note = positions_.Find(partition.target); note != nullptr && is_stored)
      partition.noted_to = note->next.source;
    if (!waits) continue;
    if (is_running)
      partition.note->read_epoch = std::exchange(partition.awaited_epoch, LeaderEpoch{-1});
    else
      StartSending(partition);
    has_begun = true;
  }
  if (has_begun && !stopping_) UseLeaders();
  co_return have_all || stopping_;
}

bool Mirror::AwaitsNoteOfEpoch(MirroredPartition& partition, LeaderEpoch epoch) {
  LeaderEpoch& noted = partition.note->read_epoch;
  if (epoch <= noted) return false;
  // The first epoch does not wait, and none does while notes cannot be stored. A restart may then copy records again.
  if (noted < LeaderEpoch{0} || HasToDoWithoutNotes()) {
    noted = epoch;
    return false;
  }
  partition.reader->Withdraw(partition);
  partition.ForgetSourceEnd();
  partition.awaited_epoch = epoch;
  note_wanted_ = true;
  note_pause_.Interrupt();
  return true;
}

// The next mirror continues where the notes say, so they are written when nothing is on its way any more.
asio::awaitable<void> Mirror::EndCopying() {
  is_ending_copies_ = true;
  for (const auto& [name, partition] : partitions_) {
    if (partition->reader != nullptr) partition->reader->Withdraw(*partition);
    if (partition->waiting.empty()) continue;
    TakeWaiting(*partition);
    partition->fetch_offset = partition->unconfirmed.back().source_next;
    partition->last_epoch = partition->unconfirmed.back().source_epoch;
  }
  co_await sender_.AwaitResponses(kLastBatchesMax);
  is_noting_end_ = true;
  tasks_.Spawn(StoreLastNotes());  // which returns at once if nothing is new
  if (is_noting_end_) co_await last_note_pause_.For(kLastNotesMax);
}

asio::awaitable<void> Mirror::StoreLastNotes() {
  co_await StoreNotes(true);
  is_noting_end_ = false;
  last_note_pause_.Interrupt();
}

}  // namespace slipstream
