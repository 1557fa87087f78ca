// A simulated machine of a cluster.
#pragma once

#include <boost/asio/executor_work_guard.hpp>

#include <memory>
#include <optional>
#include <vector>

#include "tests/sim/cluster/process.h"

namespace slipstream::cluster {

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
};
using Nodes = std::vector<std::unique_ptr<Node>>;  // node N is at N - 1

}  // namespace slipstream::cluster
