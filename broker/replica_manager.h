// The partitions that a broker leads and follows, as its controller says: checks each change, and gives the log of the
// partition its new owner. Used on the thread of the catalog.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/logs_turn.h"
#include "broker/metadata_delta.h"
#include "broker/partition/watched_wait.h"
#include "broker/replica_health.h"
#include "broker/replicas/followed_replicas.h"
#include "broker/replicas/isr_proposals.h"
#include "broker/replicas/replica_fences.h"
#include "broker/topic_catalog.h"
#include "log/log_manager.h"

namespace slipstream {

class BlockedThreadWatch;
class FollowerConnections;
class HangWatch;

struct ReplicaManagerConfig {
  BrokerId broker;
  int32_t min_isr = 1;                                // min.insync.replicas
  std::chrono::milliseconds replica_lag_max{30'000};  // replica.lag.time.max.ms
  ClientConfig client;                                // to other brokers
  FetcherConfig fetcher;                              // its replica_id is `broker`
  // Returns the settings that a topic has from its next leader epoch on. Empty: `min_isr` and those of the process.
  std::function<TopicConfig(const std::string& topic)> config_of;
  // Whether this broker stays the only member of the ISR of a topic's partitions that it leads. Empty: never.
  std::function<bool(const std::string& topic)> leads_alone;
  // How long the controller may take to decide on a change of the ISR before it is asked again.
  std::chrono::milliseconds propose_again{200};
  MakePartitionFetchers make_fetchers;  // empty: fetcher threads
  // Returns the epoch of a broker's registration, for controllers that compare it: a member of the ISR may have
  // restarted since, without its last records. Empty: the epochs are not known.
  std::function<int64_t(BrokerId)> registration_epoch;
  // Whether another broker is alive: DeleteRecords requests do not wait for dead ones.
  std::function<bool(BrokerId)> is_alive = [](BrokerId) { return true; };
  // Whether the controller would accept the broker as a member of an ISR. Others are not proposed, however much they
  // fetch. Must not be wrong for long.
  std::function<bool(BrokerId)> may_join_isr = [](BrokerId) { return true; };
  // Called when the high watermark of a partition has risen, whether this broker leads or follows it. Empty: nobody
  // wants to know.
  std::function<void(const TopicPartition&)> on_high_watermark = {};
  LogsTurn logs_turn = {};  // for brokers that share their LogManager
  // For a controller whose states may come late or twice. nullptr: they come in order, as in KRaft's log.
  std::shared_ptr<ReplicaFences> fences = {};
  // True: nothing but states may tell this broker that it has lost a replica. So a state without it ends its role, and
  // one with another topic id makes CheckTopicId fail for the whole topic until one of the two ids is deleted.
  // REQUIRES: there are `fences`, and no other thread uses them or the logs while the manager is constructed.
  bool takes_all_states = false;
  IoQueue* queue = nullptr;  // creates logs and saves the fences; nullptr: that of the catalog
  // Called when ReplicaManager::unwritable has changed, and every second while it is not empty. May be empty.
  std::function<void()> on_unwritable = {};
  // Gets all replicas every second while the manager's thread is blocked, and none once it runs again. A thread of its
  // own makes these calls, and one notice. Empty: nothing watches the manager's thread.
  std::function<void(const std::set<TopicPartition>&)> on_blocked = {};
  // A leader that cannot commit gives way after `replica_lag_max`, but not before this time. A file call stalls its
  // log dir after this time too, or after half of the leader's time if that is shorter.
  std::chrono::milliseconds patience_min{5'000};
  // scrub.ms: each closed segment is read and checked once in this time. Below 1: never.
  std::chrono::milliseconds scrub_period = std::chrono::days(30);
  // A follower leaves the ISRs that can spare it once it has had no connection for this time; nullopt: only by its lag.
  std::optional<std::chrono::milliseconds> follower_absence_max = {};
};

// Returns the settings of the fetchers, for a `make_fetchers`.
FetcherConfig FetcherConfigOf(const ReplicaManagerConfig& config);

class ReplicaManager {
 public:
  enum class Role { kNone, kLeader, kFollower };
  struct Replica {
    AssignedPartition state;  // as the controller has set it last
    Role role = Role::kNone;
    bool is_stopped = false;  // by the controller; otherwise Role::kNone may be on the way to another role
    // Rises before the log gets another owner or is deleted. Any thread may read it.
    std::shared_ptr<std::atomic<uint64_t>> ended_roles = std::make_shared<std::atomic<uint64_t>>(0);
    LogDirKey log_dir = nullptr;  // of its log when it last got a role
  };

  struct IsrChanges {  // of the partitions that this broker leads, since the start
    uint64_t shrinks = 0, expansions = 0;
  };

  // All outlive this. `notice` gets lines for the user.
  ReplicaManager(asio::io_context& io, const ReplicaManagerConfig& config, LogManager& logs, TopicCatalog& catalog,
                 IsrDecider& controller, FollowedReplicas::Notice notice);
  ~ReplicaManager();

  // Applies one delta at a time, in the order of their arrival. Refuses those that come after StopAll or Close.
  asio::awaitable<DeltaResult> Apply(MetadataDelta delta);

  // Gives the partitions of a topic the settings that `config_of` returns now. Empty `topic`: all partitions.
  // REQUIRES: there is a `config_of`.
  asio::awaitable<void> Configure(std::string topic);
  // Call it when `leads_alone` may return something else.
  void OnLeadsAloneChanged();
  // Call it when other brokers have started or died.
  void OnBrokersChanged();
  // Call it for the first fetch on a connection, which must keep the result until it ends. nullptr: nothing watches.
  std::shared_ptr<void> OnFollowerConnected(BrokerId follower);
  // From now on a leader that no follower reaches proposes an empty ISR, if `has_successor` returns true: a replica
  // that could lead is alive. Call it only for a controller that then elects that replica, or refuses the proposal.
  void GiveWayWhenCutOff(std::function<bool(const TopicPartition&)> has_successor) {
    has_successor_ = std::move(has_successor);
  }
  // From now on calls `changed` when health() has changed.
  void OnHealth(std::function<void()> changed) { on_health_ = std::move(changed); }
  // Proposes to remove followers from the ISR that have been behind for replica.lag.time.max.ms. Watches the disks too:
  // keeps `unwritable` current, and tries again what has failed for lack of space or descriptors. Runs until Close.
  asio::awaitable<void> ShrinkIsrs();
  // Neither leads nor follows the partitions of offline log dirs any more.
  asio::awaitable<void> StopOffline();
  // Neither leads nor follows anything any more. Returns once nothing uses the logs. Call Close afterwards.
  asio::awaitable<void> StopAll();
  // Fetches in no new leader epoch, because this broker is about to stop. A new leader would wait for it, as for a
  // replica that is about to join the ISR.
  void BeginLeaving() { is_leaving_ = true; }
  void Close();
  // Waits for the delta and the check of the disks that are under way.
  asio::awaitable<void> WaitUntilIdle();

  const std::map<TopicPartition, Replica>& replicas() const { return replicas_; }
  // Returns the replicas that are neither led nor followed because of their logs, each with the reason.
  const std::map<TopicPartition, std::string>& unusable() const { return unusable_; }
  // Returns the replicas whose writes fail or hang. The cluster should take each out of its ISR if the others suffice.
  const std::set<TopicPartition>& unwritable() const;
  const std::set<TopicPartition>& hung() const;  // those of `unwritable` that wait for their disk
  // Returns the replicas that should not lead, as of the last two seconds. Has damaged logs without a state too.
  const ReplicaHealth& health() const { return health_; }
  std::map<TopicPartition, std::string> damage() const;  // what was last said of each damaged replica
  uint64_t repaired_segments() const;                    // since the start
  uint64_t scrubbed_bytes() const;
  // See ReplicaLogs::Use.
  asio::awaitable<bool> UseLog(TopicPartition partition, std::function<void(PartitionLog&)> work);
  // As FollowedReplicas::States, but replicas that wait for room have failed.
  std::vector<FollowedReplicas::State> FollowedStates() const;
  // Returns true if the replica could not write as the leader, and fetches only after a test write.
  bool AwaitsRoom(const TopicPartition& partition) const;
  // Returns true if the replica's log could not be created. It gets its role once that succeeds.
  bool AwaitsLog(const TopicPartition& partition) const {
    return without_log_.contains(partition) && !replicas_.contains(partition);
  }
  // Returns why a leader cannot append; OK: its last append has succeeded.
  static absl::Status WriteErrorOf(const HostedPartition& hosted);
  Uuid TopicIdOf(const TopicPartition& partition) const;  // zero: unknown
  // Returns kInconsistentTopicId if the replica is of another topic than `topic_id`. Zero: if the controller has named
  // two topic ids.
  KafkaError CheckTopicId(const TopicPartition& partition, const Uuid& topic_id) const;
  // Returns true if a state has taken the replica from this broker, also in an earlier process, and its log is kept.
  bool HasLeft(const TopicPartition& partition) const;
  BrokerId broker() const { return config_.broker; }
  int32_t controller_epoch() const { return controller_epoch_; }
  const IsrChanges& isr_changes() const { return isr_changes_; }
  // Any thread, while role_changes() is taken.
  std::vector<LogOffsets> FollowedOffsets() const { return followed_.Offsets(); }
  // While somebody has taken it, no partition changes its role or is deleted.
  Turn& role_changes() { return turn_; }
  FollowedReplicas& followed() { return followed_; }

 private:
  class Disks;    // replicas/replica_disks.h
  class Healing;  // replicas/replica_healing.h

  static constexpr char kLogDirIsOffline[] = "its log dir is offline";

  using TopicConfigs = std::map<std::string, TopicConfig>;  // results of `config_of`, which may parse settings

  // A partition that this broker leads from now on, or goes on to lead.
  struct NewLeader {
    AssignedPartition state;
    PartitionLog* log = nullptr;
    bool new_epoch = false;  // begins a leader epoch, or this broker leads only now
    size_t place = 0;        // in the delta
  };
  struct NewFollower {
    TopicPartition partition;
    PartitionLog* log = nullptr;
    bool awaits_room = false;
  };
  struct RoleChanges {  // of one delta
    std::vector<TopicPartition> given_up;
    std::vector<NewLeader> leaders;
    std::vector<NewFollower> followers;
    TopicConfigs configs;
  };

  // Checks a state, and notes its epochs unless it is late.
  KafkaError Admit(const AssignedPartition& state);
  KafkaError Check(const AssignedPartition& state);
  void Report(const TopicPartition& partition, absl::string_view what, std::optional<TroubleKind> trouble);
  void Warn(const TopicPartition& partition, absl::string_view what);
  // Reports once why the log in the log dir cannot be used. Returns `error`.
  KafkaError RefuseLog(const TopicPartition& partition, KafkaError error, const std::string& why,
                       std::optional<TroubleKind> trouble = std::nullopt);
  const TopicConfig& ConfigOf(const std::string& topic, TopicConfigs& known) const;
  void Configure(HostedPartition& hosted, TopicConfigs& configs);
  void SetMinIsr(HostedPartition& hosted);
  IoQueue& queue() { return config_.queue != nullptr ? *config_.queue : catalog_.queue(); }

  // In replica_manager_stops.cc.
  void RecallFences();
  void RestoreTopicId(PartitionLog& log);
  const AssignedPartition* LastStateOf(const TopicPartition& partition) const;  // nullptr: none since the start
  const ReplicaFence* FenceOf(const TopicPartition& partition, const Uuid& topic_id) const;  // nullptr: none
  // Returns the id that the state's topic has here, if it is another one; else zero.
  Uuid OtherTopicId(const AssignedPartition& state) const;
  bool IsFencedOut(const AssignedPartition& state) const;
  void WarnIfTopicIsAliveElsewhere(const AssignedPartition& state);
  bool KeepsLaterLog(const StoppedReplica& stop);  // reports it if so
  bool IsStale(const StoppedReplica& stop, bool is_of_other_topic) const;
  void RaiseFence(const StoppedReplica& stop);
  void NoteState(const AssignedPartition& state, const Uuid& rival_of = {});
  KafkaError CheckTopic(const AssignedPartition& state);
  // Begins or ends the refusal of requests without a topic id, as the fences say.
  void UpdateContest(const TopicPartition& partition);
  // Takes a state without this broker. Returns true if it has a replica, which the caller must then stop using.
  bool EndRole(const AssignedPartition& state);
  asio::awaitable<absl::Status> SaveFences();  // reports an error, and TryLogsAgain repeats it
  asio::awaitable<std::vector<KafkaError>> Stop(std::vector<StoppedReplica> stopped);
  asio::awaitable<KafkaError> Delete(TopicPartition partition);
  KafkaError SetAside(const TopicPartition& partition);
  asio::awaitable<bool> ForgetStates();  // false: the fences are still on the disk

  // In replica_manager_roles.cc. REQUIRES: the caller has `turn_`.
  asio::awaitable<std::vector<KafkaError>> Become(std::vector<AssignedPartition> states);
  // Creates the missing logs of the states that have no error.
  asio::awaitable<void> CreateLogs(const std::vector<AssignedPartition>& states, const std::vector<KafkaError>& errors);
  asio::awaitable<void> SetDamagedLogAside(TopicPartition partition);
  absl::StatusOr<PartitionLog*> OpenLog(const AssignedPartition& state);
  // Opens the log, and adds to `changes` what the state demands. `place`: that of the state in its delta.
  KafkaError PlanRole(const AssignedPartition& state, size_t place, RoleChanges& changes);
  // Writes the errors of new leaders into `errors`, at their places.
  asio::awaitable<void> ChangeRoles(RoleChanges& changes, std::vector<KafkaError>& errors);
  // Takes the logs from their fetchers, and tells the requests to leaders to end. Does not wait for the requests.
  asio::awaitable<void> EndRoles(std::vector<TopicPartition> partitions);
  asio::awaitable<void> ReleaseIfLeaving(const TopicPartition& partition);
  // Neither leads nor follows the partitions any more. Returns once nothing uses their logs.
  asio::awaitable<void> StopUsing(std::vector<TopicPartition> partitions);
  // Follows the partitions whose logs no request uses, and removes them from `followers`.
  asio::awaitable<void> FollowUnused(std::vector<NewFollower>& followers, TopicConfigs& configs);
  asio::awaitable<void> FollowAgain(std::vector<NewFollower> followers);
  HostedPartition& Host(const NewLeader& leader);
  asio::awaitable<KafkaError> Lead(const NewLeader& leader, TopicConfigs& configs);
  // Releases the append turn, which the caller has taken.
  absl::Status LeadInTurn(HostedPartition& hosted, const NewLeader& leader, TopicConfigs& configs);
  bool HasLogsToTryAgain() const { return !undeleted_.empty() || !without_log_.empty() || !fences_error_.ok(); }
  // Repeats failed deletions, creations and saves of fences, since the controller does not. Takes `turn_` itself.
  asio::awaitable<void> TryLogsAgain();

  // In replica_manager_isr.cc.
  void TakeIsr(HostedPartition& hosted, const AssignedPartition& state, bool new_epoch);
  void Propose(const HostedPartition& hosted, const IsrChange& wanted);
  // Decides whether followers may join the ISR. The caller must wake the partition's fetch sessions.
  void AdmitFollowers(HostedPartition& hosted) const;
  // Returns the followers that have registered again since the last call.
  std::vector<BrokerId> TakeRestarted();
  void ShrinkIsr(HostedPartition& hosted);
  void DropGoneFollowers();
  void ShrinkLagging(HostedPartition& hosted, Clock::TimePoint now);  // unless the leader's disk may be the cause
  void ExcuseFollowers(Clock::TimePoint now);
  void CountIsrChange(const std::vector<BrokerId>& before, const std::vector<BrokerId>& after);
  bool TakeDecision(const IsrProposal& proposal, const IsrDecision& decision);

  // In replica_manager_leaders.cc. `passed`: the time since the last check.
  std::unique_ptr<BlockedThreadWatch> MakeThreadWatch();
  void TellThreadWatch();
  std::chrono::milliseconds TimeToNextLeaderCheck() const;
  void CheckLeaders(std::chrono::nanoseconds passed);
  void LookAtLogs(std::chrono::nanoseconds passed);
  void NoteDamage(const PartitionLog& log);
  void KeepIsrsBesideHangs();
  std::set<TopicPartition> FindHung(std::chrono::nanoseconds passed);
  void ReportHung(std::set<TopicPartition> hung);
  void ReportHealth();
  bool IsCutOff(HostedPartition& hosted, Clock::TimePoint now);
  void GiveWayWhereCutOff();

  const ReplicaManagerConfig config_;
  LogManager& logs_;
  TopicCatalog& catalog_;
  const FollowedReplicas::Notice notice_;
  FollowedReplicas followed_;
  IsrProposals proposals_;
  const std::shared_ptr<FollowerConnections> connections_;  // nullptr: they are not watched
  std::map<BrokerId, int64_t> registrations_;               // of followers, if their epochs are known
  std::map<TopicPartition, Replica> replicas_;
  std::map<TopicPartition, std::string> unusable_;           // reported already
  std::set<TopicPartition> undeleted_;                       // their old logs are still there
  std::map<TopicPartition, AssignedPartition> without_log_;  // theirs could not be made
  std::set<TopicPartition> contested_;                       // states have named two topic ids
  std::set<TopicPartition> left_before_start_;               // see HasLeft
  IsrChanges isr_changes_;
  Turn turn_;  // of the deltas
  const std::chrono::milliseconds shrink_interval_;
  InterruptibleSleep pause_;
  const std::unique_ptr<Disks> disks_;
  int32_t controller_epoch_ = 0;
  absl::Status fences_error_;  // not OK: the last save has failed
  bool is_leaving_ = false;
  bool closed_ = false;

  // For replicas that should not lead, and leaders that cannot commit.
  const std::chrono::milliseconds patience_;
  std::function<bool(const TopicPartition&)> has_successor_;  // empty: only hung disks make leaders give way
  const std::unique_ptr<HangWatch> hangs_;
  std::set<TopicPartition> damaged_;  // a log without a role keeps its entry until it is deleted
  const std::unique_ptr<Healing> healing_;
  ReplicaHealth health_;
  std::function<void()> on_health_;  // may be empty
  WatchedWait changes_wait_;         // of a delta
  WatchedWait changes_wait_while_hung_;
  int64_t begun_deltas_ = 0;
  bool is_saving_fences_ = false;
  std::unique_ptr<BlockedThreadWatch> thread_watch_;  // nullptr: none; last, because its thread uses the others
};

}  // namespace slipstream
