#include "tools/restore/cluster/cluster_append.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "tools/restore/cluster/append_count.h"
#include "tools/restore/cluster/record_restore.h"
#include "tools/restore/cluster/restore_claim.h"

namespace slipstream {
namespace {

// A topic that was created again may have taken batches in flight. Its checkpoints let the next run count them.
RestoreTarget::Checkpoints CheckpointsForNewTopics(const RestoredPartitions& partitions,
                                                   const ClusterMetadata& target) {
  RestoreTarget::Checkpoints checkpoints;
  for (const auto& [name, partition] : partitions) {
    const TopicPartition& to = partition.copy.target;
    const auto topic = target.topics.find(to.topic);
    if (topic == target.topics.end() ||
        !AreDifferentTopics(topic->second.topic_id, partition.checkpoint.target_topic_id) ||
        !topic->second.partitions.contains(to.partition))
      continue;
    RestoreCheckpoint& checkpoint = checkpoints[to] = partition.checkpoint;
    checkpoint.target_topic_id = topic->second.topic_id;
    checkpoint.step = RestoreStep::kWriting;
    checkpoint.epoch_start = checkpoint.append->counted_to = Offset{0};
    checkpoint.next = {partition.start, Offset{0}};
    checkpoint.append->first_batch = Offset{-1};
    checkpoint.append->earlier.clear();
    if (checkpoint.append->records.count == 0) checkpoints.erase(to);
  }
  return checkpoints;
}

}  // namespace

ClusterAppend::ClusterAppend(asio::io_context& io, const MirrorConfig& config, RestoreTarget& target,
                             const RestoreTarget::Checkpoints& checkpoints, FixedSource& source)
    : io_(io), config_(config), target_(target), source_(source) {
  for (const auto& [to, checkpoint] : checkpoints) {
    const TopicPartition from{checkpoint.source_topic, to.partition};
    partitions_.try_emplace(from, from, to, checkpoint.range->from).first->second.checkpoint = checkpoint;
  }
}

asio::awaitable<absl::Status> ClusterAppend::Run(const std::function<void()>& on_progress) {
  const bool has_new = std::ranges::any_of(partitions_, [](const auto& each) { return !each.second.is_begun(); });
  const StoreFirstCheckpointsOf store = [this](ProducerStamp producer) { return StoreFirstCheckpoints(producer); };
  if (has_new) SLIP_CO_RETURN_IF_ERROR(co_await BeginWithClaim(io_, config_.target.client, target_, store));
  RecordRestore records(io_, config_, target_, source_, partitions_);
  SLIP_CO_RETURN_IF_ERROR(co_await records.Run(on_progress));
  const RestoreTarget::Step refresh = [this] { return target_.Refresh(); };
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Persist(refresh));
  RestoreTarget::Checkpoints checkpoints = CheckpointsForNewTopics(partitions_, target_.metadata());
  if (checkpoints.empty()) co_return absl::OkStatus();
  co_return co_await target_.StoreAppends(std::move(checkpoints));
}

asio::awaitable<absl::Status> ClusterAppend::StoreFirstCheckpoints(ProducerStamp producer) {
  SLIP_CO_ASSIGN_OR_RETURN(const TopicsInUse topics, co_await LookAtTopics());
  std::vector<TopicPartition> unrestored;
  for (auto& [name, partition] : partitions_) {
    if (partition.is_begun()) continue;
    const TopicPartition& to = partition.copy.target;
    if (!target_.checkpoints().contains(to)) unrestored.push_back(to);
    RestoreCheckpoint& checkpoint = partition.checkpoint;
    checkpoint.producer = producer;
    checkpoint.first = checkpoint.epoch_start = Offset{0};
    checkpoint.next = {partition.start, Offset{0}};
    checkpoint.append->counted_to = topics.at(to.topic).partitions.at(to.partition).end;
    partition.is_checkpoint_stored = false;
    if (checkpoint.append->records.count == 0) partition.Finish(checkpoint.range->to);
  }
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<std::string> taken,
                           co_await target_.FindBegunByOther(std::move(unrestored)));
  if (taken)
    co_return absl::AlreadyExistsError(
        absl::StrCat("another restore has just started on topic ", *taken, "; let it finish"));
  co_return co_await StoreChangedCheckpoints(target_, partitions_);
}

