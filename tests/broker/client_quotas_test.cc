#include "broker/client_quotas.h"

#include <gtest/gtest.h>

#include <vector>

namespace slipstream {
namespace {

TEST(ClientQuotas, TheMostSpecificQuotaWins) {
  using enum QuotaScope;
  const std::vector<QuotaEntity> in_order = {{kNamed, kNamed, "alice", "app"},
                                             {kNamed, kDefault, "alice"},
                                             {kNamed, kAll, "alice"},
                                             {kDefault, kNamed, "", "app"},
                                             {kDefault, kDefault},
                                             {kDefault, kAll},
                                             {kAll, kNamed, "", "app"},
                                             {kAll, kDefault}};
  ClientQuotaTable table;
  double rate = 0;
  for (const QuotaEntity& entity : in_order) table.Set(entity, QuotaType::kProduce, ++rate);
  EXPECT_FALSE(table.Find(QuotaType::kFetch, {"alice", "app"}));
  EXPECT_EQ(table.Find(QuotaType::kProduce, {"bob", "other"})->per_second, 5);
  rate = 0;
  for (const QuotaEntity& entity : in_order) {
    EXPECT_EQ(table.Find(QuotaType::kProduce, {"alice", "app"})->per_second, ++rate);
    table.Set(entity, QuotaType::kProduce, std::nullopt);
  }
  EXPECT_TRUE(table.empty());
}

TEST(ClientQuotas, ClientsOfAUserShareItsQuota) {
  const ClientQuotaTable::Quota of_each_user{100, QuotaScope::kDefault, QuotaScope::kAll};
  ClientQuotaUsage usage;
  const auto count = [&](QuotaClient client, double bytes, int second) {
    const ClientQuotaUsage::TimePoint now{std::chrono::seconds(second)};
    return usage.Count(QuotaType::kProduce, client, of_each_user, bytes, now).count();
  };
  EXPECT_EQ(count({"alice", "a"}, 1000, 0), 0) << "ten seconds at once";
  EXPECT_EQ(count({"alice", "b"}, 500, 0), 5000);
  EXPECT_EQ(count({"bob", "b"}, 500, 0), 0);
  EXPECT_EQ(count({"alice", "a"}, 0, 3), 2000);
  EXPECT_EQ(count({"alice", "a"}, 1100, 1000), 1000) << "a long rest saves no more than ten seconds";
}

TEST(ClientQuotas, ClientsThatRestAreForgotten) {
  const ClientQuotaTable::Quota of_each_client{100, QuotaScope::kAll, QuotaScope::kDefault};
  ClientQuotaUsage usage;
  for (int second = 0; second < 5000; ++second) {
    const std::string id = std::to_string(second);
    usage.Count(QuotaType::kFetch, {"", id}, of_each_client, 100,
                ClientQuotaUsage::TimePoint{std::chrono::seconds(second)});
  }
  EXPECT_LE(usage.size(), 1000u);
}

}  // namespace
}  // namespace slipstream
