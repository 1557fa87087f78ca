#include "tests/sim/cluster/faults.h"

#include <absl/strings/str_join.h>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>
#include "tests/sim/cluster/topic_changes.h"

namespace slipstream::cluster {

void Faults::AfterStep(Node& node) {
  disks_.AfterStep(node);
  WatchProposals(node);
  const ControllerService* const controller = node.process->controller();
  if (controller != nullptr) AfterDecision(controller->context());
}

void Faults::AfterDecision(const ControllerContext& context) {
  LetLastMembersLoseDisks(context);  // first: the next one notes the ISRs
  LetNewMembersTakeOver(context);
  LetNewLeadersFail(context);
  if (options_.late_state_every.count() > 0) NoteStates(context);
}

void Faults::Every(Ms mean, std::function<void(Node&)> act) {
  if (mean.count() == 0) return;
  scheduler_.After(random_.WaitUpTo(2 * mean), [this, mean, act = std::move(act)] {
    if (healed_) return;
    act(*random_.Pick(nodes_));
    Every(mean, act);
  });
}

// In the middle of what it does next; or `soon`, if it does nothing.
void Faults::Crash(Node& node, Ms soon) {
  if (node.process == nullptr) return;
  node.disk->CrashAfter(random_.Below(20));
  scheduler_.After(random_.WaitUpTo(soon), [this, &node, number = node.process_number] {
    if (!healed_ && number == node.process_number && node.process != nullptr) node.disk->CrashAfter(0);
  });
}

// At once, also if the node is idle.
void Faults::CrashNow(Node& node, Ending ending) {
  if (node.process == nullptr) return;
  node.next_crash = ending;
  node.disk->CrashAfter(0);
  asio::post(node.io, [] {});  // a step, after which it is observed
  node.may_have_work = true;
}

// The restarted controller cannot tell by itself that the other broker has restarted too.
void Faults::FailRack(Node& node) {
  CrashNow(node, Ending::kPowerCut);
  if (controllers_ != nullptr) return controllers_->Kill();
  CrashNow(*nodes_.front(), Ending::kKill);
}

void Faults::Begin() {
  Every(options_.crash_every, [this](Node& node) { Crash(node, Ms(200)); });
  // As when somebody restarts all of them because the disks are slow.
  Every(options_.kill_all_every, [this](Node&) {
    for (const std::unique_ptr<Node>& node : nodes_) disks_.SlowDown(*node);
    scheduler_.After(random_.WaitUpTo(Ms(500)), [this] { KillAll(); });
  });
  Every(options_.rack_fails_every, [this](Node& node) { FailRack(node); });
  Every(options_.stop_every, [](Node& node) {
    if (node.process != nullptr) node.process->StopCleanly();
  });
  Every(options_.pause_every, [this](Node& node) {
    if (std::exchange(node.paused, true)) return;
    trace_.Tell("node ", node.number, " is paused");
    scheduler_.After(random_.WaitUpTo(options_.pause_max), [this, &node] {
      trace_.Tell("node ", node.number, " goes on");
      node.paused = false;
    });
  });
  Every(options_.cut_every, [this](Node& node) { CutOff(node); });
  Every(options_.move_every, [this](const Node& node) {
    const uint64_t partition = random_.Below(static_cast<uint64_t>(options_.partitions));
    MoveLeader({kTopic, static_cast<int32_t>(partition)}, BrokerId{node.number});
  });
  Every(options_.slow_disk_every, [this](Node& node) { disks_.SlowDown(node); });
  Every(options_.stall_every, [this](Node& node) { disks_.Stall(node); });
  Every(options_.full_disk_every, [this](Node& node) { disks_.Fill(node); });
  Every(options_.power_at_flush_every, [this](Node& node) { disks_.CutPowerAtNextFlush(node); });
  Every(options_.empty_disk_every, [this](Node& node) { LoseDisk(node); });
  Every(options_.replace_every, [this](Node& node) { Replace(node); });
  Every(options_.reassign_every, [this](const Node&) { Reassign(); });
  Every(options_.late_state_every, [this](Node& node) { SendLateState(node); });
  Every(options_.configure_every, [this](const Node&) { ChangeSettings(); });
  Every(options_.absent_every, [this](Node& node) { SendAway(node); });
  if (controllers_ != nullptr) BeginForControllers();
}

void Faults::BeginForControllers() {
  controllers_->BeginFaults();
  Every(options_.kill_controller_every, [this](const Node&) { controllers_->Kill(); });
  Every(options_.lease_expires_every, [this](const Node&) { controllers_->ExpireLease(); });
  Every(options_.old_store_every, [this](const Node&) { controllers_->RestoreOldStore(); });
  Every(options_.other_topic_every, [this](const Node&) { ChangeOtherTopic(); });
}

void Faults::ChangeOtherTopic() {
  controllers_->Ask([this](embedded::ClusterCore& cluster) {
    if (!cluster.context().topic_ids.contains(kOtherTopic)) {
      trace_.Tell(kOtherTopic, " is to be created");
      cluster.CreateTopic({.name = kOtherTopic, .replication_factor = 2});
    } else if (random_.Chance({1, 4})) {
      cluster.WidenTopic(kOtherTopic, 2);
    } else {
      trace_.Tell(kOtherTopic, " is to be deleted");
      cluster.DeleteTopic(kOtherTopic);
    }
  });
}

bool Faults::IsControllerAway() const {
  return controllers_ == nullptr && (nodes_.front()->process == nullptr || nodes_.front()->paused);
}

void Faults::ChangeSettings() {
  if (IsControllerAway()) return;
  const TopicSettings settings = options_.DrawSettings(random_);
  trace_.Tell("new settings: ", absl::StrJoin(settings, " ", absl::PairFormatter("=")));
  if (controllers_ != nullptr)
    return controllers_->Ask([&](embedded::ClusterCore& cluster) { ReplaceSettings(cluster, settings); });

  IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = ConfigResourceType::kTopic, .resource_name = kTopic});
  for (const auto& [name, value] : settings)
    request.resources.front().configs.push_back({name, ConfigOperation::kSet, value});
  IncrementalAlterConfigsResponse response;
  nodes_.front()->process->controller()->Handle(request, response);
}

