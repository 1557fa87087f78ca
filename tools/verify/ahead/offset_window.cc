#include "tools/verify/ahead/offset_window.h"

#include <algorithm>
#include <utility>

#include "log/base/task_group.h"

namespace slipstream {
namespace {

constexpr size_t kWindowPartitions = 1000;
constexpr std::chrono::seconds kUsedFor{1};

OffsetWindow::TimePoint Now() { return std::chrono::steady_clock::now(); }

}  // namespace

asio::awaitable<std::map<size_t, Offset>> OffsetWindow::Ask(size_t first, Timestamp which) {
  const size_t end = std::min(first + kWindowPartitions, partitions_.size());
  std::vector<OffsetQuery> queries;
  for (size_t i = first; i < end; ++i)
    if (!failed_.contains(i)) queries.push_back({partitions_[i], LeaderEpoch{-1}});
  const PartitionReader::Answers responses = co_await reader_.ListOffsets(std::move(queries), which);
  std::map<size_t, Offset> offsets;
  for (size_t i = first; i < end; ++i) {
    const auto response = responses.find(partitions_[i]);
    if (response != responses.end() && response->second.ok()) {
      offsets[i] = std::max(response->second->offset, Offset{0});
    } else {
      failed_.insert(i);
    }
  }
  co_return offsets;
}

asio::awaitable<void> OffsetWindow::LookUp(size_t first, const OnRange& on_range) {
  failed_.erase(failed_.begin(), failed_.lower_bound(first));
  std::map<size_t, Offset> starts, ends;
  const auto ask = [&](Timestamp which, std::map<size_t, Offset>& offsets) -> asio::awaitable<void> {
    offsets = co_await Ask(first, which);
  };
  const TimePoint asked_at = Now();
  TaskGroup both(io_);
  both.Spawn(ask(kLatestTimestamp, ends));
  both.Spawn(ask(kEarliestTimestamp, starts));
  co_await both.WaitForAll();
  const TimePoint received_at = Now();
  bounds_.clear();
  used_since_.reset();
  is_handed_out_ = false;
  for (const auto& [partition, end] : ends) {
    const auto start = starts.find(partition);
    if (start == starts.end()) continue;
    bounds_[partition] = {start->second, end, asked_at, received_at};
    on_range(partition, start->second, end);
  }
}

void OffsetWindow::StartUsing() {
  if (!used_since_) used_since_ = Now();
}

asio::awaitable<std::optional<PartitionBounds>> OffsetWindow::BoundsOf(size_t partition, TimePoint not_before,
                                                                       const OnRange& on_range) {
  if (failed_.contains(partition)) co_return std::nullopt;
  if (is_handed_out_) StartUsing();
  auto found = bounds_.find(partition);
  if (found == bounds_.end() || found->second.asked_at < not_before ||
      (used_since_ && Now() - *used_since_ > kUsedFor)) {
    co_await LookUp(partition, on_range);
    found = bounds_.find(partition);
  }
  if (found == bounds_.end()) co_return std::nullopt;
  is_handed_out_ = true;
  co_return found->second;
}

asio::awaitable<std::optional<Offset>> OffsetWindow::LaterEndOf(size_t partition, TimePoint not_before, Offset enough,
                                                                const OnRange& on_range) {
  if (failed_.contains(partition)) co_return std::nullopt;
  if (const auto known = later_.offsets.find(partition); known != later_.offsets.end()) {
    if (known->second >= enough || (later_.asked_at >= not_before && Now() < later_.used_until))
      co_return known->second;
    // A running copy is ahead of all ends that were asked for earlier, so asking for the others again would not help.
    if (Now() < later_.used_until) {
      const absl::StatusOr<Offset> end = co_await reader_.EndOf(partitions_[partition]);
      co_return end.ok() ? std::optional(*end) : std::nullopt;
    }
  }
  later_.asked_at = Now();
  later_.offsets = co_await Ask(partition, kLatestTimestamp);
  later_.used_until = Now() + kUsedFor;
  for (const auto& [each, end] : later_.offsets)
    if (const auto bounds = bounds_.find(each); bounds != bounds_.end()) on_range(each, bounds->second.start, end);
  const auto found = later_.offsets.find(partition);
  if (found == later_.offsets.end()) co_return std::nullopt;
  co_return found->second;
}

void OffsetWindow::ResumeLeaderOf(size_t partition) {
  const auto leader_of = [this](size_t each) {
    return metadata_.LeaderOf(partitions_[each]).value_or(PartitionLeader{}).leader;
  };
  const BrokerId leader = leader_of(partition);
  std::erase_if(failed_, [&](size_t each) { return leader_of(each) == leader; });
}

}  // namespace slipstream
