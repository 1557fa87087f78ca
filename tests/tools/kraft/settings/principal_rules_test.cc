#include "tools/kraft/settings/principal_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::HasSubstr;

std::string UserOf(absl::string_view rules, const std::string& subject) {
  const absl::StatusOr<PrincipalRules> parsed = PrincipalRules::Parse(rules);
  const absl::StatusOr<std::string> user = parsed.ok() ? parsed->UserOf(subject) : parsed.status();
  return user.ok() ? *user : std::string(user.status().message());
}

// The first four are those of Kafka's documentation.
TEST(PrincipalRulesTest, TakeTheFirstRuleThatMatches) {
  constexpr char kRules[] =
      R"(RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L,)"
      R"(RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L,DEFAULT)";
  EXPECT_EQ(UserOf(kRules, "CN=serviceuser,OU=ServiceUsers,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"), "serviceuser");
  EXPECT_EQ(UserOf(kRules, "CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"), "adminuser@admin");
  EXPECT_EQ(UserOf(kRules, "O=Example,CN=Writer.1"), "writer.1");
  EXPECT_EQ(UserOf(kRules, "O=Example"), "O=Example");
  EXPECT_EQ(UserOf("", "CN=a,O=Example"), "CN=a,O=Example");
  EXPECT_EQ(UserOf("RULE:^CN=(.*)$/$1/U", "CN=anna"), "ANNA");
  EXPECT_EQ(UserOf("RULE:^CN=(.*)$/$1/L", "CN=ÜBER"), "über");
  EXPECT_EQ(UserOf(R"(RULE:^CN=(.*)$/host\/$1/)", "CN=a"), "host/a");
}

TEST(PrincipalRulesTest, ARuleThatCannotBeAppliedDoesNotLetAnotherOneDecide) {
  EXPECT_THAT(UserOf("RULE:^CN=(.*)$/$2/,DEFAULT", "CN=a"), HasSubstr("cannot be applied to 'CN=a'"));
}

TEST(PrincipalRulesTest, ACertificateThatNoRuleMatchesIsRefused) {
  EXPECT_THAT(UserOf("RULE:^CN=(.*?),O=Example$/$1/", "CN=a"), HasSubstr("matches the certificate of 'CN=a'"));
}

TEST(PrincipalRulesTest, WrongRulesAreNamed) {
  EXPECT_THAT(UserOf("RULE:^CN=(.*$/$1/", "CN=a"), HasSubstr("'^CN=(.*$' is not a valid pattern"));
  EXPECT_THAT(UserOf("RULE:^CN=(.*)$", "CN=a"), HasSubstr("too few '/'"));
  EXPECT_THAT(UserOf("DEFAULT;RULE:a/b/", "CN=a"), HasSubstr("has extra text after the rule"));
  EXPECT_THAT(UserOf("CN=(.*)", "CN=a"), HasSubstr("is no rule"));
}

}  // namespace
}  // namespace slipstream
