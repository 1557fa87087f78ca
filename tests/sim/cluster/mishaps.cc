#include "tests/sim/cluster/mishaps.h"

#include <algorithm>
#include <utility>

#include "controller/elections/eligible_replicas.h"
#include "tests/sim/cluster/topic_changes.h"

namespace slipstream::cluster {
namespace {

constexpr std::chrono::milliseconds kOperatorLooksEvery{50};

bool WaitsForOtherDisks(const TopicPartition& partition, const ControllerContext& context) {
  const Leadership& led = context.leadership.at(partition);
  return led.leader < BrokerId{0} && !HasCompleteReplica(led) && ReplicasToWaitFor(partition, led, context).empty() &&
         LacksLastLogs(partition, led, context);
}

bool IsCatchingUp(const TopicPartition& partition, const ControllerContext& context) {
  const Leadership& led = context.leadership.at(partition);
  return led.leader >= BrokerId{0} && led.isr.size() < context.assignments.at(partition).size();
}

void ElectUnclean(ControllerService& controller, const TopicPartition& partition) {
  ElectLeadersRequest request;
  request.election_type = ElectionType::kUnclean;
  request.topic_partitions = {{{partition.topic, {partition.partition}}}};
  ElectLeadersResponse response;
  controller.Handle(request, response);
}

}  // namespace

void Mishaps::Begin() {
  if (world_.options.mishap != Mishap::kNone) Repeat();
  if (world_.options.mishap != Mishap::kNone || world_.options.LosesDisks()) Tend();
}

void Mishaps::Repeat() {
  world_.scheduler.After(world_.random.WaitUpTo(2 * world_.options.mishap_every), [this] {
    if (faults_.healed()) return;
    if (world_.options.mishap == Mishap::kWrongDirs) SwapDisks();
    if (world_.options.mishap == Mishap::kStaleCopy) UseStaleCopy();
    if (world_.options.mishap == Mishap::kLostStore) LoseStore();
    Repeat();
  });
}

// A deployment of all brokers, or the correction of one. The disk of `lead`'s controller has the cluster's state.
void Mishaps::SwapDisks() {
  const Node* const one = world_.random.Chance({1, 2}) ? world_.random.Pick(nodes_).get() : nullptr;
  for (const std::unique_ptr<Node>& node : nodes_) {
    const bool is_controller = !world_.options.is_embedded && node->number == Process::kController;
    if (is_controller || (one != nullptr && one != node.get())) continue;
    Disk& spare = spare_[node->number];
    if (spare == nullptr) spare = EmptyDisk();
    Restart(*node, spare);
  }
}

void Mishaps::Restart(Node& node, Disk disk) {
  next_[node.number] = std::move(disk);
  if (node.process != nullptr && world_.options.mishap == Mishap::kWrongDirs && world_.random.Chance({1, 2}))
    return node.process->StopCleanly();
  faults_.CrashNow(node, Ending::kKill);
}

void Mishaps::BeforeStart(Node& node) {
  const auto next = next_.extract(node.number);
  if (next.empty()) return;

  world_.trace.Tell("node ", node.number, " gets another disk");
  spare_[node.number] = std::exchange(node.disk, next.mapped());
  node.led = node.led_before_crash = {};
  node.last_ending = Ending::kDiskLost;
  checks_.OnDiskLost(node.number);
  contents_.OnDiskLost(node.number);
}

// Its own disk is gone then, so the others must have all committed records.
void Mishaps::UseStaleCopy() {
  Node& node = *nodes_.back();
  if (node.process == nullptr || node.paused || node.disk->crashed()) return;
  if (stale_copy_ == nullptr) {
    stale_copy_ = node.disk->AfterPowerCut(Survives::kEverything, /*seed=*/0);
  } else if (checks_.OthersHaveAll(node.number)) {
    ++counts_.stale_copies;
    Restart(node, std::exchange(stale_copy_, nullptr));
  }
}

void Mishaps::LoseStore() {
  if (store_ == Store::kRight) {
    if (world_.random.Chance({1, 2})) world_.controllers->BackUpStore();
    store_ = Store::kBackedUp;
    return;
  }

  // Nothing would be left of a partition without a log.
  for (int32_t partition = 0; partition < world_.options.partitions; ++partition)
    if (checks_.CommittedOf(partition).empty()) return;
  if (store_ != Store::kBackedUp || !world_.controllers->LoseStore()) return;
  store_ = Store::kLost;

  const auto gone = std::ranges::find_if(nodes_, [this](const auto& node) { return MayLeaveOut(*node); });
  if (gone == nodes_.end()) return;
  left_out_ = gone->get();
  world_.trace.Tell("node ", left_out_->number, " is left out");
  left_out_->stays_down = true;
  faults_.CrashNow(*left_out_, Ending::kKill);
}

// The checks know one leader for each epoch, so it must not have begun one that the others have not heard of.
bool Mishaps::MayLeaveOut(const Node& node) const {
  const auto is_needed = [&](const auto& entry) {
    const auto& [partition, led] = entry;
    return led.leader < BrokerId{0} || led.leader == BrokerId{node.number} ||
           !checks_.IsNewestLeader(partition.partition, led.leader.value);
  };
  return !node.paused && checks_.OthersHaveAll(node.number) &&
         std::ranges::none_of(world_.controllers->context().leadership, is_needed);
}

ControllerService* Mishaps::LeadController() const {
  const Node& node = *nodes_.front();
  return node.process == nullptr || node.paused ? nullptr : node.process->controller();
}

void Mishaps::Tend() {
  world_.scheduler.After(kOperatorLooksEvery, [this] { Tend(); });
  if (store_ >= Store::kLost) return Adopt();
  // The end of the faults may have called off a crash.
  for (const auto& [node, disk] : next_)
    if (faults_.healed()) faults_.CrashNow(*nodes_[static_cast<size_t>(node) - 1], Ending::kKill);
  if (world_.scheduler.now() < acts_again_at_) return;

  // An unclean election takes the best live replica. So the operator looks and elects in one step: if the controller
  // declared the broker with the records dead in between, the election would give them up too.
  if (world_.controllers != nullptr) {
    world_.controllers->Ask([this](embedded::ClusterCore& cluster) {
      for (const TopicPartition& lost : EndWaiting(cluster.context())) cluster.Elect(lost, Election::kUnclean);
    });
  } else if (ControllerService* const controller = LeadController()) {
    for (const TopicPartition& lost : EndWaiting(controller->context())) ElectUnclean(*controller, lost);
  }
}

void Mishaps::Adopt() {
  if (left_out_ != nullptr && !left_out_->stays_down) left_out_ = nullptr;  // it is back too early, and counts
  if (store_ == Store::kLost && world_.controllers->image().adoption.number > 0) {
    store_ = Store::kAdopted;
    ++counts_.adoptions;
    if (left_out_ != nullptr) ++counts_.left_out;
    if (left_out_ != nullptr) left_out_->stays_down = false;
  }

  world_.controllers->Ask([this](embedded::ClusterCore& cluster) {
    if (store_ == Store::kAdopted) ReplaceSettings(cluster, world_.options.FirstSettings());
    if (cluster.context().adoption.number > 0) return;

    WantedAdoption wanted;
    for (const std::unique_ptr<Node>& node : nodes_)
      if (node.get() != left_out_) wanted.brokers.push_back(BrokerId{node->number});
    for (int32_t partition = 0; asks_for_choice_ && partition < world_.options.partitions; ++partition)
      wanted.topics_from[absl::StrCat(kTopic, ":", partition)] = BrokerId{ChooseLog(partition)};
    const ApiError error = cluster.Adopt(wanted).error;
    if (error.code == KafkaError::kInconsistentTopicId && !std::exchange(asks_for_choice_, true)) return;
    if (!error.ok() && error.code != KafkaError::kRequestTimedOut) world_.trace.Report("INV-30", error.message);
  });
}

// The brokers cannot always prove that they have followed one store. The operator knows who has all committed records.
int32_t Mishaps::ChooseLog(int32_t partition) const {
  for (const std::unique_ptr<Node>& node : nodes_)
    if (node.get() != left_out_ && checks_.HasAll(partition, node->number)) return node->number;
  return -1;
}

std::vector<TopicPartition> Mishaps::EndWaiting(const ControllerContext& context) {
  std::vector<TopicPartition> waiting;
  bool is_catching_up = false;
  for (const auto& [partition, led] : context.leadership) {
    if (!context.HasTopic(partition.topic)) continue;
    if (WaitsForOtherDisks(partition, context)) waiting.push_back(partition);
    is_catching_up |= IsCatchingUp(partition, context);
  }
  // The disk in use may have the only complete log of another partition.
  if (waiting.empty() || (is_catching_up && !world_.options.LosesDisks())) return {};
  ++counts_.refused_elections;
  if (world_.options.LosesDisks()) {
    for (const TopicPartition& partition : waiting)
      world_.trace.Tell("the operator gives up on the lost disks of ", partition.ToString());
    return waiting;
  }

  const BrokerId broker = world_.random.Pick(context.leadership.at(waiting.front()).last_eligible);
  if (const Disk spare = spare_[broker.value]) {
    Restart(*nodes_[static_cast<size_t>(broker.value) - 1], spare);
  } else {
    world_.trace.Report("INV-30", "an election waits for a disk that is there");
  }
  acts_again_at_ = world_.scheduler.now() + world_.options.ResumesWithin() / 2;
  return {};
}

bool Mishaps::IsOver() const {
  if (world_.options.mishap == Mishap::kNone) return true;
  if (!next_.empty() || store_ == Store::kLost) return false;
  if (world_.controllers == nullptr && LeadController() == nullptr) return false;

  const ControllerContext& context =
      world_.controllers != nullptr ? world_.controllers->context() : LeadController()->context();
  const auto is_served = [&](const auto& entry) {
    const Leadership& led = entry.second;
    if (led.leader < BrokerId{0}) return false;
    const Node& leader = *nodes_[static_cast<size_t>(led.leader.value) - 1];
    return leader.process != nullptr && leader.process->catalog().FindPartition(entry.first) != nullptr;
  };
  return std::ranges::all_of(context.leadership, is_served);
}

}  // namespace slipstream::cluster
