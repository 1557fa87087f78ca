// Finds the followers whose processes have probably ended: all connections on which they fetched have closed, and no
// fetch has come on a new one for a moment. Used on the thread of the catalog.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>

#include "log/base/asio.h"
#include "log/base/offset.h"

namespace slipstream {

class FollowerConnections : public std::enable_shared_from_this<FollowerConnections> {
 public:
  // Calls `on_gone` when IsGone has become true for a follower, until Close.
  FollowerConnections(asio::io_context& io, std::chrono::milliseconds moment, std::function<void()> on_gone);

  // Returns an object for the connection to keep until it ends.
  std::shared_ptr<void> OnConnected(BrokerId follower);
  bool IsGone(BrokerId follower) const;
  void Close();

 private:
  struct Follower {
    asio::steady_timer moment;
    int connections = 0;
    bool is_gone = false;
  };

  void OnClosed(BrokerId id);

  asio::io_context& io_;
  const std::chrono::milliseconds moment_;
  std::function<void()> on_gone_;  // empty after Close
  std::map<BrokerId, Follower> followers_;
};

}  // namespace slipstream
