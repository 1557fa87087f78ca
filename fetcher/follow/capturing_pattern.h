// A regular expression for a whole name that also tells what its groups have matched. It is defined in name_pattern.cc,
// because both read their expressions alike.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fetcher/follow/name_pattern.h"

namespace slipstream {

// Plain data, for any thread.
class CapturingPattern {
 public:
  // Errors are those of NamePattern::Parse.
  static absl::StatusOr<CapturingPattern> Parse(absl::string_view text);

  // Returns the name, and then the part of it that each group has matched. Empty: the pattern does not match.
  // kResourceExhausted: it takes too long on this name.
  absl::StatusOr<std::vector<absl::string_view>> Match(absl::string_view name) const;
  size_t group_count() const;
  std::optional<size_t> FindGroup(const std::string& name) const;  // written as (?<name>...)

 private:
  CapturingPattern(NamePattern whole, std::shared_ptr<const pcre2_real_code_8> code)
      : whole_(std::move(whole)), code_(std::move(code)) {}

  NamePattern whole_;  // decides without backtracking, if it must
  std::shared_ptr<const pcre2_real_code_8> code_;
};

}  // namespace slipstream
