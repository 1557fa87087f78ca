// Runs the searches for positions. All partitions that wait are decided together by the ends of their logs, and the
// rest one by one. Thousands of these searches run at once, so that their questions share requests.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "tools/mirror/position/position_decider.h"

namespace slipstream {

// Used on one thread.
class PositionSearches {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual bool MaySearch(MirroredPartition& partition) = 0;
    // Gets the result of a partition's newest search, if it is still kFindingPosition.
    virtual void OnPosition(MirroredPartition& partition, absl::StatusOr<MirrorPosition> position) = 0;
    virtual void OnSearchesEnded() = 0;
  };

  // All outlive this.
  PositionSearches(TaskGroup& parent, PositionDecider& decider, CheckpointKeeper& checkpoints, Owner& owner);

  // Keeps what has happened for the partition's next search.
  void KeepReason(MirroredPartition& partition, const LostPosition& lost);
  void Begin(MirroredPartition& partition);
  // Finds the evidence of a partition that another mirror copies.
  void LookAt(MirroredPartition& partition);
  // Pauses before the next searches, and longer after each failure in a row.
  void NoteFailure() { has_failed_ = true; }
  bool all_have_ended() const { return waiting_.empty() && undecided_.empty() && running_ + decisions_ == 0; }

  CopyEvidence EvidenceOf(const MirroredPartition& partition) const;
  void ForgetEvidence(MirroredPartition& partition) { Of(partition).evidence = CopyEvidence::kUnknown; }
  // Returns false, and forgets nothing, while a search uses the partition.
  bool Forget(MirroredPartition& partition);

  // Runs until `parent` is cancelled.
  asio::awaitable<void> Run();

 private:
  SearchedPartition& Of(MirroredPartition& partition);
  asio::awaitable<void> ReadCheckpoints();
  std::vector<PositionSearch> TakeWaiting();
  asio::awaitable<void> DecideByEnds(std::vector<PositionSearch> searches);
  asio::awaitable<void> Decide(PositionSearch search);
  void End(const PositionSearch& search, absl::StatusOr<MirrorPosition> position);
  void OnProgress();

  PositionDecider& decider_;
  CheckpointKeeper& checkpoints_;
  Owner& owner_;
  std::map<TopicPartition, SearchedPartition> partitions_;
  std::vector<SearchedPartition*> waiting_;
  std::deque<PositionSearch> undecided_;  // by their ends
  size_t running_ = 0, decisions_ = 0;    // calls of DecideByEnds, and of Decide
  int failures_ = 0;                      // in a row
  bool has_failed_ = false;
  TaskGroup tasks_;
  AsyncEvent news_;
  InterruptibleSleep pause_;
};

}  // namespace slipstream
