// The part of CheckpointKeeper that stores the checkpoints, and notices when the target has lost them.
#include <algorithm>
#include <utility>
#include <vector>

#include "tools/mirror/position/checkpoint_keeper.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kCheckpointInterval{5}, kLookForDeletedInterval{30};
constexpr size_t kSampledCheckpoints = 1'000;
constexpr std::chrono::milliseconds kCheckpointRetry{200};
constexpr std::chrono::milliseconds kLastCheckpointsMax{2'000};
// From storing a new producer id to reading it again. Another mirror's request has this long to arrive.
constexpr std::chrono::nanoseconds kOtherProposalMin = std::chrono::milliseconds(100),
                                   kOtherProposalMax = std::chrono::seconds(1);

bool NeedsStoredCheckpoint(const MirroredPartition& partition) {
  return partition.state() == MirrorState::kRunning || partition.state() == MirrorState::kPaused;
}

}  // namespace

asio::awaitable<void> CheckpointKeeper::Run() {
  store_all_at_ = std::chrono::steady_clock::now() + kCheckpointInterval;
  auto look_at = std::chrono::steady_clock::now() + kLookForDeletedInterval;
  while (!tasks_.cancelled()) {
    const auto now = std::chrono::steady_clock::now();
    if (now >= look_at) {
      const bool has_sample = co_await HasSampleOfCheckpoints();
      if (!has_sample) co_await FindDeleted();
      look_at = std::chrono::steady_clock::now() + kLookForDeletedInterval;
      continue;
    }
    const bool all = now >= store_all_at_;
    if (all) store_all_at_ = now + kCheckpointInterval;
    if (!all && !std::exchange(is_wanted_, false)) {
      co_await pause_.For(store_all_at_ - now);
    } else if (!co_await Store(all)) {
      is_wanted_ = true;
      co_await pause_.For(kCheckpointRetry);
    }
  }
  co_await tasks_.WaitForAll();
}

bool CheckpointKeeper::HasProposals() const {
  return std::ranges::any_of(may_wait_, [this](const TopicPartition& name) {
    const auto found = partitions_.find(name);
    return found != partitions_.end() && found->second.ProposesId();
  });
}

std::vector<CheckpointKeeper::KeptPartition*> CheckpointKeeper::ListWaiting() {
  std::vector<KeptPartition*> waiting;
  std::erase_if(may_wait_, [&](const TopicPartition& name) {
    const auto found = partitions_.find(name);
    if (found == partitions_.end()) return true;
    KeptPartition& noted = found->second;
    if (noted.Waits()) waiting.push_back(&noted);
    return noted.awaited_epoch < LeaderEpoch{0} && !noted.awaits_first_checkpoint;
  });
  return waiting;
}

std::vector<CheckpointKeeper::KeptPartition*> CheckpointKeeper::ListWaitingOrMoved() {
  std::vector<KeptPartition*> listed = ListWaiting();
  for (auto& [name, noted] : partitions_) {
    if (!noted.checkpoint || noted.Waits()) continue;
    const MirroredPartition& partition = noted.partition;
    const Offset next = partition.is_attached() ? partition.copied_to : noted.checkpoint->next.source;
    if (next != noted.noted_to) listed.push_back(&noted);
  }
  return listed;
}

asio::awaitable<bool> CheckpointKeeper::YieldToOtherMirrors() {
  if (!HasProposals()) co_return true;
  const absl::Status read = co_await store_.Read();
  if (!read.ok() || tasks_.cancelled()) co_return HasToDoWithout();
  for (KeptPartition* const waiting : ListWaiting()) {
    KeptPartition& noted = *waiting;
    const MirrorCheckpoint* const stored = store_.Find(noted.partition.target);
    if (!noted.ProposesId() || !noted.checkpoint || stored == nullptr) continue;
    const int64_t id = stored->producer.producer_id;
    if (id == noted.checkpoint->producer.producer_id || id == noted.replaced_producer_id) continue;
    noted.awaits_first_checkpoint = false;  // or it would jump, and fence the other mirror
    noted.checkpoint = std::nullopt;
    owner_.LookForPosition(noted.partition,
                           {.why = absl::AbortedError("another mirror has started copying this partition")});
  }
  co_return true;
}

asio::awaitable<bool> CheckpointKeeper::Store(bool all) {
  while (is_storing_) co_await store_ended_.Wait();
  is_storing_ = true;
  const bool have_all = co_await StoreNow(all);
  is_storing_ = false;
  store_ended_.NotifyAll();
  co_return have_all;
}

