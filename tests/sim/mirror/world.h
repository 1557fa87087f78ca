// What all simulations of mirrors have: two clusters with their clients, the network, the mirrors that were started,
// and the checks of all that these write.
#pragma once

#include <boost/asio/executor_work_guard.hpp>

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/kafka/virtual_time.h"
#include "tests/sim/mirror/copy_check.h"
#include "tests/sim/mirror/model_cluster.h"
#include "tests/sim/mirror/simulation.h"
#include "tests/sim/mirror/source_clients.h"
#include "tests/sim/mirror/transit.h"
#include "tools/mirror/mirror.h"

namespace slipstream::mirror_sim {

inline constexpr std::chrono::milliseconds kLookForEnd{100};
inline constexpr std::chrono::minutes kCopyMax{3};  // until the target has all, once there are no faults

// A mirror, from its start to its end or death. Its clients end later, since what has left them may still arrive.
struct Process {
  explicit Process(SimNetwork& network) : client(network.AddHost()) {}

  bool is_alive() const { return !has_ended && !client.is_dead(); }
  std::string DescribePartitions() const;

  SimNetwork::Host& client;
  std::unique_ptr<Mirror> mirror;
  size_t number = 0;
  int64_t requests_left = 0;  // until it is killed; 0: it is not
  int32_t repaired = 0;       // partitions
  bool has_ended = false;
  absl::Status result;  // once it has ended
};

// Runs one mirror at a time, on its own context, so that it can stand still while the others go on.
struct Machine {
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
  TaskGroup tasks{io};
  Process* process = nullptr;  // the last one
  bool is_frozen = false;
};

class World {
 public:
  // Each may be empty.
  struct Observers {
    std::function<void()> on_request;  // before and after a broker handles one
    std::function<void(const Process&, const FollowNotice&)> on_notice;
    // Returns true if the request that is handled now was not sent under the partition's latest assignment.
    std::function<bool(int32_t log)> is_from_former_owner;
    // A mirror has committed this offset in either cluster.
    std::function<void(const std::string& group, int32_t log, Offset offset)> on_committed;
    std::function<void(int32_t log, OffsetRange offsets)> on_appended;  // a mirror's batch, at the target
    std::function<void(int32_t log)> on_end_asked;                      // likewise: see ModelCluster::Events
    bool has_own_records = false;  // the story writes and checks them, and judges how its mirrors end
  };

  World(uint64_t seed, const MirrorOptions& options, bool echo);

  // Runs `story`, and then kills the mirrors that are left.
  Outcome Run(asio::awaitable<void> story, Observers observers);

  MirrorConfig BasicConfig() const;
  // `machine`: nullptr if the mirror runs on the context of the clusters.
  Process& Start(MirrorConfig config, Machine* machine, bool until_caught_up = false);
  // Draws when the process is killed and paused. Returns when it is to stop.
  std::chrono::milliseconds PlanFaults(Process& process);
  void Kill(Process& process);
  asio::awaitable<void> StopCleanly(Process& process);
  asio::awaitable<void> Sleep(std::chrono::milliseconds duration);

  bool IsCopied() const;
  // Lets the group read the source up to here, and looks where it would go on at the target.
  asio::awaitable<void> CheckGroup(int32_t log, Offset read);
  // Waits until the mirror says that its copy is complete until now. REQUIRES: nobody writes, and faults have ended.
  asio::awaitable<void> AwaitNoLoss(Process& process);
  void CheckNoted();  // call it when all mirrors have stopped cleanly

  std::chrono::milliseconds now() const { return time_.passed(); }
  bool has_faults() const { return now() < options_.faults_last && !trace_.violation(); }
  uint64_t writes() const { return writes_; }  // batches that the target has appended
  asio::io_context& io() { return io_; }
  Random& random() { return random_; }
  sim::Trace& trace() { return trace_; }
  ModelCluster& source() { return source_; }
  ModelCluster& target() { return target_; }
  SimNetwork& network() { return network_; }
  SourceClients& clients() { return *clients_; }
  CopyCheck& CheckOf(int32_t log) { return checks_.at(static_cast<size_t>(log)); }
  std::list<Machine>& machines() { return machines_; }

 private:
  ModelCluster::Events SourceEvents();
  ModelCluster::Events TargetEvents();
  bool IsRequestLate(int32_t log) const;
  void OnAppended(int32_t log, ByteSpan batch, const ModelLog::Appended& appended);
  void OnCheckpointStored(int32_t log, const MirrorCheckpoint& checkpoint);
  void OnNotice(Process& process, const FollowNotice& notice);
  bool SaysNoPlace(const FollowNotice& notice, const TopicPartition& name);
  void OnNoPlace(const TopicPartition& name);
  asio::awaitable<void> RunOne(Process& process, bool until_caught_up);
  asio::awaitable<void> CheckLossOften(Process& process);
  asio::awaitable<void> PauseSometimes(Process& process);
  asio::awaitable<void> RunAndEnd(asio::awaitable<void> story);

  const MirrorOptions options_;
  VirtualTime time_;
  Random random_;
  asio::io_context io_{1};
  std::list<Machine> machines_;
  sim::Trace trace_;
  std::vector<CopyCheck> checks_;
  MirrorTransit transit_;
  SimNetwork network_;
  ModelCluster source_, target_;
  std::optional<SourceClients> clients_;
  std::list<Process> processes_;
  TaskGroup tasks_;
  Observers observers_;
  uint64_t writes_ = 0, kills_ = 0;
  std::map<int32_t, bool> ends_late_;  // by log: its last batch came late
  bool is_undecidable_ = false;
  bool is_over_ = false;
};

}  // namespace slipstream::mirror_sim
