// A simulated machine of a cluster.
#pragma once

#include <absl/strings/str_cat.h>

#include <boost/asio/executor_work_guard.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/base/check.h"
#include "tests/sim/cluster/process.h"

namespace slipstream::cluster {

enum class Ending { kKill, kPowerCut, kCleanStop, kDiskLost };

inline std::shared_ptr<SimulatedDisk> EmptyDisk() {
  auto disk = std::make_shared<SimulatedDisk>();
  SLIP_CHECK(disk->CreateDirectories("/disk").ok() && disk->SyncDirectory("/").ok());
  return disk;
}

// What a process runs on. Outlives its processes.
struct Node {
  Node(int32_t node_number, const sim::Options& normal)
      : number(node_number), work(io.get_executor()), disk_options(normal) {}

  const int32_t number;
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work;
  sim::Options disk_options;
  std::string log_dir = absl::StrCat("/disk/node", number);  // a lock knows it by its path
  std::shared_ptr<SimulatedDisk> disk = EmptyDisk();
  std::unique_ptr<Process> process;
  uint64_t process_number = 0;
  bool paused = false;               // as with SIGSTOP
  bool stays_down = false;           // no new process starts meanwhile
  bool is_replaced = false;          // another machine has its number and address: it can send requests, but gets none
  std::optional<Ending> next_crash;  // nullopt: it is drawn
  Ending last_ending = Ending::kCleanStop;
};
using Nodes = std::vector<std::unique_ptr<Node>>;  // node N is at N - 1

}  // namespace slipstream::cluster
