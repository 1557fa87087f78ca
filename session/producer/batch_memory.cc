#include "session/producer/batch_memory.h"

#include <absl/strings/str_cat.h>

#include "log/base/check.h"

namespace slipstream {

BatchMemory::BatchMemory(size_t total_bytes, size_t batch_bytes, std::function<void()> on_shortage)
    : total_bytes_(total_bytes),
      batch_bytes_(batch_bytes),
      on_shortage_(std::move(on_shortage)),
      free_bytes_(total_bytes) {}

absl::StatusOr<BatchMemory::Bytes> BatchMemory::Take(size_t bytes, std::chrono::steady_clock::time_point deadline) {
  SLIP_CHECK_LE(bytes, total_bytes_);
  std::unique_lock lock(mutex_);
  if (!closed_ && (!waiting_.empty() || free_bytes_ < bytes)) {
    const auto place = waiting_.insert(waiting_.end(), &bytes);
    if (waiting_.size() == 1) {
      lock.unlock();
      on_shortage_();
      lock.lock();
    }
    const auto served = [&] { return closed_ || (waiting_.front() == &bytes && free_bytes_ >= bytes); };
    const bool in_time = changed_.wait_until(lock, deadline, served);
    waiting_.erase(place);
    changed_.notify_all();  // the next one may be served too
    if (!in_time)
      return absl::ResourceExhaustedError(absl::StrCat("the producer's buffer has no space for ", bytes,
                                                       " more bytes: records are sent faster "
                                                       "than the brokers accept them (buffer.memory = ",
                                                       total_bytes_, ")"));
  }
  if (closed_) return absl::CancelledError("the producer is closed");
  free_bytes_ -= bytes;
  Bytes memory;
  if (bytes == batch_bytes_ && !spare_.empty()) {
    memory = std::move(spare_.back());
    spare_.pop_back();
  }
  while (spare_.size() * batch_bytes_ > free_bytes_) spare_.pop_back();
  lock.unlock();
  memory.reserve(bytes);
  return memory;
}

void BatchMemory::Return(Bytes memory, size_t bytes) {
  {
    const std::lock_guard lock(mutex_);
    free_bytes_ += bytes;
    SLIP_CHECK_LE(free_bytes_, total_bytes_);
    if (bytes == batch_bytes_ && memory.capacity() == bytes && spare_.size() * batch_bytes_ < free_bytes_)
      spare_.push_back(std::move(memory));
  }
  changed_.notify_all();
}

bool BatchMemory::short_of() const {
  const std::lock_guard lock(mutex_);
  return !waiting_.empty();
}

void BatchMemory::Close() {
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
  }
  changed_.notify_all();
}

}  // namespace slipstream
