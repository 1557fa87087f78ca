// Where a link notes which topic a copy came from. A mirror reads that in a failback.
#pragma once

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

namespace slipstream {

// A group of the link's target. The metadata of its offsets has the source's settings, and one line with the origin.
inline constexpr char kSettingsGroup[] = "slipstream-mirror-settings";
inline constexpr char kOriginLine[] = "origin";  // then CLUSTER TOPIC SECONDS

inline bool NamesLinkOrigin(absl::string_view metadata, absl::string_view cluster, absl::string_view topic) {
  return absl::StrContains(absl::StrCat("\n", metadata),
                           absl::StrCat("\n", kOriginLine, " ", cluster, " ", topic, " "));
}

}  // namespace slipstream
