// The quotas of a cluster's clients, and how much of them each client has used. Pure: times are passed in.
#pragma once

#include <chrono>
#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

namespace slipstream {

enum class QuotaType {
  kProduce,      // producer_byte_rate, in bytes of requests
  kFetch,        // consumer_byte_rate, in bytes of records
  kRequestTime,  // request_percentage, in seconds of work
};

// Which users, or which client ids, a quota is set for.
enum class QuotaScope {
  kNamed,
  kDefault,  // each that has no quota of its own
  kAll,      // the quota does not tell them apart, so they share it
};

struct QuotaEntity {
  QuotaScope users = QuotaScope::kAll, clients = QuotaScope::kAll;
  std::string user = {}, client_id = {};  // with kNamed
};

struct QuotaClient {
  std::string_view user, client_id;  // the user without "User:"
};

class ClientQuotaTable {
 public:
  struct Quota {
    double per_second = 0;
    QuotaScope users{}, clients{};
  };

  // nullopt removes the quota.
  void Set(const QuotaEntity& entity, QuotaType type, std::optional<double> per_second);
  // Returns the most specific quota, in Kafka's order: one for the user wins over one for the client id.
  std::optional<Quota> Find(QuotaType type, QuotaClient client) const;
  bool empty() const { return quotas_.empty(); }

 private:
  std::map<std::tuple<QuotaType, QuotaScope, QuotaScope, std::string, std::string>, double, std::less<>> quotas_;
};

class ClientQuotaUsage {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  // After a rest a client may use the quota of this time at once, as with Kafka's 11 samples of a second.
  static constexpr std::chrono::duration<double> kBurst{10};

  // Counts `amount`. Returns how long the client must pause to be within the quota again.
  std::chrono::milliseconds Count(QuotaType type, QuotaClient client, const ClientQuotaTable::Quota& quota,
                                  double amount, TimePoint now);
  size_t size() const { return used_.size(); }

 private:
  // A bucket that drains at the rate of the quota.
  struct Used {
    double amount = 0, per_second = 0;
    TimePoint at;

    double Left(TimePoint now) const;
  };
  static constexpr size_t kClientsBeforeSweep = 1'000;

  std::map<std::tuple<QuotaType, std::string, std::string>, Used, std::less<>> used_;  // by user and client id
  size_t sweep_at_ = kClientsBeforeSweep;  // with more, empty buckets are forgotten
};

}  // namespace slipstream
