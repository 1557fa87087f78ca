// The Consumers of a backup, one for each thread that fetches. The first thread is the backup's own.
//
// All Consumers run on the backup's thread, so cursors, tails and restore points need no lock. Only their connections
// run on the other threads: see thread_endpoint.h.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "fetcher/client/consumer.h"
#include "log/base/io_thread.h"
#include "log/base/thread_load.h"
#include "tools/backup/write/source_partition.h"

namespace slipstream {

// Returns how many of its partitions an overloaded thread gives away, so that both threads have about the same work.
size_t CountForRelief(const ThreadWork& overloaded, double other_share);

// Used on the backup's thread.
class FetchThreads {
 public:
  struct Owner {
    Consumer::Events& events;
    std::function<void(SourcePartition&)> assign_again;  // it was withdrawn, and has another thread now
    std::function<void(const std::string&)> warn;
  };

  // `consumer`: for all threads together. `threads`: copy.threads. `source` and the events outlive this.
  FetchThreads(asio::io_context& io, ConsumerConfig consumer, int32_t threads, const ClusterMetadata& source,
               Owner owner);

  bool Assign(SourcePartition& partition);  // as Consumer::Assign
  // Call it for each partition of a response. A full response starts the measuring of the threads.
  void NoteFetched(SourcePartition& partition, size_t bytes, bool is_full);
  void FetchNow();
  void Close();
  asio::awaitable<void> WaitForEnd();

 private:
  struct Thread {
    std::optional<ThreadLoad> load;       // used on that thread
    std::shared_ptr<IoThread> other;      // nullptr: the backup's own
    std::map<BrokerId, Endpoint> opened;  // where it has a first connection
    std::optional<Consumer> consumer;
  };
  struct BusyPartition {
    std::shared_ptr<SourcePartition> partition;
    size_t bytes = 0;  // since the last measurement
  };

  bool AddThread();
  asio::awaitable<void> Tend();
  void Transfer(const ThreadRelief& relief, size_t partitions);

  asio::io_context& io_;
  ConsumerConfig config_;
  const ClusterMetadata& source_;
  const Owner owner_;
  size_t threads_at_start_, threads_max_;
  std::deque<Thread> threads_;
  size_t assigned_ = 0;
  absl::flat_hash_map<const SourcePartition*, BusyPartition> busy_;
  bool is_tended_ = false, has_full_response_ = false;
  TaskGroup tasks_;
};

}  // namespace slipstream
