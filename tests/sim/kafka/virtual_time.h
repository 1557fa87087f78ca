// Lets time stand still for the whole process while there is work, and jump to the next timer when there is none. So
// the product runs as it is, with its own timers.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

#include "log/base/asio.h"

namespace slipstream {

// While one lives, std::chrono's clocks, getrandom and the waiting of new io_contexts follow it, by functions
// that the linker finds before those of the system. For one thread, and one at a time.
class VirtualTime {
 public:
  explicit VirtualTime(uint64_t seed);
  ~VirtualTime();
  VirtualTime(const VirtualTime&) = delete;
  VirtualTime& operator=(const VirtualTime&) = delete;

  std::chrono::milliseconds passed() const;

  // Runs several contexts beside each other: some ready handlers of each, or else time jumps to their next timer. One
  // that is left out stands still. REQUIRES: each has a timer and unfinished work, and waits for no real file.
  void Step(const std::vector<asio::io_context*>& contexts);

 private:
  std::map<asio::io_context*, std::chrono::nanoseconds> next_timers_;  // of those that have run nothing since
};

}  // namespace slipstream
