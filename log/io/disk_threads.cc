#include "log/io/disk_threads.h"

#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <system_error>

#include "log/base/block_signals.h"
#include "log/base/process_id.h"

namespace slipstream {
namespace {

// A disk does several things at once, but a waiting thread holds memory.
constexpr size_t kDiskThreadsMax = 20;  // background flushes may take 15, and a roll must still find one

}  // namespace

// Never destroyed: other threads may use them while the process ends. A child of fork has none of its parent's threads.
DiskThreads& DiskThreads::OfProcess() {
  struct OfOneProcess {
    pid_t process;
    const OfOneProcess* of_parent;  // for leak checkers
    DiskThreads threads{kDiskThreadsMax};
  };
  static std::atomic<OfOneProcess*> current = nullptr;
  OfOneProcess* known = current;
  if (known != nullptr && known->process == ProcessId()) return known->threads;
  auto* const made = new OfOneProcess{ProcessId(), known};
  if (current.compare_exchange_strong(known, made)) return made->threads;
  delete made;
  return known->threads;
}

DiskThreads::~DiskThreads() {
  {
    const std::lock_guard guard(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void DiskThreads::Do(std::move_only_function<void()> work) {
  std::unique_lock lock(mutex_);
  const bool enough = idle_ > waiting_.size() || threads_.size() >= threads_max_;
  if (!enough && !StartThread() && threads_.empty()) {
    lock.unlock();
    return work();
  }

  waiting_.push(std::move(work));
  lock.unlock();  // first, or the thread would wake up only to wait for the mutex
  wake_.notify_one();
}

bool DiskThreads::StartThread() {
  try {
    threads_.emplace_back([this] { Run(); });
    return true;
  } catch (const std::system_error&) {  // the system allows no more threads
    return false;
  }
}

void DiskThreads::Run() {
  BlockSignals();
  ::pthread_setname_np(::pthread_self(), name_);
  std::unique_lock lock(mutex_);
  for (;;) {
    ++idle_;
    wake_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
    --idle_;
    if (waiting_.empty()) return;
    std::move_only_function<void()> work = std::move(waiting_.front());
    waiting_.pop();
    lock.unlock();
    work();
    lock.lock();
  }
}

size_t DiskThreads::thread_count() const {
  const std::lock_guard guard(mutex_);
  return threads_.size();
}

void DiskWork::Begin() {
  const std::lock_guard guard(mutex_);
  ++running_;
}

void DiskWork::End() {
  const std::lock_guard guard(mutex_);  // held while notifying: afterwards this may be destroyed
  if (--running_ == 0) ended_.notify_all();
}

void DiskWork::WaitForAll() {
  std::unique_lock lock(mutex_);
  ended_.wait(lock, [this] { return running_ == 0; });
}

}  // namespace slipstream
