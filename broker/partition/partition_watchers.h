// Tells requests that wait, and fetch sessions, what changes in a partition. Used on the thread of the logs.
#pragma once

#include <boost/intrusive/list.hpp>

#include <cstdint>

namespace slipstream {

struct PartitionChange {
  uint64_t appended_bytes = 0;
  bool committed = false;       // the high watermark has risen; if records were appended too, all of them are committed
  bool altered = false;         // leader epoch, replicas or log start offset have changed, or the leadership ends
  bool asks_followers = false;  // a round has begun (InSyncReplicas), so their waiting fetches must return

  // Leaves out records that the replication quota holds back. Otherwise they would end the wait, the response would
  // lack them, and the follower would fetch again at once, for ever (RQ-09).
  PartitionChange ForParkedFetch(bool withheld) const {
    PartitionChange change = *this;
    if (withheld) change.appended_bytes = 0;
    return change;
  }
};

class PartitionWatcher
    : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  // Must not destroy a watcher.
  virtual void OnChange(const PartitionChange& change) = 0;

 protected:
  ~PartitionWatcher() = default;  // ends the watch; so does the end of the partition
};

class PartitionWatchers {
 public:
  // REQUIRES: `watcher` watches no partition.
  void Add(PartitionWatcher& watcher) { watchers_.push_back(watcher); }
  void Notify(const PartitionChange& change) {
    for (PartitionWatcher& watcher : watchers_) watcher.OnChange(change);
  }

 private:
  boost::intrusive::list<PartitionWatcher, boost::intrusive::constant_time_size<false>> watchers_;
};

}  // namespace slipstream
