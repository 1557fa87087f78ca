#include "broker/partition/leadership_proof.h"

namespace slipstream {

asio::awaitable<std::optional<LeadershipProof>> ProveLeadership(HostedPartition& partition, DelayedOperations& delayed,
                                                                WaitingClient& client) {
  constexpr std::chrono::minutes kLongestWait{1};  // of one turn of the loop

  const PartitionUse use(partition.users);
  const LeadershipProof proof{partition.leader_epoch, partition.log.log_end_offset()};
  const uint64_t round = partition.replicas.BeginRound();
  partition.watchers.Notify({.asks_followers = true});

  const auto has_ended = [&] { return partition.leaving || partition.leader_epoch != proof.leader_epoch; };
  const auto is_proven = [&] { return partition.replicas.IsProven(round, partition.min_isr); };
  while (!has_ended()) {
    if (is_proven()) co_return proof;

    DelayedOperation wait([&](const PartitionChange&) { return has_ended() || is_proven(); });
    wait.Watch(partition.watchers);
    wait.Watch(partition.round_watchers);
    const Completion completion = co_await delayed.Wait(wait, delayed.clock().Now() + kLongestWait, client);
    if (completion == Completion::kStopped || completion == Completion::kClientLeft) break;
  }
  co_return std::nullopt;
}

}  // namespace slipstream
