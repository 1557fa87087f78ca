// The calls that wait for a table. They share each look at the log and each proof, and have no thread of their own. A
// change of the table costs only the waits that it ends.
//
//   WaitFor:  unseen ---- a look begins --> looking -- it ends --> seen ---- the table reaches its offset --> done
//   Barrier:  unproven -- a proof begins -> proving -- it ends --> proven -- likewise ---------------------> done
//                ^--------------------- the leader epoch ends -------'
#pragma once

#include <boost/intrusive/set.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>

#include "embed/table/table_log.h"
#include "embed/table/table_state.h"
#include "embed/table/table_threads.h"

namespace slipstream {

// Any thread may call its functions. Make it with std::make_shared, since a look at the log may outlast the table.
class TableWaits final : public std::enable_shared_from_this<TableWaits> {
 public:
  // Runs on any thread, with a lock held: it must only pass the result on. `leader_epoch`: -1 after an error.
  using Done = std::function<void(Replicas::Status status, int32_t leader_epoch)>;

  // `timer` and the log's shard live until Close.
  TableWaits(TableLog log, TableThreads& timer, TableState state);
  ~TableWaits();

  // Has `done` called once, unless it throws.
  void Add(TableGoal goal, std::chrono::milliseconds timeout, Done done);
  void Publish(TableState state);
  // Ends all waits with kClosed, also later ones.
  void Close();

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Lock = std::unique_lock<std::mutex>;
  using Hook = boost::intrusive::set_member_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  struct Wait {
    TableGoal goal;
    TimePoint deadline;
    TimePoint ends_at;  // later than a near deadline, until its first look or proof has ended
    Done done;
    Hook in_stage = {}, in_all = {};
  };
  template <Hook Wait::*kHook, auto kKey>
  struct Sorted {
    struct Less {
      bool operator()(const Wait& a, const Wait& b) const { return a.*kKey < b.*kKey; }
    };
    using Set =
        boost::intrusive::multiset<Wait, boost::intrusive::member_hook<Wait, Hook, kHook>,
                                   boost::intrusive::compare<Less>, boost::intrusive::constant_time_size<false>>;
  };
  using Stage = Sorted<&Wait::in_stage, &Wait::goal>::Set;
  using Deadlines = Sorted<&Wait::in_all, &Wait::ends_at>::Set;

  void OnLook(const TableState& state, const TableLog::Result& seen);
  void OnProof(const TableState& state, const TableLog::Result& seen);
  void Tick();

  // The rest REQUIRES: mutex_ is held.
  // Begins the look and the proof that waits need, unless one is under way. Releases the lock.
  void Advance(Lock lock);
  void Judge(const TableState& state, const TableLogFacts& log, Stage& stage);
  void Move(Stage& from, Stage& to, const std::function<void(Wait&)>& change = {});
  void EndGrace(Wait& wait);
  static void End(Wait& wait, Replicas::Status status, LeaderEpoch leader_epoch = {});
  static void EndAll(Stage& stage, const Replicas::Status& status);
  void EndOverdue();
  void TickLater();

  const TableLog log_;
  const TableTasks timer_;

  std::mutex mutex_;
  TableState state_;
  Deadlines all_;  // owns the waits
  Stage unseen_, looking_, seen_, unproven_, proving_, proven_;
  LeaderEpoch proven_in_;
  bool is_looking_ = false, is_proving_ = false;
  bool needs_look_ = false;  // since the last look began, the table or the log may have changed
  bool is_tick_posted_ = false, is_closed_ = false;
};

}  // namespace slipstream
