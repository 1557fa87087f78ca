#include "tools/kraft/settings/principal_rules.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <array>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

PCRE2_SPTR AsPcre(absl::string_view text) { return reinterpret_cast<PCRE2_SPTR>(text.data()); }

// Takes the text up to the next '/' that has no backslash in front. Returns false if there is none.
bool TakePart(absl::string_view& text, std::string& part) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '/') {
      part = std::string(text.substr(0, i));
      text.remove_prefix(i + 1);
      return true;
    }
  }
  return false;
}

}  // namespace

absl::StatusOr<PrincipalRules> PrincipalRules::Parse(absl::string_view text) {
  const auto wrong = [](absl::string_view rest, absl::string_view why) {
    return absl::InvalidArgumentError(
        absl::StrCat("ssl.principal.mapping.rules: '", rest, "' ", why, "; write RULE:PATTERN/USER/ or DEFAULT"));
  };
  PrincipalRules rules;
  text = absl::StripAsciiWhitespace(text);
  if (text.empty()) text = "DEFAULT";
  while (!text.empty()) {
    const absl::string_view begin = text;
    Rule& rule = rules.rules_.emplace_back();
    if (absl::ConsumePrefix(&text, "RULE:")) {
      std::string pattern;
      if (!TakePart(text, pattern) || !TakePart(text, rule.replacement)) return wrong(begin, "has too few '/'");
      if (!text.empty() && (text.front() == 'L' || text.front() == 'U')) {
        rule.replacement = absl::StrCat("\\", text.substr(0, 1), rule.replacement);  // as PCRE2 writes it
        text.remove_prefix(1);
      }
      int error = 0;
      size_t place = 0;
      rule.pattern.reset(pcre2_compile(AsPcre(pattern), pattern.size(), PCRE2_UTF | PCRE2_ANCHORED | PCRE2_ENDANCHORED,
                                       &error, &place, nullptr),
                         [](const pcre2_code* code) { pcre2_code_free(const_cast<pcre2_code*>(code)); });
      if (rule.pattern == nullptr) return wrong(pattern, absl::StrCat("is not a valid pattern: see character ", place));
    } else if (!absl::ConsumePrefix(&text, "DEFAULT")) {
      return wrong(begin, "is no rule");
    }
    text = absl::StripLeadingAsciiWhitespace(text);
    if (!text.empty() && !absl::ConsumePrefix(&text, ",")) return wrong(begin, "has extra text after the rule");
    text = absl::StripLeadingAsciiWhitespace(text);
  }
  return rules;
}

absl::StatusOr<std::string> PrincipalRules::UserOf(const std::string& subject) const {
  for (const Rule& rule : rules_) {
    if (rule.pattern == nullptr) return subject;
    std::array<PCRE2_UCHAR, 4096> user{};
    size_t bytes = user.size();
    const int replaced =
        pcre2_substitute(rule.pattern.get(), AsPcre(subject), subject.size(), 0, PCRE2_SUBSTITUTE_EXTENDED, nullptr,
                         nullptr, AsPcre(rule.replacement), rule.replacement.size(), user.data(), &bytes);
    if (replaced > 0) return std::string(reinterpret_cast<const char*>(user.data()), bytes);
    // Another rule might take the client for somebody else.
    if (replaced < 0)
      return absl::UnauthenticatedError(
          absl::StrCat("a rule of ssl.principal.mapping.rules cannot be applied to '", absl::CEscape(subject),
                       "': does the rule refer to a capture group that its pattern lacks?"));
  }
  return absl::UnauthenticatedError(
      absl::StrCat("no rule of ssl.principal.mapping.rules matches the certificate of '", absl::CEscape(subject), "'"));
}

}  // namespace slipstream
