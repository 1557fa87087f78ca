// How many threads move the records of a command.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>

namespace slipstream {

inline constexpr int32_t kThreadsAsNeeded = 0;  // any other value of copy.threads fixes their number

// Return how many threads a command begins with, and how many it may have. `setting`: copy.threads.
size_t ThreadsAtStart(int32_t setting);
size_t ThreadsAtMost(int32_t setting);

// Measures the CPU time of one thread. Made and used on that thread.
class ThreadLoad {
 public:
  static constexpr std::chrono::milliseconds kWindow{250};  // between two measurements

  ThreadLoad();
  // Returns the share of a core, 0 to 1, that the thread has used since the last call.
  double TakeShare();
  // Returns true if a thread with this share is the limit of its copy. A thread that waits for a core is not.
  static bool IsOverloaded(double share) { return share >= 0.8; }

 private:
  std::chrono::steady_clock::time_point since_;
  std::chrono::nanoseconds used_;
};

struct ThreadWork {
  double share = 0;                                        // of a core
  size_t partitions = std::numeric_limits<size_t>::max();  // that are busy, if the caller counts them
};

struct ThreadRelief {
  size_t from = 0, to = 0;  // `to` may be a thread that does not run yet: the next one
  double to_share = 0;      // of a core, that `to` uses already
  bool operator==(const ThreadRelief&) const = default;
};

// Returns which overloaded thread gives partitions to which other one: the one with the most partitions, and then with
// the highest share. nullopt: no thread with two partitions is overloaded, or none could take more.
// REQUIRES: there is a thread.
std::optional<ThreadRelief> PlanRelief(std::span<const ThreadWork> threads, size_t threads_max);

}  // namespace slipstream
