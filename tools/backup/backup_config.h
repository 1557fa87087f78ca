// What a backup copies, from where, and how.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "fetcher/topic_patterns.h"
#include "log/base/status.h"
#include "log/base/thread_load.h"
#include "session/client/client_config.h"
#include "session/endpoint.h"
#include "throttle/byte_rate_limit.h"

namespace slipstream {

struct BackupConfig {
  std::vector<Endpoint> bootstrap;
  ClientConfig client;
  TopicPatterns topics = *TopicPatterns::Parse({".*"}), exclude;
  std::vector<std::string> groups = {".*"};    // as TopicPatterns::Parse takes them
  std::chrono::milliseconds interval{60'000};  // between two restore points
  std::chrono::milliseconds keep{-1};          // how long a restore point is kept; -1: for ever
  int64_t spool_bytes = 96 << 20;              // memory for records that the store does not have yet
  int64_t bytes_per_second = kUnlimitedRate;
  int32_t threads = kThreadsAsNeeded;  // that fetch
  bool rechecks = false;               // reads all kept objects at the start, to find changed bytes
  std::chrono::milliseconds scrub = std::chrono::days(30);  // reads each kept object once in this time; -1: never
  bool recopies_compacted = true;                           // copies each compacted partition again once in each `keep`
  bool accepts_gaps = false;    // records that the source deleted first are no trouble, and fail no run
  bool is_only_writer = false;  // the user's promise, for stores that cannot refuse a second writer
};

}  // namespace slipstream
