// Prints progress while log dirs are loaded, a line every two seconds, and ends the loading on a signal.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>

#include "log/dir/log_directory.h"

namespace slipstream {

class LoadingWatch {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // `interrupted` and `tell` are called on any thread, but one call at a time.
  LoadingWatch(std::function<bool()> interrupted, std::function<void(const std::string& line)> tell, TimePoint now)
      : interrupted_(std::move(interrupted)), tell_(std::move(tell)), next_(now + kEvery) {}

  LoadWatch watch() {  // REQUIRES: this outlives it
    return [this](const LoadProgress& progress) { return OnLoaded(progress, std::chrono::steady_clock::now()); };
  }
  // Returns kCancelled once `interrupted` returns true.
  absl::Status OnLoaded(const LoadProgress& progress, TimePoint now);

 private:
  static constexpr std::chrono::seconds kEvery{2};

  const std::function<bool()> interrupted_;
  const std::function<void(const std::string& line)> tell_;
  std::mutex mutex_;  // log dirs are loaded at the same time
  TimePoint next_;    // when to print the next line
};

}  // namespace slipstream
