// Recognises files of other kinds that users pass as --config.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

namespace slipstream {

enum class WantedFile { kSettings, kMirrorMaker };

// Explains a file that could not be read as `wanted`. kInvalidArgument says what it is and what to do, and shows none
// of its content. OK: it is of no other known kind.
absl::Status RefuseOtherKindOfFile(absl::string_view path, absl::string_view content, WantedFile wanted);

}  // namespace slipstream
