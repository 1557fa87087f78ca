#include "broker/client_quotas.h"

#include <algorithm>
#include <cstdint>
#include <limits>

namespace slipstream {

void ClientQuotaTable::Set(const QuotaEntity& entity, QuotaType type, std::optional<double> per_second) {
  const std::tuple key(type, entity.users, entity.clients, entity.user, entity.client_id);
  if (per_second && *per_second > 0)
    quotas_[key] = *per_second;
  else
    quotas_.erase(key);
}

std::optional<ClientQuotaTable::Quota> ClientQuotaTable::Find(QuotaType type, QuotaClient client) const {
  using enum QuotaScope;
  for (const QuotaScope users : {kNamed, kDefault, kAll}) {
    for (const QuotaScope clients : {kNamed, kDefault, kAll}) {
      const std::string_view user = users == kNamed ? client.user : "", id = clients == kNamed ? client.client_id : "";
      const auto found = quotas_.find(std::tuple(type, users, clients, user, id));
      if (found != quotas_.end()) return Quota{found->second, users, clients};
    }
  }
  return std::nullopt;
}

double ClientQuotaUsage::Used::Left(TimePoint now) const {
  return std::max(0.0, amount - per_second * std::chrono::duration<double>(now - at).count());
}

std::chrono::milliseconds ClientQuotaUsage::Count(QuotaType type, QuotaClient client,
                                                  const ClientQuotaTable::Quota& quota, double amount, TimePoint now) {
  if (quota.users == QuotaScope::kAll) client.user = {};
  if (quota.clients == QuotaScope::kAll) client.client_id = {};
  auto found = used_.find(std::tuple(type, client.user, client.client_id));
  if (found == used_.end()) {
    if (used_.size() >= sweep_at_) {
      std::erase_if(used_, [now](const auto& entry) { return entry.second.Left(now) <= 0; });
      sweep_at_ = std::max(kClientsBeforeSweep, 2 * used_.size());
    }
    found = used_.try_emplace({type, std::string(client.user), std::string(client.client_id)}).first;
  }
  Used& used = found->second;
  used = {.amount = used.Left(now) + amount, .per_second = quota.per_second, .at = now};
  const double excess_ms = (used.amount / used.per_second - kBurst.count()) * 1000;
  constexpr double kLongestMs = std::numeric_limits<int32_t>::max();  // that a response has room for
  return std::chrono::milliseconds(static_cast<int64_t>(std::clamp(excess_ms, 0.0, kLongestMs)));
}

}  // namespace slipstream
