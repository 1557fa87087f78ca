#include "embed/replicas/append_inbox.h"

#include <new>

namespace slipstream {
namespace {

// The shard checks and writes the batches of a hand-over in one turn, and serves its followers only between turns.
constexpr size_t kHandOverBytesMax = 256 << 10;

}  // namespace

// Its last owner may also be a thread that has ended before it could look.
struct AppendInbox::HandOver {
  explicit HandOver(AppendInbox& to) : inbox(to) {}
  ~HandOver() {
    if (!is_closed) Close();
    if (!calls.empty()) inbox.refuse_(calls);
  }
  HandOver(const HandOver&) = delete;
  HandOver& operator=(const HandOver&) = delete;

  void Close() {
    const std::lock_guard guard(inbox.mutex_);
    if (inbox.open_ == this) inbox.open_ = nullptr;
    is_closed = true;
  }

  AppendInbox& inbox;
  AppendCalls calls;  // under the mutex until Close
  size_t bytes = 0;   // likewise
  bool is_closed = false;
};

void AppendInbox::Add(AppendCalls& calls) {
  try {
    while (!calls.empty()) {
      std::shared_ptr<HandOver> made;  // released after the mutex
      const std::lock_guard guard(mutex_);
      if (open_ == nullptr) {
        made = std::make_shared<HandOver>(*this);
        // Under the mutex, because another caller may join it and then post work that must come later.
        thread_.Post([this, made] {
          made->Close();
          start_(made->calls);
        });
        open_ = made.get();
      }

      while (!calls.empty() && open_->bytes < kHandOverBytesMax) {
        open_->bytes += calls.front().batch().size();
        open_->calls.Take(calls.front());
      }
      if (open_->bytes >= kHandOverBytesMax) open_ = nullptr;
    }
  } catch (const std::bad_alloc&) {
    refuse_(calls);
  }
}

void AppendInbox::EndHandOver() {
  const std::lock_guard guard(mutex_);
  open_ = nullptr;
}

}  // namespace slipstream
