#include "tests/sim/cluster/simulation.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>

#include "log/check.h"
#include "tests/sim/cluster/checks.h"
#include "tests/sim/cluster/clients.h"
#include "tests/sim/cluster/process.h"

namespace slipstream::cluster {
namespace {

using Ms = std::chrono::milliseconds;

constexpr Ms kHealsWithin{60'000};
constexpr Ms kProducesOn{1000};  // after the last request that a fault held up
constexpr Ms kLastPauses{1000};  // longer than any pause of a process that has ended
constexpr uint64_t kNever = uint64_t{1} << 62;

enum class Ending { kKill, kPowerCut, kCleanStop };

// What a process runs on. Outlives its processes.
struct Node {
  Node(int32_t node_number, const sim::Options& normal)
      : number(node_number), work(io.get_executor()), disk_options(normal) {}

  const int32_t number;
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work;
  sim::Options disk_options;
  std::shared_ptr<SimulatedDisk> disk = std::make_shared<SimulatedDisk>();
  std::unique_ptr<Process> process;
  uint64_t process_number = 0;
  bool paused = false;               // as with SIGSTOP
  std::optional<Ending> next_crash;  // nullopt: it is drawn
  Ending last_ending = Ending::kCleanStop;
  std::set<int32_t> proposing;  // the partitions for which it waits for a decision on the ISR
};

class ClusterSimulation {
 public:
  ClusterSimulation(uint64_t seed, const ClusterOptions& options, bool echo)
      : options_(options),
        random_(seed),
        scheduler_(random_),
        trace_(scheduler_.clock(), echo),
        network_(options_, random_, scheduler_, [this](int32_t node) { return FindProcess(node); }),
        world_{options_, random_, scheduler_, trace_, network_},
        checks_(options_, trace_) {
    for (int32_t number = 1; number <= options_.nodes; ++number) {
      Node& node = *nodes_.emplace_back(std::make_unique<Node>(number, options_.disk));
      SLIP_CHECK(node.disk->CreateDirectories("/disk").ok() && node.disk->SyncDirectory("/").ok());
    }
  }
  ~ClusterSimulation() { EndAll(); }

  void Run() {
    for (const std::unique_ptr<Node>& node : nodes_) StartProcess(*node);
    CreateTopic();
    for (int32_t i = 1; i <= options_.producers; ++i) StartClient(i);
    StartClient(0);
    DrawFaults();
    RunUntil(scheduler_.now() + options_.faults_last);
    Heal();
    RunUntil(scheduler_.now() + options_.request_timeout + kProducesOn);
    for (const std::unique_ptr<Client>& client : clients_) client->Close();
    const Clock::TimePoint deadline = scheduler_.now() + kHealsWithin;
    while (!Failed() && !Unsettled().empty()) {
      if (scheduler_.now() >= deadline) {
        trace_.Report("INV-30", absl::StrCat("not settled after ", kHealsWithin.count(), " ms: ", Unsettled()));
        return;
      }
      RunUntil(scheduler_.now() + Ms(100));
    }
    if (!Failed()) checks_.CheckEnd();
  }

  Outcome TakeOutcome() {
    Outcome outcome;
    outcome.violation = trace_.violation();
    outcome.last_events.assign(trace_.last_events().begin(), trace_.last_events().end());
    outcome.hash = trace_.hash();
    outcome.events = trace_.events();
    outcome.records = checks_.committed();
    outcome.elections = checks_.elections();
    outcome.excuses = checks_.excuses();
    for (const std::unique_ptr<Node>& node : nodes_) outcome.processes += node->process_number;
    outcome.virtual_time = std::chrono::duration_cast<Ms>(scheduler_.clock().Now().time_since_epoch());
    return outcome;
  }

 private:
  bool Failed() const { return trace_.violation().has_value(); }
  std::pair<Process*, uint64_t> FindProcess(int32_t node) const {
    const Node& found = *nodes_[static_cast<size_t>(node) - 1];
    return {found.process.get(), found.process_number};
  }
  std::string Unsettled() const {
    std::vector<Process*> processes{nullptr};
    for (const std::unique_ptr<Node>& node : nodes_) processes.push_back(node->process.get());
    return checks_.Unsettled(processes);
  }

  // One handler of the clients or of a node, drawn among those that have one.
  bool RunOneReady() {
    const size_t count = nodes_.size() + 1;
    const size_t first = random_.Below(count);
    for (size_t i = 0; i < count; ++i) {
      const size_t at = (first + i) % count;
      if (at == nodes_.size()) {
        if (scheduler_.RunOneReady()) return true;
      } else if (!nodes_[at]->paused && nodes_[at]->io.poll_one() > 0) {
        Observe(*nodes_[at]);
        return true;
      }
    }
    return false;
  }

  void RunUntil(Clock::TimePoint end) {
    while (!Failed()) {
      while (!Failed() && RunOneReady()) {
      }
      if (!scheduler_.AdvanceToNext(end)) break;
    }
    if (scheduler_.now() < end) scheduler_.clock().AdvanceTo(end);
  }

  void Observe(Node& node) {
    if (node.process == nullptr) return;
    checks_.Look(node.number, *node.process, *node.disk);
    WatchProposals(node);
    if (const ControllerService* const controller = node.process->controller(); controller != nullptr) {
      checks_.LookAtController(controller->context());
      LetNewMembersTakeOver(controller->context());
      LetNewLeadersFail(controller->context());
    }
    if (node.disk->crashed())
      EndProcess(node,
                 node.next_crash.value_or(random_.Chance(options_.power_cut) ? Ending::kPowerCut : Ending::kKill));
    else if (node.process->ready_to_close())
      EndProcess(node, Ending::kCleanStop);
  }

  void StartProcess(Node& node) {
    if (node.process != nullptr) return;
    ++node.process_number;
    node.next_crash.reset();
    node.process = Process::Start(world_, node.number, node.io, node.disk, node.disk_options);
    trace_.Tell("node ", node.number, " starts");
    if (node.process != nullptr)
      checks_.OnStarted(node.number, *node.process, *node.disk, node.last_ending == Ending::kPowerCut);
  }

  void EndProcess(Node& node, Ending ending) {
    constexpr const char* kHow[] = {" is killed", " loses power", " stops"};
    trace_.Tell("node ", node.number, kHow[static_cast<int>(ending)]);
    if (ending != Ending::kCleanStop) node.disk->CrashAfter(0);
    std::unique_ptr<Process> process = std::move(node.process);
    process->End();
    while (node.io.poll_one() > 0) checks_.Look(node.number, *process, *node.disk);
    if (!process->ended())
      for (const std::string& event : trace_.last_events()) std::fprintf(stderr, "  %s\n", event.c_str());
    SLIP_CHECK(process->ended());
    const absl::Status closed = process->CloseLogs();
    // It may die on the way.
    if (ending == Ending::kCleanStop && node.disk->crashed()) ending = Ending::kKill;
    if (ending == Ending::kCleanStop && !closed.ok())
      trace_.Report("INV-17", absl::StrCat("node ", node.number, ": ", closed.message()));
    node.disk->CrashAfter(0);  // nothing comes after it
    ended_.push_back(std::move(process));
    if (ending == Ending::kPowerCut) {
      constexpr Survives kSurvives[] = {Survives::kNothing, Survives::kEverything, Survives::kRandomPart,
                                        Survives::kTornAnywhere};
      node.disk = node.disk->AfterPowerCut(random_.Pick(kSurvives), random_.Next());
    } else {
      node.disk->Restart();
    }
    node.last_ending = ending;
    if (over_) return;
    scheduler_.After(random_.WaitUpTo(healed_ ? Ms(100) : options_.away_max), [this, &node] {
      if (!over_) StartProcess(node);
    });
  }

  void CreateTopic() {
    while (!Failed()) {
      RunUntil(scheduler_.now() + Ms(50));
      CreateTopicsRequest request;
      request.topics.push_back(
          {.name = kTopic, .num_partitions = options_.partitions, .replication_factor = options_.replication_factor});
      CreateTopicsResponse response;
      ControllerService& controller = *nodes_.front()->process->controller();
      const bool all_there = controller.context().brokers.size() == nodes_.size();
      if (!all_there) continue;
      controller.Handle(request, response);
      SLIP_CHECK(response.topics.front().error_code == KafkaError::kNone);
      return;
    }
  }

  void StartClient(int32_t number) {
    Client& client = *clients_.emplace_back(std::make_unique<Client>(world_, checks_, number));
    ++clients_running_;
    asio::co_spawn(scheduler_.io(), number == 0 ? client.Consume() : client.Produce(),
                   [this](const std::exception_ptr& thrown) {
                     if (thrown) std::rethrow_exception(thrown);
                     --clients_running_;
                   });
  }

  // --- faults
  void Every(Ms mean, std::function<void(Node&)> act) {
    if (mean.count() == 0) return;
    scheduler_.After(random_.WaitUpTo(2 * mean), [this, mean, act = std::move(act)] {
      if (healed_) return;
      act(*random_.Pick(nodes_));
      Every(mean, act);
    });
  }

  // In the middle of what it does next; or `soon`, if it does nothing.
  void Crash(Node& node, Ms soon) {
    if (node.process == nullptr) return;
    node.disk->CrashAfter(random_.Below(20));
    scheduler_.After(random_.WaitUpTo(soon), [this, &node, number = node.process_number] {
      if (!healed_ && number == node.process_number && node.process != nullptr) node.disk->CrashAfter(0);
    });
  }

  // At once, also if the node is idle.
  void CrashNow(Node& node, Ending ending) {
    if (node.process == nullptr) return;
    node.next_crash = ending;
    node.disk->CrashAfter(0);
    asio::post(node.io, [] {});  // a step, after which it is observed
  }

  // The restarted controller cannot tell by itself that the other broker has restarted too.
  void FailRack(Node& node) {
    CrashNow(node, Ending::kPowerCut);
    CrashNow(*nodes_.front(), Ending::kKill);
  }

  void DrawFaults() {
    Every(options_.crash_every, [this](Node& node) { Crash(node, Ms(200)); });
    // As when somebody restarts all of them because the disks are slow.
    Every(options_.kill_all_every, [this](Node&) {
      for (const std::unique_ptr<Node>& node : nodes_) SlowDown(*node);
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
    Every(options_.slow_disk_every, [this](Node& node) { SlowDown(node); });
  }

  void SlowDown(Node& node) {
    trace_.Tell("node ", node.number, "'s disk is slow");
    node.disk_options.io_delay_max = random_.Wait(Ms(50), Ms(500));
    scheduler_.After(random_.WaitUpTo(Ms(3000)), [this, &node] { node.disk_options = options_.disk; });
  }

  // They keep their power: else all members of the ISR could lose the same records.
  void KillAll() {
    if (healed_) return;
    trace_.Tell("all nodes are killed");
    for (const std::unique_ptr<Node>& node : nodes_) {
      node->next_crash = Ending::kKill;
      Crash(*node, Ms(5));
    }
  }

  // As when a broker is back, and leads again what it is the preferred leader of.
  void LetNewMembersTakeOver(const ControllerContext& context) {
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
  void LetNewLeadersFail(const ControllerContext& context) {
    for (const auto& [partition, leadership] : context.leadership) {
      const BrokerId leader = leadership.leader;
      const bool is_new = std::exchange(leaders_[partition], leader) != leader;
      if (is_new && !healed_ && leader.value > Process::kController && random_.Chance(options_.fails_when_elected))
        CrashNow(*nodes_[static_cast<size_t>(leader.value) - 1], Ending::kPowerCut);
    }
  }

  void WatchProposals(Node& leader) {
    if (healed_) return;
    for (int32_t partition = 0; partition < options_.partitions; ++partition) {
      const HostedPartition* const led = leader.process->catalog().FindPartition({kTopic, partition});
      if (led == nullptr || !led->replicas.is_changing())
        leader.proposing.erase(partition);
      else if (leader.proposing.insert(partition).second)
        HarmNewMembers(leader, led->replicas);
    }
  }

  // A follower that is cut off keeps just the records that it had when it was proposed for the ISR. Otherwise its next
  // fetch hides a proposal that came too early, or that the leader has forgotten. One that loses power has even fewer,
  // and the leader repeats its proposal to a controller that did not see the restart.
  void HarmNewMembers(const Node& leader, const InSyncReplicas& replicas) {
    const bool cuts = random_.Chance(options_.cut_at_proposal), rack_fails = random_.Chance(options_.rack_at_proposal);
    for (const BrokerId replica : replicas.set().replicas) {
      if (replicas.IsInSync(replica)) continue;
      if (cuts) Cut(replica.value, leader.number, /*out=*/false, /*in=*/true);
      if (rack_fails) FailRack(*nodes_[static_cast<size_t>(replica.value) - 1]);
    }
  }

  // As an operator who balances leaders: any replica in sync may take over at any time, from a leader that is alive.
  void MoveLeader(const TopicPartition& partition, BrokerId to) {
    Process* const process = nodes_.front()->process.get();
    if (process == nullptr || nodes_.front()->paused) return;
    ControllerService& controller = *process->controller();
    const auto assigned = controller.context().assignments.find(partition);
    if (assigned == controller.context().assignments.end()) return;
    std::vector<BrokerId> replicas = assigned->second;
    const auto preferred = std::ranges::find(replicas, to);
    if (preferred == replicas.end()) return;
    std::iter_swap(preferred, replicas.begin());
    AlterPartitionReassignmentsRequest order;
    order.topics.push_back({kTopic, {{partition.partition, std::move(replicas)}}});
    AlterPartitionReassignmentsResponse ordered;
    controller.Handle(order, ordered);
    ElectLeadersRequest elect;
    elect.topic_partitions = {{{kTopic, {partition.partition}}}};
    ElectLeadersResponse elected;
    controller.Handle(elect, elected);
    trace_.Tell("node ", to.value, " is the preferred leader of ", partition.ToString());
  }

  // From one other node or client, or from all; sometimes one way only.
  void CutOff(Node& node) {
    const bool from_all = random_.Chance({1, 3});
    const auto one = static_cast<int32_t>(random_.Between(kClient, options_.nodes));
    const bool out = random_.Chance({3, 4}), in = !out || random_.Chance({3, 4});
    for (int32_t other = kClient; other <= options_.nodes; ++other)
      if (other != node.number && (from_all || other == one)) Cut(node.number, other, out, in);
  }

  void Cut(int32_t node, int32_t other, bool out, bool in) {
    trace_.Tell("node ", node, " is cut off from ", other, out ? ", out" : "", in ? ", in" : "");
    if (out) network_.Cut(node, other);
    if (in) network_.Cut(other, node);
    scheduler_.After(random_.WaitUpTo(options_.cut_max), [this, node, other] {
      network_.Mend(node, other);
      network_.Mend(other, node);
    });
  }

  void Heal() {
    trace_.Tell("no more faults");
    healed_ = true;
    network_.Heal();
    for (const std::unique_ptr<Node>& node : nodes_) {
      node->paused = false;
      node->disk_options = options_.disk;
      if (node->process != nullptr && !node->disk->crashed()) node->disk->CrashAfter(kNever);
    }
  }

  void EndAll() {
    over_ = true;
    for (const std::unique_ptr<Client>& client : clients_) client->Close();
    for (const std::unique_ptr<Node>& node : nodes_)
      if (node->process != nullptr) EndProcess(*node, Ending::kKill);
    scheduler_.clock().Advance(2 * kLastPauses);
    bool ran = true;
    while (ran) {
      ran = scheduler_.RunOneReady();
      for (const std::unique_ptr<Node>& node : nodes_) ran |= node->io.poll_one() > 0;
    }
    SLIP_CHECK_EQ(clients_running_, 0);
    ended_.clear();
  }

  const ClusterOptions options_;
  Random random_;
  sim::Scheduler scheduler_;
  sim::Trace trace_;
  Network network_;
  World world_;
  Checks checks_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::vector<std::unique_ptr<Process>> ended_;  // something of them may still sleep
  std::vector<std::unique_ptr<Client>> clients_;
  std::map<TopicPartition, std::vector<BrokerId>> isrs_;  // as the controller had them last
  std::map<TopicPartition, BrokerId> leaders_;            // likewise
  int clients_running_ = 0;
  bool healed_ = false, over_ = false;
};

}  // namespace

void Outcome::Add(const Outcome& other) {
  hash = hash * 31 + other.hash;
  events += other.events;
  records += other.records;
  elections += other.elections;
  excuses += other.excuses;
  processes += other.processes;
  virtual_time += other.virtual_time;
}

std::string Outcome::ToString() const {
  return absl::StrCat(events, " events in ", virtual_time.count(), " ms, ", records, " committed records, ", elections,
                      " elections, ", processes, " processes, ", excuses, " excused losses, hash ", absl::Hex(hash));
}

Outcome SimulateCluster(uint64_t seed, const ClusterOptions& options, bool echo) {
  ClusterSimulation simulation(seed, options, echo);
  simulation.Run();
  return simulation.TakeOutcome();
}

}  // namespace slipstream::cluster
