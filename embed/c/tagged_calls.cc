#include "embed/c/tagged_calls.h"

#include <utility>

namespace slipstream::c {

void TaggedCalls::Begin(Lane lane, uint64_t tag, Work work, size_t results) {
  auto event = std::make_unique<DoneEvent>(tag);
  event->results.resize(results);
  const std::lock_guard guard(mutex_);
  if (is_finished_) RefuseClosed();
  std::unique_ptr<CallbackThread>& thread = lanes_.at(static_cast<size_t>(lane));
  if (thread == nullptr) thread = std::make_unique<CallbackThread>();
  thread->Post([this, work = std::move(work), waiting = event.get()] {
    slipstream_error error;
    if (work(*waiting, &error) != SLIPSTREAM_OK) {
      waiting->SetResult(error);
      waiting->shown()->listed = nullptr;
      waiting->shown()->counters = nullptr;
    }
    events_.PushAndWake(std::unique_ptr<Event>(waiting));
  });
  event.release();  // NOLINT(bugprone-unused-return-value): the posted call owns it
}

void TaggedCalls::Finish() {
  {
    const std::lock_guard guard(mutex_);
    is_finished_ = true;
  }
  for (const std::unique_ptr<CallbackThread>& thread : lanes_)
    if (thread != nullptr) thread->Finish();
}

}  // namespace slipstream::c
