// Whose position is looked for, and in which order. The notes of all partitions that wait are used together. Those that
// the notes do not answer are looked up one by one, many at once.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "log/async_event.h"
#include "mirror/mirrored_partition.h"
#include "session/backoff.h"

namespace slipstream {

struct PositionSearch {
  MirroredPartition* partition;
  uint64_t number;                                                  // MirroredPartition::searches when it began
  bool is_newest() const { return number == partition->searches; }  // an older one does not count any more
};

// Used on one thread.
class PositionSearches {
 public:
  explicit PositionSearches(asio::io_context& io) : news_(io.get_executor()), pause_(io.get_executor()) {}

  void Add(MirroredPartition& partition) {
    waiting_.push_back(&partition);
    news_.NotifyAll();
  }
  void Remove(const MirroredPartition& partition) { std::erase(waiting_, &partition); }
  const std::deque<MirroredPartition*>& waiting() const { return waiting_; }

  // Begins to use the notes of all that wait. OnNotesUsed ends that.
  std::deque<MirroredPartition*> TakeWaiting() {
    ++running_;
    return std::exchange(waiting_, {});
  }
  void OnNotesUsed(const std::vector<PositionSearch>& unanswered) {
    --running_;
    unanswered_.insert(unanswered_.end(), unanswered.begin(), unanswered.end());
    news_.NotifyAll();
  }

  // Begins a search that the notes do not answer. OnLookedUp ends it. nullopt: there is none, or enough of them run.
  std::optional<PositionSearch> TakeUnanswered() {
    if (unanswered_.empty() || lookups_ >= kLookupsMax) return std::nullopt;
    const PositionSearch search = unanswered_.front();
    unanswered_.pop_front();
    ++lookups_;
    return search;
  }
  void OnLookedUp() {
    --lookups_;
    news_.NotifyAll();
  }

  void NoteFailure() { has_failed_ = true; }
  void NoteSuccess() { failures_ = 0; }
  bool has_failed() const { return has_failed_; }  // since the last pause
  // Waits longer after each failure in a row.
  asio::awaitable<void> PauseAfterFailure() {
    has_failed_ = false;
    ++failures_;
    co_await pause_.For(BackoffAfter(failures_, kPause, kPauseMax, kNoJitter));
  }

  asio::awaitable<void> WaitForNews() { return news_.Wait(); }
  bool all_have_ended() const { return waiting_.empty() && unanswered_.empty() && running_ + lookups_ == 0; }
  void Close() {
    news_.NotifyAll();
    pause_.Interrupt();
  }

 private:
  static constexpr size_t kLookupsMax = 100;  // at once
  static constexpr std::chrono::milliseconds kPause{100}, kPauseMax{2'000};

  std::deque<MirroredPartition*> waiting_;
  std::deque<PositionSearch> unanswered_;
  size_t running_ = 0, lookups_ = 0;
  bool has_failed_ = false;
  int failures_ = 0;  // in a row
  AsyncEvent news_;
  InterruptibleSleep pause_;
};

}  // namespace slipstream
