// What a follower copies, from where, and how.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "fetcher/fetcher_config.h"
#include "fetcher/moves/log_dir_wishes.h"
#include "session/client/client_config.h"
#include "session/endpoint.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

struct FollowConfig {
  std::vector<Endpoint> bootstrap;
  std::vector<std::string> topics;                      // as TopicPatterns::Parse takes them
  std::map<std::string, std::set<int32_t>> partitions;  // by topic: only these; other topics are copied whole
  bool exclude_internal_topics = true;
  ClientConfig client;
  FetcherConfig fetcher;
  // Highest version of Fetch requests, 4 .. 18. Below 13 they have topic names instead of ids. Below 12 the responses
  // do not name diverging epochs, so the follower sends OffsetForLeaderEpoch requests.
  int32_t fetch_version_max = FetchRequest::kVersionMax;
  LogDirWishes log_dir_wishes;
  int32_t num_replica_alter_log_dirs_threads = 1;       // 1 .. 64; each moves one partition at a time
  ByteRateLimit* move_rate_limit = nullptr;             // of all moves between log dirs, outlives them; nullptr: none
  std::chrono::milliseconds checkpoint_interval{5000};  // replica.high.watermark.checkpoint.interval.ms, 10 ms .. 1 h
  // Gives each leader one fetcher thread, and two while that copies more: see FetcherScaling. False: as many as
  // fetcher.num_replica_fetchers says.
  bool scales_fetchers = false;
  // Patterns, like `topics`. Their copies lose the mark that they may have missed tombstones.
  std::vector<std::string> accept_keys;
  std::vector<std::string> exclude;  // patterns, like `topics`: these topics are left out

  absl::Status Validate() const;  // names field, value and bound
};

}  // namespace slipstream
