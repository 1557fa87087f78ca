// The id of this process, for code that asks in each call whether it runs in a child of fork.
#pragma once

#include <sys/types.h>

namespace slipstream {

pid_t ProcessId();  // as getpid, without its system call

}  // namespace slipstream
