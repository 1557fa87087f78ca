// Runs the same work for many independent items on several threads. Blocking.
#pragma once

#include <cstddef>
#include <functional>

namespace slipstream {

// Calls `work` with every number below `count`, on at most `threads` threads, including this one. Returns when all
// calls have ended. REQUIRES: `work` does not throw.
void InParallel(size_t count, size_t threads, const std::function<void(size_t number)>& work);

}  // namespace slipstream