// One broker at a time, and never the controller: the others must go on to write and to clean.
void Faults::SendAway(Node& node) {
  if (node.process == nullptr || node.process->controller() != nullptr ||
      std::ranges::any_of(nodes_, &Node::stays_down))
    return;
  trace_.Tell("node ", node.number, " goes away for ", options_.absence.count(), " ms");
  node.stays_down = true;
  if (random_.Chance({1, 2}))
    node.process->StopCleanly();
  else
    Crash(node, Ms(50));
  scheduler_.After(options_.absence, [this, &node] {
    if (!healed_) node.stays_down = false;
  });
}

// Without their power, all replicas may lose the same records.
void Faults::KillAll() {
  if (healed_) return;
  const bool lose_power = random_.Chance(options_.all_lose_power);
  trace_.Tell(lose_power ? "all nodes lose power" : "all nodes are killed");
  for (const std::unique_ptr<Node>& node : nodes_) {
    node->next_crash = lose_power ? Ending::kPowerCut : Ending::kKill;
    Crash(*node, Ms(5));
  }
}

void Faults::CutPowerOfAll() {
  trace_.Tell("all nodes lose power at once");
  for (const std::unique_ptr<Node>& node : nodes_) CrashNow(*node, Ending::kPowerCut);
}

// The controller's disk has the cluster's state.
bool Faults::MayLoseDisk(const Node& node) const {
  return !healed_ && node.number != Process::kController && node.process != nullptr && !node.paused &&
         !node.disk->crashed() && checks_.OthersHaveAll(node.number);
}

void Faults::LoseDisk(Node& node) {
  if (MayLoseDisk(node)) CrashNow(node, Ending::kDiskLost);
}

// The old process wakes up as a follower of its time, with all that it had. If it led, it wakes up once its clients and
// followers have given up their requests: the checks know one log of each broker.
void Faults::Replace(Node& node) {
  if (!MayLoseDisk(node)) return;
  // A member without an epoch is as new as its replacement, so whichever registers last is the broker.
  if (options_.is_embedded && node.process->broker_epoch() < 0) return;

  trace_.Tell("node ", node.number, " is frozen and replaced");
  node.paused = true;
  const Ms at_least = node.process->catalog().topics().empty() ? Ms(0) : options_.request_timeout;
  scheduler_.After(at_least + random_.WaitUpTo(options_.pause_max), [this, &node] {
    trace_.Tell("the replaced node ", node.number, " wakes up");
    node.paused = false;
    scheduler_.After(random_.WaitUpTo(options_.pause_max), [this, &node] { CrashNow(node, Ending::kKill); });
  });
  replace_(node);
}

