#include "mirror/topics/acl_sync.h"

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

}  // namespace
}  // namespace slipstream
