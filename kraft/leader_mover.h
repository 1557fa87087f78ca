// Asks the controller for the moves that LeaderMovePlanner wants, for as long as this broker runs.
#pragma once

#include <absl/status/status.h>

#include <functional>
#include <string>

#include "kraft/cluster_image.h"
#include "kraft/controller_connection.h"
#include "kraft/leader_moves.h"
#include "kraft/member_config.h"
#include "log/async_event.h"

namespace slipstream {

// Used on the thread of the catalog.
class LeaderMover {
 public:
  // `io` and `image` outlive this. `notice` gets lines for the user.
  LeaderMover(asio::io_context& io, const KraftMemberConfig& config, const ClusterImage& image,
              std::function<void(const std::string&)> notice);

  asio::awaitable<void> Run();  // until Close
  void OnClusterChanged() { changed_.NotifyAll(); }
  void Close();

 private:
  asio::awaitable<absl::Status> Request(const LeaderMoves& moves);
  void Report(const LeaderMoves& moves, const absl::Status& result);

  const ClusterImage& image_;
  const std::function<void(const std::string&)> notice_;
  LeaderMovePlanner planner_;
  ControllerConnection controller_;
  AsyncEvent changed_;
  InterruptibleSleep pause_;
  bool reported_coordinators_ = false, reported_reordering_ = false, reported_refusal_ = false, closed_ = false;
};

}  // namespace slipstream
