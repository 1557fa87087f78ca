// ReplicaShard: what it tells the embedder about its replicas.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "embed/replicas/shard.h"

namespace slipstream {

// Adds the partition to each line that comes from a log. An offline log dir is an error, which OnMaintained reports.
void ReplicaShard::ReportStart() {
  if (start_lines_.empty()) return;
  std::map<std::string, TopicPartition> sources;
  for (const TopicPartition& partition : broker_->logs().partitions())
    for (const std::string& line : broker_->logs().Find(partition)->load_notices()) sources[line] = partition;
  for (std::string& line : std::exchange(start_lines_, {})) {
    FollowNotice notice{.kind = NoticeKind::kLogDir, .severity = NoticeSeverity::kWarning};
    if (const auto source = sources.find(line); source != sources.end()) notice.partitions = {source->second};
    notice.text = std::move(line);
    group_.notice(notice);
  }
}

void ReplicaShard::OnMaintained() {
  if (closing_) return;
  for (const LogManager::OfflineDirectory& offline : broker_->logs().offline_directories())
    if (index_ == 0 && offline_.insert(offline.path).second)
      Start(
          std::monostate(), [this, offline](std::monostate) { return ReportOfflineLogDir(offline); },
          [](const Status&, std::monostate) {});
  if (index_ == 0 && running_saves_ == 0 && group_.topics->NeedsSave())
    Start(
        std::monostate(), [this](std::monostate) { return SaveConfiguredTopics(); },
        [](const Status&, std::monostate) {});
  if (!has_ended_wait_) {
    for (const std::string& topic : group_.topics->TopicsThatHaveWaited()) {
      has_ended_wait_ = true;
      Start(
          std::monostate(), [this, topic](std::monostate) { return Configure(topic); },
          [](const Status&, std::monostate) {});
    }
  }
  ReportLeadersWithoutAddress();
}

asio::awaitable<Replicas::Status> ReplicaShard::ReportOfflineLogDir(LogManager::OfflineDirectory offline) {
  const LogsTurn::Held turn = co_await settings_.replicas.logs_turn.Take();
  FollowNotice notice{.kind = NoticeKind::kLogDir, .severity = NoticeSeverity::kError};
  notice.text = absl::StrCat("log dir ", offline.path.native(), " is offline: ", offline.cause.message());
  notice.trouble = TroubleKind::kLogOffline;
  for (const TopicPartition& partition : broker_->logs().partitions())
    if (broker_->logs().log_dir(partition) == offline.path) notice.partitions.push_back(partition);
  group_.notice(notice);
  co_return Status();
}

// A follower that waits for an address looks like one whose leader is idle.
void ReplicaShard::ReportLeadersWithoutAddress() {
  std::set<BrokerId> leaders = replicas_->followed().LeadersWithoutAddress();
  for (const BrokerId leader : leaders) {
    if (without_address_.contains(leader)) continue;
    FollowNotice notice{.kind = NoticeKind::kLeader,
                        .severity = NoticeSeverity::kError,
                        .text = absl::StrCat("nothing is fetched from leader ", leader.value,
                                             ", as it has no address: pass it to SetBrokers (in C: "
                                             "slipstream_replicas_set_broker)"),
                        .leader = leader,
                        .trouble = TroubleKind::kNoLeader};
    for (const auto& [partition, replica] : replicas_->replicas())
      if (replica.role == ReplicaManager::Role::kFollower && replica.state.leader == leader)
        notice.partitions.push_back(partition);
    group_.notice(notice);
  }
  without_address_ = std::move(leaders);
}

asio::awaitable<Replicas::Status> ReplicaShard::ListLogs(std::vector<TopicPartition>& partitions) {
  const LogsTurn::Held turn = co_await settings_.replicas.logs_turn.Take();
  partitions = broker_->logs().partitions();
  co_return Status();
}

asio::awaitable<Replicas::Status> ReplicaShard::ListFences(std::map<TopicPartition, ReplicaFence>& fences) {
  const LogsTurn::Held turn = co_await settings_.replicas.logs_turn.Take();
  LogManager& logs = broker_->logs();
  if (!logs.offline_directories().empty())
    co_return MakeStatus(Replicas::Code::kUnavailable, KafkaError::kKafkaStorageError, "a log dir is offline");

  for (const TopicPartition& partition : logs.partitions()) {
    const Uuid topic_id = logs.Find(partition)->topic_id().value_or(Uuid{});
    const ReplicaFence* const fence = settings_.replicas.fences->Find(partition, topic_id);
    fences[partition] = fence == nullptr ? ReplicaFence() : *fence;
  }
  co_return Status();
}

// REQUIRES: the caller has the LogsTurn.
Replicas::Replica ReplicaShard::Describe(const ReplicaManager::Replica& replica,
                                         const std::map<TopicPartition, LogOffsets>& followed) {
  using Role = Replicas::Replica::Role;
  const TopicPartition& partition = replica.state.partition;
  Replicas::Replica described{.state = ToState(replica.state)};
  const bool is_offline = broker_->logs().IsOffline(partition);
  if (is_offline || replicas_->unusable().contains(partition)) described.trouble = NameOf(TroubleKind::kLogOffline);
  if (is_offline) return described;
  if (replica.role == ReplicaManager::Role::kLeader) described.role = Role::kLeader;
  if (replica.role == ReplicaManager::Role::kFollower) described.role = Role::kFollower;
  LogOffsets offsets;
  if (const auto found = followed.find(partition); found != followed.end()) {
    offsets = found->second;
  } else if (const PartitionLog* const log = broker_->logs().Find(partition)) {
    offsets = OffsetsOf(*log);
  }
  described.log_start = offsets.log_start_offset.value;
  described.log_end = offsets.log_end_offset.value;
  described.high_watermark = offsets.high_watermark.value;
  const HostedPartition* const hosted = broker_->catalog().FindPartition(partition);
  if (hosted == nullptr) return described;
  for (const auto& [follower, log_end] : hosted->replicas.LogEnds())
    described.followers[follower.value] = log_end.value;
  const absl::Status failure = ReplicaManager::WriteErrorOf(*hosted);
  if (described.trouble.empty() && hosted->log.tombstones().may_have_missed)
    described.trouble = NameOf(TroubleKind::kMissedTombstones);
  if (!failure.ok()) described.trouble = NameOf(TroubleOf(failure).value_or(TroubleKind::kFailed));
  return described;
}

asio::awaitable<Replicas::Status> ReplicaShard::AddReplicas(std::vector<Replicas::Replica>& all) {
  const LogsTurn::Held turn = co_await settings_.replicas.logs_turn.Take();
  std::map<TopicPartition, LogOffsets> followed;
  for (const LogOffsets& offsets : replicas_->FollowedOffsets()) followed[offsets.partition] = offsets;
  std::map<TopicPartition, TroubleKind> failed;
  std::set<TopicPartition> in_doubt;
  for (const FollowedReplicas::State& state : replicas_->FollowedStates()) {
    if (state.snapshot.keys_in_doubt) in_doubt.insert(state.snapshot.partition);
    if (state.snapshot.state == PartitionState::kFailed)
      failed[state.snapshot.partition] = state.snapshot.cause.value_or(TroubleKind::kFailed);
  }

  const std::map<TopicPartition, std::string>& damage = replicas_->damage();
  for (const auto& [partition, replica] : replicas_->replicas()) {
    auto& trouble = all.emplace_back(Describe(replica, followed)).trouble;
    if (const auto found = failed.find(partition); found != failed.end()) trouble = NameOf(found->second);
    if (trouble.empty() && in_doubt.contains(partition)) trouble = NameOf(TroubleKind::kMissedTombstones);

    const bool is_working = trouble.empty() || trouble == NameOf(TroubleKind::kMissedTombstones);
    if (is_working && damage.contains(partition)) trouble = NameOf(TroubleKind::kDamagedRecords);
  }
  co_return Status();
}

void ReplicaShard::AddCounters(Replicas::Counters& all) {
  using Counters = Replicas::Counters;
  for (const auto counter :
       {&Counters::appends, &Counters::appended_bytes, &Counters::failed_appends, &Counters::reads,
        &Counters::read_bytes, &Counters::failed_reads, &Counters::waiting_appends, &Counters::waiting_reads})
    all.*counter += counters_.*counter;
  all.replication_bytes_in += fetchers_->fetched_bytes();
  all.replication_bytes_out += broker_->service().replicated_bytes();
  all.isr_shrinks += replicas_->isr_changes().shrinks;
  all.isr_expansions += replicas_->isr_changes().expansions;
  all.failed_replicas += replicas_->unusable().size();
  for (const auto& [name, topic] : broker_->catalog().topics()) {
    for (const auto& [number, led] : topic->partitions) {
      ++all.leaders;
      if (led->replicas.set().isr.size() < led->replicas.set().replicas.size()) ++all.under_replicated;
      if (!led->replicas.HasEnough(led->min_isr)) ++all.under_min_isr;
      if (!ReplicaManager::WriteErrorOf(*led).ok()) ++all.failed_replicas;
    }
  }
  for (const FollowedReplicas::State& followed : replicas_->FollowedStates()) {
    ++all.followers;
    if (followed.snapshot.state == PartitionState::kFailed) ++all.failed_replicas;
    const int64_t lag = std::max<int64_t>(followed.snapshot.lag.value_or(0), 0);
    all.follower_lag_max = std::max(all.follower_lag_max, static_cast<uint64_t>(lag));
  }
}

}  // namespace slipstream
