#include "mirror/topics/purge_follower.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kPurgeInterval{10};
constexpr std::chrono::milliseconds kLookAtGroupPasses{50};

}  // namespace

PurgeFollower::PurgeFollower(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters,
                             const MirroredPartitions& partitions, const PositionNotes& notes, GroupSync& groups,
                             const MirrorNotices& notice)
    : tasks_(owner),
      config_(config),
      partitions_(partitions),
      notes_(notes),
      groups_(groups),
      source_(owner.io(), config.source.client, clusters.source(), "source"),
      target_(owner.io(), config.target.client, clusters.target(), "target"),
      pause_(tasks_),
      failure_(notice, "the copies keep records that the source has deleted") {
  tasks_.CloseOnCancel(source_);
  tasks_.CloseOnCancel(target_);
}

asio::awaitable<void> PurgeFollower::Run() {
  while (!tasks_.cancelled()) {
    co_await pause_.For(kPurgeInterval);
    if (!tasks_.cancelled()) co_await Follow();
  }
}

asio::awaitable<void> PurgeFollower::Follow() {
  std::vector<TopicPartition> names;
  for (const auto& [name, partition] : partitions_)
    if (config_.purged.Matches(name.topic).value_or(false) && partition->is_copied_here()) names.push_back(name);
  if (names.empty()) co_return;
  const PartitionReader::Offsets source_starts = co_await source_.StartsOf(std::move(names));
  const std::map<BrokerId, Starts> before = Plan(source_starts);
  if (before.empty()) co_return;
  absl::Status result;
  const bool has_groups = co_await AwaitGroups();
  if (!has_groups) result = absl::FailedPreconditionError("a group reads at the target, or its offsets are not copied");
  for (const auto& [leader, earlier] : before) {
    if (!has_groups || tasks_.cancelled()) break;
    Starts starts = Plan(source_starts)[leader];  // a partition may have stopped, or begun again, meanwhile
    for (auto& [name, start] : starts) start = earlier.contains(name) ? std::min(start, earlier.at(name)) : Offset{0};
    const absl::Status deleted = co_await Delete(leader, std::move(starts));
    result.Update(deleted);
  }
  if (!tasks_.cancelled() && !IsRetriable(result)) failure_.Note(result);
}

asio::awaitable<bool> PurgeFollower::AwaitGroups() {
  if (config_.groups.size() == 0) co_return true;
  InterruptibleSleep pause(tasks_);
  const uint64_t begun = groups_.passes_begun();
  groups_.BeginPassSoon();
  while (!tasks_.cancelled() && groups_.passes_done() <= begun) co_await pause.For(kLookAtGroupPasses);
  co_return groups_.has_found_all() && std::ranges::none_of(groups_.groups(), [](const auto& each) {
    return each.second.state == GroupState::kFailed || each.second.state == GroupState::kActiveAtTarget;
  });
}

std::map<BrokerId, PurgeFollower::Starts> PurgeFollower::Plan(const PartitionReader::Offsets& source_starts) const {
  std::map<BrokerId, Starts> planned;
  for (const auto& [name, start] : source_starts) {
    const auto found = partitions_.find(name);
    if (!start.ok() || found == partitions_.end()) continue;
    const MirroredPartition& partition = *found->second;
    // Only a fetch shows that the source still has the same topic.
    if (partition.state() != MirrorState::kRunning || !partition.knows_lag() || !partition.fetch_refusal.ok()) continue;
    const PositionNote* const note = notes_.FindStored(partition);
    const std::optional<PartitionLeader> leader = target_.metadata().LeaderOf(partition.target);
    if (note == nullptr || !leader || *start == Offset{0}) continue;
    const Offset place = TranslateByNote(*note, std::min(*start, note->next.source)).lowest;
    if (place > Offset{0}) planned[leader->leader][partition.target] = place;
  }
  return planned;
}

asio::awaitable<absl::Status> PurgeFollower::Delete(BrokerId leader, Starts starts) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto refusals, co_await target_.DeleteRecords(leader, std::move(starts)));
  for (const RefusedPartition& refused : refusals)
    if (!IsRetriable(refused.error))
      co_return absl::FailedPreconditionError(
          absl::StrCat("the target responds ", KafkaErrorName(refused.error), " for topic ", refused.partition.topic,
                       "; it needs cleanup.policy=delete, and the mirror's user the permission DELETE"));
  co_return absl::OkStatus();
}

}  // namespace slipstream
