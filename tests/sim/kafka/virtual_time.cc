#include "tests/sim/kafka/virtual_time.h"

#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <random>
#include <span>

#include "log/base/check.h"

namespace slipstream {
namespace {

constexpr std::chrono::hours kUptime{1};                           // at the start
constexpr std::chrono::milliseconds kFirstDay{1'700'000'000'000};  // since 1970
constexpr int kHandlersInTurn = 64;                                // one context may poll for the work of another

bool is_virtual = false, is_stepping = false;
asio::io_context* asked_context = nullptr;  // for its next timer
int asked_timeout_ms = 0;
std::chrono::nanoseconds virtual_passed{0};
std::mt19937 virtual_chance;

std::chrono::nanoseconds ReadClock(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

// Asio tells it only to epoll_wait. REQUIRES: no handler is ready.
std::chrono::milliseconds TimeToNextTimer(asio::io_context& io) {
  asked_context = &io;
  asked_timeout_ms = 0;
  const size_t handlers = io.run_one();
  SLIP_CHECK(handlers == 0);
  asked_context = nullptr;
  io.restart();
  return std::chrono::milliseconds(asked_timeout_ms);
}

}  // namespace

VirtualTime::VirtualTime(uint64_t seed) {
  SLIP_CHECK(!is_virtual);
  is_virtual = true;
  virtual_passed = std::chrono::nanoseconds(0);
  virtual_chance.seed(static_cast<uint32_t>(seed));
}

VirtualTime::~VirtualTime() { is_virtual = false; }

std::chrono::milliseconds VirtualTime::passed() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(virtual_passed);
}

void VirtualTime::Step(const std::vector<asio::io_context*>& contexts) {
  is_stepping = true;
  bool has_run = false;
  for (asio::io_context* const io : contexts) {
    int handlers = 0;
    while (handlers < kHandlersInTurn && io->poll_one() > 0) ++handlers;
    if (handlers > 0) next_timers_[io] = {};
    has_run = has_run || handlers > 0;
  }
  if (!has_run) {
    std::chrono::nanoseconds earliest = std::chrono::nanoseconds::max();
    for (asio::io_context* const io : contexts) {
      std::chrono::nanoseconds& next = next_timers_[io];
      if (next <= virtual_passed) next = virtual_passed + TimeToNextTimer(*io);
      earliest = std::min(earliest, next);
    }
    virtual_passed = earliest;
  }
  is_stepping = false;
}

}  // namespace slipstream

std::chrono::steady_clock::time_point std::chrono::steady_clock::now() noexcept {
  using namespace slipstream;
  return time_point(is_virtual ? kUptime + virtual_passed : ReadClock(CLOCK_MONOTONIC));
}

std::chrono::system_clock::time_point std::chrono::system_clock::now() noexcept {
  using namespace slipstream;
  return time_point(is_virtual ? kFirstDay + virtual_passed : ReadClock(CLOCK_REALTIME));
}

extern "C" ssize_t getrandom(void* buffer, size_t length, unsigned int flags) {
  if (!slipstream::is_virtual) return ::syscall(SYS_getrandom, buffer, length, flags);
  for (std::byte& byte : std::span(static_cast<std::byte*>(buffer), length))
    byte = static_cast<std::byte>(slipstream::virtual_chance());
  return static_cast<ssize_t>(length);
}

// Without a timerfd, Asio compares its timers with the clock whenever it looks for events, and waits in epoll_wait.
extern "C" int timerfd_create(clockid_t clock, int flags) noexcept {
  if (!slipstream::is_virtual) return static_cast<int>(::syscall(SYS_timerfd_create, clock, flags));
  errno = ENOSYS;
  return -1;
}

extern "C" int epoll_wait(int epoll, epoll_event* events, int events_max, int timeout) {
  const auto wait = [&](int at_most) {
    return static_cast<int>(::syscall(SYS_epoll_pwait, epoll, events, events_max, at_most, nullptr, _NSIG / 8));
  };
  if (!slipstream::is_virtual) return wait(timeout);
  if (slipstream::asked_context != nullptr) {
    slipstream::asked_timeout_ms = timeout;
    slipstream::asked_context->stop();
  }
  if (slipstream::is_stepping) return 0;
  const int found = wait(0);
  if (found == 0 && timeout > 0) slipstream::virtual_passed += std::chrono::milliseconds(timeout);
  return found;
}
