// Writes down how far the copies are, for the next start and for other mirrors of the group, and holds records back
// that must not be sent before their note. Section 3 of the README says when.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "log/async_event.h"
#include "log/task_group.h"
#include "mirror/mirror_clusters.h"
#include "mirror/mirrored_partition.h"
#include "mirror/position/mirror_position.h"
#include "mirror/position/position_store.h"

namespace slipstream {

// Used on one thread.
class PositionNotes {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual bool IsHeardByGroup() const = 0;                 // false: another mirror may have the partitions by now
    virtual void OnNoted(MirroredPartition& partition) = 0;  // it has waited for its note
    virtual void LookForPosition(MirroredPartition& partition, LostPosition lost) = 0;
    virtual void UseLeadersSoon() = 0;  // follows one or more calls of OnNoted
  };

  // All outlive this.
  PositionNotes(TaskGroup& parent, const MirrorConfig& config, MirrorClusters& clusters, const MirrorNotices& notice,
                Owner& owner);

  // Reads the stored notes, unless they are read, or a failed try was too recent.
  asio::awaitable<absl::Status> ReadIfDue();
  bool are_read() const { return are_read_; }
  void ReadAgain();  // another mirror has written some
  const PositionStore& store() const { return store_; }
  // Returns true if notes have been unavailable for 10 seconds. Partitions whose records tell the position are then
  // copied without.
  bool HasToDoWithout() const;

  void Load(MirroredPartition& partition);  // takes the stored note, unless this mirror has one
  const PositionNote* Find(const MirroredPartition& partition) const;  // nullptr: there is none
  // Returns the note that the target has of the present copy; nullptr: none.
  const PositionNote* FindStored(const MirroredPartition& partition) const;
  std::optional<PositionNote> NoteNow(const MirroredPartition& partition) const;  // of a running partition
  void Discard(MirroredPartition& partition) { Of(partition).note = std::nullopt; }
  void RequireJump(MirroredPartition& partition) { Of(partition).must_jump = true; }
  // Notes that the copy ends too early, so that later runs and audits see the loss. REQUIRES: it is detached.
  void NoteLoss(MirroredPartition& partition, const MirrorPosition& position);
  void Forget(const MirroredPartition& partition) { partitions_.erase(partition.source); }

  // Gets the producer for partitions that the target has no batch of. `broker`: -1 is any. Errors are those of Admin.
  asio::awaitable<absl::Status> GetProducerId(BrokerId broker);
  // Gets another one if the partition has used this one before. The target still knows its sequence then.
  asio::awaitable<absl::Status> RenewProducerIdFor(MirroredPartition& partition);

  // Both return false if nothing may be sent before Owner::OnNoted.
  bool Begin(MirroredPartition& partition, MirrorPosition position);
  bool MaySendEpoch(MirroredPartition& partition, LeaderEpoch epoch);
  void BeforeDetach(MirroredPartition& partition);

  // Runs until `parent` is cancelled.
  asio::awaitable<void> Run();
  // Stores all notes, and waits up to 2 seconds for that.
  asio::awaitable<void> StoreLast();

 private:
  struct LastStore {
    explicit LastStore(TaskGroup& tasks) : pause(tasks) {}
    InterruptibleSleep pause;
    bool is_done = false;
  };
  struct Noted {
    MirroredPartition& partition;
    std::optional<PositionNote> note;   // nullopt: this mirror has not copied it yet, or another one has since
    Offset noted_to;                    // the source offset in the stored note
    uint64_t detaches = 0;              // a note that was sent before the last one releases nothing
    int64_t new_producer_id = -1;       // the last one that this run has begun to write with
    int64_t replaced_producer_id = -1;  // in the stored note that the position was found with; -1: there was none
    LeaderEpoch awaited_epoch;          // -1: none waits for its note
    bool awaits_first_note = false;
    bool has_new_id = false;         // its first note names a producer id that only this mirror knows
    bool must_jump = false;          // the next position needs a new epoch of the producer
    bool has_unstored_note = false;  // it was detached while it awaited its first note
    bool has_jumped = false;         // the copy has begun with a jump

    bool ProposesId() const { return has_new_id && awaits_first_note && Waits(); }
    bool Waits() const {
      return awaited_epoch >= LeaderEpoch{0} ||
             (awaits_first_note && partition.state() == MirrorState::kFindingPosition);
    }
  };

  Noted& Of(MirroredPartition& partition);
  // Stores the notes of partitions that wait for theirs, and with `all` those of all that have moved. Returns false if
  // some wait still. Calls take turns, so that no older note arrives after the one that hands a partition over.
  asio::awaitable<bool> Store(bool all);
  asio::awaitable<bool> StoreNow(bool all);
  // Reads the notes if a partition proposes a producer id. Where another mirror has stored one meanwhile, the partition
  // looks for its position again, with that note. Returns false if the proposals have to wait for another try.
  asio::awaitable<bool> YieldToOtherMirrors();
  bool HasProposals() const;
  std::vector<Noted*> ListWaiting();  // for their notes
  std::vector<Noted*> ListWaitingOrMoved();
  asio::awaitable<void> StoreAllAndWake(std::shared_ptr<LastStore> wait);
  // Lets the next Store write the notes again that the target has lost. An idle partition would never get one.
  asio::awaitable<bool> FindDeleted();
  // Returns true if the target has the notes of the next 1,000 partitions in turn. Mostly it loses all or none.
  asio::awaitable<bool> HasSampleOfNotes();
  void NoteAvailable(bool are_available);

  TaskGroup tasks_;
  MirrorClusters& clusters_;
  Owner& owner_;
  PositionStore store_;
  std::map<TopicPartition, Noted> partitions_;
  std::set<TopicPartition> may_wait_;  // all partitions with an awaited_epoch or awaits_first_note, and some others
  TopicPartition sample_from_;
  ProducerStamp new_producer_;
  std::chrono::steady_clock::time_point store_all_at_, read_at_;
  std::optional<std::chrono::steady_clock::time_point> lost_at_;  // nullopt: notes can be read and written
  InterruptibleSleep pause_;
  AsyncEvent store_ended_;
  bool is_storing_ = false, is_read_outdated_ = false;
  bool are_read_ = false, is_wanted_ = false, is_renewing_id_ = false;
};

}  // namespace slipstream
