#include "tools/mirror/records/record_pumps.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "log/base/debug_log.h"
#include "tools/mirror/records/thread_balance.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kAfterRelief{1};  // until the transferred partitions flow again

RecordPump::Clusters WithOneRate(RecordPump::Clusters clusters, int64_t bytes_per_second) {
  clusters.rate = std::make_shared<ByteRateLimit>(bytes_per_second, std::chrono::steady_clock::now());
  return clusters;
}

}  // namespace

RecordPumps::RecordPumps(asio::io_context& io, const MirrorConfig& config, const RecordPump::Clusters& clusters,
                         const MirrorNotices& notice, Owner& owner)
    : config_(config),
      clusters_(WithOneRate(clusters, config.bytes_per_second)),
      notice_(notice),
      owner_(owner),
      tasks_(io),
      pause_(tasks_),
      first_(io, config, clusters_, notice, owner),
      // What replaces TCP belongs to one thread.
      threads_max_(config.target.client.network != nullptr ? 1 : ThreadsAtMost(config.limits.threads)) {}

PumpThread* RecordPumps::ThreadOf(const MirroredPartition& partition) const {
  if (threads_.empty()) return nullptr;
  const auto found = placed_.find(partition.source);
  return found == placed_.end() || found->second.thread == 0 ? nullptr : threads_[found->second.thread - 1].get();
}

bool RecordPumps::AddThread() {
  if (tasks_.cancelled() || is_drained()) return false;
  absl::StatusOr<std::unique_ptr<IoThread>> thread = IoThread::Start(absl::StrCat("copy-", thread_count()));
  if (!thread.ok()) {
    threads_max_ = thread_count();
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat(thread.status().message(), "; copying continues with ", threads_max_)});
    return false;
  }
  threads_.push_back(
      std::make_unique<PumpThread>(tasks_.io(), *std::move(thread), config_, clusters_, notice_, owner_));
  tasks_.Spawn(threads_.back()->Run());
  const int64_t share = config_.limits.memory_bytes / static_cast<int64_t>(thread_count());
  first_.SetMemoryLimit(share);
  for (const auto& each : threads_) each->Park().SetMemoryLimit(share);
  return true;
}

// In turn. The main thread comes last, since it has other work too.
size_t RecordPumps::ChooseFirstThread() {
  const size_t thread = ++placings_ % std::min(ThreadsAtStart(config_.limits.threads), threads_max_);
  return thread < thread_count() || AddThread() ? std::min(thread, threads_.size()) : 0;
}

void RecordPumps::Seek(MirroredPartition& partition, const MirrorPosition& position) {
  size_t thread = 0;
  if (const auto found = placed_.find(partition.source); found == placed_.end()) {
    thread = ChooseFirstThread();
  } else {
    thread = found->second.next_thread;
    if (thread != found->second.thread) Forget(partition);
  }
  placed_.try_emplace(partition.source, Placed{&partition, thread, thread, partition.bytes});
  if (PumpThread* const other = ThreadOf(partition)) return other->Seek(partition, position);
  first_.Seek(partition, position);
}

void RecordPumps::Attach(MirroredPartition& partition, const ProducerStamp& producer) {
  if (PumpThread* const other = ThreadOf(partition)) return other->Attach(partition, producer);
  first_.Attach(partition, producer);
}

void RecordPumps::StopFetching(MirroredPartition& partition) {
  if (partition.on_thread) return ThreadOf(partition)->StopFetching(partition);
  partition.StopFetching();
}

void RecordPumps::Detach(MirroredPartition& partition) {
  if (PumpThread* const other = ThreadOf(partition)) return other->Detach(partition);
  first_.Detach(partition);
}

void RecordPumps::Forget(const MirroredPartition& partition) {
  if (PumpThread* const other = ThreadOf(partition))
    other->Forget(partition);
  else
    first_.Forget(partition);
  placed_.erase(partition.source);
}

void RecordPumps::OnEpochStored(const MirroredPartition& partition) {
  if (PumpThread* const other = ThreadOf(partition)) return other->OnEpochStored(partition);
  first_.OnEpochStored(partition);
}

