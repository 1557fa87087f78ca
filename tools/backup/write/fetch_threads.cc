#include "tools/backup/write/fetch_threads.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "log/base/debug_log.h"
#include "tools/backup/write/thread_endpoint.h"

namespace slipstream {
namespace {

// A thread looks idle while it connects, and compares the last batches.
constexpr int kWindowsAfterTransfer = 1;

asio::awaitable<double> MeasureFetchThread(std::optional<ThreadLoad>& load) {
  if (!load) load.emplace();
  co_return load->TakeShare();
}

bool MayChangeThread(const SourcePartition& partition) {
  return partition.step == CopyStep::kCopying && partition.cursor.is_fetched();
}

}  // namespace

size_t CountForRelief(const ThreadWork& overloaded, double other_share) {
  const double part = (1 - other_share / overloaded.share) / 2;
  return std::max<size_t>(static_cast<size_t>(part * static_cast<double>(overloaded.partitions)), 1);
}

FetchThreads::FetchThreads(asio::io_context& io, ConsumerConfig consumer, int32_t threads,
                           const ClusterMetadata& source, Owner owner)
    : io_(io),
      config_(std::move(consumer)),
      source_(source),
      owner_(std::move(owner)),
      threads_at_start_(ThreadsAtStart(threads)),
      threads_max_(ThreadsAtMost(threads)),
      tasks_(io) {
  config_.shared_rate = std::make_shared<ByteRateLimit>(config_.bytes_per_second, std::chrono::steady_clock::now());
  while (threads_.size() < threads_at_start_)
    if (!AddThread()) threads_at_start_ = threads_.size();
}

bool FetchThreads::AddThread() {
  std::shared_ptr<IoThread> other;
  if (!threads_.empty()) {
    absl::StatusOr<std::unique_ptr<IoThread>> started = IoThread::Start(absl::StrCat("backup-", threads_.size()));
    if (!started.ok()) {
      owner_.warn(absl::StrCat(started.status().message(), "; the backup continues with fewer threads"));
      threads_max_ = threads_.size();
      return false;
    }
    other = *std::move(started);
  }
  // The responses of the threads that are added later take as much memory again as those of the first one.
  ConsumerConfig config = config_;
  const bool is_added = threads_.size() >= threads_at_start_;
  config.responses_bytes /= static_cast<int64_t>(is_added ? threads_max_ - 1 : threads_at_start_);
  config.kept_bytes /= static_cast<int64_t>(is_added ? threads_.size() + 1 : threads_at_start_);
  Thread& thread = threads_.emplace_back();
  thread.other = std::move(other);
  if (thread.other != nullptr) {
    config.connect = [this, &thread, kept = config.kept_bytes, responses = config.responses_bytes](BrokerId broker) {
      const Endpoint& endpoint = source_.brokers.at(broker);
      const bool is_first = std::exchange(thread.opened[broker], endpoint) != endpoint;
      const int64_t brokers = std::ssize(source_.brokers);
      const auto bytes =
          std::clamp<int64_t>(responses / brokers, config_.response_bytes_min, config_.response_bytes_max);
      const auto frames = static_cast<size_t>((is_first ? kept / brokers / bytes : 0) + 1);
      return UseOnThread(io_, thread.other,
                         ConnectForReading(thread.other->io(), config_.client, source_, broker, frames));
    };
  }
  thread.consumer.emplace(io_, std::move(config), source_, owner_.events);
  return true;
}

bool FetchThreads::Assign(SourcePartition& partition) {
  if (!partition.thread) partition.thread = static_cast<uint8_t>(assigned_++ % threads_at_start_);
  return threads_[*partition.thread].consumer->Assign(partition.cursor);
}

void FetchThreads::NoteFetched(SourcePartition& partition, size_t bytes, bool is_full) {
  if (threads_max_ == 1 || bytes == 0 || !(is_full || is_tended_)) return;
  has_full_response_ |= is_full;
  BusyPartition& busy = busy_[&partition];
  if (busy.partition == nullptr) busy.partition = partition.shared_from_this();
  busy.bytes += bytes;
  if (!std::exchange(is_tended_, true)) tasks_.Spawn(Tend());
}

asio::awaitable<void> FetchThreads::Tend() {
  InterruptibleSleep pause(tasks_);
  int windows_to_skip = 1;  // the first measurement reaches back to before the records
  while (std::exchange(has_full_response_, false)) {
    std::vector<ThreadWork> loads;
    for (Thread& thread : threads_) {
      asio::io_context& io = thread.other == nullptr ? io_ : thread.other->io();
      const double share = co_await asio::co_spawn(io, MeasureFetchThread(thread.load), asio::use_awaitable);
      loads.push_back({.share = share, .partitions = 0});
    }
    if (tasks_.cancelled()) break;
    for (auto busy = busy_.begin(); busy != busy_.end();) {
      const SourcePartition& partition = *busy->second.partition;
      if (MayChangeThread(partition) && (busy->second.bytes > 0 || partition.tail.end < partition.high_watermark)) {
        ++loads[*partition.thread].partitions;
        ++busy;
      } else {
        busy_.erase(busy++);
      }
    }
    if (windows_to_skip > 0) {
      --windows_to_skip;
    } else if (const std::optional<ThreadRelief> relief = PlanRelief(loads, threads_max_)) {
      SLIP_DEBUG("decision", "partitions move to another thread, because one of ", loads.size(), " threads is busy");
      Transfer(*relief, CountForRelief(loads[relief->from], relief->to_share));
      windows_to_skip = kWindowsAfterTransfer;
    }
    for (auto& [partition, busy] : busy_) busy.bytes = 0;
    co_await pause.For(ThreadLoad::kWindow);
  }
  busy_.clear();
  is_tended_ = false;
}

// The busiest partition stays. Otherwise one that takes a whole core would change threads for ever.
void FetchThreads::Transfer(const ThreadRelief& relief, size_t partitions) {
  if (relief.to == threads_.size() && !AddThread()) return;
  std::vector<const BusyPartition*> candidates;
  for (const auto& [partition, busy] : busy_)
    if (*partition->thread == relief.from) candidates.push_back(&busy);
  std::ranges::sort(candidates, std::greater(), &BusyPartition::bytes);
  for (size_t i = 0; i < partitions; ++i) {
    SourcePartition& partition = *candidates[1 + i * candidates.size() / partitions]->partition;
    partition.cursor.Withdraw();
    partition.thread = static_cast<uint8_t>(relief.to);
    owner_.assign_again(partition);
  }
}

void FetchThreads::FetchNow() {
  for (Thread& thread : threads_) thread.consumer->FetchNow();
}

void FetchThreads::Close() {
  tasks_.Cancel();
  for (Thread& thread : threads_) thread.consumer->Close();
}

asio::awaitable<void> FetchThreads::WaitForEnd() {
  co_await tasks_.WaitForAll();
  for (Thread& thread : threads_) co_await thread.consumer->WaitForEnd();
}

}  // namespace slipstream
