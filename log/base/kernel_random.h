// Random numbers from the kernel.
#pragma once

#include <sys/random.h>

#include <cerrno>
#include <cstdint>
#include <limits>

#include "log/base/check.h"

namespace slipstream {

// Use it instead of std::random_device, which on arm64 opens /dev/urandom. That throws in a root without /dev, and when
// the process has no file descriptor left. Thread-safe; each number costs a system call.
struct KernelRandom {
  using result_type = uint32_t;
  static constexpr result_type min() { return 0; }
  static constexpr result_type max() { return std::numeric_limits<result_type>::max(); }

  result_type operator()() const {
    result_type number = 0;
    while (::getrandom(&number, sizeof(number), 0) < 0) SLIP_CHECK(errno == EINTR);
    return number;
  }
};

}  // namespace slipstream
