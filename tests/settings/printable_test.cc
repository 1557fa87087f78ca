#include "settings/printable.h"

#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(Printable, TextStaysAsItIs) {
  for (const char* text : {"", "plain text", "gr\xc3\xbc\xc3\x9f", "\xe2\x82\xac", "\xf0\x9f\x98\x80", "a\\b"})
    EXPECT_EQ(Printable(text), text);
}

TEST(Printable, ControlCharactersAreShown) {
  EXPECT_EQ(Printable("a\n\t\x1b[2J\x7f"), "a\\x0a\\x09\\x1b[2J\\x7f");
  EXPECT_EQ(Printable("\xc2\x9b"
                      "2J"),
            "\\xc2\\x9b2J")
      << "CSI as one character";
}

TEST(Printable, BytesThatAreNoTextAreShown) {
  EXPECT_EQ(Printable("\x9b"
                      "2J"),
            "\\x9b2J")
      << "CSI as one byte";
  EXPECT_EQ(Printable("\xff\xc3"), "\\xff\\xc3");
  EXPECT_EQ(Printable("\xe2\x82z"), "\\xe2\\x82z");
  EXPECT_EQ(Printable("\xc0\xaf\xe0\x80\xaf\xf0\x80\x80\xaf"), "\\xc0\\xaf\\xe0\\x80\\xaf\\xf0\\x80\\x80\\xaf");
  EXPECT_EQ(Printable("\xed\xa0\x80\xf4\x90\x80\x80"), "\\xed\\xa0\\x80\\xf4\\x90\\x80\\x80");
}

TEST(Printable, PasswordsWithinOtherValuesAreHidden) {
  for (const std::string form : {"'SASL_SSL sasl.password=%' is no protocol", "'sasl.password:%'", "'u:%@kafka:9092'",
                                 "a:1,u:%@b:2", "http://u:%@store/x", "https://login/t?client_secret=%&scope=a"})
    EXPECT_EQ(WithoutHiddenValues(absl::StrReplaceAll(form, {{"%", "Hunter2"}})),
              absl::StrReplaceAll(form, {{"%", kHiddenValue}}));
  for (const char* text : {"allow User:app@EXAMPLE.COM: READ", "1@kafka:9093,2@kafka:9094", "sasl.password: is empty",
                           "password=\"...\";", "sasl.password=${env:PASSWORD}", "${file:/run/secret:key}"})
    EXPECT_EQ(WithoutHiddenValues(text), text);
  EXPECT_TRUE(LooksLikeSecret("LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCk1DNENBUUF3"));
}

TEST(Printable, EachOfSeveralSecretsIsHidden) {
  HideInMessages("first secret of this test", kHiddenValue);
  HideInMessages("second secret of this test", kHiddenValue);
  EXPECT_EQ(WithoutHiddenValues("'first secret of this test', 'second secret of this test'"),
            "'${hidden}', '${hidden}'");
}

}  // namespace
}  // namespace slipstream
