// Decides whether batches that wait for the target are opened and joined. Pure: times are arguments.
//
// A Produce request takes one batch of a partition, so with small batches the requests or their round trips may be the
// limit. Joining lifts that limit, but compressing again costs 20 to 50 CPU-seconds per GB. So batches stay closed,
// unless joining would deliver 20 times what the target took in half a second, or 4 times what it took in 3 seconds.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "log/record/record_batch.h"

namespace slipstream {

class JoinChoice {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit JoinChoice(size_t threads) : threads_(threads) {}  // that join

  bool joins(TimePoint now) const { return now < joins_until_; }
  // Call it when a partition begins or ceases to have batches that wait.
  void CountWaiting(bool begins);
  // Call it when the target confirms a batch that was not joined, of a partition with others waiting.
  void OnConfirmed(Compression compression, size_t bytes, TimePoint now);

 private:
  struct Trial {  // of sending batches as they are
    TimePoint began;
    std::chrono::duration<double> joining{};  // what they would have cost
  };

  size_t threads_;
  size_t waiting_partitions_ = 0;
  std::optional<Trial> trial_;
  std::chrono::seconds hold_{0};  // the last time from one trial to the next
  TimePoint joins_until_;
};

}  // namespace slipstream
