// Restarts the link, and injects faults into it and into both clusters.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>

#include "tests/sim/link/checks.h"
#include "tests/sim/link/process.h"

namespace slipstream::link_sim {

class Faults {
 public:
  // All outlive it.
  Faults(World& world, const LinkOptions& options, ModelCluster& source, ModelCluster& target, LinkChecks& checks)
      : world_(world), options_(options), source_(source), target_(target), checks_(checks), tasks_(world.io) {}

  void Start();  // the link, and the faults
  // While faults are off, each process restarts unless it is lost for good.
  void SetOn(bool on);
  // Calls `act` at random times while the faults are on.
  void Repeat(Ms every, std::function<void()> act);
  asio::awaitable<void> End();

  // Lets one fault hit the promote that starts now, some requests after its start, one of its lines, or `has_begun`.
  void SetTrap(std::function<bool()> has_begun);
  void OnLineOfPromote();
  void RemoveTrap();

  void LoseBroker();  // of the target, unless one is lost already
  void ReturnBroker() { lost_broker_.reset(); }
  const std::optional<BrokerId>& lost_broker() const { return lost_broker_; }
  void LoseSource();

  LinkProcess& link() { return processes_.back(); }  // the last one
  void StartLink();                                  // REQUIRES: the last one is dead
  void LetLinkEnd() { restarts_link_ = false; }
  size_t links() const { return processes_.size(); }

 private:
  struct Trap {
    int64_t lines = 0, requests = 0;  // that are still to come
    std::function<bool()> is_due;     // before any request counts
  };

  asio::awaitable<void> RepeatUntilEnd(Ms every, std::function<void()> act);
  asio::awaitable<void> BringBack();
  void OnRequestOfLink();
  void HitLink();
  std::optional<BrokerId> HitBroker();

  World& world_;
  const LinkOptions& options_;
  ModelCluster& source_;
  ModelCluster& target_;
  LinkChecks& checks_;
  std::list<LinkProcess> processes_;
  TaskGroup tasks_;
  std::optional<Trap> trap_;
  std::optional<BrokerId> lost_broker_;
  bool is_on_ = false, is_source_lost_ = false, restarts_link_ = true;
  bool is_death_handled_ = false;  // the last link was killed, or has ended
};

std::optional<std::string> RackOf(const LinkOptions& options, size_t broker);

}  // namespace slipstream::link_sim
