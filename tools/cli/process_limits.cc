#include "tools/cli/process_limits.h"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <boost/system/system_error.hpp>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <new>
#include <system_error>

#include "tools/common/exit_code.h"

namespace slipstream {
namespace {

[[noreturn]] void EndWithoutMemory(const char* message) {
  ::alarm(2);  // if nobody reads stderr
  (void)std::fprintf(stderr, "slipstream: %s\n", message);
  std::_Exit(static_cast<int>(ExitCode::kRuntime));
}

}  // namespace

void AdaptToProcessLimits() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < files.rlim_max) {
    files.rlim_cur = files.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &files);  // if this fails, the limit stays as it is
  }
  std::signal(SIGXFSZ, SIG_IGN);
}

void KeepResponsesOffHeap() {
  // Joined batches and their scratch space stay on the heap, which must not shrink and grow for each of them.
  constexpr int kMappedBytesMin = 4 << 20, kFreeHeapBytesMax = 8 << 20;
  (void)::mallopt(M_MMAP_THRESHOLD, kMappedBytesMin);    // NOLINT(concurrency-mt-unsafe)
  (void)::mallopt(M_TRIM_THRESHOLD, kFreeHeapBytesMax);  // NOLINT(concurrency-mt-unsafe)
}

const char* ExplainRefusal(const std::exception& error) {
  int code = dynamic_cast<const std::bad_alloc*>(&error) != nullptr ? ENOMEM : 0;
  if (const auto* of_std = dynamic_cast<const std::system_error*>(&error)) code = of_std->code().value();
  if (const auto* of_asio = dynamic_cast<const boost::system::system_error*>(&error)) code = of_asio->code().value();
  if (code == ENOMEM) return "out of memory; raise the limit of this process (ulimit -v, LimitAS)";
  if (code == EAGAIN)
    return "cannot start a thread; raise the limit of memory or of threads (ulimit -v, ulimit -u, TasksMax)";
  return nullptr;
}

void EndOnUncaughtRefusal() {
  // Without an exception: unwinding needs memory too, and a fetcher thread would be started again and again.
  std::set_new_handler([] { EndWithoutMemory(ExplainRefusal(std::bad_alloc())); });
  static const std::terminate_handler abort_with_reason = std::get_terminate();
  std::set_terminate([] {
    try {
      if (std::current_exception() != nullptr) throw;
    } catch (const std::exception& error) {
      if (const char* const message = ExplainRefusal(error)) EndWithoutMemory(message);
    } catch (...) {
      std::abort();
    }
    abort_with_reason();
  });
}

}  // namespace slipstream
