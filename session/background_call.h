// Runs work that blocks and cannot be stopped, such as a DNS look-up, on a thread of its own. That thread owns
// everything it uses: after Cancel it is left to end by itself.
#pragma once

#include <absl/status/statusor.h>

#include <boost/asio/posix/stream_descriptor.hpp>

#include <functional>

#include "log/base/asio.h"

namespace slipstream {

// Used by coroutines of one thread, one call at a time.
class BackgroundCall {
 public:
  explicit BackgroundCall(const asio::any_io_executor& executor) : ended_(executor) {}

  // Returns once `work` has returned. It may outlive this object, so it must own what it uses. Errors: kUnavailable,
  // there is no thread for it; kCancelled after Cancel.
  asio::awaitable<absl::Status> Run(std::function<void()> work);
  // Ends Run at once.
  void Cancel();

 private:
  asio::posix::stream_descriptor ended_;  // becomes readable when the work has ended
};

}  // namespace slipstream