void RecordPumps::UseLeaders() {
  first_.UseLeaders();
  for (const auto& thread : threads_) thread->UseLeaders();
}

void RecordPumps::Sync() {
  for (const auto& thread : threads_) thread->Sync();
}

asio::awaitable<void> RecordPumps::Drain() {
  TaskGroup drains(tasks_.io());
  for (const auto& thread : threads_) drains.Spawn(thread->Drain());
  co_await first_.Drain();
  co_await drains.WaitForAll();
  Sync();
}

asio::awaitable<void> RecordPumps::Drain(std::vector<MirroredPartition*> partitions) {
  std::map<PumpThread*, std::vector<TopicPartition>> by_thread;
  for (const MirroredPartition* const partition : partitions)
    if (partition->on_thread) by_thread[ThreadOf(*partition)].push_back(partition->source);
  TaskGroup drains(tasks_.io());
  for (auto& [thread, names] : by_thread) drains.Spawn(thread->Drain(std::move(names)));
  co_await first_.Drain(std::move(partitions));  // which leaves out those that it has not attached
  co_await drains.WaitForAll();
  Sync();
}

void RecordPumps::Refill() {
  first_.Refill();
  for (const auto& thread : threads_) thread->Park().Refill();
}

asio::awaitable<void> RecordPumps::Run() {
  if (threads_max_ > 1) tasks_.Spawn(Balance());
  co_await first_.Run();
  co_await tasks_.WaitForAll();
}

void RecordPumps::Close() {
  tasks_.Cancel();
  first_.Close();
  for (const auto& thread : threads_) thread->Park().Close();
  Sync();
}

// The first window finds an overloaded thread. The second confirms it, and gives the rates of its partitions.
asio::awaitable<void> RecordPumps::Balance() {
  ThreadLoad load;
  bool has_rates = false;
  while (!tasks_.cancelled()) {
    for (const auto& thread : threads_) thread->MeasureLoad();
    co_await pause_.For(ThreadLoad::kWindow);
    std::vector<ThreadWork> work(thread_count());
    work[0].share = load.TakeShare();
    for (size_t i = 1; i < work.size(); ++i) work[i].share = threads_[i - 1]->last_share();
    const std::optional<ThreadRelief> relief = PlanRelief(work, threads_max_);
    if (!std::exchange(has_rates, relief.has_value()) || !relief) {
      if (relief)
        for (auto& [name, placed] : placed_) placed.bytes_before = placed.partition->bytes;
      continue;
    }
    SLIP_DEBUG("decision", "partitions move to another thread, because one of ", work.size(), " threads is busy");
    co_await Relieve(*relief);
    has_rates = false;
  }
}

asio::awaitable<void> RecordPumps::Relieve(ThreadRelief relief) {
  std::vector<MirroredPartition*> running;
  std::vector<uint64_t> bytes;
  for (const auto& [name, placed] : placed_) {
    MirroredPartition& partition = *placed.partition;
    if (placed.thread != relief.from || partition.state() != MirrorState::kRunning || partition.IsStuck()) continue;
    running.push_back(&partition);
    // One that waits for its turn will have records too.
    bytes.push_back(partition.bytes - placed.bytes_before + (partition.lag() > 0 ? 1 : 0));
  }
  std::vector<MirroredPartition*> chosen;
  std::vector<TopicPartition> names;
  for (const size_t index : ChooseForRelief(bytes, relief.to_share)) {
    chosen.push_back(running[index]);
    names.push_back(running[index]->source);
  }
  if (chosen.empty() || is_drained() || (relief.to == thread_count() && !AddThread())) co_return;
  for (const TopicPartition& name : names) placed_.at(name).next_thread = relief.to;
  UseLeaders();  // a pump that has got less memory has ended its fetches
  co_await Drain(std::move(chosen));
  for (const TopicPartition& name : names) {
    const auto found = placed_.find(name);
    if (!tasks_.cancelled() && found != placed_.end() && found->second.partition->is_attached())
      owner_.LookForPosition(*found->second.partition, {});
  }
  co_await pause_.For(kAfterRelief);
}

}  // namespace slipstream
