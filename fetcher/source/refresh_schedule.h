// When to refresh the cluster's metadata while some of it is in doubt, for example because a leader does not respond.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "log/base/check.h"
#include "log/base/clock.h"
#include "session/client/backoff.h"

namespace slipstream {

// An election takes less time than this. A longer doubt has another cause: a partition has no leader, or a broker is
// gone for good and none replaces it.
inline constexpr std::chrono::seconds kElectionPatience{30};

// A broker without a connection to the controller sends old metadata for as long as that lasts. After this time another
// broker is asked.
inline constexpr std::chrono::seconds kBrokerPatience{5};
// How long the metadata must say that a topic is a new one. By then another broker was asked, if there is one. A wrong
// guess would cost the copy.
inline constexpr std::chrono::seconds kNewTopicMin = kBrokerPatience + std::chrono::seconds(1);

// The pause between two refreshes (retry.backoff.ms, retry.backoff.max.ms).
inline constexpr std::chrono::milliseconds kRetryBackoff{100}, kRetryBackoffMax{1000};

// Returns the pause after a refresh that took `took`, in a doubt that has lasted for `doubted`; both are 0 or more.
// After a fast refresh it is 0.1 s, so that an election is noticed soon. After a slow one it is nine times as long as
// the refresh: a response covers every partition, and the brokers are busy with the election. It is 1 s at most, and
// always 1 s once the doubt has lasted for kElectionPatience.
inline std::chrono::nanoseconds RefreshPause(std::chrono::nanoseconds doubted, std::chrono::nanoseconds took) {
  if (doubted >= kElectionPatience) return kRetryBackoffMax;
  return std::clamp<std::chrono::nanoseconds>(9 * took, kRetryBackoff, kRetryBackoffMax);
}

//             Begin                       End                    EndPause
//   kSettled ---+---> kRefreshing ----------------> kPausing ----------------> kSettled
//      | Want   |        | Want                        | Want
//      v        |        v                             v
//    kDue ------+     kRefreshingInDoubt ---------> kPausingInDoubt ---------> kDue
enum class RefreshState {
  kSettled,            // no refresh is wanted
  kDue,                // one is wanted
  kRefreshing,         // one is running
  kRefreshingInDoubt,  // one is running, and another is wanted
  kPausing,            // one has ended
  kPausingInDoubt,     // one has ended, and another is wanted
};

constexpr bool MayBecome(RefreshState from, RefreshState to) {
  switch (from) {
    case RefreshState::kSettled: return to == RefreshState::kDue || to == RefreshState::kRefreshing;
    case RefreshState::kDue: return to == RefreshState::kRefreshing;
    case RefreshState::kRefreshing: return to == RefreshState::kRefreshingInDoubt || to == RefreshState::kPausing;
    case RefreshState::kRefreshingInDoubt: return to == RefreshState::kPausingInDoubt;
    case RefreshState::kPausing: return to == RefreshState::kPausingInDoubt || to == RefreshState::kSettled;
    case RefreshState::kPausingInDoubt: return to == RefreshState::kDue;
  }
  return false;
}

// Plain data. A refresh satisfies every call of Want that was made before it began. If a doubt remains, call Want
// again.
class RefreshSchedule {
 public:
  using TimePoint = Clock::TimePoint;

  RefreshState state() const { return state_; }
  bool wanted() const {
    return state_ == RefreshState::kDue || state_ == RefreshState::kRefreshingInDoubt ||
           state_ == RefreshState::kPausingInDoubt;
  }

  void Want() {
    if (wanted()) return;
    Become(state_ == RefreshState::kSettled      ? RefreshState::kDue
           : state_ == RefreshState::kRefreshing ? RefreshState::kRefreshingInDoubt
                                                 : RefreshState::kPausingInDoubt);
  }
  // Something has just happened, so an election may have begun now. Forgets how long the doubt has lasted.
  void WantAfterNews() {
    Want();
    doubted_since_.reset();
  }

  // Begins a refresh. Returns true if it should ask another broker than the last one: once per kBrokerPatience, while
  // refreshes do not end the doubt.
  bool Begin(TimePoint now) {
    // A reader that fails asks again only after its own backoff, so a doubt may outlast a pause without a Want.
    if (calm_since_ && now - *calm_since_ >= kBrokerPatience) broker_asked_since_.reset();
    const bool is_in_doubt = wanted();
    if (is_in_doubt) calm_since_.reset();
    Become(RefreshState::kRefreshing);
    began_ = now;
    has_turned_ = is_in_doubt && broker_asked_since_ && now - *broker_asked_since_ >= kBrokerPatience;
    return has_turned_;
  }
  // Ends a refresh and returns the pause after it. If it failed, another one is wanted, and the doubt is
  // measured from the start of the next refresh that succeeds.
  std::chrono::nanoseconds End(bool succeeded, TimePoint now) {
    failures_ = succeeded ? 0 : failures_ + 1;
    if (!succeeded) WantAfterNews();
    if (wanted()) calm_since_.reset();
    Become(state_ == RefreshState::kRefreshing ? RefreshState::kPausing : RefreshState::kPausingInDoubt);
    if (!succeeded) return BackoffAfter(failures_, kRetryBackoff, kRetryBackoffMax, kNoJitter);
    if (!doubted_since_) doubted_since_ = began_;
    if (!calm_since_ && (!broker_asked_since_ || has_turned_)) broker_asked_since_ = now;
    return RefreshPause(now - *doubted_since_, now - began_);
  }
  // Ends the pause. If no refresh is wanted, the doubt has ended: forgets how long it lasted.
  void EndPause() {
    Become(state_ == RefreshState::kPausing ? RefreshState::kSettled : RefreshState::kDue);
    if (wanted()) return;
    doubted_since_.reset();
    if (!calm_since_) calm_since_ = began_;
  }
  int failures() const { return failures_; }  // in a row

 private:
  void Become(RefreshState next) {
    SLIP_CHECK(MayBecome(state_, next));
    state_ = next;
  }

  RefreshState state_ = RefreshState::kSettled;
  TimePoint began_;                                    // the last refresh
  std::optional<TimePoint> doubted_since_;             // when the first refresh of this doubt began
  std::optional<TimePoint> broker_asked_since_;        // when the current broker first sent metadata in this doubt
  std::optional<TimePoint> calm_since_ = TimePoint();  // when the last wanted refresh began, if none is wanted since
  bool has_turned_ = false;                            // the last refresh asked another broker
  int failures_ = 0;
};

}  // namespace slipstream
