// Splits a large JSON object into its members. A tree of the whole takes many times the memory of its text.
#pragma once

#include <absl/strings/string_view.h>

#include <optional>
#include <vector>

namespace slipstream {

struct JsonMember {
  absl::string_view name;  // without its quotes
  absl::string_view value;
};

// Returns the members without checking their values. nullopt: this is no object as we write it, without spaces around
// its names or escapes in them.
std::optional<std::vector<JsonMember>> SplitJsonObject(absl::string_view object);

}  // namespace slipstream
