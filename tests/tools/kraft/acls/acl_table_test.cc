#include "tools/kraft/acls/acl_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/kraft/acls/standard_authorizer.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

using Verdict = AclTable::Verdict;

const ClientIdentity kAlice{.principal = "User:alice", .host = "10.0.0.1"};
const ClientIdentity kBob{.principal = "User:bob", .host = "10.0.0.2"};

class AclTableTest : public ::testing::Test {
 protected:
  AccessControlEntryRecord Acl(const std::string& principal, AclPermission permission, AclOperation operation,
                               const std::string& name, AclPatternType pattern = AclPatternType::kLiteral) {
    AccessControlEntryRecord acl;
    acl.id = Uuid{1, ++last_id_};
    acl.resource_type = static_cast<int8_t>(AclResourceType::kTopic);
    acl.resource_name = name;
    acl.pattern_type = static_cast<int8_t>(pattern);
    acl.principal = principal;
    acl.host = "*";
    acl.operation = static_cast<int8_t>(operation);
    acl.permission_type = static_cast<int8_t>(permission);
    return acl;
  }
  void Allow(const std::string& principal, AclOperation operation, const std::string& name,
             AclPatternType pattern = AclPatternType::kLiteral) {
    acls_.Add(Acl(principal, AclPermission::kAllow, operation, name, pattern));
  }
  void Deny(const std::string& principal, AclOperation operation, const std::string& name) {
    acls_.Add(Acl(principal, AclPermission::kDeny, operation, name));
  }
  Verdict Decide(const ClientIdentity& client, AclOperation operation, absl::string_view topic) const {
    return acls_.Decide(client, operation, AclResourceType::kTopic, topic);
  }

  AclTable acls_;
  uint64_t last_id_ = 0;
};

TEST_F(AclTableTest, FindsAclsByNamePrefixAndForAllNames) {
  Allow("User:alice", AclOperation::kRead, "orders");
  Allow("User:alice", AclOperation::kRead, "pay", AclPatternType::kPrefixed);
  EXPECT_EQ(Decide(kAlice, AclOperation::kRead, "orders"), Verdict::kAllowed);
  EXPECT_EQ(Decide(kAlice, AclOperation::kRead, "payments"), Verdict::kAllowed);
  EXPECT_EQ(Decide(kAlice, AclOperation::kRead, "orders-old"), Verdict::kNoAcl);
  EXPECT_EQ(Decide(kAlice, AclOperation::kRead, "pa"), Verdict::kNoAcl);
  EXPECT_EQ(Decide(kAlice, AclOperation::kWrite, "orders"), Verdict::kDenied);
  EXPECT_EQ(Decide(kBob, AclOperation::kRead, "orders"), Verdict::kDenied);
  EXPECT_EQ(acls_.Decide(kAlice, AclOperation::kRead, AclResourceType::kGroup, "orders"), Verdict::kNoAcl);
  Allow("User:*", AclOperation::kAll, "*");
  EXPECT_EQ(Decide(kBob, AclOperation::kWrite, "anything"), Verdict::kAllowed);
}

TEST_F(AclTableTest, OneThatDeniesOutweighsAllThatAllow) {
  Allow("User:alice", AclOperation::kAll, "orders");
  Deny("User:*", AclOperation::kWrite, "*");
  EXPECT_EQ(Decide(kAlice, AclOperation::kWrite, "orders"), Verdict::kDenied);
  EXPECT_EQ(Decide(kAlice, AclOperation::kRead, "orders"), Verdict::kAllowed);
}

