#include "controller/broker_sessions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/check.h"

namespace slipstream {

BrokerSessions::Expired BrokerSessions::Check(TimePoint now, const ControllerContext& context) {
  if (!checked_ || now - *checked_ > timeout_ / 2) {
    for (auto& [broker, heard] : heard_) heard = std::max(heard, now);
    waiting_since_ = now;
  }
  checked_ = now;

  Expired expired;
  expired.ends_waiting = !context.awaited.empty() && now - waiting_since_ > timeout_;
  for (const auto& [broker, heard] : heard_)
    if (now - heard > timeout_ && context.IsAlive(broker)) expired.silent.push_back(broker);
  return expired;
}

void BrokerSessions::Excuse(TimePoint now) {
  SLIP_CHECK(checked_.has_value());
  const TimePoint::duration busy = now - *checked_;
  for (auto& [broker, heard] : heard_) heard += busy;
  waiting_since_ += busy;
  checked_ = now;
}

std::string BrokerSessions::ExplainEnd(BrokerId broker, const ControllerContext& context) const {
  if (context.shutting_down.contains(broker)) return absl::StrCat("broker ", broker.value, " has stopped");
  return absl::StrCat("broker ", broker.value, " has sent no heartbeat for ", timeout_.count(),
                      " ms: other brokers lead its partitions now");
}

std::string BrokerSessions::ExplainRefusal(BrokerId broker, const ControllerContext& context) {
  if (context.shutting_down.contains(broker)) return absl::StrCat("broker ", broker.value, " has stopped");
  return absl::StrCat("broker ", broker.value,
                      " refuses connections, so its process has ended: other brokers lead its partitions now");
}

}  // namespace slipstream
