#include "broker/replicas/isr_proposals.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

#include "log/base/debug_log.h"

namespace slipstream {

IsrProposals::IsrProposals(asio::io_context& io, IsrDecider& controller, Decide decide, Clock& clock,
                           std::chrono::milliseconds ask_again)
    : io_(io),
      controller_(controller),
      decide_(std::move(decide)),
      clock_(clock),
      ask_again_(ask_again),
      pause_(io.get_executor(), clock) {}

void IsrProposals::Add(IsrProposal proposal) {
  if (closed_) return;
  const TopicPartition partition = proposal.partition;
  SLIP_DEBUG("decision", partition.ToString(), ": asking the controller for an ISR of ", proposal.isr.size(),
             ": the replicas that are caught up");
  open_[partition] = {std::move(proposal), {}};
  pause_.Interrupt();
  if (std::exchange(asking_, true)) return;
  asio::co_spawn(io_, AskUntilNoneIsOpen(), RethrowException{});
}

void IsrProposals::Close() {
  closed_ = true;
  pause_.Interrupt();
}

asio::awaitable<void> IsrProposals::AskUntilNoneIsOpen() {
  while (!closed_ && !open_.empty()) {
    co_await asio::post(io_, kAwait);  // so that all that is proposed now goes out together
    const auto now = clock_.Now();
    auto next = Clock::TimePoint::max();
    std::vector<IsrProposal> due;
    for (const auto& [partition, open] : open_) {
      if (open.ask_at <= now) due.push_back(open.proposal);
      next = std::min(next, open.ask_at);
    }
    if (due.empty()) {
      if (!open_.empty()) co_await pause_.For(next - now);
      continue;
    }
    const absl::StatusOr<std::vector<IsrDecision>> decisions = co_await controller_.AlterIsrs(due);
    if (!closed_) TakeDecisions(due, decisions);
  }
  asking_ = false;
}

void IsrProposals::TakeDecisions(const std::vector<IsrProposal>& asked,
                                 const absl::StatusOr<std::vector<IsrDecision>>& decisions) {
  const auto again = clock_.Now() + ask_again_;
  for (size_t i = 0; i < asked.size(); ++i) {
    const auto open = open_.find(asked[i].partition);
    if (open == open_.end() || open->second.proposal != asked[i]) continue;  // withdrawn, or replaced
    open_.erase(open);  // first: the decision may lead to the next proposal
    const bool is_decided = decisions.ok() && i < decisions->size() && decide_(asked[i], (*decisions)[i]);
    if (!is_decided) open_.try_emplace(asked[i].partition, Open{asked[i], again});
  }
}

}  // namespace slipstream
