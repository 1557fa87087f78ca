// What else happens in the clusters: producers and consumers of the source, and brokers that compact and remove
// records, elect leaders and forget producers; people who delete the mirror's checkpoints.
#pragma once

#include <map>
#include <vector>

#include "log/base/task_group.h"
#include "tests/sim/mirror/copy_check.h"
#include "tests/sim/mirror/model_cluster.h"
#include "tests/sim/mirror/options.h"

namespace slipstream::mirror_sim {

inline constexpr char kReaders[] = "readers";  // a group at the source
inline constexpr char kCheckpoints[] = "slipstream-mirror-positions.source.target";
inline constexpr int64_t kTransactionalProducers = 3;

class SourceClients {
 public:
  // All outlive this. `checks`: by partition.
  SourceClients(asio::io_context& io, Random& random, const MirrorOptions& options, ModelCluster& source,
                ModelCluster& target, std::vector<CopyCheck>& checks);

  void Start();
  // Ends open transactions; returns once nobody writes any more.
  asio::awaitable<void> End();

 private:
  struct Rows {
    int64_t written = 0;
    std::map<int64_t, int32_t> transactions;  // open ones: the next sequence, by producer
  };

  asio::awaitable<void> Every(std::chrono::milliseconds interval, std::function<void(int32_t partition)> act);
  asio::awaitable<void> Write(int32_t partition);
  void WriteSome(int32_t partition);
  void EndTransaction(int32_t partition, int64_t producer, bool is_committed);
  void Commit(int32_t partition);
  ModelLog& SourceLog(int32_t partition) { return source_.logs()[static_cast<size_t>(partition)]; }
  ModelLog& TargetLog(int32_t partition) { return target_.logs()[static_cast<size_t>(partition)]; }
  CopyCheck& CheckOf(int32_t partition) { return checks_[static_cast<size_t>(partition)]; }

  asio::io_context& io_;
  Random& random_;
  const MirrorOptions& options_;
  ModelCluster& source_;
  ModelCluster& target_;
  std::vector<CopyCheck>& checks_;
  std::vector<Rows> rows_;
  TaskGroup tasks_;
  bool has_ended_ = false;
};

}  // namespace slipstream::mirror_sim
