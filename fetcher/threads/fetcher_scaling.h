// Decides whether each leader gets one fetcher thread or two. Pure: times are arguments.
//
// A leader serves a connection with one thread, and one fetcher thread receives, checks and writes in turn. While
// partitions catch up, a second pair of them therefore copies up to twice as much, unless the disk or a rate limit is
// what they wait for. Otherwise the second thread only costs memory, a connection and a fetch session.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace slipstream {

// What the bulk lanes of all fetcher threads do.
struct BulkLoad {
  size_t partitions_max = 0;            // of one leader
  size_t lanes = 0;                     // that have partitions
  uint64_t bytes = 0;                   // so far
  std::chrono::nanoseconds fetching{};  // so far: all their time but the waits for the disk and for rate limits
};

class FetcherScaling {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // Returns the number of threads per leader from now on. Call it again after pause().
  int32_t ChooseThreadCount(const BulkLoad& load, TimePoint now);
  std::chrono::milliseconds pause() const { return pause_; }

 private:
  void BeginWindow(const BulkLoad& load, TimePoint now);

  int32_t threads_ = 1;
  std::chrono::milliseconds pause_{1};
  bool was_behind_ = false;
  bool is_useful_ = false;  // a second thread, by the last window: over a slow link the next one takes long
  BulkLoad window_start_;
  TimePoint window_began_at_, useful_at_;
};

}  // namespace slipstream
