#include "embed/table/table_log.h"

#include <algorithm>
#include <utility>

#include "fetcher/log_responses.h"

namespace slipstream {
namespace {

// Each table that loads has about three reads in memory, and readers of the heap wait while one is applied.
constexpr size_t kTableReadBytes = 256 << 10;

// Runs on the thread that owns the log.
TableLogFacts FactsOfLog(const PartitionLog& log, const TablePosition& position) {
  const LogConfig& config = log.config();
  return {.topic_id = log.topic_id().value_or(Uuid{}),
          .start = log.log_start_offset(),
          .end = log.log_end_offset(),
          .high_watermark = log.high_watermark(),
          .last_stable = log.last_stable_offset(),
          .compacted = log.compacted_offset(),
          .tombstone_bound = log.tombstones().bound,
          .tombstones_removed_below = log.tombstones_removed_below(),
          .seen_epoch = EpochAt(log, Offset{position.seen_end.value - 1}),
          .confirmed_epoch = EpochAt(log, Offset{log.high_watermark().value - 1}),
          .deletes_old = config.MayDeleteOld() && (config.retention_ms.count() >= 0 || config.retention_bytes >= 0)};
}

// `wanted`: nullopt if only the facts are wanted.
asio::awaitable<Replicas::Status> ReadForTable(ReplicaReads& reads, const TablePosition& position,
                                               const std::optional<TableLog::Request>& wanted,
                                               TableLog::Result& result) {
  const TopicPartition& partition = position.partition;
  const LeaderEpoch leader_epoch = reads.LeaderEpochOf(partition);
  LogDirKey log_dir{};
  const ReplicaReads::Look look = [&](PartitionLog& log) {
    result.facts = FactsOfLog(log, position);
    log_dir = log.log_dir_key();
  };

  Replicas::Status status;
  if (!wanted) {
    status = co_await reads.LookAt(partition, look);
  } else {
    const Replicas::ReadRequest request{.partition = {partition.topic, partition.partition},
                                        .offset = wanted->from.value,
                                        .bytes_max = kTableReadBytes,
                                        .wait = wanted->wait,
                                        .read_committed = true,
                                        .leader_epoch = wanted->wait.count() > 0 ? wanted->leader_epoch.value : -1};
    status = co_await reads.ReadWhenReady(request, reads.TopicIdOf(partition), result.fetched, &look);
  }

  // Another thread may have looked at the log, so the role counts only if it has lasted.
  if (!result.facts || reads.LeaderEpochOf(partition) != leader_epoch) co_return status;
  TableLogFacts& facts = *result.facts;
  facts.leader_epoch = leader_epoch;
  facts.leads = reads.Leads(partition);
  facts.knows_end = reads.KnowsEnd(partition, facts.high_watermark);
  if (wanted && wanted->wants_leaders_end && !facts.leads)
    facts.leader_high_watermark = reads.LeaderHighWatermark(partition, log_dir);
  co_return status;
}

asio::awaitable<Replicas::Status> ProveForTable(ReplicaShard& shard, const TablePosition& position,
                                                TableLog::Result& result) {
  const Replicas::Status proven = co_await shard.led().ProveLeadership(position.partition, result.proof);
  if (!proven.ok()) co_return shard.ExplainClosing(proven);

  const std::optional<TableLog::Request> only_facts;
  co_return co_await ReadForTable(shard.reads(), position, only_facts, result);
}

auto ReportTo(TableLog::Done done) {
  return [done = std::move(done)](Replicas::Status status, TableLog::Result& result) {
    result.status = std::move(status);
    done(result);
  };
}

}  // namespace

void TableLog::Prove(const TablePosition& position, Done done) const {
  shard_.Start(
      Result(), [&shard = shard_, position](Result& result) { return ProveForTable(shard, position, result); },
      ReportTo(std::move(done)));
}

void TableLog::Read(const TablePosition& position, const Request& request, Done done) const {
  Start(position, request, std::move(done));
}

void TableLog::Inspect(const TablePosition& position, Done done) const {
  Start(position, std::nullopt, std::move(done));
}

void TableLog::Start(const TablePosition& position, std::optional<Request> request, Done done) const {
  shard_.Start(
      Result(),
      [&shard = shard_, position, request](Result& result) {
        return ReadForTable(shard.reads(), position, request, result);
      },
      ReportTo(std::move(done)));
}

}  // namespace slipstream
