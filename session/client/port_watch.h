// Notices at once that another broker's process has ended. It keeps an idle TCP connection to the broker's port, and
// connects again when that closes: a port that refuses has no process. A frozen or unreachable broker causes no call.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <memory>

#include "log/base/asio.h"
#include "session/client/host_lookup.h"
#include "session/endpoint.h"

namespace slipstream {

struct PortRefusal {
  bool was_open = false;  // false: the address may be wrong, or a firewall may refuse
  bool is_first = false;  // since the port was last open
};

// Used on the thread of `io`.
class PortWatch : public std::enable_shared_from_this<PortWatch> {
 public:
  // Calls `refused` five times a second while the port refuses, until Close.
  static std::shared_ptr<PortWatch> Open(asio::io_context& io, Endpoint endpoint,
                                         std::function<void(PortRefusal)> refused);
  void Close();

  const Endpoint& endpoint() const { return endpoint_; }

 private:
  enum class Port { kOpen, kRefuses, kSilent };

  PortWatch(asio::io_context& io, Endpoint endpoint, std::function<void(PortRefusal)> refused);
  static asio::awaitable<void> Run(std::shared_ptr<PortWatch> self);
  asio::awaitable<Port> Connect();
  void CancelSocketAfter(std::chrono::milliseconds time);

  const Endpoint endpoint_;
  const std::function<void(PortRefusal)> refused_;
  HostLookup lookup_;
  asio::ip::tcp::socket socket_;
  asio::steady_timer timer_;
  bool is_closed_ = false;
};

}  // namespace slipstream
