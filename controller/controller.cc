#include "controller/controller.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "controller/elections/eligible_replicas.h"

namespace slipstream {

Controller::Controller(ControllerContext stored, ControllerLog log, Announcing announcing)
    : context_(std::move(stored)),
      log_(std::move(log)),
      batch_(context_, announcing),
      replicas_(context_, batch_, log_),
      partitions_(context_, batch_, log_),
      reassignments_(context_, replicas_, partitions_, log_) {
  ++context_.controller_epoch;
  context_.sends_states = announcing == Announcing::kStates;
  context_.brokers.clear();
  context_.shutting_down.clear();
  context_.health.clear();
  context_.unwritable.clear();
  for (const auto& [partition, assigned] : context_.assignments) {
    ElectionState state = ElectionState::kNew;
    if (const auto led = context_.leadership.find(partition); led != context_.leadership.end())
      state = led->second.leader < BrokerId{0} ? ElectionState::kOffline : ElectionState::kOnline;
    context_.partition_states[partition] = state;
    for (const BrokerId broker : assigned) {  // no broker is known to be alive
      context_.replica_states[{partition, broker}] = ReplicaState::kDeletionIneligible;
      context_.awaited.insert(broker);
      context_.unreported.insert(broker);
    }
  }
  for (const Replica& replica : context_.unassigned)
    context_.replica_states[replica] = ReplicaState::kDeletionIneligible;
  // Earlier releases counted the replicas that a reassignment adds for min.insync.replicas. A leader that needs fewer
  // from now on would commit records that the eligible replicas lack.
  for (const auto& [partition, change] : context_.reassignments) {
    const auto led = context_.leadership.find(partition);
    if (led == context_.leadership.end()) continue;
    const Leadership before = led->second;
    SetIsr(partition, before.isr, context_, led->second);
    if (led->second != before) batch_.NoteChange(partition);
  }
  for (const auto& [broker, registration] : context_.registrations)
    if (registration.has_stopped) DeclareDead(broker);
  batch_.Take();  // nobody is there to get them
}

Controller::Requests Controller::StopWaiting() {
  while (!context_.awaited.empty()) DeclareDead(*context_.awaited.begin());
  reassignments_.AdvanceAll();
  return batch_.Take();
}

Controller::Requests Controller::OnBrokerStarted(BrokerId broker, LiveBroker live, const BrokerStart& start) {
  Registration& registration = context_.registrations[broker];
  // Earlier releases stored no log dirs.
  if (registration.log_dirs.empty() && start.has_seen_state) registration.log_dirs = start.log_dirs;
  if (start.comeback == Comeback::kUnclean) DistrustLogsOf(broker, registration.log_dirs);
  registration = {.epoch = live.epoch,
                  .incarnation = start.incarnation,
                  .min_isr = start.min_isr,
                  .confirmed_epoch = registration.confirmed_epoch,
                  .log_dirs = start.log_dirs};
  if (const auto named = context_.adoption.brokers.find(broker); named != context_.adoption.brokers.end())
    if (HasLogDirs(start.log_dirs, named->second.log_dirs)) context_.adoption.brokers.erase(named);

  context_.brokers[broker] = std::move(live);
  context_.awaited.erase(broker);
  context_.shutting_down.erase(broker);
  std::erase_if(context_.failed, [&](const Replica& replica) { return replica.broker == broker; });
  std::erase_if(context_.absent_ends, [&](const auto& absent) { return absent.first.broker == broker; });
  batch_.AddFullUpdate(broker);
  batch_.AddBrokersChanged();
  std::vector<Replica> held = context_.ReplicasOn(broker);
  std::erase_if(held,
                [&](const Replica& replica) { return context_.StateOf(replica) == ReplicaState::kDeletionSuccessful; });
  replicas_.Change(held, ReplicaState::kOnline);
  partitions_.TryAllOffline();
  std::vector<Replica> to_delete;
  for (const Replica& replica : held)
    if (context_.being_deleted.contains(replica.partition.topic)) to_delete.push_back(replica);
  replicas_.Change(to_delete, ReplicaState::kOffline);
  replicas_.Change(to_delete, ReplicaState::kDeletionStarted);
  reassignments_.DeleteOn(broker);
  if (context_.awaited.empty()) reassignments_.AdvanceAll();
  return batch_.Take();
}

void Controller::DistrustLogsOf(BrokerId broker, const LogDirIds& log_dirs) {
  for (auto& [partition, leadership] : context_.leadership) {
    const bool is_member = Contains(leadership.isr, broker);
    if (context_.being_deleted.contains(partition.topic) || !Distrust(broker, leadership)) continue;
    if (is_member) ++leadership.partition_epoch;
    if (!log_dirs.empty()) leadership.last_log_dirs[broker] = log_dirs;
    log_.changed(absl::StrCat("partition ", partition.ToString(), ": broker ", broker.value, " may have lost records; ",
                              leadership.ToString()));
  }
}

bool Controller::OnHeartbeat(BrokerId broker) {
  Registration& registration = context_.registrations.at(broker);
  return std::exchange(registration.confirmed_epoch, registration.epoch) != registration.epoch;
}

std::optional<Controller::Requests> Controller::OnLogsReported(const std::vector<LogReport>& reports) {
  bool has_changed = false;
  for (const LogReport& report : reports) {
    const Replica& replica = report.replica;
    const auto found = context_.leadership.find(replica.partition);
    if (found == context_.leadership.end()) continue;
    if (!context_.IsOnline(replica) || context_.being_deleted.contains(replica.partition.topic)) continue;
    if (found->second.leader == replica.broker) {
      batch_.NoteChange(replica.partition);
      has_changed |= NoteLeaderLog(report, found->second);
    } else if (found->second.leader < BrokerId{0} && found->second.leader_epoch == report.leader_epoch) {
      context_.logs[replica] = report.log;
      partitions_.BecomeOnline({replica.partition}, Election::kOffline);
      has_changed |= found->second.leader >= BrokerId{0};
    }
  }
  return has_changed ? std::optional(batch_.Take()) : std::nullopt;
}

// Every report of a slow leader may arrive after its next leader epoch has begun. Its epochs still hold then. Its log
// end does not: a replica that is absent now may have fetched more since.
bool Controller::NoteLeaderLog(const LogReport& report, Leadership& leadership) {
  const TopicPartition& partition = report.replica.partition;
  const std::map<LeaderEpoch, Offset>& starts = report.log.epoch_starts;
  const auto last_of = [](const auto& epochs) { return epochs.empty() ? LeaderEpoch{-1} : epochs.rbegin()->first; };
  const bool is_current = report.leader_epoch == leadership.leader_epoch;
  const bool is_newer = report.is_of_leader && last_of(starts) > last_of(leadership.epoch_starts);

  bool has_changed = is_current && NoteAbsentEnds(partition, report.log.end);
  if ((is_current || is_newer) && leadership.isr.size() < context_.assignments.at(partition).size())
    has_changed |= std::exchange(leadership.epoch_starts, starts) != starts;
  return has_changed;
}

// Notes the leader's log end for each absent replica. A new leader epoch keeps them from fetching (RS-08).
bool Controller::NoteAbsentEnds(const TopicPartition& partition, Offset leader_end) {
  bool is_new = false;
  for (const BrokerId broker : context_.assignments.at(partition)) {
    const bool may_fetch = context_.awaited.contains(broker) ||
                           (context_.IsOnline({partition, broker}) && !context_.shutting_down.contains(broker));
    if (!may_fetch && broker != context_.leadership.at(partition).leader)
      is_new |= context_.absent_ends.try_emplace({partition, broker}, leader_end).second;
  }
  return is_new;
}

Controller::Requests Controller::OnBrokerFailed(BrokerId broker) {
  DeclareDead(broker);
  return batch_.Take();
}

void Controller::DeclareDead(BrokerId broker) {
  context_.brokers.erase(broker);
  context_.awaited.erase(broker);
  context_.shutting_down.erase(broker);
  context_.unwritable.erase(broker);
  ReplicaHealth& health = context_.health[broker];
  health.stalled = health.without_table = health.long_without_table = {};
  if (const auto known = context_.registrations.find(broker); known != context_.registrations.end())
    known->second.has_stopped = true;
  batch_.AddBrokersChanged();
  std::vector<TopicPartition> led;
  for (const auto& [partition, leadership] : context_.leadership)
    if (leadership.leader == broker) led.push_back(partition);
  partitions_.BecomeOffline(led);
  partitions_.TryAllOffline();
  std::vector<Replica> lost, being_deleted;
  for (const Replica& replica : context_.ReplicasOn(broker)) {
    if (!context_.being_deleted.contains(replica.partition.topic))
      lost.push_back(replica);
    else if (IsLegal(context_.StateOf(replica), ReplicaState::kDeletionIneligible))
      being_deleted.push_back(replica);
  }
  for (const Replica& replica : context_.unassigned)
    if (replica.broker == broker && context_.StateOf(replica) == ReplicaState::kDeletionStarted)
      being_deleted.push_back(replica);
  replicas_.Change(lost, ReplicaState::kOffline);
  replicas_.Change(being_deleted, ReplicaState::kDeletionIneligible);
  for (const std::string& topic : std::set(context_.being_deleted)) ForgetIfDeleted(topic);
}

Controller::Requests Controller::OnReplicaFailed(const Replica& replica) {
  const auto assigned = context_.assignments.find(replica.partition);
  const bool is_assigned = assigned != context_.assignments.end() &&
                           std::ranges::find(assigned->second, replica.broker) != assigned->second.end();
  if (!is_assigned || context_.being_deleted.contains(replica.partition.topic)) return {};
  if (!context_.failed.insert(replica).second) return {};
  const auto leadership = context_.leadership.find(replica.partition);
  if (leadership != context_.leadership.end() && leadership->second.leader == replica.broker) {
    partitions_.BecomeOffline({replica.partition});
    partitions_.TryAllOffline();
  }
  replicas_.Change({replica}, ReplicaState::kOffline);
  return batch_.Take();
}

std::optional<Controller::Requests> Controller::OnCannotWrite(const std::vector<Replica>& replicas) {
  bool has_changed = false;
  for (const Replica& replica : replicas) {
    if (!context_.HasTopic(replica.partition.topic) || !partitions_.GiveWay(replica)) continue;
    giving_way_.OnGaveWay(replica);
    has_changed = true;
  }
  return has_changed ? std::optional(batch_.Take()) : std::nullopt;
}

std::optional<Controller::Requests> Controller::OnHealthReported(BrokerId broker, ReplicaHealth health) {
  ReplicaHealth& known = context_.health[broker];
  const bool is_first = context_.unreported.erase(broker) > 0;
  const bool has_less_damage = !std::ranges::includes(health.damaged, known.damaged);
  const bool has_scrubbed = health.scrubbed && !health.scrubbed->empty() && health.scrubbed != known.scrubbed;
  const bool has_other_tables = health.without_table != known.without_table;
  known = std::move(health);

  bool has_changed = false;
  for (const TopicPartition& partition : known.damaged) has_changed |= giving_way_.ReplaceUnfit({partition, broker});
  for (const TopicPartition& partition : known.long_without_table)
    has_changed |= giving_way_.ReplaceUnfit({partition, broker});
  for (const auto& [partition, epoch] : known.to_copy_again)
    has_changed |= giving_way_.LetCopyAgain({partition, broker}, epoch);
  if ((is_first || has_less_damage || has_scrubbed || has_other_tables) && context_.awaited.empty()) {
    const size_t before = context_.reassignments.size();
    reassignments_.AdvanceAll();
    has_changed |= context_.reassignments.size() != before;
  }
  return has_changed ? std::optional(batch_.Take()) : std::nullopt;
}

Controller::Requests Controller::OnBrokerStopping(BrokerId broker) {
  if (!context_.IsAlive(broker)) return {};
  context_.shutting_down.insert(broker);
  context_.registrations.at(broker).has_stopped = true;
  std::vector<TopicPartition> led;
  std::vector<Replica> followed;
  for (const Replica& replica : context_.ReplicasOn(broker)) {
    const auto leadership = context_.leadership.find(replica.partition);
    if (leadership == context_.leadership.end() || context_.being_deleted.contains(replica.partition.topic)) continue;
    if (leadership->second.leader == broker)
      led.push_back(replica.partition);
    else
      followed.push_back(replica);
  }
  partitions_.BecomeOnline(led, Election::kControlledShutdown);
  replicas_.Change(followed, ReplicaState::kOffline);
  return batch_.Take();
}

Controller::Requests Controller::CreateTopic(const std::string& topic, const Uuid& id,
                                             const std::vector<std::vector<BrokerId>>& assignments,
                                             TopicSettings settings) {
  context_.topic_ids[topic] = id;
  if (!settings.empty()) context_.topic_settings[topic] = std::move(settings);
  return AddPartitions(topic, assignments);
}

Controller::Requests Controller::AddPartitions(const std::string& topic,
                                               const std::vector<std::vector<BrokerId>>& assignments) {
  auto next = static_cast<int32_t>(context_.PartitionsOf(topic).size());
  std::vector<TopicPartition> partitions;
  std::vector<Replica> replicas;
  for (const std::vector<BrokerId>& assigned : assignments) {
    const TopicPartition partition{topic, next++};
    context_.assignments[partition] = assigned;
    partitions.push_back(partition);
    for (const BrokerId broker : assigned) replicas.push_back({partition, broker});
  }
  partitions_.BecomeNew(partitions);
  replicas_.Change(replicas, ReplicaState::kNew);
  partitions_.BecomeOnline(partitions, Election::kOffline);
  replicas_.Change(replicas, ReplicaState::kOnline);
  return batch_.Take();
}

Controller::Requests Controller::ConfigureTopic(const std::string& topic, TopicSettings settings) {
  context_.topic_settings[topic] = std::move(settings);
  for (const TopicPartition& partition : context_.PartitionsOf(topic)) {
    batch_.NoteChange(partition);  // also without a leader
    partitions_.BeginEpoch(partition);
  }
  return batch_.Take();
}

Controller::Requests Controller::ConfigureBrokers(std::map<std::string, std::string> defaults) {
  context_.broker_defaults = std::move(defaults);
  batch_.AddBrokersChanged();
  return batch_.Take();
}

void Controller::Adopt(const AdoptionPlan& plan) {
  for (const auto& [partition, replicas] : context_.assignments) {
    batch_.NoteChange(partition);
    giving_way_.Forget(partition);
  }
  ControllerContext adopted;
  adopted.controller_epoch = context_.controller_epoch;
  adopted.registrations = std::move(context_.registrations);
  for (auto& [broker, registration] : adopted.registrations) {
    registration.has_stopped = true;
    registration.log_dirs.clear();  // so only brokers that register after the adoption have any
  }
  adopted.adoption = plan.adoption;
  adopted.sends_states = true;

  for (const auto& [name, topic] : plan.topics) {
    adopted.topic_ids[name] = topic.id;
    adopted.topic_settings[name] = topic.settings;
  }
  for (const auto& [name, partition] : plan.partitions) {
    batch_.NoteChange(name);
    adopted.assignments[name] = partition.replicas;
    adopted.leadership[name] = partition.leadership;
    adopted.partition_states[name] = ElectionState::kOffline;
    for (const BrokerId broker : partition.replicas) adopted.replica_states[{name, broker}] = ReplicaState::kOffline;
    adopted.unreported.insert(partition.replicas.begin(), partition.replicas.end());
  }
  context_ = std::move(adopted);
}

Controller::IsrDecision Controller::AlterIsr(const Replica& leader, LeaderEpoch leader_epoch, int32_t partition_epoch,
                                             const std::vector<BrokerId>& isr) {
  const auto found = context_.leadership.find(leader.partition);
  if (found == context_.leadership.end() || !context_.HasTopic(leader.partition.topic))
    return {KafkaError::kUnknownTopicOrPartition, {}};

  Leadership& leadership = found->second;
  if (leader_epoch < leadership.leader_epoch) return {KafkaError::kFencedLeaderEpoch, leadership};
  if (leadership.leader != leader.broker || leader_epoch != leadership.leader_epoch)
    return {KafkaError::kInvalidRequest, leadership};
  if (partition_epoch != leadership.partition_epoch) return {KafkaError::kInvalidUpdateVersion, leadership};

  // A leader that no follower reaches proposes an empty ISR to give way, or the same ISR if it stays.
  const bool is_cut_off = isr.empty() || isr == leadership.isr;
  if (isr.empty() && giving_way_.Elect(leader.partition)) return {KafkaError::kFencedLeaderEpoch, leadership};

  // A refusal raises the epoch too. The leader then commits records without the refused follower, so a late copy of
  // this proposal must fail even if that follower is eligible by then.
  ++leadership.partition_epoch;
  if (is_cut_off) giving_way_.OnCutOff(leader.partition);
  if (const KafkaError error = CheckIsr(leader, isr); error != KafkaError::kNone) {
    batch_.AddLeaderAndIsr(leader.broker, leader.partition, /*is_new=*/false);
    return {error, leadership};
  }

  giving_way_.LookAtIsr(leader.partition);
  SetIsr(leader.partition, isr, context_, leadership);
  giving_way_.LookAtIsr(leader.partition);
  batch_.AddUpdateMetadata(leader.partition);
  log_.changed(absl::StrCat("partition ", leader.partition.ToString(), ": ", leadership.ToString()));
  const Leadership now = leadership;  // what follows from it reaches the leader as a request
  reassignments_.Advance(leader.partition);
  return {KafkaError::kNone, now};
}

KafkaError Controller::CheckIsr(const Replica& leader, const std::vector<BrokerId>& isr) const {
  if (isr.empty()) return KafkaError::kIneligibleReplica;  // no replica can take over
  const std::vector<BrokerId>& replicas = context_.assignments.at(leader.partition);
  const auto is_replica = [&](BrokerId broker) { return Contains(replicas, broker); };
  if (!Contains(isr, leader.broker) || !std::ranges::all_of(isr, is_replica)) return KafkaError::kInvalidRequest;

  const auto is_eligible = [&](BrokerId broker) {
    return context_.IsOnline({leader.partition, broker}) && !context_.shutting_down.contains(broker);
  };
  return std::ranges::all_of(isr, is_eligible) ? KafkaError::kNone : KafkaError::kIneligibleReplica;
}

ApiError Controller::Reassign(const TopicPartition& partition, const std::optional<std::vector<BrokerId>>& replicas) {
  batch_.NoteChange(partition);
  return replicas ? reassignments_.Begin(partition, *replicas) : reassignments_.Cancel(partition);
}

void Controller::ElectPreferred(const std::vector<TopicPartition>& partitions) {
  std::vector<TopicPartition> elsewhere;
  for (const TopicPartition& partition : partitions) {
    const auto assigned = context_.assignments.find(partition);
    const auto leadership = context_.leadership.find(partition);
    if (assigned == context_.assignments.end() || leadership == context_.leadership.end()) continue;
    if (!assigned->second.empty() && assigned->second.front() != leadership->second.leader)
      elsewhere.push_back(partition);
  }
  partitions_.BecomeOnline(elsewhere, Election::kPreferred);
}

void Controller::ElectUnclean(const TopicPartition& partition) {
  if (context_.StateOf(partition) == ElectionState::kOffline) partitions_.BecomeOnline({partition}, Election::kUnclean);
}

ApiError Controller::ElectLeader(const TopicPartition& partition, Election election) {
  const auto leadership = context_.leadership.find(partition);
  if (leadership == context_.leadership.end() || !context_.HasTopic(partition.topic))
    return {KafkaError::kUnknownTopicOrPartition, "there is no such partition"};
  const BrokerId& leader = leadership->second.leader;

  if (election == Election::kUnclean) {
    if (leader >= BrokerId{0} && giving_way_.ElectUnclean(partition)) return {};
    if (leader >= BrokerId{0}) return {KafkaError::kElectionNotNeeded, "it has a leader"};
    ElectUnclean(partition);
    if (leader >= BrokerId{0}) return {};
    return {KafkaError::kEligibleLeadersNotAvailable, "none of its replicas is alive"};
  }

  const BrokerId preferred = context_.assignments.at(partition).front();
  if (leader == preferred) return {KafkaError::kElectionNotNeeded, "the preferred leader leads already"};
  ElectPreferred({partition});
  if (leader == preferred) return {};
  const bool is_in_sync = context_.IsOnline({partition, preferred}) && Contains(leadership->second.isr, preferred);
  return {KafkaError::kPreferredLeaderNotAvailable,
          absl::StrCat("broker ", preferred.value,
                       is_in_sync ? " has a damaged log, a table that does not serve, or a disk that stalls or is full"
                                  : " is dead or not in sync")};
}

}  // namespace slipstream
