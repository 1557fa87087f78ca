// Decides whether one leader gets one fetcher thread or two. Pure: times are arguments.
//
// A leader serves a connection with one thread, and one fetcher thread receives, checks and writes in turn. While
// partitions catch up, a second pair of them therefore copies up to twice as much, unless the disk or a rate limit is
// what they wait for. Otherwise the second thread only costs memory, a connection and a fetch session.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace slipstream {

// The work of a fetcher thread's bulk lane since the last Decide.
struct BulkLoad {
  size_t partitions = 0;  // in the lane now
  uint64_t bytes = 0;
  std::chrono::nanoseconds fetching{};  // the lane's time without its waits for the disk and for rate limits
  bool is_running = false;              // the thread exists, and has not died
  bool has_lost_leader = false;         // any lane of the thread has reported that
};
using LeaderLoad = std::array<BulkLoad, 2>;  // of a leader's first and second thread

enum class ScalingStep {
  kNone,
  kShare,      // give half of the busier thread's bulk partitions to the other, which starts if it is not running
  kEndSecond,  // give all partitions of the second thread to the first
};

class FetcherScaling {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::milliseconds kPauseMax{500};

  // Returns what to do now. Call it again after pause().
  ScalingStep Decide(const LeaderLoad& load, TimePoint now);
  std::chrono::milliseconds pause() const { return pause_; }

 private:
  enum class State { kOne, kTwo };
  struct Window {
    uint64_t bytes = 0;
    std::chrono::nanoseconds fetching{}, lane_time{};
  };

  void Measure(const LeaderLoad& load, TimePoint now);
  ScalingStep BecomeTwo(TimePoint now);
  ScalingStep BecomeOne(TimePoint next_share_at);
  ScalingStep Share(TimePoint now);

  State state_ = State::kOne;
  std::chrono::milliseconds pause_{1};
  bool is_behind_ = false;  // two or more partitions catch up
  Window window_;
  int64_t percent_fetching_ = 0;  // in the last whole window of this catch-up
  std::chrono::seconds hold_{0};  // until the next share, and how long the second thread stays without use
  TimePoint looked_at_, shared_at_, next_share_at_, useful_at_;
};

}  // namespace slipstream
