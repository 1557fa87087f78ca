// Finds a host's addresses. The system's look-up blocks and cannot be stopped, so it is a BackgroundCall.
#pragma once

#include <absl/status/statusor.h>

#include <boost/asio/ip/address.hpp>

#include <functional>
#include <string>
#include <vector>

#include "log/base/asio.h"
#include "session/background_call.h"

namespace slipstream {

using HostAddresses = std::vector<asio::ip::address>;

// Used by coroutines of one thread, one look-up at a time.
class HostLookup {
 public:
  // May block. Called on a thread that may outlive the HostLookup.
  using BlockingLookup = std::function<absl::StatusOr<HostAddresses>(const std::string& host)>;

  // `look_up`: replaces the system's look-up; nullptr: uses it.
  explicit HostLookup(const asio::any_io_executor& executor, BlockingLookup look_up = nullptr);

  // Returns the addresses of `host`; if it is an address itself, at once and without a thread. Errors: kUnavailable;
  // kCancelled after Cancel.
  asio::awaitable<absl::StatusOr<HostAddresses>> Find(std::string host);
  // Ends Find at once.
  void Cancel();

 private:
  BackgroundCall call_;
  BlockingLookup look_up_;
};

}  // namespace slipstream
