#include "session/background_call.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <memory>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "log/base/block_signals.h"

namespace slipstream {
namespace {

// The state that both threads share.
struct BackgroundWork {
  ~BackgroundWork() {
    if (signal >= 0) ::close(signal);
  }
  std::function<void()> work;
  std::atomic<bool> has_ended{false};  // orders the work's writes before the caller's reads
  int signal = -1;                     // an eventfd that wakes the caller
};

}  // namespace

asio::awaitable<absl::Status> BackgroundCall::Run(std::function<void()> work) {
  const auto shared = std::make_shared<BackgroundWork>();
  shared->work = std::move(work);
  shared->signal = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  // A duplicated descriptor, so that either side may close its own first.
  const int watched = shared->signal < 0 ? -1 : ::fcntl(shared->signal, F_DUPFD_CLOEXEC, 0);
  if (watched < 0) co_return absl::UnavailableError(std::system_category().message(errno));
  ended_.assign(watched);
  std::string no_thread;
  try {
    std::thread([shared] {
      BlockSignals();
      std::exchange(shared->work, nullptr)();
      shared->has_ended.store(true, std::memory_order_release);
      (void)::eventfd_write(shared->signal, 1);
    }).detach();
  } catch (const std::system_error& thrown) {
    no_thread = thrown.what();
  }
  if (!no_thread.empty()) {
    Cancel();
    co_return absl::UnavailableError(no_thread);
  }
  // A wait can end early: Asio may deliver the last event of a closed descriptor to the next one that is opened.
  bool is_cancelled = false;
  do {
    auto [error] = co_await ended_.async_wait(asio::posix::stream_descriptor::wait_read, kAwait);
    is_cancelled = error || !ended_.is_open();
  } while (!is_cancelled && !shared->has_ended.load(std::memory_order_acquire));
  Cancel();
  co_return is_cancelled ? absl::CancelledError("cancelled") : absl::OkStatus();
}

void BackgroundCall::Cancel() {
  boost::system::error_code ignored;
  ended_.close(ignored);
}

}  // namespace slipstream
