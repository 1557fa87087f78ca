#include "session/security/scram.h"

#include <gtest/gtest.h>

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include "session/security/sasl_client.h"

namespace slipstream {
namespace {

// The example of RFC 7677.
TEST(Scram, ComputesTheProofsOfTheStandardsExample) {
  constexpr SaslMechanism kSha256 = SaslMechanism::kScramSha256;
  std::string salt;
  ASSERT_TRUE(absl::Base64Unescape("W22ZaJ0SNY7soEsUEjb6gQ==", &salt));
  const ScramKeys keys = MakeScramKeys(kSha256, Secret("pencil"), salt, 4096);
  const std::string nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const std::string text =
      absl::StrCat("n=user,r=rOprNGfwEbeRWgbNEkqO,r=", nonce, ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,c=biws,r=", nonce);
  EXPECT_EQ(absl::Base64Escape(Xor(keys.client_key, ScramHmac(kSha256, keys.stored_key, text))),
            "dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_EQ(absl::Base64Escape(ScramHmac(kSha256, keys.server_key, text)),
            "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

TEST(Scram, NamesWithCommasAndEqualSignsAreEscaped) {
  EXPECT_EQ(EscapeScramName("a=b,c"), "a=3Db=2Cc");
  EXPECT_EQ(UnescapeScramName("a=3Db=2Cc").value(), "a=b,c");
  EXPECT_TRUE(absl::IsDataLoss(UnescapeScramName("a=4Db").status()));
}

// BAD-19
TEST(Scram, AServerThatDoesNotKeepToTheRulesIsRefused) {
  SaslConfig config{
      .mechanism = SaslMechanism::kScramSha256, .username = "u", .password = Secret("p"), .token_file = ""};
  const auto next = [&](const std::function<std::string(std::string)>& answer) {
    SaslClient client(config);
    const std::string first = client.First().value();
    return client.Next(answer(first.substr(first.rfind("r=") + 2))).status();
  };
  EXPECT_TRUE(next([](const auto& nonce) { return absl::StrCat("r=", nonce, "x,s=AAAA,i=4096"); }).ok());
  for (const char* wrong : {"r=x,s=AAAA,i=4096", "s=AAAA,i=4096", "r=x", ""})
    EXPECT_TRUE(absl::IsDataLoss(next([&](const auto&) { return wrong; }))) << wrong;
  // The same nonce again, too little work, too much work, no Base64.
  for (const char* wrong : {",s=AAAA,i=4096", "x,s=AAAA,i=4095", "x,s=AAAA,i=99999999", "x,s=!,i=4096", "x,s=,i=4096"})
    EXPECT_TRUE(absl::IsDataLoss(next([&](const auto& nonce) { return absl::StrCat("r=", nonce, wrong); }))) << wrong;
}

TEST(Scram, AServerThatDoesNotKnowThePasswordIsRefused) {
  SaslConfig config{
      .mechanism = SaslMechanism::kScramSha512, .username = "u", .password = Secret("p"), .token_file = ""};
  SaslClient client(config);
  const std::string first = client.First().value();
  ASSERT_TRUE(client.Next(absl::StrCat("r=", first.substr(first.rfind("r=") + 2), "x,s=AAAA,i=4096")).ok());
  EXPECT_TRUE(absl::IsUnauthenticated(client.Next("v=AAAA").status()));
  EXPECT_FALSE(client.done());
}

}  // namespace
}  // namespace slipstream
