#include "log/io/disk_call.h"

#include <exception>
#include <functional>

#include "log/io/fiber.h"
#include "log/io/file_io.h"

namespace slipstream {
namespace {

// Work that must not block its thread.
struct UnblockedWork {
  Fiber* fiber = nullptr;                           // nullptr: it cannot pause
  const absl::FunctionRef<void()>* call = nullptr;  // for which it has paused
  std::exception_ptr thrown;                        // by that call
  bool was_refused = false;
};

thread_local UnblockedWork* running_work = nullptr;

class RunningWork {
 public:
  explicit RunningWork(UnblockedWork& work) : outer_(std::exchange(running_work, &work)) {}
  ~RunningWork() { running_work = outer_; }
  RunningWork(const RunningWork&) = delete;
  RunningWork& operator=(const RunningWork&) = delete;

 private:
  UnblockedWork* const outer_;
};

bool RunUntilPause(UnblockedWork& work) {
  const RunningWork running(work);
  return work.fiber->Resume();
}

}  // namespace

DiskWait CurrentDiskWait() {
  if (running_work == nullptr) return DiskWait::kBlocks;
  return running_work->fiber != nullptr ? DiskWait::kPauses : DiskWait::kIsRefused;
}

absl::Status WaitForDisk(absl::FunctionRef<void()> call) {
  UnblockedWork* const work = running_work;
  if (work == nullptr) {
    call();
    return absl::OkStatus();
  }

  if (work->fiber == nullptr) {
    work->was_refused = true;
    return absl::ResourceExhaustedError("this thread may not wait for the disk");
  }

  work->call = &call;
  work->fiber->Pause();
  work->call = nullptr;
  if (work->thrown) std::rethrow_exception(std::exchange(work->thrown, nullptr));
  return absl::OkStatus();
}

bool TryWithoutDisk(absl::FunctionRef<void()> work) {
  UnblockedWork tried;
  const RunningWork running(tried);
  work();
  return !tried.was_refused;
}

asio::awaitable<absl::Status> IoQueue::DoPausable(absl::FunctionRef<absl::Status()> work) {
  return serves_clients_ ? DoOnFiber(work) : IoQueue::DoBlocking(work);
}

asio::awaitable<absl::Status> IoQueue::DoOnFiber(absl::FunctionRef<absl::Status()> work) {
  co_await fibers_.Take();
  const TurnRelease release(fibers_);

  absl::Status result;
  const auto body = [&] { result = work(); };
  Fiber fiber(body);
  UnblockedWork paused;
  paused.fiber = &fiber;
  const std::function<absl::Status()> make_call = [&paused] {
    (*paused.call)();
    return absl::OkStatus();
  };

  while (RunUntilPause(paused)) {
    try {
      (void)co_await DoBlocking(make_call);
    } catch (...) {
      paused.thrown = std::current_exception();
    }
  }
  co_return result;
}

}  // namespace slipstream
