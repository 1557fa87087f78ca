// Finds the brokers that have been silent for too long. Pure: the caller passes the time.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/controller_context.h"

namespace slipstream {

class BrokerSessions {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  struct Expired {
    bool ends_waiting = false;  // the awaited brokers have had their time
    std::vector<BrokerId> silent;
  };

  explicit BrokerSessions(std::chrono::milliseconds timeout) : timeout_(timeout) {}

  void Hear(BrokerId broker, TimePoint now) { heard_[broker] = now; }
  // The first check starts the time of the awaited brokers. After a gap of over half the timeout all sessions begin
  // again: this process was paused, and could hear nobody.
  Expired Check(TimePoint now, const ControllerContext& context);
  // Counts the time since the last check as nobody's silence. REQUIRES: there was a check.
  void Excuse(TimePoint now);

  // Returns the line for the operator about a silent broker, before it is declared dead.
  std::string ExplainEnd(BrokerId broker, const ControllerContext& context) const;
  // Returns the same for a broker whose port refuses connections.
  static std::string ExplainRefusal(BrokerId broker, const ControllerContext& context);

 private:
  const std::chrono::milliseconds timeout_;
  std::map<BrokerId, TimePoint> heard_;
  TimePoint waiting_since_;
  std::optional<TimePoint> checked_;
};

}  // namespace slipstream