// A user who may read a topic may also describe it. A user who is denied to read it may still describe it.
TEST_F(AclTableTest, PermissionsIncludeLooking) {
  Allow("User:alice", AclOperation::kRead, "orders");
  EXPECT_EQ(Decide(kAlice, AclOperation::kDescribe, "orders"), Verdict::kAllowed);
  EXPECT_EQ(Decide(kAlice, AclOperation::kDescribeConfigs, "orders"), Verdict::kDenied);
  Allow("User:bob", AclOperation::kDescribe, "orders");
  Allow("User:bob", AclOperation::kAlterConfigs, "orders");
  Deny("User:bob", AclOperation::kRead, "orders");
  EXPECT_EQ(Decide(kBob, AclOperation::kDescribe, "orders"), Verdict::kAllowed);
  EXPECT_EQ(Decide(kBob, AclOperation::kDescribeConfigs, "orders"), Verdict::kAllowed);
}

TEST_F(AclTableTest, AnAclMayCountForOneHost) {
  AccessControlEntryRecord acl = Acl("User:alice", AclPermission::kAllow, AclOperation::kRead, "orders");
  acl.host = "10.0.0.1";
  acls_.Add(acl);
  EXPECT_EQ(Decide(kAlice, AclOperation::kRead, "orders"), Verdict::kAllowed);
  EXPECT_EQ(Decide({.principal = "User:alice", .host = "10.0.0.9"}, AclOperation::kRead, "orders"), Verdict::kDenied);
}

TEST_F(AclTableTest, ARemovedAclCountsNoMore) {
  const AccessControlEntryRecord acl = Acl("User:alice", AclPermission::kAllow, AclOperation::kRead, "orders");
  acls_.Add(acl);
  acls_.Remove(acl.id);
  EXPECT_EQ(Decide(kAlice, AclOperation::kRead, "orders"), Verdict::kNoAcl);
  EXPECT_TRUE(acls_.empty());
  acls_.Remove(acl.id);  // a metadata log may name it twice
}

TEST_F(AclTableTest, ListsWhatTheFilterNames) {
  Allow("User:alice", AclOperation::kRead, "orders");
  Allow("User:bob", AclOperation::kWrite, "orders");
  Allow("User:bob", AclOperation::kWrite, "ord", AclPatternType::kPrefixed);
  Allow("User:bob", AclOperation::kWrite, "*");
  const auto named = [](const std::string& name) { return Field(&DescribeAclsResource::resource_name, name); };
  DescribeAclsRequest filter;
  EXPECT_THAT(acls_.Find(filter), UnorderedElementsAre(named("orders"), named("ord"), named("*")));
  filter.resource_name_filter = "orders";
  EXPECT_THAT(acls_.Find(filter), ElementsAre(named("orders")));
  filter.pattern_type_filter = AclPatternType::kMatch;
  EXPECT_THAT(acls_.Find(filter), UnorderedElementsAre(named("orders"), named("ord"), named("*")));
  filter.pattern_type_filter = AclPatternType::kPrefixed;
  EXPECT_THAT(acls_.Find(filter), IsEmpty());
  filter = {.principal_filter = "User:alice"};
  ASSERT_THAT(acls_.Find(filter), ElementsAre(named("orders")));
  EXPECT_THAT(acls_.Find(filter)[0].acls, ElementsAre(Field(&AclDescription::operation, AclOperation::kRead)));
  filter = {.resource_type_filter = AclResourceType::kGroup};
  EXPECT_THAT(acls_.Find(filter), IsEmpty());
}

