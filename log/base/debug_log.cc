#include "log/base/debug_log.h"

namespace slipstream::debug_internal {

std::atomic<DebugSink> sink = nullptr;

void Write(absl::string_view subject, absl::string_view text) {
  if (const DebugSink write = sink.load()) write(absl::StrCat(subject, ": ", text));
}

}  // namespace slipstream::debug_internal
