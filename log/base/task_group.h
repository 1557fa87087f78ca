// Coroutines that run beside each other, so that their owner can stop all with one call, and wait for their end.
#pragma once

#include <boost/asio/co_spawn.hpp>

#include <exception>
#include <functional>
#include <list>
#include <utility>
#include <vector>

#include "log/base/async_event.h"

namespace slipstream {

// Used on one thread. Cancelling destroys no task: it ends what the tasks wait for, and each returns by itself.
//
// A part of a larger object has a child group as a member. What it gives to OnCancel then ends with the part. A child
// and its parent may be destroyed in any order, and that cancels neither.
class TaskGroup {
 public:
  explicit TaskGroup(asio::io_context& io) : io_(io), ended_(io.get_executor()) {}
  // Makes a child group. It is cancelled with `parent`, at once if that is cancelled already.
  TaskGroup(TaskGroup& parent);
  TaskGroup(const TaskGroup&) = delete;
  TaskGroup& operator=(const TaskGroup&) = delete;
  ~TaskGroup();

  void Spawn(asio::awaitable<void> task);  // also after Cancel
  // Waits for the tasks of this group and of all groups below it.
  asio::awaitable<void> WaitForAll();

  // Cancels this group and all groups below it, for good: ends their sleeps, and calls what OnCancel was given.
  void Cancel();
  bool cancelled() const { return cancelled_; }
  // Calls `stop` once: at Cancel, or now if the group is cancelled. All groups that are cancelled together say so
  // before the first such call. REQUIRES: `stop` destroys no group and no sleep, and what it uses lives until Cancel.
  void OnCancel(std::function<void()> stop);
  template <typename Part>
  void CloseOnCancel(Part& part) {
    OnCancel([&part] { part.Close(); });
  }

  asio::io_context& io() const { return io_; }

 private:
  void MarkCancelled();
  void CallStops();

  asio::io_context& io_;
  AsyncEvent ended_;
  int running_ = 0;  // with the tasks of the groups below
  bool cancelled_ = false;
  std::vector<std::function<void()>> stops_;
  TaskGroup* parent_ = nullptr;
  std::list<TaskGroup*> children_;
  std::list<TaskGroup*>::iterator place_;  // among the parent's children
};

}  // namespace slipstream