void Faults::LetLastMembersLoseDisks(const ControllerContext& context) {
  for (const auto& [partition, leadership] : context.leadership) {
    if (leadership.isr.size() != 1 || isrs_[partition].size() <= 1 || !random_.Chance(options_.last_loses_disk))
      continue;
    scheduler_.After(random_.WaitUpTo(Ms(100)),
                     [this, last = leadership.isr.front()] { LoseDisk(*nodes_[static_cast<size_t>(last.value) - 1]); });
  }
}

// As when a broker is back, and leads again what it is the preferred leader of.
void Faults::LetNewMembersTakeOver(const ControllerContext& context) {
  for (const auto& [partition, leadership] : context.leadership) {
    std::vector<BrokerId>& known = isrs_[partition];
    if (known == leadership.isr) continue;
    const std::vector<BrokerId> before = std::exchange(known, leadership.isr);
    for (const BrokerId member : leadership.isr) {
      if (healed_ || std::ranges::find(before, member) != before.end() || !random_.Chance(options_.takes_over))
        continue;
      scheduler_.After(random_.WaitUpTo(Ms(50)), [this, partition, member] {
        if (!healed_) MoveLeader(partition, member);
      });
    }
  }
}

// The controller then sends the request to the next process of that broker, which may lack records.
void Faults::LetNewLeadersFail(const ControllerContext& context) {
  for (const auto& [partition, leadership] : context.leadership) {
    const BrokerId leader = leadership.leader;
    const bool is_new = std::exchange(leaders_[partition], leader) != leader;
    if (is_new && !healed_ && leader.value > Process::kController && random_.Chance(options_.fails_when_elected))
      CrashNow(*nodes_[static_cast<size_t>(leader.value) - 1], Ending::kPowerCut);
  }
}

void Faults::WatchProposals(const Node& leader) {
  if (healed_) return;
  for (int32_t partition = 0; partition < options_.partitions; ++partition) {
    const HostedPartition* const led = leader.process->catalog().FindPartition({kTopic, partition});
    if (led == nullptr || !led->replicas.is_changing())
      proposing_[leader.number].erase(partition);
    else if (proposing_[leader.number].insert(partition).second)
      HarmNewMembers(leader, led->replicas);
  }
}

// A follower that is cut off keeps just the records that it had when it was proposed for the ISR. Otherwise its next
// fetch hides a proposal that came too early, or that the leader has forgotten. One that loses power has even fewer,
// and the leader repeats its proposal to a controller that did not see the restart.
void Faults::HarmNewMembers(const Node& leader, const InSyncReplicas& replicas) {
  const bool cuts = random_.Chance(options_.cut_at_proposal), rack_fails = random_.Chance(options_.rack_at_proposal);
  for (const BrokerId replica : replicas.set().replicas) {
    if (replicas.IsInSync(replica)) continue;
    if (cuts) Cut(replica.value, leader.number, /*out=*/false, /*in=*/true);
    if (rack_fails) FailRack(*nodes_[static_cast<size_t>(replica.value) - 1]);
  }
}

// As an operator who balances leaders: any replica in sync may take over at any time, from a leader that is alive.
void Faults::MoveLeader(const TopicPartition& partition, BrokerId to) {
  if (IsControllerAway()) return;
  const ControllerContext& context =
      controllers_ != nullptr ? controllers_->context() : nodes_.front()->process->controller()->context();
  const auto assigned = context.assignments.find(partition);
  if (assigned == context.assignments.end()) return;
  std::vector<BrokerId> replicas = assigned->second;
  const auto preferred = std::ranges::find(replicas, to);
  if (preferred == replicas.end()) return;
  std::iter_swap(preferred, replicas.begin());
  trace_.Tell("node ", to.value, " is the preferred leader of ", partition.ToString());
  if (controllers_ != nullptr) {
    return controllers_->Ask([&](embedded::ClusterCore& cluster) {
      cluster.Reassign(partition, replicas);
      cluster.Elect(partition, Election::kPreferred);
    });
  }

  ControllerService& controller = *nodes_.front()->process->controller();
  AlterPartitionReassignmentsRequest order;
  order.topics.push_back({kTopic, {{partition.partition, std::move(replicas)}}});
  AlterPartitionReassignmentsResponse ordered;
  controller.Handle(order, ordered);
  ElectLeadersRequest elect;
  elect.topic_partitions = {{{kTopic, {partition.partition}}}};
  ElectLeadersResponse elected;
  controller.Handle(elect, elected);
}

