// Applies a replica's committed records to a TableStore, step by step. Each step reads the log without a thread, and
// changes the store in a task.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>

#include "embed/table/table_fitness.h"
#include "embed/table/table_log.h"
#include "embed/table/table_state.h"
#include "embed/table/table_store.h"
#include "embed/table/table_threads.h"
#include "fetcher/follow_notice.h"
#include "slipstream/table.h"

namespace slipstream {

// Any thread may call the public functions.
class TableApplier {
 public:
  struct Listener {
    std::function<void(const FollowNotice&)> notice;
    std::function<void(const TableState&, const Table::Progress&)> publish;  // after each change
    TableFitness& fitness;
  };

  // All outlive this.
  TableApplier(TableLog log, TableStore& store, TableThreads& threads, Listener listener);
  ~TableApplier() { Stop(); }

  Replicas::Status Start();  // opens the store, and waits for that; once
  void Stop() { tasks_.Stop(); }
  void ReportDamage(absl::Status damage);  // that a reader has found

 private:
  using Pause = std::chrono::milliseconds;  // from the start of a step to the start of the next
  struct Step {
    bool compares = false;  // it reads the last batch again
    bool waits = false;     // for new records
  };

  // The rest runs in the tasks.
  void Run(const std::function<std::optional<Pause>()>& part);
  void Begin();
  std::optional<Pause> BeginRead();  // nullopt: the read has begun
  Pause EndRead(const Step& step, const TableLog::Result& read);
  absl::Status OpenStore();
  void CheckRetention(const TableLogFacts& log);
  Pause Rebuild(absl::string_view why, const TableLogFacts& log);
  Pause Apply(const TableLog::Result& read);
  absl::Status Discard(absl::string_view why);
  Pause FailOnStore(const absl::Status& error);
  Pause Fail(Replicas::Status status);
  Pause SetChecked(std::optional<LeaderEpoch> epoch);
  void Publish();

  const TopicPartition partition_;
  const TableLog log_;
  TableStore& store_;
  const TableTasks tasks_;
  const Listener listener_;

  std::chrono::steady_clock::time_point step_began_;
  Replicas::Status status_;  // of the last step
  std::optional<LeaderEpoch> checked_in_;
  Table::Progress counts_;      // only records and rebuilds
  bool is_at_end_ = false;      // the last read has left no committed record
  bool has_caught_up_ = false;  // since it has last begun to serve
  bool has_replica_ = true, is_refused_ = false;

  std::mutex damage_mutex_;
  absl::Status damage_;
};

}  // namespace slipstream
