#include "tools/verify/gate/restored_audit.h"

#include <algorithm>
#include <set>

#include "audit/audited_cluster.h"
#include "log/base/status.h"
#include "tools/backup/read/coordinator_state.h"
#include "tools/common/exit_code.h"
#include "tools/common/run_main.h"
#include "tools/mirror/proof/restored_copy.h"
#include "tools/restore/cluster/restore_facts.h"
#include "tools/restore/cluster/restore_target.h"
#include "tools/restore/restore_order_of.h"

namespace slipstream {
namespace {

asio::awaitable<absl::Status> AskAboutRestoreOrder(TaskGroup& tasks, const ClientConfig& client, RestoreTarget& target,
                                                   const RestorePlan& plan, const RestoreOrder& order,
                                                   AuditFacts& facts) {
  SLIP_CO_RETURN_IF_ERROR(CannotStart(co_await target.Open(/*only_looks=*/true)));
  // A cluster without any of the topics is not asked by name, which would create its __consumer_offsets.
  const auto is_there = [&](const auto& topic) { return target.metadata().topics.contains(topic.second.target); };
  if (std::ranges::any_of(order.topics, is_there)) co_await target.ReadUnlistedCheckpoints();

  RestoredPartitions partitions;
  for (const auto& [from, end] : order.ends) {
    const TopicPartition to{order.topics.at(from.topic).target, from.partition};
    RestoredPartition& partition =
        partitions.try_emplace(from, from, to, plan.partitions.at(from).mark.start).first->second;
    if (order.commits.contains(from)) partition.commits = order.commits.at(from);
    const auto noted = target.checkpoints().find(to);
    if (noted != target.checkpoints().end() && noted->second.point == order.point &&
        noted->second.source_topic == from.topic && !noted->second.range)
      partition.checkpoint = noted->second;
  }
  facts = ExpectRestored(order, partitions, RestoreTarget::Checkpoints());
  facts.promise = Promise::kComplete;
  AuditedCluster cluster(tasks, client, target.metadata(), "target");
  RestoredCopy copy(cluster, facts);
  co_await RunChecks(copy, facts.promise);
  for (TopicFacts& topic : facts.topics)
    AllowSourceRetention(order.topics.at(topic.name), /*may_have_expired=*/false, topic);
  co_return absl::OkStatus();
}

}  // namespace

absl::StatusOr<AuditFacts> AskRestoredCluster(const BackupSource& backup, const MirroredCluster& cluster,
                                              const TopicRenaming& names, const std::vector<TopicPartition>& partitions,
                                              const std::vector<std::string>& groups) {
  const std::set<TopicPartition> chosen(partitions.begin(), partitions.end());
  const auto is_chosen = [&](const TopicPartition& each) -> absl::StatusOr<bool> { return chosen.contains(each); };
  // The plan of `backup` may lack the ranges that have the groups.
  SLIP_ASSIGN_OR_RETURN(const RestorePlan plan, backup.backup().Plan(backup.plan().summary, is_chosen));
  RestoreOrder order;
  order.point = backup.backup().NameOfPoint(plan.summary);
  MirroredTopics renamed;
  for (const auto& [name, described] : plan.source.topics) renamed[name] = names.Of(name);
  AddPlannedTopics(plan, renamed, order);
  RestoreRequest request;
  request.groups = groups;
  TransactionLedger ledger;
  SLIP_RETURN_IF_ERROR(
      WithBackupExitCode(AddRestoredCommits(*backup.backup().store, plan, request, ledger, order), ExitCode::kRuntime));

  asio::io_context io(1);
  TaskGroup tasks(io);
  RestoreTarget target(io, cluster, [](const FollowNotice&) {});
  AuditFacts facts;
  const absl::Status asked = RunMain(io, AskAboutRestoreOrder(tasks, cluster.client, target, plan, order, facts));
  target.Close();
  SLIP_RETURN_IF_ERROR(asked);
  return facts;
}

}  // namespace slipstream