TEST(StandardAuthorizerTest, DecidesWhereNoAclDoes) {
  ClusterImage image(BrokerId{1});
  StandardAuthorizerConfig config{.super_users = {"User:alice"}};
  const StandardAuthorizer authorizer(config, image);
  const auto may_read = [&](const ClientIdentity& client, absl::string_view topic) {
    return authorizer.Allows(client, AclOperation::kRead, AclResourceType::kTopic, topic);
  };
  EXPECT_TRUE(may_read(kAlice, "orders"));
  EXPECT_FALSE(may_read(kBob, "orders"));
  config.allow_everyone_if_no_acl_found = true;
  EXPECT_TRUE(may_read(kBob, "orders"));
  AccessControlEntryRecord acl;
  acl.resource_type = static_cast<int8_t>(AclResourceType::kTopic);
  acl.resource_name = "orders";
  acl.pattern_type = static_cast<int8_t>(AclPatternType::kLiteral);
  acl.principal = "User:carol";
  acl.host = "*";
  acl.operation = static_cast<int8_t>(AclOperation::kRead);
  acl.permission_type = static_cast<int8_t>(AclPermission::kAllow);
  image.Apply(acl);
  EXPECT_FALSE(may_read(kBob, "orders")) << "the topic has an ACL now, for others";
  EXPECT_TRUE(may_read(kBob, "payments"));
  config.allow_everyone_if_no_acl_found = false;
  EXPECT_TRUE(authorizer.AllowsAny({.principal = "User:carol"}, AclOperation::kRead, AclResourceType::kTopic));
  EXPECT_FALSE(authorizer.AllowsAny(kBob, AclOperation::kRead, AclResourceType::kTopic));
}

TEST(AddressRange, HasTheAddressesWithItsPrefix) {
  struct Case {
    const char *range, *address;
    bool contains;
  };
  for (const auto& [range, address, contains] :
       std::initializer_list<Case>{{"10.0.0.0/8", "10.255.255.255", true},
                                   {"10.0.0.0/8", "11.0.0.0", false},
                                   {"192.168.1.77/26", "192.168.1.64", true},
                                   {"192.168.1.77/26", "192.168.1.128", false},
                                   {"010.001.0.0/16", "10.1.2.3", true},
                                   {"10.0.0.1/32", "10.0.0.1", true},
                                   {"10.0.0.1/32", "10.0.0.0", false},
                                   {"0.0.0.0/0", "1.2.3.4", true},
                                   {"0.0.0.0/0", "0:0:0:0:0:0:0:1", false},
                                   {"::/0", "1.2.3.4", false},
                                   {"::1/128", "0:0:0:0:0:0:0:1", true},
                                   {"2001:DB8::/33", "2001:db8:7fff:0:0:0:0:1", true},
                                   {"2001:DB8::/33", "2001:db8:8000:0:0:0:0:1", false},
                                   {"10.0.0.0/8", "", false}})
    EXPECT_EQ(AddressRange::Parse(range).value().Contains(address), contains) << range << " " << address;
  for (const char* text :
       {"*", "10.0.0.1", "10.0.0.0/33", "10.0.0/8", "1.2.3.4.5/8", "256.0.0.0/8", "::/129", "/", "::g/8"})
    EXPECT_FALSE(AddressRange::Parse(text)) << text;
}

// The host is matched as an address range. Compared as text, a DENY for a range would have no effect.
TEST_F(AclTableTest, ARangeAllowsOnlyWhereKafkaKnowsRangesButAlwaysDenies) {
  ClusterImage image(BrokerId{1});
  const auto add = [&](AclPermission permission, const char* host, const char* topic) {
    AccessControlEntryRecord acl = Acl("User:*", permission, AclOperation::kWrite, topic);
    acl.host = host;
    image.Apply(acl);
  };
  add(AclPermission::kAllow, "10.0.0.0/31", "for-some");
  add(AclPermission::kAllow, "*", "for-others");
  add(AclPermission::kDeny, "10.0.0.0/31", "for-others");
  const auto may = [&](const ClientIdentity& client, const char* topic) {
    return image.acls().Decide(client, AclOperation::kWrite, AclResourceType::kTopic, topic) == Verdict::kAllowed;
  };
  for (const int16_t level : {int16_t{31}, int16_t{32}}) {
    image.Apply(FeatureLevelRecord{kMetadataVersion, level});
    EXPECT_EQ(may(kAlice, "for-some"), level == 32);
    EXPECT_FALSE(may(kBob, "for-some"));
    EXPECT_FALSE(may(kAlice, "for-others"));
    EXPECT_TRUE(may(kBob, "for-others"));
  }
}

}  // namespace
}  // namespace slipstream
