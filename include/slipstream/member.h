// One broker of a Cluster (cluster.h): opens its Replicas, and makes them lead, follow and delete what the controller
// decides. You carry bytes between the two. In the library of replicas.h.
//
//   Member::Options options{.replicas = {1, "my-cluster", {"/data/1"}, "10.0.0.1:9101"}};
//   options.send = [&](Member::Bytes report) { transport.Send(report); };
//   Check(Member::Open(options, member));
//   transport.OnReceive([&](const Member::Bytes& reply) {
//     if (!member->Apply(reply).ok()) transport.TryAnotherController();
//   });
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "slipstream/cluster/view.h"

namespace slipstream {
class MemberEngine;
}

namespace slipstream::controller {

// Any thread may call its functions. Only Open, Close, and Leave with a timeout, wait. Nothing is thrown. Its View has
// the last reply, and may be ahead of the roles of its replicas.
class Member final : public View {
 public:
  struct Options {
    Replicas::Options replicas;  // its on_isr_changes is not called, and may be empty
    // Called with a report for Cluster::OnReport: at each heartbeat, and at once when there is news. Drop it if no
    // controller can be reached. Runs on a thread of its own; the next report waits until it returns.
    std::function<void(Bytes report)> send = {};
    // Called with the states that this broker's replicas have just taken; without any if only phase() has changed. A
    // replica that was stopped or deleted, or whose log cannot be used, has leader -1. Runs as on_event; may be empty.
    // Changes of the ISR wait for both, so append and load state on another thread.
    std::function<void(const std::vector<Replicas::State>&)> on_change = {};
    // With own_event_loop send and on_change wait for RunCallbacks. They may call everything but Close, the
    // destructor, and Leave with a timeout. They must not throw.

    std::string client_address = {};  // any text of up to 4,096 bytes, for View::Broker
    std::string rack = {};            // likewise; the replicas of a new partition are spread over racks
    // At least 1 ms. A quarter of the controller's session_timeout counts, if that is less.
    std::chrono::milliseconds heartbeat_interval{500};
  };

  enum class Phase {
    kJoining,   // has no roles yet
    kActive,    // keeps its roles also while no controller responds: see Counters::without_controller
    kLeaving,   // Leave was called
    kLeft,      // others lead all that they can: call Close
    kRefused,   // has no roles: the controller's store has gone back, or an adoption is under way
    kReplaced,  // a newer process has its broker id; has no roles for good
  };

  // Opens the log dirs, as Replicas::Open does. Sets `member` before the first call of `send`.
  static Status Open(const Options& options, std::unique_ptr<Member>& member);
  ~Member();  // calls Close, if that was not called

  // For appends, reads and RunCallbacks. Leave roles, brokers, epochs, topic settings, quotas and Close to the member.
  Replicas& replicas();
  Phase phase() const;

  // Takes a reply of the controller, and returns at once; a thread of the member changes the roles. A late or repeated
  // reply succeeds without effect. After an error try another controller. kStale: this one was replaced, or lacks a
  // state that this broker has seen. kRefused: it is of another cluster, or refuses this process. kInvalidArgument: the
  // bytes are no reply.
  Status Apply(std::span<const std::byte> reply);
  // Has `send` called without waiting for the next heartbeat. Call it when a new connection is ready.
  void ReportNow();

  // Asks the controller to let others lead, and waits for Phase::kLeft; else kTimeout. In an own event loop pass 0, and
  // look at phase() in on_change. Succeeds at once if this broker has no roles.
  Status Leave(std::chrono::milliseconds timeout);
  // Stops reporting, and closes the Replicas. Without Leave, others lead only after the session_timeout.
  Status Close();

 private:
  explicit Member(std::unique_ptr<MemberEngine> engine);
  std::unique_ptr<MemberEngine> engine_;
  const int process_;  // a child of fork must leave the engine alone
};

}  // namespace slipstream::controller
