// Lines that say what the process does and why, for --log-level debug. They are off by default, and a line then costs
// one branch: its text is not built.
//
// A line never has a secret, or the content of a record. None is written for each batch or request that succeeds.
#pragma once

#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <atomic>

namespace slipstream {

// Called on any thread, with a line such as "connection: broker kafka1:9092: open".
using DebugSink = void (*)(absl::string_view line);

namespace debug_internal {
extern std::atomic<DebugSink> sink;
[[gnu::cold]] void Write(absl::string_view subject, absl::string_view text);
}  // namespace debug_internal

// Sends the lines of the whole process to `sink`; nullptr: they are off. Any thread.
inline void SetDebugSink(DebugSink sink) { debug_internal::sink = sink; }
inline bool IsDebugOn() { return debug_internal::sink.load(std::memory_order_relaxed) != nullptr; }

}  // namespace slipstream

// `subject` is one word to search for: "connection", "login", "metadata", "leader", "truncation", "retry", "decision".
// The other arguments are those of absl::StrCat.
#define SLIP_DEBUG(subject, ...)                                                                         \
  (::slipstream::IsDebugOn() ? ::slipstream::debug_internal::Write(subject, ::absl::StrCat(__VA_ARGS__)) \
                             : static_cast<void>(0))