asio::awaitable<bool> CheckpointKeeper::StoreNow(bool all) {
  const auto began_at = std::chrono::steady_clock::now();
  bool may_go_on = co_await YieldToOtherMirrors();
  if (!owner_.IsHeardByGroup()) co_return tasks_.cancelled();
  struct Sent {
    TopicPartition source;
    uint64_t detaches;
    bool waited;  // for this checkpoint
  };
  std::vector<Sent> all_sent;
  std::vector<CheckpointStore::Entry> entries;
  for (KeptPartition* const listed : all ? ListWaitingOrMoved() : ListWaiting()) {
    KeptPartition& noted = *listed;
    if (!noted.checkpoint) continue;
    if (noted.partition.is_attached()) noted.checkpoint = CheckpointNow(noted.partition);  // which keeps older pairs
    entries.push_back({noted.partition.target, *noted.checkpoint});
    entries.back().checkpoint.read_epoch = std::max(noted.checkpoint->read_epoch, noted.awaited_epoch);
    all_sent.push_back({noted.partition.source, noted.detaches, noted.Waits()});
  }
  if (entries.empty()) co_return true;
  const bool has_proposals = HasProposals();
  std::set<TopicPartition> stored;
  if (may_go_on) stored = co_await store_.Store(std::move(entries));
  if (has_proposals && !stored.empty() && !store_.is_refused()) {
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began_at;
    InterruptibleSleep pause(tasks_);
    co_await pause.For(std::clamp(took, kOtherProposalMin, kOtherProposalMax));
    may_go_on = co_await YieldToOtherMirrors();
    if (!may_go_on) stored.clear();
  }
  NoteAvailable(!stored.empty());
  bool have_all = true, has_begun = false;
  for (const Sent& sent : all_sent) {
    const auto found = partitions_.find(sent.source);
    if (found == partitions_.end() || found->second.detaches != sent.detaches) continue;
    KeptPartition& noted = found->second;
    MirroredPartition& partition = noted.partition;
    const bool waits = sent.waited && noted.Waits(), is_running = partition.is_attached();
    const bool is_stored = stored.contains(partition.target);
    have_all = have_all && (is_stored || !waits);
    if (waits && !is_stored && !is_running)
      partition.BecomeFindingPosition(
          absl::UnavailableError("the partition's checkpoint cannot be stored in the target yet"));
    if (!is_stored && !(waits && (is_running || !noted.has_jumped) && HasToDoWithout())) continue;
    if (const MirrorCheckpoint* const checkpoint = store_.Find(partition.target); checkpoint != nullptr && is_stored) {
      noted.noted_to = checkpoint->next.source;
      noted.replaced_producer_id = checkpoint->producer.producer_id;
    }
    if (!waits) continue;
    if (is_running) noted.checkpoint->read_epoch = std::exchange(noted.awaited_epoch, LeaderEpoch{-1});
    noted.awaits_first_checkpoint = false;
    owner_.OnCheckpointStored(partition);
    has_begun = true;
  }
  if (has_begun) owner_.UseLeadersSoon();
  co_return have_all || tasks_.cancelled();
}

asio::awaitable<void> CheckpointKeeper::StoreLast() {
  if (tasks_.cancelled()) co_return;
  const auto wait = std::make_shared<LastStore>(tasks_);  // of this call: a stop may come during a handover
  tasks_.Spawn(StoreAllAndWake(wait));
  if (!wait->is_done) co_await wait->pause.For(kLastCheckpointsMax);
}

asio::awaitable<void> CheckpointKeeper::StoreAllAndWake(std::shared_ptr<LastStore> wait) {
  co_await Store(/*all=*/true);
  const bool has_lost = co_await FindDeleted();
  if (has_lost) co_await Store(/*all=*/true);
  wait->is_done = true;
  wait->pause.Interrupt();
}

asio::awaitable<bool> CheckpointKeeper::HasSampleOfCheckpoints() {
  if (store_.is_refused() || partitions_.size() <= kSampledCheckpoints) co_return false;
  std::vector<TopicPartition> sample;
  auto each = partitions_.lower_bound(sample_from_);
  for (size_t seen = 0; seen < partitions_.size() && sample.size() < kSampledCheckpoints; ++seen, ++each) {
    if (each == partitions_.end()) each = partitions_.begin();
    if (NeedsStoredCheckpoint(each->second.partition)) sample.push_back(each->second.partition.target);
  }
  sample_from_ = each == partitions_.end() ? TopicPartition() : each->first;
  if (sample.empty()) co_return true;
  std::ranges::sort(sample);
  co_return co_await store_.HasCheckpointsOf(std::move(sample));
}

asio::awaitable<bool> CheckpointKeeper::FindDeleted() {
  if (tasks_.cancelled() || store_.is_refused() || partitions_.empty()) co_return false;
  const absl::StatusOr<CheckpointsByPartition> present = co_await store_.Look();
  bool has_lost = false;
  for (auto& [name, noted] : partitions_) {
    if (!present.ok() || !NeedsStoredCheckpoint(noted.partition) || present->contains(noted.partition.target)) continue;
    noted.noted_to = {};
    has_lost = true;
  }
  co_return has_lost;
}

}  // namespace slipstream
