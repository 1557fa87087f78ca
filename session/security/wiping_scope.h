// Keeps the copies that a thread makes of a secret out of core files.
#pragma once

#include <string.h>

#include <cstddef>

namespace slipstream {

// While one exists, its thread overwrites the memory that it frees, if the program's operator delete looks at this, as
// that of `slipstream` does. At its end it overwrites the stack below it.
class WipingScope {
 public:
  WipingScope() { ++depth_; }
  ~WipingScope() {
    --depth_;
    WipeStack();
  }
  WipingScope(const WipingScope&) = delete;
  WipingScope& operator=(const WipingScope&) = delete;

  static bool is_active() { return depth_ > 0; }  // on this thread

  [[gnu::noinline]] static void WipeStack() {
    constexpr size_t kBytes = 64 << 10;
    char used_before[kBytes];
    ::explicit_bzero(used_before, sizeof(used_before));
  }

 private:
  static constinit inline thread_local int depth_ = 0;
};

}  // namespace slipstream