// To at least two brokers: the only replica of a partition leads even after it has lost records.
void Faults::Reassign() {
  if (IsControllerAway()) return;
  std::vector<BrokerId> replicas;
  for (const auto count = static_cast<size_t>(random_.Between(2, options_.nodes - 1)); replicas.size() < count;) {
    const BrokerId broker{random_.Pick(nodes_)->number};
    if (std::ranges::find(replicas, broker) == replicas.end()) replicas.push_back(broker);
  }
  const auto partition = static_cast<int32_t>(random_.Below(static_cast<uint64_t>(options_.partitions)));
  std::string names;
  for (const BrokerId broker : replicas) absl::StrAppend(&names, " ", broker.value);
  trace_.Tell(kTopic, "-", partition, " is to move to nodes", names);
  if (controllers_ != nullptr) {
    const int64_t throttle = random_.Chance({1, 4}) ? random_.Between(50'000, 200'000) : embedded::kNoThrottle;
    return controllers_->Ask([&](embedded::ClusterCore& cluster) {
      cluster.Reassign({kTopic, partition}, replicas, throttle);
    });
  }

  AlterPartitionReassignmentsRequest request;
  request.topics.push_back({kTopic, {{partition, std::move(replicas)}}});
  AlterPartitionReassignmentsResponse response;
  nodes_.front()->process->controller()->Handle(request, response);
}

void Faults::NoteStates(const ControllerContext& context) {
  for (const auto& [partition, now] : context.leadership) {
    std::vector<AssignedPartition>& states = states_[partition.partition];
    if (!states.empty() && states.back().partition_epoch == now.partition_epoch) continue;
    states.push_back({partition, context.topic_ids.at(kTopic), context.assignments.at(partition), now.isr, now.leader,
                      now.leader_epoch, now.partition_epoch});
  }
}

// The node's current state may be meant for an earlier process, which had records that this one has lost.
void Faults::SendLateState(Node& node) {
  const bool may_lack_fences = node.first_full_in && *node.first_full_in < node.process_number;
  if (node.process == nullptr || may_lack_fences) return;
  node.process->NoteEpochs(heard_[node.number]);
  const auto partition = static_cast<int32_t>(random_.Below(static_cast<uint64_t>(options_.partitions)));
  const LeaderEpoch deleted = checks_.LedBeforeDeletion(partition, node.number);
  const LeaderEpoch heard = heard_[node.number][partition];
  std::vector<const AssignedPartition*> late;
  for (const AssignedPartition& state : states_[partition])
    if (state.leader_epoch < heard || (state.leader_epoch <= deleted && state.HasReplica(BrokerId{node.number})))
      late.push_back(&state);
  if (late.empty()) return;
  const AssignedPartition& state = random_.Chance({1, 2}) ? *late.back() : *random_.Pick(late);
  trace_.Tell("node ", node.number, " gets ", state.partition.ToString(), " of partition epoch ", state.partition_epoch,
              " late");
  node.process->TakeState(state, /*is_outdated=*/state.leader_epoch < heard);
}

// From one other node or client, or from all; sometimes one way only.
void Faults::CutOff(Node& node) {
  const bool from_all = random_.Chance({1, 3});
  const auto one = static_cast<int32_t>(random_.Between(kClient, options_.nodes));
  const bool out = random_.Chance({3, 4}), in = !out || random_.Chance({3, 4});
  for (int32_t other = kClient; other <= options_.nodes; ++other)
    if (other != node.number && (from_all || other == one)) Cut(node.number, other, out, in);
}

void Faults::Cut(int32_t node, int32_t other, bool out, bool in) {
  trace_.Tell("node ", node, " is cut off from ", other, out ? ", out" : "", in ? ", in" : "");
  if (out) network_.Cut(node, other);
  if (in) network_.Cut(other, node);
  scheduler_.After(random_.WaitUpTo(options_.cut_max), [this, node, other] {
    network_.Mend(node, other);
    network_.Mend(other, node);
  });
}

void Faults::Heal() {
  trace_.Tell("no more faults");
  healed_ = true;
  network_.Heal();
  if (controllers_ != nullptr) controllers_->Heal();
  disks_.Heal(nodes_);
  for (const std::unique_ptr<Node>& node : nodes_) node->paused = node->stays_down = false;
}

}  // namespace slipstream::cluster
