// Precompiled for the engine's own folders: other libraries, and our headers that most files include and few changes
// touch. A file must still include what it uses, because some builds have no precompiled headers.
#include <cstdint>
// After it, because Debian's abseil uses uintptr_t in an assert without including it.
#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <absl/time/time.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "log/base/asio.h"
#include "log/base/status.h"
#include "log/base/task_group.h"
#include "log/dir/log_directory.h"
#include "log/record/record.h"
