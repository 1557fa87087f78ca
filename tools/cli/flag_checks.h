// Checks for flags of several subcommands, made while the flags are read. A failure is a usage error that names the
// flag.
#pragma once

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <CLI/App.hpp>
#include <CLI/Validators.hpp>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "settings/paths.h"
#include "settings/units.h"
#include "settings/words.h"

namespace slipstream {

// Refuses an empty value: mostly a variable that a script has not set.
inline CLI::Validator NotEmpty() {
  return CLI::Validator([](const std::string& value) { return std::string(value.empty() ? "must not be empty" : ""); },
                        "");
}

inline CLI::Validator NotNegative() {
  return CLI::Validator(
      [](const std::string& value) { return std::string(value.front() == '-' ? "must not be negative" : ""); }, "");
}

// Refuses a value for which `parse` returns an error, with its message.
template <typename Parser>
CLI::Validator Parses(Parser parse) {
  return CLI::Validator([parse](const std::string& value) { return std::string(parse(value).status().message()); }, "");
}

// The following ones change the value: pass them to Option::transform.

// Accepts one of several words.
inline CLI::Validator OneOf(std::vector<std::string> words) {
  const std::string list = absl::StrJoin(words, " or ");
  return CLI::Validator(
      [words = std::move(words), list](std::string& value) {
        for (const std::string& word : words) {
          if (!IsWord(value, word)) continue;
          value = word;
          return std::string();
        }
        return absl::StrCat("'", value, "' is not ", list);
      },
      "");
}

// Accepts a number of bytes such as "64MB" that fits an int32_t.
inline CLI::Validator Size() {
  return CLI::Validator(
      [](std::string& value) {
        const absl::StatusOr<int64_t> bytes = ParseBytes(value);
        if (!bytes.ok()) return absl::StrCat("'", value, "' ", bytes.status().message());
        if (*bytes > std::numeric_limits<int32_t>::max()) return absl::StrCat("'", value, "' ", kTooManyBytes);
        value = absl::StrCat(*bytes);
        return std::string();
      },
      "");
}

// Accepts a path that may begin with "~/".
inline CLI::Validator Path() {
  return CLI::Validator(
      [](std::string& value) {
        value = ExpandHome(value);
        return std::string(value.empty() ? "must not be empty" : "");
      },
      "");
}

}  // namespace slipstream
