#include "log/base/check.h"

#include <poll.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

namespace slipstream {

void CheckFailed(const char* file, int line, const char* message) {
  // Otherwise a full pipe, which nobody reads, would keep the process alive.
  pollfd reader{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
  if (::poll(&reader, 1, /*timeout=*/0) != 0) {
    std::fprintf(stderr, "%s:%d: %s\n", file, line, message);
    std::fflush(stderr);
  }
  std::abort();
}

}  // namespace slipstream
