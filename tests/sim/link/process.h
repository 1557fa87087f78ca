// One run of a link: what `slipstream mirror --mode link` puts together, over a simulated disk and network.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/broker.h"
#include "log/io/blocking_queue.h"
#include "tests/sim/lane_fetchers.h"
#include "tests/sim/link/model_cluster.h"
#include "tests/sim/link/options.h"
#include "tests/support/simulated_disk.h"
#include "tools/link/link.h"
#include "tools/link/link_cluster.h"
#include "tools/link/promote/cut_over.h"

namespace slipstream::link_sim {

// Lives to the end of the simulation. One that is killed has neither disk nor network, and ends without output.
class LinkProcess {
 public:
  using Notice = std::function<void(const std::string& line)>;

  // Opens the log dir. `notice` gets what it prints while it lives.
  LinkProcess(World& world, const LinkOptions& options, const ModelCluster& source, const ModelCluster& target,
              std::unique_ptr<SimulatedDisk> disk, Notice notice);

  asio::awaitable<void> Run();
  void Stop();  // as SIGTERM
  void Kill();
  // Does what the link does for its control socket. A client that vanishes changes nothing about that.
  // REQUIRES: takes_commands(); one call at a time.
  asio::awaitable<absl::Status> Promote(CutOverOrder order, bool dry_run, CutOver::Tell tell);

  bool is_alive() const { return !host_.is_dead(); }
  bool takes_commands() const { return is_alive() && is_linking_ && !link_->stopping(); }
  bool has_ended() const { return has_ended_; }
  bool has_promoted() const { return has_promoted_; }  // so it ends by itself
  bool is_complete() const { return linked_.topics().empty() && !linked_.finished().empty(); }
  bool has_left_for_good() const { return has_left_for_good_; }
  SimNetwork::Host& host() { return host_; }
  SimulatedDisk& disk() { return *disk_; }
  const LinkedTopics& linked() const { return linked_; }  // as its file says, also after its end
  const Link& link() const { return *link_; }

 private:
  absl::Status Open(const LinkOptions& options, const ModelCluster& source, const ModelCluster& target);
  asio::awaitable<absl::Status> TakePart();
  asio::awaitable<void> RunLink();
  asio::awaitable<void> EndAfterPromote();
  void Print(const std::string& line) const;

  World& world_;
  SimNetwork::Host& host_;
  const std::unique_ptr<SimulatedDisk> disk_;
  const Notice notice_;
  BlockingIoQueue queue_;
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<KraftMember> member_;
  sim::LaneFetchers* fetchers_ = nullptr;  // nullptr: before it has joined; owned by member_
  LinkedTopics linked_;
  std::optional<LinkParts> parts_;
  std::optional<LinkCluster> cluster_;
  std::optional<Link> link_;
  TaskGroup tasks_;
  absl::Status result_;  // of the link
  bool has_joined_ = false, is_linking_ = false, is_stopped_ = false, has_ended_ = false;
  bool is_promoting_ = false, has_promoted_ = false, has_left_for_good_ = false;
};

}  // namespace slipstream::link_sim
