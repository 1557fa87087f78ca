// Takes the embedder's appends to a shard's thread. The calls that are made before that thread looks cost one hand-over
// together. Any thread may use it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "embed/control_thread.h"
#include "embed/replicas/append_call.h"

namespace slipstream {

class AppendInbox {
 public:
  using Receive = std::function<void(AppendCalls&)>;

  // `thread` outlives this, and has ended before. It calls `start`. The calls that `start` leaves, or that come too
  // late for it, go to `refuse` on any thread.
  AppendInbox(ControlThread& thread, Receive start, Receive refuse)
      : thread_(thread), start_(std::move(start)), refuse_(std::move(refuse)) {}

  void Add(AppendCalls& calls);  // takes all; never throws
  // Adds a record to the partition's last call in the hand-over, if that is a pack with the same terms. Takes `done`,
  // unless it throws. `reports_at_once`: see AppendCall.
  void AddRecord(const Replicas::RecordRequest& request, RecordPack::Done& done, bool reports_at_once);
  // Call it after posting other work, so that later appends do not overtake that work.
  void EndHandOver();

 private:
  struct HandOver;

  // Sets open_. REQUIRES: the mutex is held, and is released before `made`.
  void OpenHandOver(std::shared_ptr<HandOver>& made);

  ControlThread& thread_;
  const Receive start_, refuse_;
  std::mutex mutex_;
  HandOver* open_ = nullptr;  // under the mutex: it is posted, and takes more calls
};

}  // namespace slipstream
