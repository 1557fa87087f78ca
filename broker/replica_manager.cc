#include "broker/replica_manager.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/checkpoint_writer.h"
#include "broker/replicas/blocked_thread_watch.h"
#include "broker/replicas/follower_connections.h"
#include "broker/replicas/hang_watch.h"
#include "broker/replicas/replica_disks.h"
#include "broker/replicas/replica_healing.h"

namespace slipstream {
namespace {

// The floor keeps a tiny replica.lag.time.max.ms from making a busy loop.
std::chrono::milliseconds HalfOfLagMax(const ReplicaManagerConfig& config) {
  return std::max(config.replica_lag_max / 2, std::chrono::milliseconds(10));
}

}  // namespace

FetcherConfig FetcherConfigOf(const ReplicaManagerConfig& config) {
  FetcherConfig fetcher = config.fetcher;
  fetcher.replica_id = config.broker;
  // After a longer wait the leader would take this follower for late as soon as an idle partition gets a record.
  fetcher.replica_fetch_wait_max = std::min(fetcher.replica_fetch_wait_max, HalfOfLagMax(config));
  // What the leader has deleted is gone for its replicas too. One that lacks some of it must still get in sync.
  fetcher.gap_policy = GapPolicy::kRestart;
  return fetcher;
}

ReplicaManager::ReplicaManager(asio::io_context& io, const ReplicaManagerConfig& config, LogManager& logs,
                               TopicCatalog& catalog, IsrDecider& controller, FollowedReplicas::Notice notice)
    : config_(config),
      logs_(logs),
      catalog_(catalog),
      notice_(std::move(notice)),
      followed_(io, FetcherConfigOf(config), config.client, logs, notice_, config.make_fetchers),
      proposals_(
          io, controller,
          [this](const IsrProposal& proposal, const IsrDecision& decision) { return TakeDecision(proposal, decision); },
          catalog.clock(), config.propose_again),
      connections_(config.follower_absence_max ? std::make_shared<FollowerConnections>(io, *config.follower_absence_max,
                                                                                       [this] { DropGoneFollowers(); })
                                               : nullptr),
      shrink_interval_(HalfOfLagMax(config)),
      pause_(io.get_executor(), catalog.clock()),
      disks_(std::make_unique<Disks>(io, *this)),
      patience_(std::max(config.replica_lag_max, config.patience_min)),
      hangs_(std::make_unique<HangWatch>(logs.log_dir_keys())),
      healing_(std::make_unique<Healing>(io, *this, controller)),
      thread_watch_(MakeThreadWatch()) {
  followed_.OnWriteFailed([this] { disks_->CheckSoon(); });
  if (config_.on_high_watermark) followed_.OnHighWatermark(config_.on_high_watermark);
  if (CheckpointWriter* const checkpoints = catalog_.checkpoints())
    followed_.OnLogStartRaised([checkpoints] { checkpoints->StoreLogStartsSoon(); });
  if (config_.takes_all_states) RecallFences();

  // The first report to the controller comes before any state, and may end a reassignment.
  for (const TopicPartition& partition : logs.partitions()) {
    PartitionLog* const log = logs.Find(partition);
    if (log == nullptr) continue;
    healing_->Adopt(*log);
    NoteDamage(*log);
  }
  health_.damaged = damaged_;
  health_.scrubbed.emplace();
}

ReplicaManager::~ReplicaManager() = default;

const std::set<TopicPartition>& ReplicaManager::unwritable() const { return disks_->unwritable(); }

const std::set<TopicPartition>& ReplicaManager::hung() const { return disks_->hung(); }

std::map<TopicPartition, std::string> ReplicaManager::damage() const { return healing_->Texts(); }

uint64_t ReplicaManager::repaired_segments() const { return healing_->repaired_segments(); }

uint64_t ReplicaManager::scrubbed_bytes() const { return healing_->scrubbed_bytes(); }

asio::awaitable<bool> ReplicaManager::UseLog(TopicPartition partition, std::function<void(PartitionLog&)> work) {
  return healing_->logs().Use(std::move(partition), std::move(work));
}

bool ReplicaManager::AwaitsRoom(const TopicPartition& partition) const { return disks_->AwaitsRoom(partition); }

absl::Status ReplicaManager::WriteErrorOf(const HostedPartition& hosted) {
  absl::Status error = hosted.log.failure();
  error.Update(hosted.epoch_error);
  const bool is_fault_of_batch = absl::IsInvalidArgument(hosted.log.write_error());
  if (!is_fault_of_batch) error.Update(hosted.log.write_error());
  return error;
}

std::vector<FollowedReplicas::State> ReplicaManager::FollowedStates() const {
  std::vector<FollowedReplicas::State> states = followed_.States();
  const std::map<TopicPartition, std::string> damaged = damage();
  for (FollowedReplicas::State& state : states) {
    if (const auto text = damaged.find(state.snapshot.partition); text != damaged.end() && state.reason.empty()) {
      state.snapshot.cause = TroubleKind::kDamagedRecords;
      state.reason = text->second;
    }
    if (!AwaitsRoom(state.snapshot.partition)) continue;
    state.snapshot.state = PartitionState::kFailed;
    state.snapshot.cause = TroubleKind::kDiskFull;
    state.reason = "a write to its log has failed; replication resumes once its log dir has room and can be written";
  }
  return states;
}

void ReplicaManager::Report(const TopicPartition& partition, absl::string_view what,
                            std::optional<TroubleKind> trouble) {
  notice_({.kind = NoticeKind::kPartition,
           .severity = NoticeSeverity::kError,
           .text = absl::StrCat(partition.ToString(), what),
           .partitions = {partition},
           .trouble = trouble});
}

void ReplicaManager::Warn(const TopicPartition& partition, absl::string_view what) {
  notice_({.kind = NoticeKind::kPartition,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(partition.ToString(), what),
           .partitions = {partition}});
}

void ReplicaManager::Close() {
  closed_ = true;
  disks_->Close();  // first, so that Disks::Watch has ended when ShrinkIsrs returns
  healing_->Close();
  pause_.Interrupt();
  proposals_.Close();
  if (connections_ != nullptr) connections_->Close();
  followed_.Close();
  if (thread_watch_ != nullptr) thread_watch_->Stop();
}

asio::awaitable<DeltaResult> ReplicaManager::Apply(MetadataDelta delta) {
  const LogsTurn::Held logs = co_await config_.logs_turn.Take();
  co_await turn_.Take();
  const TurnRelease release(turn_);
  DeltaResult result;
  if (delta.forgets_states && !closed_) {
    const bool is_forgotten = co_await ForgetStates();
    if (!is_forgotten) co_return DeltaResult{.error = KafkaError::kKafkaStorageError};
  }
  if (delta.controller_epoch < controller_epoch_) {
    result.error = KafkaError::kStaleControllerEpoch;
  } else if (closed_) {
    result.error = KafkaError::kStaleBrokerEpoch;
  } else {
    controller_epoch_ = delta.controller_epoch;
    ++begun_deltas_;
    co_await followed_.SetBrokers(std::move(delta.brokers));
    result.stopped = co_await Stop(std::move(delta.stopped));
    result.changed = co_await Become(std::move(delta.changed));
    if (!closed_) followed_.Tend();
  }
  co_return result;
}

KafkaError ReplicaManager::RefuseLog(const TopicPartition& partition, KafkaError error, const std::string& why,
                                     std::optional<TroubleKind> trouble) {
  if (unusable_.insert_or_assign(partition, why).second)
    Report(partition, absl::StrCat(" is not used: ", why), trouble.value_or(TroubleKind::kLogOffline));
  return error;
}

KafkaError ReplicaManager::Admit(const AssignedPartition& state) {
  const bool is_late = IsFencedOut(state);  // then it must not replace the state that waits for its log
  if (is_late) WarnIfTopicIsAliveElsewhere(state);
  if (undeleted_.contains(state.partition)) {
    if (!is_late) {
      NoteState(state);
      without_log_.insert_or_assign(state.partition, state);
    }
    return KafkaError::kKafkaStorageError;
  }
  if (is_late) return KafkaError::kStaleControllerEpoch;
  const KafkaError error = Check(state);
  const bool is_rival = config_.takes_all_states && error == KafkaError::kInconsistentTopicId;
  if (error != KafkaError::kNone && !is_rival) without_log_.erase(state.partition);
  // A state that gives this broker no role outdates the earlier ones too.
  if (error == KafkaError::kNone || (config_.takes_all_states && error != KafkaError::kStaleControllerEpoch))
    NoteState(state);
  if (config_.takes_all_states && (error == KafkaError::kNone || error == KafkaError::kUnknownTopicOrPartition))
    config_.fences->NoteUse(state.partition, error == KafkaError::kNone ? state.topic_id : Uuid{});
  return error;
}

KafkaError ReplicaManager::Check(const AssignedPartition& state) {
  if (const KafkaError error = CheckTopic(state); error != KafkaError::kNone) return error;
  const auto known = replicas_.find(state.partition);
  const bool is_stale = known != replicas_.end() && (state.leader_epoch < known->second.state.leader_epoch ||
                                                     state.partition_epoch < known->second.state.partition_epoch);
  if (is_stale) return KafkaError::kStaleControllerEpoch;
  // The log may have newer records of an earlier process: those of an old epoch would fork it.
  const PartitionLog* const log = known == replicas_.end() ? logs_.Find(state.partition) : nullptr;
  if (log != nullptr && log->latest_epoch() > state.leader_epoch) {
    if (config_.takes_all_states) return KafkaError::kStaleControllerEpoch;  // late states are expected then
    return RefuseLog(
        state.partition, KafkaError::kStaleControllerEpoch,
        absl::StrCat("its log has leader epoch ", log->latest_epoch()->value, ", and the controller says that it is ",
                     state.leader_epoch.value, "; check that log dir and controller are the right ones, then move its ",
                     "directory away to copy it again"));
  }

  // It may lead in a banned epoch already, as the only replica.
  const bool leads = known != replicas_.end() && known->second.role == Role::kLeader;
  const ReplicaFence* const fence = FenceOf(state.partition, state.topic_id);
  if (fence != nullptr && !leads && BansLeading(*fence, state, config_.broker))
    return RefuseLog(state.partition, KafkaError::kFencedLeaderEpoch, ExplainBan(state.leader_epoch),
                     TroubleKind::kNoLeader);
  return state.HasReplica(config_.broker) ? KafkaError::kNone : KafkaError::kUnknownTopicOrPartition;
}

asio::awaitable<void> ReplicaManager::StopAll() {
  co_await turn_.Take();
  closed_ = true;
  healing_->Close();
  std::vector<TopicPartition> all;
  for (const auto& [partition, replica] : replicas_) all.push_back(partition);
  co_await StopUsing(std::move(all));
  turn_.Release();
  co_await WaitUntilIdle();
}

asio::awaitable<void> ReplicaManager::WaitUntilIdle() {
  co_await disks_->WaitUntilIdle();
  if (closed_) co_await healing_->WaitForEnd();
  co_await turn_.Take();
  turn_.Release();
}

const TopicConfig& ReplicaManager::ConfigOf(const std::string& topic, TopicConfigs& known) const {
  const auto [config, is_new] = known.try_emplace(topic);
  if (is_new) config->second = config_.config_of(topic);
  return config->second;
}

void ReplicaManager::Configure(HostedPartition& hosted, TopicConfigs& configs) {
  const std::string& topic = hosted.log.partition().topic;
  const TopicConfig& config = ConfigOf(topic, configs);
  hosted.log.Configure(config.log);
  catalog_.Find(topic)->config = config;
}

// With less than the controller relies on, a replica that it counts as eligible would lack confirmed records.
void ReplicaManager::SetMinIsr(HostedPartition& hosted) {
  const TopicPartition& partition = hosted.log.partition();
  const int32_t own = config_.config_of ? catalog_.Find(partition.topic)->config.min_isr : config_.min_isr;
  const AssignedPartition& state = replicas_.at(partition).state;
  const int32_t relied_on = state.min_isr;
  const int32_t before = std::exchange(hosted.min_isr, state.MinIsr(own));
  if (hosted.min_isr > own && hosted.min_isr != before)
    Warn(partition, absl::StrCat(" has min.insync.replicas=", relied_on,
                                 " in the controller's partition state, although its settings say ", own,
                                 "; call Configure with the same number"));
}

asio::awaitable<void> ReplicaManager::Configure(std::string topic) {
  co_await turn_.Take();
  const TurnRelease release(turn_);
  TopicConfigs configs;
  for (auto each = replicas_.lower_bound({topic, 0}); each != replicas_.end(); ++each) {
    const auto& [partition, replica] = *each;
    if (!topic.empty() && partition.topic != topic) break;
    if (HostedPartition* const hosted = catalog_.FindPartition(partition)) {
      co_await hosted->append_turn.Take();
      Configure(*hosted, configs);
      SetMinIsr(*hosted);
      hosted->append_turn.Release();
      hosted->OnReplicasChanged();
    } else if (replica.role == Role::kFollower) {
      followed_.Configure(partition, ConfigOf(partition.topic, configs).log);
    }
  }
}

}  // namespace slipstream
