#include "tools/mirror/topics/acl_sync.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::ElementsAre;

AclDescription Allow(const std::string& who, AclOperation what) { return {who, "*", what, AclPermission::kAllow}; }

AclCreation Wanted(const std::string& topic, const std::string& who, AclOperation what,
                   AclPermission permission = AclPermission::kAllow) {
  return {AclResourceType::kTopic, topic, AclPatternType::kLiteral, who, "*", what, permission};
}

TEST(AclsForTarget, ReadersMayReadAndWritersMayNotWrite) {
  const std::vector<DescribeAclsResource> source = {{AclResourceType::kTopic,
                                                     "orders",
                                                     AclPatternType::kLiteral,
                                                     {Allow("User:reader", AclOperation::kRead),
                                                      Allow("User:writer", AclOperation::kWrite),
                                                      Allow("User:owner", AclOperation::kAll),
                                                      {"User:thief", "*", AclOperation::kAll, AclPermission::kDeny}}}};
  EXPECT_THAT(AclsForTarget(source, {{"orders", "east.orders"}}),
              ElementsAre(Wanted("east.orders", "User:owner", AclOperation::kRead),
                          Wanted("east.orders", "User:reader", AclOperation::kRead),
                          Wanted("east.orders", "User:thief", AclOperation::kAll, AclPermission::kDeny)));
}

TEST(AclsForTarget, PatternsBecomeOneAclPerTopic) {
  const std::vector<DescribeAclsResource> source = {
      {AclResourceType::kTopic, "or", AclPatternType::kPrefixed, {Allow("User:a", AclOperation::kRead)}},
      {AclResourceType::kTopic, "*", AclPatternType::kLiteral, {Allow("User:b", AclOperation::kDescribe)}},
      {AclResourceType::kGroup, "*", AclPatternType::kLiteral, {Allow("User:c", AclOperation::kRead)}}};
  EXPECT_THAT(
      AclsForTarget(source, {{"bills", "bills"}, {"orders", "orders"}}),
      ElementsAre(Wanted("bills", "User:b", AclOperation::kDescribe), Wanted("orders", "User:a", AclOperation::kRead),
                  Wanted("orders", "User:b", AclOperation::kDescribe)));
}

std::vector<DescribeAclsResource> OnOrders(std::vector<AclDescription> acls) {
  return {{AclResourceType::kTopic, "orders", AclPatternType::kLiteral, std::move(acls)}};
}

const AclDescription kWriteFence = {"User:*", "*", AclOperation::kWrite, AclPermission::kDeny};

TEST(WantedAcls, AFenceOfTheSourceIsNotWanted) {
  const AclDescription from_host = {"User:app", "10.0.0.1", AclOperation::kRead, AclPermission::kDeny};
  EXPECT_THAT(WantedAcls(OnOrders({kWriteFence, from_host, Allow("User:app", AclOperation::kAll)}), {{"orders", "o"}}),
              ElementsAre("ALLOW READ on topic o for User:app", "DENY READ on topic o for User:app from 10.0.0.1"));
}

TEST(ExplainLeftAcls, EachDifferenceThatStaysIsNamed) {
  const AclDescription reader = Allow("User:app", AclOperation::kRead), owner = Allow("User:app", AclOperation::kAll),
                       writer = Allow("User:app", AclOperation::kWrite);
  const struct {
    std::vector<AclDescription> source, target;
    bool has_created;
    std::string notice;
  } cases[] = {
      {{reader}, {reader, writer}, true, ""},
      {{reader, writer}, {reader, writer}, true, ""},
      {{writer}, {}, false, "info: permissions to write are not copied: ALLOW WRITE on topic orders for User:app;"},
      {{owner}, {reader}, true, "info: permissions to write are not copied: ALLOW ALL"},
      {{kWriteFence}, {}, false, "warning: rules that deny writing are not copied: DENY WRITE"},
      {{kWriteFence}, {kWriteFence}, false, "warning: the target denies writing as the source does: DENY WRITE"},
      {{}, {reader}, true, "warning: the target keeps ACLs that the source has revoked: ALLOW READ"},
      {{}, {reader}, false, "info: the target keeps ACLs that the source lacks: ALLOW READ"},
  };
  for (const auto& each : cases) {
    std::set<AclCreation> created;
    if (each.has_created) created.insert(Wanted("orders", "User:app", AclOperation::kRead));
    const std::vector<FollowNotice> notices =
        ExplainLeftAcls(OnOrders(each.source), OnOrders(each.target), {{"orders", "orders"}}, created);
    ASSERT_EQ(notices.size(), each.notice.empty() ? 0U : 1U) << each.notice;
    for (const FollowNotice& notice : notices)
      EXPECT_THAT(absl::StrCat(NameOf(notice.severity), ": ", notice.text), ::testing::StartsWith(each.notice));
  }
}

}  // namespace
}  // namespace slipstream
