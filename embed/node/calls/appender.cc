#include "embed/node/calls/appender.h"

#include <algorithm>
#include <utility>

namespace slipstream::node {
namespace {

constexpr size_t kNodePackBytesMax = 512 << 10;  // half of the default max.message.bytes
constexpr std::chrono::milliseconds kOverdueInterval{50};

}  // namespace

Status Appender::Append(const Node::Record& record, RecordPack::Done& done) {
  const Replicas::RecordRequest request{
      .key = record.key, .value = record.value, .timestamp = record.timestamp, .headers = record.headers};
  const size_t bytes = WaitingBytes::kPerCall + PayloadBytes(request);
  if (Status taken = figures_.waiting.Take(bytes); !taken.ok()) return taken;
  const Time now = Now();

  std::unique_lock lock(mutex_);
  const Lanes::iterator lane = lanes_.try_emplace(record.partition).first;
  std::deque<Pack>& packs = lane->second.packs;
  if (packs.empty() || !packs.back().is_open || packs.back().bytes + bytes > kNodePackBytesMax) packs.emplace_back();
  Pack& pack = packs.back();
  pack.records->Add(request, done);
  pack.waiting.push_back({now, DeadlineAfter(record.timeout, now), bytes});
  pack.bytes += bytes;

  const bool was_running = std::exchange(lane->second.is_running, true);
  lock.unlock();
  if (!was_running) thread_.Post([this, lane] { asio::co_spawn(thread_.io(), Run(lane), RethrowException{}); });
  return {};
}

asio::awaitable<void> Appender::Run(Lanes::iterator lane) {
  if (!std::exchange(is_watching_time_, true)) asio::co_spawn(thread_.io(), EndOverdue(), RethrowException{});
  while (Pack* const pack = BeginPack(lane->second)) {
    const Bytes batch = pack->records->Finish();
    const Time deadline = std::ranges::max(pack->waiting, {}, &Waiting::deadline).deadline;
    Write write{.term = {lane->first}};
    const Response response = co_await caller_.Store(std::move(write), batch, lane->second.producer,
                                                     pack->waiting.front().began_at, deadline);
    EndPack(lane->second, batch, response);
  }
}

Appender::Pack* Appender::BeginPack(Lane& lane) {
  const std::lock_guard guard(mutex_);
  lane.is_running = !lane.packs.empty();
  if (!lane.is_running) return nullptr;
  lane.packs.front().is_open = false;
  return &lane.packs.front();
}

void Appender::EndPack(Lane& lane, ByteSpan batch, const Response& response) {
  std::unique_lock lock(mutex_);
  const Pack pack = std::move(lane.packs.front());
  lane.packs.pop_front();

  // A record that the leader refuses must fail alone.
  if (response.status.code == Code::kInvalidArgument && pack.waiting.size() > 1) {
    auto [first, second] = pack.records->Halve(batch);
    const auto middle = pack.waiting.begin() + static_cast<std::ptrdiff_t>(first->size());
    lane.packs.push_front({.records = std::move(second), .waiting = {middle, pack.waiting.end()}, .is_open = false});
    lane.packs.push_front({.records = std::move(first), .waiting = {pack.waiting.begin(), middle}, .is_open = false});
    return;
  }
  lock.unlock();

  const Time now = Now();
  size_t bytes = 0;
  for (const Waiting& waiting : pack.waiting) {
    bytes += waiting.bytes;
    if (!waiting.has_ended) figures_.append.Add(now - waiting.began_at, response.status);
  }
  figures_.waiting.Release(bytes);
  pack.records->Report(response.status, response.status.ok() ? response.number : -1);
}

asio::awaitable<void> Appender::EndOverdue() {
  const Status overdue =
      Failure(Code::kTimeout,
              "it is unknown whether this is stored: its batch is still waiting; the node's health may say why");
  while (is_watching_time_) {
    co_await SleepUntil(Now() + kOverdueInterval);
    const Time now = Now();
    std::vector<RecordPack::Done> dones;

    std::unique_lock lock(mutex_);
    is_watching_time_ = false;
    for (auto& [partition, lane] : lanes_) {
      is_watching_time_ = is_watching_time_ || lane.is_running;
      for (Pack& pack : lane.packs) {
        for (size_t place = 0; place < pack.waiting.size(); ++place) {
          Waiting& waiting = pack.waiting[place];
          // The margin lets a pack end by itself, with the cause in its message.
          if (now < waiting.deadline + kOverdueInterval || std::exchange(waiting.has_ended, true)) continue;
          figures_.append.Add(now - waiting.began_at, overdue);
          dones.push_back(pack.records->TakeDone(place));
        }
      }
    }
    lock.unlock();

    for (const RecordPack::Done& done : dones)
      if (done) done(overdue, -1);
  }
}

}  // namespace slipstream::node
