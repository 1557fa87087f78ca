#include "tests/sim/cluster/barriers.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include "broker/partition/leadership_proof.h"
#include "embed/replicas/this_process.h"

namespace slipstream::cluster {

void Barriers::Begin() {
  if (world_.options.barrier_every.count() > 0) Step();
}

void Barriers::Step() {
  if (is_stopped_) return;
  for (const std::unique_ptr<Node>& node : nodes_) {
    for (int32_t partition = 0; node->process != nullptr && partition < world_.options.partitions; ++partition) {
      if (node->process->catalog().FindPartition({kTopic, partition}) == nullptr) continue;
      if (std::exchange(running_[{node->number, partition}], node->process_number) == node->process_number) continue;
      node->may_have_work = true;
      asio::co_spawn(node->io, Prove(*node, node->process_number, partition), RethrowException{});
    }
  }
  world_.scheduler.After(
      world_.random.WaitUpTo(2 * world_.options.barrier_every), [this] { Step(); }, sim::Scheduler::NodeSet());
}

// A later leader may not have committed anything yet. The proof must fail all the same, since it cannot know that.
asio::awaitable<void> Barriers::Prove(Node& node, uint64_t process_number, int32_t partition) {
  if (node.process == nullptr || node.process_number != process_number) co_return;
  const LeaderEpoch newest = checks_.NewestEpoch(partition);
  const std::vector<Batch>& committed = checks_.CommittedOf(partition);
  const Offset committed_end = committed.empty() ? Offset{0} : committed.back().next;

  ThisProcess client;
  std::optional<LeadershipProof> proof;
  if (HostedPartition* const led = node.process->catalog().FindPartition({kTopic, partition}))
    proof = co_await ProveLeadership(*led, node.process->delayed(), client);
  if (uint64_t& running = running_[{node.number, partition}]; running == process_number) running = 0;
  if (!proof) co_return;

  ++proofs_;
  if (proof->leader_epoch < newest || proof->log_end < committed_end)
    checks_.OnViolation("PROOF", partition,
                        absl::StrCat("node ", node.number, " has proven that it leads in epoch ",
                                     proof->leader_epoch.value, " up to offset ", proof->log_end.value, ", but epoch ",
                                     newest.value, " had begun, and offset ", committed_end.value, " was committed"));
}

std::string Barriers::Unsettled() const {
  for (const auto& [replica, process_number] : running_) {
    const Node& node = *nodes_[static_cast<size_t>(replica.first - 1)];
    if (node.process != nullptr && node.process_number == process_number)
      return absl::StrCat("node ", node.number, " cannot prove that it leads ", kTopic, "-", replica.second, "; ");
  }
  return "";
}

}  // namespace slipstream::cluster
