#include "log/base/process_id.h"

#include <pthread.h>
#include <unistd.h>

#include <atomic>

namespace slipstream {

pid_t ProcessId() {
  static std::atomic<pid_t> known = 0;  // 0: ask again
  if (const pid_t id = known.load(std::memory_order_relaxed); id != 0) return id;

  static const bool hears_of_forks = ::pthread_atfork(nullptr, nullptr, [] { known = 0; }) == 0;
  return hears_of_forks ? known = ::getpid() : ::getpid();
}

}  // namespace slipstream
