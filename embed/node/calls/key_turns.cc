#include "embed/node/calls/key_turns.h"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>

namespace slipstream::node {

asio::awaitable<void> KeyTurns::Take(const Write& write, Values& values, Time deadline) {
  const auto lost = std::ranges::find_if(values, [&](const auto& now) {
    const auto read = write.reads.find(now.first);
    return read != write.reads.end() && read->second != now.second;
  });
  if (lost == values.end()) co_return;

  Awaited<Node::Value> turn(io_);
  const auto [entry, is_new] = lines_.try_emplace({write.term.partition, lost->first}, asio::steady_timer(io_));
  entry->second.newest = lost->second;
  entry->second.waiting.push_back({write.transaction, turn.setter()});
  if (is_new) asio::co_spawn(io_, GiveTurns(entry), RethrowException{});
  if (co_await turn.WaitUntil(deadline)) lost->second = turn.Take();
}

asio::awaitable<void> KeyTurns::GiveTurns(Lines::iterator entry) {
  for (Line& line = entry->second; !line.waiting.empty();) {
    const Waiter next = std::move(line.waiting.front());
    line.waiting.pop_front();
    next.wake(line.newest);
    if (is_closed_) continue;

    holders_[next.transaction] = entry;
    line.turn.expires_after(turn_max_);
    (void)co_await line.turn.async_wait(kAwait);
    holders_.erase(next.transaction);
  }
  lines_.erase(entry);
}

void KeyTurns::Pass(uint64_t transaction, const Values& stored) {
  const auto held = holders_.find(transaction);
  if (held == holders_.end()) return;
  auto& [key, line] = *held->second;
  if (const auto written = stored.find(key.second); written != stored.end()) line.newest = written->second;
  line.turn.cancel();
}

void KeyTurns::Close() {
  is_closed_ = true;
  for (auto& [key, line] : lines_) line.turn.cancel();
}

}  // namespace slipstream::node
