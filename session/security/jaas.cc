#include "session/security/jaas.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

absl::Status NoJaasEntry(absl::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat(why,
                   "; expected: org.apache.kafka.common.security.plain.PlainLoginModule required "
                   "username=\"...\" password=\"...\";"));
}

// Reads a word, or a text in quotes, in which a backslash stands before quotes and backslashes.
absl::StatusOr<std::string> TakeJaasWord(absl::string_view& rest) {
  std::string word;
  rest = absl::StripLeadingAsciiWhitespace(rest);
  const char quote = rest.empty() ? '\0' : rest.front();
  if (quote != '"' && quote != '\'') {
    while (!rest.empty() && !absl::ascii_isspace(rest.front()) && !absl::StrContains("=;", rest.substr(0, 1))) {
      word += rest.front();
      rest.remove_prefix(1);
    }
    return word;
  }
  rest.remove_prefix(1);
  while (!rest.empty() && rest.front() != quote) {
    if (rest.front() == '\\' && rest.size() > 1) rest.remove_prefix(1);
    word += rest.front();
    rest.remove_prefix(1);
  }
  if (rest.empty()) return NoJaasEntry("has a quote that does not end");
  rest.remove_prefix(1);
  return word;
}

}  // namespace

absl::StatusOr<JaasEntry> ParseJaasEntry(absl::string_view text) {
  JaasEntry entry;
  SLIP_ASSIGN_OR_RETURN(entry.module, TakeJaasWord(text));
  SLIP_ASSIGN_OR_RETURN(const std::string flag, TakeJaasWord(text));
  if (entry.module.empty() || !absl::EqualsIgnoreCase(flag, "required"))
    return NoJaasEntry("is not MODULE required OPTIONS;");
  for (;;) {
    text = absl::StripLeadingAsciiWhitespace(text);
    if (text.empty() || text.front() == ';') return entry;
    SLIP_ASSIGN_OR_RETURN(std::string name, TakeJaasWord(text));
    text = absl::StripLeadingAsciiWhitespace(text);
    if (name.empty() || text.empty() || text.front() != '=')
      return NoJaasEntry(R"(has an option without a value, or a value with a " that is not written as \")");
    text.remove_prefix(1);
    SLIP_ASSIGN_OR_RETURN(entry.options[std::move(name)], TakeJaasWord(text));
  }
}

}  // namespace slipstream
