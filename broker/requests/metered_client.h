// The client of one request in a cluster with client quotas. Counts what the request costs, and finds the throttle
// time: the response names it, and the connection rests for as long afterwards (KIP-219).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/client_quotas.h"
#include "log/base/clock.h"
#include "session/server/server.h"

namespace slipstream {

// Handlers get it in place of the connection, so that the time in which a request waits for records or replicas does
// not count as work.
class MeteredClient final : public WaitingClient {
 public:
  // All outlive this. The request's time begins now.
  MeteredClient(WaitingClient& client, std::string client_id, const ClientQuotaTable& quotas, ClientQuotaUsage& usage,
                Clock& clock);

  const ClientIdentity& identity() const override { return client_.identity(); }
  void Watch(std::function<void()> left) override;
  void Unwatch() override;
  PreparedRequest* prepared() override { return client_.prepared(); }
  void OnWritten(LogDirKey log_dir) override { client_.OnWritten(log_dir); }

  // Counts bytes; 0 only asks. Returns true if the client is above this quota.
  bool Count(QuotaType type, uint64_t bytes);
  void CountWork(std::chrono::nanoseconds time) { worked_ += time; }  // of a network thread
  // Returns the most bytes that one request should get; nullopt: the client has no such quota.
  std::optional<double> BurstOf(QuotaType type) const;
  // Call it for a request that brokers need to replicate or to end transactions: no quota applies.
  void Exempt();
  int32_t throttle_time_ms() const { return static_cast<int32_t>(throttle_time_.count()); }
  // Counts the request's time, which throttles the client's next request. Returns the throttle time of this one.
  std::chrono::milliseconds Finish();

 private:
  QuotaClient name() const;
  std::chrono::milliseconds Use(QuotaType type, double amount);

  WaitingClient& client_;
  const std::string client_id_;
  const ClientQuotaTable& quotas_;
  ClientQuotaUsage& usage_;
  Clock& clock_;
  Clock::TimePoint working_since_;
  std::chrono::nanoseconds worked_{0};  // before that
  std::chrono::milliseconds throttle_time_{0};
  bool is_exempt_ = false;
};

}  // namespace slipstream
