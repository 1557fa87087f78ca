// Connects a node's member with the controller, and watches the ports of the other nodes.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "embed/node/transport/loop_thread.h"
#include "embed/node/transport/peers.h"
#include "embed/replicas/cluster/member_engine.h"
#include "session/client/port_watch.h"

namespace slipstream::node {

// Has a thread of its own, so that no load delays a heartbeat. Any thread may call its functions.
class ControllerLink {
 public:
  // The link's thread calls these.
  struct Listeners {
    std::function<void()> on_contact;  // the controller has responded, and the routes may be new
    std::function<void()> on_failure;
    std::function<void(BrokerId node, PortRefusal refusal)> on_refusal;
  };
  struct Contact {
    int32_t controller = -1;  // -1: none replies
    std::string problem;      // why not
  };

  // `member` and `whereabouts` outlive this. The latter gets the routes.
  ControllerLink(Peers::Config peers, MemberEngine& member, Whereabouts& whereabouts, Listeners listeners);
  ~ControllerLink() { Close(); }

  void Start();
  void Send(Bytes report);
  Contact contact() const;
  void Close();

 private:
  asio::awaitable<void> FetchReplies();
  asio::awaitable<void> Deliver(Bytes report);
  Status Apply(const std::vector<Bytes>& replies);
  void WatchPorts(const std::map<BrokerId, Endpoint>& nodes);

  const BrokerId self_;
  const uint64_t peer_ = Uuid::Random().low;
  MemberEngine& member_;
  Whereabouts& whereabouts_;
  const Listeners listeners_;

  mutable std::mutex mutex_;
  Contact contact_{.problem = "none was asked yet"};

  LoopThread thread_;
  Peers peers_;                                             // the thread's
  std::map<BrokerId, std::shared_ptr<PortWatch>> watches_;  // likewise
  uint64_t reports_ = 0;                                    // likewise
};

}  // namespace slipstream::node
