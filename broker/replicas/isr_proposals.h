// Brings the ISR changes that this broker's leaders want to the controller: all open ones in one request, and one
// request at a time. Used on the thread of the catalog.
#pragma once

#include <chrono>
#include <functional>
#include <map>

#include "broker/isr_decider.h"
#include "log/base/async_event.h"

namespace slipstream {

class IsrProposals {
 public:
  // Takes a decision. Returns false if it leaves the proposal open: the controller is then asked again.
  using Decide = std::function<bool(const IsrProposal& proposal, const IsrDecision& decision)>;

  // `controller` outlives this; `ask_again`: the pause before an open proposal is sent again.
  IsrProposals(asio::io_context& io, IsrDecider& controller, Decide decide, Clock& clock = SystemClock(),
               std::chrono::milliseconds ask_again = std::chrono::milliseconds(200));

  // Replaces an older proposal for the same partition.
  void Add(IsrProposal proposal);
  // Forgets the partition's proposal, and the decision on it that may be under way.
  void Withdraw(const TopicPartition& partition) { open_.erase(partition); }
  void Close();

 private:
  struct Open {
    IsrProposal proposal;
    Clock::TimePoint ask_at;
  };

  asio::awaitable<void> AskUntilNoneIsOpen();
  void TakeDecisions(const std::vector<IsrProposal>& asked, const absl::StatusOr<std::vector<IsrDecision>>& decisions);

  asio::io_context& io_;
  IsrDecider& controller_;
  const Decide decide_;
  Clock& clock_;
  const std::chrono::milliseconds ask_again_;
  std::map<TopicPartition, Open> open_;
  InterruptibleSleep pause_;
  bool asking_ = false, closed_ = false;
};

}  // namespace slipstream
