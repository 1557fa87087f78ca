// A regular expression for a whole name, such as a topic's, as Perl and Java write it.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

struct pcre2_real_code_8;

namespace slipstream {

// Plain data, for any thread. No pattern keeps a caller busy for long: one that would backtrack too much is matched
// without backtracking. If that is impossible, it may backtrack up to a limit, and is refused beyond that.
class NamePattern {
 public:
  // kInvalidArgument names the pattern, what is wrong with it and, for a shell's '*', what to write.
  static absl::StatusOr<NamePattern> Parse(absl::string_view text);

  // kResourceExhausted: the pattern takes too long on this name.
  absl::StatusOr<bool> Matches(absl::string_view name) const;
  const std::string& text() const { return text_; }

 private:
  explicit NamePattern(absl::string_view text) : text_(text) {}
  absl::Status Compile(const std::string& expression);

  std::string text_;
  std::vector<std::shared_ptr<const pcre2_real_code_8>> codes_;  // any of them matches
};

// "a,b*" -> "a", "b*". Splits at commas outside of brackets, so "a{1,3}" is one pattern. Removes blanks around the
// parts.
std::vector<std::string> SplitPatterns(absl::string_view text);
// Returns the name that a pattern spells out: "^a\+b$" -> "a+b". Returns nullopt if it has a wildcard.
std::optional<std::string> FindSpelledName(absl::string_view text);
// Turns a file name pattern into a regular expression: "orders*" -> "orders.*". Returns other texts unchanged.
std::string FromFileNamePattern(absl::string_view text);

}  // namespace slipstream
