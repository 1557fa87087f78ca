// What has happened to the rows of one partition in both clusters, and so what a failback owes. No two rows are equal.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "tests/sim/kafka/model_log.h"
#include "tests/sim/trace.h"

namespace slipstream::mirror_sim {

using Rows = std::set<std::string>;  // by their values

// Returns the records that a consumer of committed records gets, also those behind an open transaction.
std::vector<kafka_sim::ModelRecord> CommittedRecords(std::span<const RecordBatchView> batches, Offset start);

// A log, and the rows that it no longer has.
class RowLog {
 public:
  explicit RowLog(kafka_sim::ModelLog& log) : log_(&log) {}

  kafka_sim::ModelLog& log() const { return *log_; }
  std::vector<kafka_sim::ModelRecord> Records() const;
  Rows Present() const;
  // Returns true if retention has removed the row, or would have, had a crash not come first.
  bool HasExpired(const std::string& row) const;
  const Rows& expired() const { return expired_; }  // only those that retention has removed

  void Flush() { flushed_to_ = log_->end(); }
  void Crash(int64_t offsets_max);  // the log loses up to this many offsets, but no flushed ones
  void ExpireBelow(Offset start);

 private:
  kafka_sim::ModelLog* log_;
  Offset flushed_to_{0};
  Rows expired_;
  std::map<std::string, Offset> crashed_;  // where they were
};

// Made when a failback begins.
class FailbackDebt {
 public:
  // `settled`: rows that an earlier failback has saved, so they stay in one cluster.
  FailbackDebt(const RowLog& old_source, const RowLog& standby, const Rows& settled);

  bool has_lost_rows() const { return has_lost_rows_; }  // retention has removed rows that the other cluster never had
  // Returns the rule that is broken, once the mirror says that it has caught up.
  std::optional<sim::Violation> Check(const RowLog& old_source, const Rows& saved) const;

 private:
  Rows in_old_source_, to_save_, to_copy_, copied_;
  bool has_lost_rows_ = false;
};

}  // namespace slipstream::mirror_sim
