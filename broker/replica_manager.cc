#include "broker/replica_manager.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/checkpoint_writer.h"
#include "log/base/async_event.h"
#include "log/base/debug_log.h"
#include "log/dir/many_logs.h"
#include "log/io/log_writer.h"

namespace slipstream {
namespace {

constexpr char kLogDirIsOffline[] = "its log dir is offline";
constexpr std::chrono::milliseconds kStallToPostpone{1'000}, kPostponedRetry{200};

bool HasHungWrite(IoQueue& queue, const PartitionLog& log) {
  const auto* const writer = dynamic_cast<const LogWriter*>(&queue.For(log.log_dir_key()));
  return writer != nullptr && writer->TimeWithoutProgress() > kStallToPostpone;
}

// The floor keeps a tiny replica.lag.time.max.ms from making a busy loop.
std::chrono::milliseconds HalfOfLagMax(const ReplicaManagerConfig& config) {
  return std::max(config.replica_lag_max / 2, std::chrono::milliseconds(10));
}

// Decides whether followers may join the ISR. The caller must wake the partition's fetch sessions.
void AdmitFollowers(const ReplicaManagerConfig& config, HostedPartition& hosted) {
  const bool alone = config.leads_alone && config.leads_alone(hosted.log.partition().topic);
  hosted.replicas.StayAlone(alone);
  hosted.may_join_isr = alone ? [](BrokerId) { return false; } : config.may_join_isr;
}

// After an unclean election the log may end below its bound, and the next records are not compacted.
asio::awaitable<void> LowerTombstoneBound(PartitionLog& log, IoQueue& queue) {
  TombstoneState state = log.tombstones();
  state.bound = std::min(state.bound, log.log_end_offset());
  log.SetTombstones(state);
  if (log.MustSaveTombstonesFirst()) (void)co_await log.Flush(queue);  // it leads all the same, as in Elect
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
      epochs_(logs),
      pause_(io.get_executor(), catalog.clock()) {
  if (config_.on_high_watermark) followed_.OnHighWatermark(config_.on_high_watermark);
  if (CheckpointWriter* const checkpoints = catalog_.checkpoints())
    followed_.OnLogStartRaised([checkpoints] { checkpoints->StoreLogStartsSoon(); });
  if (config_.takes_all_states) RecallFences();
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
  pause_.Interrupt();
  proposals_.Close();
  followed_.Close();
}

asio::awaitable<DeltaResult> ReplicaManager::Apply(MetadataDelta delta) {
  const LogsTurn::Held logs = co_await config_.logs_turn.Take();
  co_await turn_.Take();
  const TurnRelease release(turn_);
  DeltaResult result;
  if (delta.controller_epoch < controller_epoch_) {
    result.error = KafkaError::kStaleControllerEpoch;
  } else if (closed_) {
    result.error = KafkaError::kStaleBrokerEpoch;
  } else {
    controller_epoch_ = delta.controller_epoch;
    co_await followed_.SetBrokers(std::move(delta.brokers));
    result.stopped = co_await Stop(std::move(delta.stopped));
    result.changed = co_await Become(std::move(delta.changed));
    if (!closed_) followed_.Tend();
  }
  co_return result;
}

asio::awaitable<void> ReplicaManager::TryLogsAgain() {
  for (const TopicPartition& partition : std::set(undeleted_)) co_await Delete(partition);
  std::vector<AssignedPartition> states;
  for (const auto& [partition, state] : without_log_) states.push_back(state);
  (void)co_await Become(std::move(states));  // also saves the fences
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
  const bool is_replica = std::ranges::find(state.replicas, config_.broker) != state.replicas.end();
  return is_replica ? KafkaError::kNone : KafkaError::kUnknownTopicOrPartition;
}

absl::StatusOr<PartitionLog*> ReplicaManager::OpenLog(const AssignedPartition& state) {
  if (logs_.IsOffline(state.partition)) return absl::UnavailableError(kLogDirIsOffline);
  return logs_.GetOrCreate(state.partition, state.topic_id);
}

asio::awaitable<void> ReplicaManager::CreateLogs(const std::vector<AssignedPartition>& states,
                                                 const std::vector<KafkaError>& errors) {
  std::vector<NewLog> new_logs;
  for (size_t i = 0; i < states.size(); ++i) {
    const AssignedPartition& state = states[i];
    if (errors[i] != KafkaError::kNone || !state.HasReplica(config_.broker) || logs_.Find(state.partition) != nullptr)
      continue;
    const bool begins_epoch = state.leader == config_.broker;
    new_logs.push_back({state.partition, state.topic_id, {}, begins_epoch ? state.leader_epoch : LeaderEpoch{}});
  }
  if (!new_logs.empty()) co_await logs_.CreateAll(queue(), new_logs);
}

KafkaError ReplicaManager::PlanRole(const AssignedPartition& state, size_t place, RoleChanges& changes) {
  const TopicPartition& partition = state.partition;
  const absl::StatusOr<PartitionLog*> log = OpenLog(state);
  if (!log.ok()) {
    without_log_.erase(partition);
    if (!logs_.IsOffline(partition)) without_log_.emplace(partition, state);
    changes.given_up.push_back(partition);
    return RefuseLog(partition, KafkaError::kKafkaStorageError, std::string(log.status().message()),
                     TroubleOf(log.status()));
  }

  // A change waits for its log's write, and all later deltas would wait for that change. So it is postponed. With
  // fences that would not help, since each log dir stores them.
  if (config_.fences == nullptr && replicas_.contains(partition) && HasHungWrite(queue(), **log)) {
    HostedPartition* const hosted = catalog_.FindPartition(partition);
    if (hosted != nullptr && state.leader != config_.broker) {
      hosted->Leave();  // at once, so that its clients look for the new leader
      proposals_.Withdraw(partition);
      replicas_[partition].role = Role::kNone;
    }
    const bool is_new = without_log_.insert_or_assign(partition, state).second;
    if (is_new) pause_.Interrupt();  // ShrinkIsrs tries again
    return KafkaError::kKafkaStorageError;
  }

  without_log_.erase(partition);
  if (!contested_.contains(partition)) unusable_.erase(partition);
  UpdateContest(partition);
  const Role role = state.leader == config_.broker ? Role::kLeader : Role::kFollower;
  Replica& replica = replicas_[partition];
  replica.is_stopped = false;
  const bool new_epoch = role != replica.role || state.leader_epoch > replica.state.leader_epoch;
  // The same request again. To lead again would forget a proposal that the controller may accept.
  if (role == Role::kLeader && !new_epoch && state.partition_epoch == replica.state.partition_epoch)
    return KafkaError::kNone;
  if (role != replica.role || (role == Role::kFollower && new_epoch)) changes.given_up.push_back(partition);
  replica.state = state;
  if (role == Role::kLeader) {
    changes.leaders.push_back({.state = state, .log = *log, .new_epoch = new_epoch, .place = place, .elected = {}});
  } else if (new_epoch) {
    changes.followers.push_back({state.leader, {partition, state.topic_id, state.leader_epoch, *log, nullptr}});
  }
  return KafkaError::kNone;
}

// All logs change their owner together: a delta may have thousands of partitions.
asio::awaitable<std::vector<KafkaError>> ReplicaManager::Become(std::vector<AssignedPartition> states) {
  std::vector<KafkaError> errors(states.size());
  std::set<TopicPartition> named;  // each has one owner of its log
  RoleChanges changes;
  for (size_t i = 0; i < states.size(); ++i) {
    const AssignedPartition& state = states[i];
    if (undeleted_.contains(state.partition)) co_await Delete(state.partition);
    errors[i] = named.insert(state.partition).second ? Admit(state) : KafkaError::kInvalidRequest;
    SLIP_DEBUG("leader", state.partition.ToString(), ": the controller names broker ", state.leader.value, " in epoch ",
               state.leader_epoch.value, ", with ", state.isr.size(),
               " in the ISR; error: ", KafkaErrorName(errors[i]));
    if (errors[i] == KafkaError::kUnknownTopicOrPartition && config_.takes_all_states && EndRole(state)) {
      errors[i] = KafkaError::kNone;
      changes.given_up.push_back(state.partition);
    }
  }
  co_await CreateLogs(states, errors);
  for (size_t i = 0; i < states.size(); ++i)
    if (errors[i] == KafkaError::kNone && states[i].HasReplica(config_.broker))
      errors[i] = PlanRole(states[i], i, changes);
  co_await StopUsing(std::move(changes.given_up));
  co_await Lead(std::move(changes.leaders), errors);
  // Leaders need not wait for this sync, as their logs have the epoch. A follower must not join an ISR before it.
  (void)co_await SaveFences();
  for (const FollowedReplicas::Followed& follower : changes.followers) {
    const TopicPartition& partition = follower.state.partition;
    replicas_[partition].role = Role::kFollower;
    if (config_.config_of) follower.state.log->Configure(config_.config_of(partition.topic).log);
  }
  co_await followed_.Follow(std::move(changes.followers));
  co_return errors;
}

asio::awaitable<void> ReplicaManager::StopUsing(std::vector<TopicPartition> partitions) {
  // First, so that the requests of all end at the same time.
  for (const TopicPartition& partition : partitions)
    if (HostedPartition* const hosted = catalog_.FindPartition(partition)) hosted->Leave();
  for (const TopicPartition& partition : partitions) {
    proposals_.Withdraw(partition);
    co_await catalog_.Release(partition);
    if (const auto known = replicas_.find(partition); known != replicas_.end()) known->second.role = Role::kNone;
  }
  if (!partitions.empty()) co_await followed_.Leave(std::move(partitions));
}

asio::awaitable<void> ReplicaManager::StopOffline() {
  const LogsTurn::Held logs = co_await config_.logs_turn.Take();
  co_await turn_.Take();
  const TurnRelease release(turn_);
  std::vector<TopicPartition> offline;
  for (const auto& [partition, replica] : replicas_) {
    if (closed_ || replica.role == Role::kNone || !logs_.IsOffline(partition)) continue;
    offline.push_back(partition);
    unusable_.insert_or_assign(partition, kLogDirIsOffline);
  }
  co_await StopUsing(std::move(offline));
}

asio::awaitable<void> ReplicaManager::StopAll() {
  co_await turn_.Take();
  closed_ = true;
  std::vector<TopicPartition> all;
  for (const auto& [partition, replica] : replicas_) all.push_back(partition);
  co_await StopUsing(std::move(all));
  turn_.Release();
}

asio::awaitable<void> ReplicaManager::Lead(std::vector<Change> leaders, std::vector<KafkaError>& errors) {
  std::vector<Change*> unsaved;  // their epochs are saved together
  const bool are_many = SyncsTogether(static_cast<size_t>(std::ranges::count(leaders, true, &Change::new_epoch)));
  for (Change& leader : leaders) {
    if (unsaved.size() % kManyLogs == 1) co_await LetOthersRun();
    co_await PrepareToLead(leader);
    if (leader.new_epoch) leader.elected = co_await Elect(leader, /*saves=*/!are_many);
    if (leader.new_epoch && are_many) {
      unsaved.push_back(&leader);
      continue;  // at once: appends to all of them wait
    }
    StartLeading(leader);
    co_await LetOthersRun();
  }
  std::vector<PartitionLog*> logs;
  for (const Change* const leader : unsaved) logs.push_back(leader->log);
  const std::vector<absl::Status> saved = co_await epochs_.Save(std::move(logs));
  for (size_t i = 0; i < unsaved.size(); ++i) {
    if (!absl::IsResourceExhausted(saved[i])) unsaved[i]->elected.Update(saved[i]);
    StartLeading(*unsaved[i]);
  }
  std::vector<TopicPartition> failed;
  for (const Change& leader : leaders) {
    if (leader.elected.ok()) continue;
    errors[leader.place] =
        RefuseLog(leader.state.partition, KafkaError::kKafkaStorageError, std::string(leader.elected.message()));
    failed.push_back(leader.state.partition);
  }
  co_await StopUsing(std::move(failed));
}

asio::awaitable<void> ReplicaManager::PrepareToLead(Change& change) {
  const AssignedPartition& state = change.state;
  const TopicPartition& partition = state.partition;
  HostedPartition* hosted = catalog_.FindPartition(partition);
  if (hosted == nullptr) {
    change.log->ClearWriteError();  // of an earlier role: the disk may have room again
    co_await LowerTombstoneBound(*change.log, queue());
    InSyncReplicas replicas(config_.broker, config_.replica_lag_max);
    hosted = &catalog_.Host(partition, state.topic_id, *change.log, std::move(replicas));
    hosted->min_isr = config_.min_isr;
    hosted->is_alive = config_.is_alive;
    hosted->may_join_isr = config_.may_join_isr;
    hosted->has_assignment = true;
    if (config_.on_high_watermark)
      hosted->on_high_watermark = [this, partition] { config_.on_high_watermark(partition); };
  }
  if (config_.registration_epoch)
    for (const BrokerId replica : state.replicas)
      registrations_.try_emplace(replica, config_.registration_epoch(replica));
  change.hosted = hosted;  // stays: only a delta releases it, and they come one by one
  hosted->propose_isr = [this, partition, topic_id = state.topic_id,
                         epoch = state.leader_epoch](const IsrChange& wanted) {
    IsrProposal proposal{partition, topic_id, epoch, wanted.partition_epoch, wanted.isr};
    if (config_.registration_epoch)
      for (const BrokerId member : wanted.isr)
        proposal.registration_epochs.push_back(config_.registration_epoch(member));
    proposals_.Add(std::move(proposal));
  };
  co_await hosted->append_turn.Take();  // no batch of the last epoch may come after the start of the new one
  // No flush may be in the middle of saving the epochs. From here to the election nothing waits.
  if (change.new_epoch) co_await hosted->log.files_turn().Take();
  // Meanwhile the controller may have accepted a change of the ISR that is newer than this state.
  if (change.new_epoch || hosted->replicas.set().partition_epoch < state.partition_epoch) {
    proposals_.Withdraw(partition);  // the controller has decided something else
    if (!change.new_epoch) CountIsrChange(hosted->replicas.set().isr, state.isr);
    hosted->replicas.Lead({state.replicas, state.isr, state.partition_epoch}, change.log->log_end_offset(),
                          change.new_epoch, catalog_.clock().Now());
  }
  AdmitFollowers(config_, *hosted);
  if (config_.config_of && change.new_epoch) Configure(*hosted);
  SetMinIsr(*hosted);
}

asio::awaitable<absl::Status> ReplicaManager::Elect(const Change& change, bool saves) {
  const absl::Status elected = change.hosted->ElectUnsaved(change.state.leader_epoch);
  if (!elected.ok() || !saves) co_return elected;

  const auto save = [&change] { return change.log->epochs().Save(); };
  const absl::Status saved = co_await queue().For(change.log->log_dir_key()).DoPausable(save);
  // Without room for the file it leads all the same, as nobody else may be able to. The next flush saves the epoch.
  co_return absl::IsResourceExhausted(saved) ? absl::OkStatus() : saved;
}

void ReplicaManager::StartLeading(const Change& change) {
  if (!change.elected.ok()) change.hosted->Leave();  // first: the next append must not get in
  if (change.new_epoch) change.log->files_turn().Release();
  change.hosted->append_turn.Release();
  change.hosted->OnReplicasChanged();
  replicas_[change.state.partition].role = Role::kLeader;
  if (config_.leads_alone && change.elected.ok()) ShrinkIsr(*change.hosted);
}

void ReplicaManager::ShrinkIsr(HostedPartition& hosted) {
  if (hosted.leaving) return;
  if (const auto smaller = hosted.replicas.Shrink(hosted.log.log_end_offset(), catalog_.clock().Now()))
    hosted.propose_isr(*smaller);
}

void ReplicaManager::OnLeadsAloneChanged() {
  for (const auto& [name, topic] : catalog_.topics()) {
    for (const auto& [number, partition] : topic->partitions) {
      AdmitFollowers(config_, *partition);
      partition->watchers.Notify({.altered = true});
      ShrinkIsr(*partition);
      const PartitionLog& log = partition->log;
      if (const auto larger =
              partition->replicas.ExpandToAll(log.high_watermark(), log.log_end_offset(), config_.may_join_isr))
        partition->propose_isr(*larger);
    }
  }
}

void ReplicaManager::Configure(HostedPartition& hosted) {
  const std::string& topic = hosted.log.partition().topic;
  const TopicConfig config = config_.config_of(topic);
  hosted.log.Configure(config.log);
  catalog_.Find(topic)->config = config;
}

// With less than the controller relies on, a replica that it counts as eligible would lack confirmed records.
void ReplicaManager::SetMinIsr(HostedPartition& hosted) {
  const TopicPartition& partition = hosted.log.partition();
  const int32_t own = config_.config_of ? catalog_.Find(partition.topic)->config.min_isr : config_.min_isr;
  const int32_t relied_on = replicas_.at(partition).state.min_isr;
  const int32_t before = std::exchange(hosted.min_isr, std::max(own, relied_on));
  if (relied_on > own && relied_on != before)
    Warn(partition, absl::StrCat(" has min.insync.replicas=", relied_on, " by its state, although its settings say ",
                                 own, "; call Configure with the same number"));
}

asio::awaitable<void> ReplicaManager::Configure(std::string topic) {
  co_await turn_.Take();
  const TurnRelease release(turn_);
  for (auto each = replicas_.lower_bound({topic, 0}); each != replicas_.end(); ++each) {
    const auto& [partition, replica] = *each;
    if (!topic.empty() && partition.topic != topic) break;
    if (HostedPartition* const hosted = catalog_.FindPartition(partition)) {
      co_await hosted->append_turn.Take();
      Configure(*hosted);
      SetMinIsr(*hosted);
      hosted->append_turn.Release();
      hosted->OnReplicasChanged();
    } else if (replica.role == Role::kFollower) {
      followed_.Configure(partition, config_.config_of(partition.topic).log);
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
  const auto is_postponed = [this](const auto& waiting) {
    return replicas_.contains(waiting.first) && !unusable_.contains(waiting.first);
  };
  const auto tend = [this]() -> asio::awaitable<void> {
    const bool tries_again = !closed_ && (!undeleted_.empty() || !without_log_.empty() || has_unsaved_fences_);
    LogsTurn::Held logs;
    if (tries_again) logs = co_await config_.logs_turn.Take();
    co_await turn_.Take();
    const TurnRelease release(turn_);
    if (tries_again && !closed_) co_await TryLogsAgain();
    if (!closed_) followed_.Tend();
  };

  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  bool tends_beside = false;
  AsyncEvent tended(executor);
  const auto on_tended = [&](const std::exception_ptr& thrown) {
    tends_beside = false;
    tended.NotifyAll();
    if (thrown) std::rethrow_exception(thrown);
  };

  while (!closed_) {
    co_await pause_.For(std::ranges::any_of(without_log_, is_postponed) ? kPostponedRetry : HalfOfLagMax(config_));

    // This loop must not wait for a stalled disk, since the other ISRs must still shrink.
    if (turn_.is_free() && !tends_beside) {
      tends_beside = std::ranges::any_of(without_log_, is_postponed);
      if (tends_beside) {
        asio::co_spawn(executor, tend(), on_tended);
      } else {
        co_await tend();
      }
    }

    for (const auto& [name, topic] : catalog_.topics())
      for (const auto& [number, partition] : topic->partitions) {
        ShrinkIsr(*partition);
        // A follower that was about to join the ISR may have stopped.
        if (partition->RaiseHighWatermark()) partition->watchers.Notify({.committed = true});
      }
  }
  while (tends_beside) co_await tended.Wait();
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
