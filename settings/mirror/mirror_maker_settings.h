// Settings of MirrorMaker 2: those that `slipstream mirror` has, and what it does instead of the others.
#pragma once

#include <absl/strings/string_view.h>

#include <span>
#include <string>
#include <vector>

namespace slipstream {

struct FlowSetting {
  absl::string_view name, by_default, help;
  absl::string_view old_name = "";
  bool is_live = false;       // a running mirror takes it over
  bool may_be_empty = false;  // an empty pattern matches nothing; most other settings then have their default
};
// The settings of a flow. Without a flow's name in front they apply to all flows.
std::span<const FlowSetting> FlowSettings();

// What to tell the user about a setting that the mirror does not have.
struct UnsupportedSetting {
  std::string text;         // "topic.filter.class is not supported. MirrorMaker 2 would ...; this mirror ..."
  bool is_refused = false;  // it changes what is copied or deleted, so the mirror must not go on without it
};

// `key`: as in the file, such as "east->west.tasks.max". `flows`: those that run, such as "east->west". `known`: the
// settings that the mirror has, for typing errors.
UnsupportedSetting ExplainUnsupported(absl::string_view key, absl::string_view value,
                                      const std::vector<std::string>& flows, const std::vector<std::string>& known);

}  // namespace slipstream
