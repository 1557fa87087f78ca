#include "broker/requests/metered_client.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace slipstream {
namespace {

// As in Kafka: one slow request, such as on a busy disk, must not stop a client for long.
constexpr std::chrono::milliseconds kRequestThrottleMax{1'000};

}  // namespace

MeteredClient::MeteredClient(WaitingClient& client, std::string client_id, const ClientQuotaTable& quotas,
                             ClientQuotaUsage& usage, Clock& clock)
    : client_(client),
      client_id_(std::move(client_id)),
      quotas_(quotas),
      usage_(usage),
      clock_(clock),
      working_since_(clock.Now()) {
  throttle_time_ = std::min(Use(QuotaType::kRequestTime, 0), kRequestThrottleMax);
}

void MeteredClient::Watch(std::function<void()> left) {
  worked_ += clock_.Now() - working_since_;
  client_.Watch(std::move(left));
}

void MeteredClient::Unwatch() {
  client_.Unwatch();
  working_since_ = clock_.Now();
}

QuotaClient MeteredClient::name() const {
  const std::string_view principal = client_.identity().principal;
  return {.user = principal.substr(principal.find(':') + 1), .client_id = client_id_};
}

std::chrono::milliseconds MeteredClient::Use(QuotaType type, double amount) {
  const std::optional<ClientQuotaTable::Quota> quota = quotas_.Find(type, name());
  return quota ? usage_.Count(type, name(), *quota, amount, clock_.Now()) : std::chrono::milliseconds(0);
}

bool MeteredClient::Count(QuotaType type, uint64_t bytes) {
  const std::chrono::milliseconds pause = Use(type, static_cast<double>(bytes));
  throttle_time_ = std::max(throttle_time_, pause);
  return pause.count() > 0;
}

std::optional<double> MeteredClient::BurstOf(QuotaType type) const {
  const std::optional<ClientQuotaTable::Quota> quota = quotas_.Find(type, name());
  if (!quota) return std::nullopt;
  return quota->per_second * ClientQuotaUsage::kBurst.count();
}

void MeteredClient::Exempt() {
  is_exempt_ = true;
  throttle_time_ = {};
}

std::chrono::milliseconds MeteredClient::Finish() {
  const std::chrono::duration<double> worked = worked_ + (clock_.Now() - working_since_);
  if (!is_exempt_) Use(QuotaType::kRequestTime, worked.count());
  return throttle_time_;
}

}  // namespace slipstream
