#include "settings/value_mistakes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

std::string MistakeWarning(absl::string_view value, ValueKind kind) {
  const std::optional<ValueMistake> mistake = FindMistake(value, kind);
  return mistake ? mistake->AsWarning() : "";
}

TEST(ValueMistakes, APatternThatCannotMatchSaysWhatWasMeant) {
  const std::pair<const char*, std::string> cases[] = {
      {"a # stays", "a"},       {"\"a\"", "a"},   {"a, 'b'", "a, b"},   {"\u201Ca\u201D", "a"},
      {"a b", "a,b"},           {"a;b", "a,b"},   {"a | b", "a|b"},     {"[a, b]", "a,b"},
      {R"(["a", "b"])", "a,b"}, {"/a.*/", "a.*"}, {"test-*", "test-.*"}};
  for (const auto& [value, meant] : cases)
    EXPECT_THAT(MistakeWarning(value, ValueKind::kExcludedTopics), testing::EndsWith("did you mean '" + meant + "'?"))
        << value;
}

TEST(ValueMistakes, VariablesAreFoundInEverySyntax) {
  for (const char* value : {"$RACK", "a-${RACK}", "$rack", "$(RACK)", "{{ .Values.rack }}", "%RACK%"})
    for (const ValueKind kind : {ValueKind::kPlain, ValueKind::kTopics, ValueKind::kPatterns})
      EXPECT_THAT(MistakeWarning(value, kind), testing::HasSubstr("variable")) << value;
  EXPECT_THAT(MistakeWarning("password=\"${PASSWORD}\";", ValueKind::kSecret), testing::HasSubstr("variable"));
}

TEST(ValueMistakes, ValidValuesGetNoWarning) {
  for (const char* value : {"^a$|^b$", "(?!test-$).*", "a{1,3}, b\\.c", "[^#\"]+", "[[:alpha:]]+", ".*[\\-\\.]internal",
                            "\\p{Alpha}*", "(?x) a b # c", "[a-z]"})
    EXPECT_EQ(MistakeWarning(value, ValueKind::kExcludedTopics), "") << value;
  for (const char* value :
       {"$ConnectionString", "User:CN=O'Neil,O=a b;User:c", "https://host/a%2Fb%2F#c", "[::1]:9092"})
    EXPECT_EQ(MistakeWarning(value, ValueKind::kPlain), "") << value;
  EXPECT_EQ(MistakeWarning("my group, \\$Default", ValueKind::kPatterns), "");
  EXPECT_EQ(MistakeWarning("\"pa$SWORD #1\"", ValueKind::kSecret), "");
}

}  // namespace
}  // namespace slipstream