asio::awaitable<absl::StatusOr<TopicsInUse>> ClusterAppend::LookAtTopics() {
  std::vector<std::string> names;
  for (const auto& [name, partition] : partitions_)
    if (names.empty() || names.back() != partition.copy.target.topic) names.push_back(partition.copy.target.topic);
  const RestoreTarget::Step refresh = [this] { return target_.Refresh(); };
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Persist(refresh));
  SLIP_CO_ASSIGN_OR_RETURN(TopicsInUse topics, co_await LookAtTopicsInUse(target_, std::move(names)));
  for (const auto& [name, partition] : partitions_) {
    const TopicPartition& to = partition.copy.target;
    const auto topic = topics.find(to.topic);
    if (topic == topics.end() || AreDifferentTopics(topic->second.id, partition.checkpoint.target_topic_id) ||
        !topic->second.partitions.contains(to.partition))
      co_return absl::AbortedError(absl::StrCat("topic ", to.topic, " was deleted meanwhile"));
  }
  co_return topics;
}

asio::awaitable<absl::Status> ClusterAppend::Audit() {
  std::vector<const RestoredPartition*> unproven;
  for (const auto& [name, partition] : partitions_) {
    const RestoreCheckpoint& checkpoint = partition.checkpoint;
    if (checkpoint.next.target.value != checkpoint.append->records.count && !checkpoint.has_hole)
      co_return absl::FailedPreconditionError(absl::StrCat(partition.copy.target.ToString(), " has received ",
                                                           checkpoint.next.target.value, " records instead of ",
                                                           checkpoint.append->records.count));
    unproven.push_back(&partition);
  }
  const RestoreTarget::Step prove = [&] { return Prove(unproven); };
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Persist(prove));
  SLIP_CO_ASSIGN_OR_RETURN(const TopicsInUse topics, co_await LookAtTopics());
  for (const auto& [name, partition] : partitions_) {
    const TopicPartition& to = partition.copy.target;
    const TopicInUse& topic = topics.at(to.topic);
    const AppendCheckpoint& append = *partition.checkpoint.append;
    if (append.first_batch < Offset{0}) continue;
    if (topic.partitions.at(to.partition).start > append.first_batch)
      co_return absl::FailedPreconditionError(absl::StrCat(to.ToString(), ": the target has deleted appended records"));
    SLIP_CO_RETURN_IF_ERROR(topic.CheckIsNotCompacted());
    SLIP_CO_RETURN_IF_ERROR(topic.CheckKeeps(to.partition, append.records, /*are_new=*/false));
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> ClusterAppend::Prove(std::vector<const RestoredPartition*>& unproven) {
  const auto prove = [&](size_t i) {
    return ProveAppended(target_.uncommitted_reader(), unproven[i]->copy.target, unproven[i]->checkpoint,
                         {io_, source_, unproven[i]->copy.source, unproven[i]->start});
  };
  const std::vector<absl::Status> results = co_await AskEachIndex(io_, unproven.size(), kAppendsReadAtOnce, prove);
  absl::Status passing;
  std::vector<const RestoredPartition*> left;
  for (size_t i = 0; i < results.size(); ++i) {
    if (results[i].ok()) continue;
    if (!IsRetriable(results[i])) co_return Annotate(results[i], unproven[i]->copy.target.ToString());
    passing.Update(results[i]);
    left.push_back(unproven[i]);
  }
  unproven = std::move(left);
  if (passing.ok()) co_return passing;
  const absl::StatusOr<TopicsInUse> topics = co_await LookAtTopics();  // nothing brings a deleted one back
  co_return topics.ok() ? passing : topics.status();
}

}  // namespace slipstream
