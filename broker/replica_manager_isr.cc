// ReplicaManager: the in-sync replicas of the partitions that this broker leads.
#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <utility>

#include "broker/replica_manager.h"
#include "broker/replicas/blocked_thread_watch.h"
#include "broker/replicas/follower_connections.h"
#include "broker/replicas/replica_disks.h"
#include "broker/replicas/replica_healing.h"

namespace slipstream {

void ReplicaManager::TakeIsr(HostedPartition& hosted, const AssignedPartition& state, bool new_epoch) {
  if (config_.registration_epoch)
    for (const BrokerId replica : state.replicas)
      registrations_.try_emplace(replica, config_.registration_epoch(replica));

  // While this state waited, the controller may have accepted a newer change of the ISR.
  if (new_epoch || hosted.replicas.set().partition_epoch < state.partition_epoch) {
    proposals_.Withdraw(state.partition);  // the controller has decided something else
    if (!new_epoch) CountIsrChange(hosted.replicas.set().isr, state.isr);
    if (new_epoch) hosted.awaits_fetches_since = catalog_.clock().Now();
    hosted.replicas.Lead({state.replicas, state.isr, state.partition_epoch}, hosted.log.log_end_offset(), new_epoch,
                         catalog_.clock().Now());
  }
  AdmitFollowers(hosted);
}

void ReplicaManager::Propose(const HostedPartition& hosted, const IsrChange& wanted) {
  const TopicPartition& partition = hosted.log.partition();
  IsrProposal proposal{partition, TopicIdOf(partition), hosted.leader_epoch, wanted.partition_epoch, wanted.isr};
  if (config_.registration_epoch)
    for (const BrokerId member : wanted.isr) proposal.registration_epochs.push_back(config_.registration_epoch(member));
  proposals_.Add(std::move(proposal));
}

void ReplicaManager::AdmitFollowers(HostedPartition& hosted) const {
  const bool alone = config_.leads_alone && config_.leads_alone(hosted.log.partition().topic);
  hosted.replicas.StayAlone(alone);
  hosted.may_join_isr = alone ? [](BrokerId) { return false; } : config_.may_join_isr;
}

void ReplicaManager::ShrinkIsr(HostedPartition& hosted) {
  if (hosted.leaving) return;
  if (const auto smaller = hosted.replicas.Shrink(hosted.log.log_end_offset(), catalog_.clock().Now()))
    hosted.propose_isr(*smaller);
}

std::shared_ptr<void> ReplicaManager::OnFollowerConnected(BrokerId follower) {
  return connections_ == nullptr ? nullptr : connections_->OnConnected(follower);
}

// A wrong guess is safe: the controller decides, and the follower joins again with its next fetch.
void ReplicaManager::DropGoneFollowers() {
  if (connections_ == nullptr) return;
  const std::function<bool(BrokerId)> is_gone = [this](BrokerId follower) { return connections_->IsGone(follower); };
  for (const auto& [name, topic] : catalog_.topics())
    for (const auto& [number, partition] : topic->partitions)
      if (!partition->leaving)
        if (const auto smaller = partition->replicas.Drop(is_gone, partition->min_isr))
          partition->propose_isr(*smaller);
}

void ReplicaManager::ShrinkLagging(HostedPartition& hosted, Clock::TimePoint now) {
  if (now >= hosted.keeps_isr_until) ShrinkIsr(hosted);
}

// Their fetches have waited for this thread, and are read only now.
void ReplicaManager::ExcuseFollowers(Clock::TimePoint now) {
  for (const auto& [name, topic] : catalog_.topics()) {
    for (const auto& [number, partition] : topic->partitions) {
      partition->keeps_isr_until = now + shrink_interval_;
      partition->awaits_fetches_since = now;
    }
  }
}

void ReplicaManager::OnLeadsAloneChanged() {
  for (const auto& [name, topic] : catalog_.topics()) {
    for (const auto& [number, partition] : topic->partitions) {
      AdmitFollowers(*partition);
      partition->watchers.Notify({.altered = true});
      ShrinkIsr(*partition);
      const PartitionLog& log = partition->log;
      if (const auto larger =
              partition->replicas.ExpandToAll(log.high_watermark(), log.log_end_offset(), config_.may_join_isr))
        partition->propose_isr(*larger);
    }
  }
}

std::vector<BrokerId> ReplicaManager::TakeRestarted() {
  std::vector<BrokerId> restarted;
  for (auto& [broker, known] : registrations_)
    if (const int64_t now = config_.registration_epoch(broker); std::exchange(known, now) != now)
      restarted.push_back(broker);
  return restarted;
}

void ReplicaManager::OnBrokersChanged() {
  const std::vector<BrokerId> restarted = TakeRestarted();
  for (const auto& [name, topic] : catalog_.topics()) {
    for (const auto& [number, partition] : topic->partitions) {
      for (const BrokerId broker : restarted) partition->replicas.OnRestarted(broker);
      partition->OnReplicasChanged();
    }
  }
}

asio::awaitable<void> ReplicaManager::ShrinkIsrs() {
  // Beside this loop, since the ISRs of other log dirs must shrink while a disk stalls.
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  asio::co_spawn(executor, disks_->Watch(), RethrowException{});
  healing_->Start();
  TellThreadWatch();
  if (thread_watch_ != nullptr) thread_watch_->Start();

  Clock::TimePoint now = catalog_.clock().Now();
  for (Clock::TimePoint shrink_at = now + shrink_interval_; !closed_;) {
    const auto pause = std::min<std::chrono::nanoseconds>(TimeToNextLeaderCheck(), shrink_at - now);
    const Clock::TimePoint before = catalog_.clock().Now();
    co_await pause_.For(pause);
    if (closed_) break;
    now = catalog_.clock().Now();
    if (now - before > pause + shrink_interval_) ExcuseFollowers(now);
    CheckLeaders(pause);  // a process that stands still does not wait for its disk
    if (now < shrink_at) continue;

    shrink_at = now + shrink_interval_;
    if (turn_.is_free()) followed_.Tend();
    DropGoneFollowers();  // where another proposal was pending, or the ISR has grown since
    for (const auto& [name, topic] : catalog_.topics())
      for (const auto& [number, partition] : topic->partitions) {
        ShrinkLagging(*partition, now);
        // A follower that was about to join the ISR may have stopped.
        if (partition->RaiseHighWatermark()) partition->watchers.Notify({.committed = true});
      }
  }
  if (thread_watch_ != nullptr) thread_watch_->Stop();
  co_await WaitUntilIdle();
}

void ReplicaManager::CountIsrChange(const std::vector<BrokerId>& before, const std::vector<BrokerId>& after) {
  if (after.size() < before.size()) ++isr_changes_.shrinks;
  if (after.size() > before.size()) ++isr_changes_.expansions;
}

// Returns false if the controller has not decided: the proposal stays open, and the larger ISR counts.
bool ReplicaManager::TakeDecision(const IsrProposal& proposal, const IsrDecision& decision) {
  HostedPartition* const hosted = catalog_.FindPartition(proposal.partition);
  if (hosted == nullptr || hosted->leader_epoch != proposal.leader_epoch) return true;  // the leadership is over
  std::optional<ReplicaSet> now;
  // An old partition epoch: an earlier change was made, and the controller may say what it came to.
  const bool is_known = (decision.error == KafkaError::kNone || decision.error == KafkaError::kInvalidUpdateVersion) &&
                        decision.leader_epoch == proposal.leader_epoch && decision.partition_epoch >= 0;
  const bool is_refused =
      decision.error == KafkaError::kOperationNotAttempted || decision.error == KafkaError::kIneligibleReplica;
  if (!is_known && !is_refused) return false;
  if (is_known) now = ReplicaSet{hosted->replicas.set().replicas, decision.isr, decision.partition_epoch};
  const std::vector<BrokerId> before = hosted->replicas.set().isr;
  hosted->replicas.OnDecided(now);  // refused: the next fetch or ShrinkIsrs proposes again
  CountIsrChange(before, hosted->replicas.set().isr);
  AssignedPartition& state = replicas_[proposal.partition].state;
  if (now && now->partition_epoch >= state.partition_epoch) {
    state.isr = now->isr;
    state.partition_epoch = now->partition_epoch;
  }
  hosted->OnReplicasChanged();
  return true;
}

}  // namespace slipstream
