// For threads that a library starts within somebody else's program.
#pragma once

#include <csignal>

namespace slipstream {

// Leaves the signals of the process to its own threads. The threads that the calling one starts inherit this.
inline void BlockSignals() {
  sigset_t signals;
  sigfillset(&signals);
  for (const int of_this_thread : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGPROF})
    sigdelset(&signals, of_this_thread);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

}  // namespace slipstream
