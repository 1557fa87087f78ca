#include "tools/backup/format/json_members.h"

#include <absl/strings/strip.h>

namespace slipstream {
namespace {

// Returns the position of the comma or brace after the value that `text` begins with; its size if there is none.
size_t EndOfJsonValue(absl::string_view text) {
  size_t depth = 0;
  bool is_in_string = false;
  for (size_t at = 0; at < text.size(); ++at) {
    const char next = text[at];
    if (is_in_string) {
      at += next == '\\' ? 1 : 0;
      is_in_string = next != '"';
    } else if (next == '"') {
      is_in_string = true;
    } else if (next == '{' || next == '[') {
      ++depth;
    } else if (next == '}' || next == ']' || next == ',') {
      if (depth == 0) return at;
      depth -= next == ',' ? 0 : 1;
    }
  }
  return text.size();
}

}  // namespace

std::optional<std::vector<JsonMember>> SplitJsonObject(absl::string_view object) {
  std::vector<JsonMember> members;
  if (object == "{}") return members;
  if (!absl::ConsumePrefix(&object, "{")) return std::nullopt;
  do {
    if (!absl::ConsumePrefix(&object, "\"")) return std::nullopt;
    const absl::string_view name = object.substr(0, object.find_first_of("\"\\"));
    object.remove_prefix(name.size());
    if (!absl::ConsumePrefix(&object, "\":")) return std::nullopt;
    members.push_back({name, object.substr(0, EndOfJsonValue(object))});
    object.remove_prefix(members.back().value.size());
  } while (absl::ConsumePrefix(&object, ","));
  if (object != "}") return std::nullopt;
  return members;
}

}  // namespace slipstream
