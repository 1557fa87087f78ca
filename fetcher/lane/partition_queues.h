// Queues the partitions of a lane that need work on their log, or a query to the leader. Delayed ones are in no queue.
// Holds pointers only: call Drop before a partition is deleted.
#pragma once

#include <list>
#include <vector>

#include "fetcher/lane/followed_partition.h"

namespace slipstream {

class PartitionQueues {
 public:
  using RemoteRead = std::list<FollowedPartition*>::iterator;

  // Queues a partition by its state: for a query to the leader, or for what the lane does between two fetches.
  void Enqueue(FollowedPartition& partition);
  void EnqueueQuery(FollowedPartition& partition) { to_query_.push_back(&partition); }
  // Removes it from all queues. Ignores a response or a read that is under way for it.
  void Drop(FollowedPartition& partition);

  // --- local work between two fetches: truncates logs, and prepares epoch look-ups
  bool HasLocalWork() const { return !local_.empty(); }
  FollowedPartition* TakeLocal(FetchState state);  // nullptr: none is in that state

  // --- queries, one at a time
  bool HasQueries() const { return !to_query_.empty(); }
  // Chooses the next query. If any partitions need an epoch look-up, one query asks for all of them. Otherwise the
  // partition that has waited longest decides. If it needs the start and end of the leader's log, up to `log_ends_max`
  // partitions share the query. False: there is nothing to ask.
  bool BeginQuery(size_t log_ends_max);
  // The partitions of the query under way. Drop removes partitions from it, so read it again after each co_await.
  const std::vector<FollowedPartition*>& querying() const { return querying_; }
  std::vector<FollowedPartition*> TakeQueried();
  FollowedPartition* TakeOnlyQueried();  // nullptr: it was dropped

  // --- reads from remote storage, beside the queries
  RemoteRead BeginRemoteRead(FollowedPartition& partition) { return reading_.insert(reading_.end(), &partition); }
  FollowedPartition* EndRemoteRead(RemoteRead read);  // nullptr: it was dropped

 private:
  // Moves the first `at_most` partitions whose state is `wanted` from to_query_ to querying_.
  template <typename Wanted>
  void SelectForQuery(Wanted wanted, size_t at_most);

  std::vector<FollowedPartition*> local_, to_query_, querying_;
  std::list<FollowedPartition*> reading_;  // nullptr for those that were dropped
};

}  // namespace slipstream
