#include "tests/sim/mirror/source_clients.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/steady_timer.hpp>

#include <algorithm>

#include "log/base/clock.h"

namespace slipstream::mirror_sim {
namespace {

constexpr std::chrono::milliseconds kOld = std::chrono::hours(24 * 30);
constexpr std::chrono::milliseconds kWakeEvery{400};  // one of the quiet partitions
constexpr int64_t kWakingWritesMax = 20;

}  // namespace

SourceClients::SourceClients(asio::io_context& io, Random& random, const MirrorOptions& options, ModelCluster& source,
                             ModelCluster& target, std::vector<CopyCheck>& checks)
    : io_(io),
      random_(random),
      options_(options),
      source_(source),
      target_(target),
      checks_(checks),
      rows_(checks.size()),
      tasks_(io) {}

void SourceClients::Start() {
  for (int32_t partition = 0; partition < options_.busy_partitions(); ++partition) {
    while (rows_[static_cast<size_t>(partition)].written < options_.records_before) WriteSome(partition);
    tasks_.Spawn(Write(partition));
  }
  const auto spawn = [this](std::chrono::milliseconds interval, std::function<void(int32_t partition)> act) {
    if (interval.count() > 0) tasks_.Spawn(Every(interval, std::move(act)));
  };
  for (int32_t partition = options_.busy_partitions(); partition < options_.partitions; ++partition)
    WriteSome(partition);
  if (options_.quiet_partitions > 0)
    spawn(kWakeEvery, [this](int32_t partition) {
      for (int64_t left = random_.Chance({1, 2}) ? 1 : kWakingWritesMax; left > 0; --left) WriteSome(partition);
    });
  spawn(options_.group_commit_every, [this](int32_t partition) { Commit(partition); });
  spawn(options_.compact_every, [this](int32_t partition) {
    if (random_.Chance({1, 2}))
      return TargetLog(partition).Compact(random_, [&](Offset removed) { CheckOf(partition).OnCopyRemoved(removed); });
    // Where rows repeat, only their order tells which one a copy is of: so none may be missing.
    if (options_.repeated_rows > 0) return;
    SourceLog(partition).Compact(random_, [&](Offset removed) { CheckOf(partition).OnRemoved(removed); });
  });
  const auto new_start = [this](const ModelLog& log, Offset to) {
    return random_.Chance(options_.keeps_nothing) ? to : Offset{random_.Between(log.start().value, to.value)};
  };
  spawn(options_.retain_every, [this, new_start](int32_t partition) {
    ModelLog& log = SourceLog(partition);
    Offset to = log.last_stable();
    if (options_.repeated_rows > 0) to = std::clamp(CheckOf(partition).copied_to(), log.start(), to);
    log.RemoveBelow(new_start(log, to));
    CheckOf(partition).OnRemovedBelow(log.start());
  });
  spawn(options_.retain_target_every, [this, new_start](int32_t partition) {
    ModelLog& log = TargetLog(partition);
    log.RemoveBelow(new_start(log, log.end()));
    CheckOf(partition).OnCopyRemoved(log.start() + -1);
    if (log.start() == log.end()) CheckOf(partition).OnAllCopiesRemoved();
  });
  spawn(options_.elect_every, [this](int32_t partition) {
    (random_.Chance({1, 2}) ? source_ : target_).BeginEpoch(partition);
  });
  spawn(options_.delete_checkpoints_every, [this](int32_t) {
    target_.DeleteGroup(kCheckpoints);
    for (CopyCheck& check : checks_) check.OnCheckpointDeleted();
  });
  spawn(options_.forget_every, [this](int32_t partition) {
    if (random_.Chance({1, 4})) TargetLog(partition).ForgetEarlierBatches();
    TargetLog(partition).ForgetProducers(SystemClock().WallTime());
  });
}

asio::awaitable<void> SourceClients::End() {
  has_ended_ = true;
  co_await tasks_.WaitForAll();
  for (int32_t partition = 0; partition < options_.partitions; ++partition)
    for (const auto& [producer, sequence] : std::exchange(rows_[static_cast<size_t>(partition)].transactions, {}))
      EndTransaction(partition, producer, random_.Chance({1, 2}));
}

asio::awaitable<void> SourceClients::Every(std::chrono::milliseconds interval,
                                           std::function<void(int32_t partition)> act) {
  asio::steady_timer timer(io_);
  while (!has_ended_) {
    timer.expires_after(random_.WaitUpTo(2 * interval));
    (void)co_await timer.async_wait(kAwait);
    if (has_ended_) break;
    const auto partition = static_cast<int32_t>(random_.Below(static_cast<uint64_t>(options_.partitions)));
    if (source_.Has(partition)) act(partition);
  }
}

asio::awaitable<void> SourceClients::Write(int32_t partition) {
  asio::steady_timer timer(io_);
  std::chrono::milliseconds until_quiet = random_.WaitUpTo(2 * options_.quiet_every);
  while (!has_ended_) {
    const std::chrono::milliseconds pause = random_.WaitUpTo(2 * options_.produce_every);
    until_quiet -= pause;
    const bool is_quiet = options_.quiet_every.count() > 0 && until_quiet.count() < 0;
    if (is_quiet) until_quiet = random_.WaitUpTo(2 * options_.quiet_every);
    timer.expires_after(is_quiet ? random_.WaitUpTo(options_.quiet_max) : pause);
    (void)co_await timer.async_wait(kAwait);
    if (!has_ended_ && source_.Has(partition)) WriteSome(partition);
  }
}

void SourceClients::WriteSome(int32_t partition) {
  Rows& rows = rows_[static_cast<size_t>(partition)];
  ModelLog& log = SourceLog(partition);
  if (!rows.transactions.empty() && random_.Chance({1, 3})) {
    const int64_t producer = rows.transactions.begin()->first;
    rows.transactions.erase(rows.transactions.begin());
    return EndTransaction(partition, producer, !random_.Chance(options_.aborted));
  }
  std::vector<ModelRecord> records(static_cast<size_t>(random_.Between(1, options_.batch_records_max)));
  const Timestamp now = SystemClock().WallTime();
  for (size_t i = 0; i < records.size(); ++i) {
    ModelRecord& record = records[i];
    const int64_t row = options_.repeated_rows > 0 ? rows.written % options_.repeated_rows : rows.written;
    ++rows.written;
    record.offset = log.end() + static_cast<int64_t>(i);
    record.key = absl::StrCat("key ", row % options_.keys);
    record.value = absl::StrCat("row ", row);
    record.timestamp = options_.times == MirrorOptions::Times::kNone  ? Timestamp{-1}
                       : options_.times == MirrorOptions::Times::kNow ? now
                                                                      : Timestamp{now.value - kOld.count()};
    if (options_.repeated_rows > 0 && options_.times == MirrorOptions::Times::kOld) record.timestamp.value = row;
    if (!options_.has_tombstones()) continue;
    record.key = absl::StrCat("key ", random_.Below(static_cast<uint64_t>(options_.keys)));
    if (random_.Chance(options_.tombstones)) record.tombstone_header = kRowHeader;
  }
  ModelLog::WhoWrites who;
  if (random_.Chance(options_.transactional)) {
    const int64_t producer = random_.Between(1, kTransactionalProducers);
    int32_t& sequence = rows.transactions[producer];
    who = {{producer, 0, sequence}, true};
    sequence += static_cast<int32_t>(records.size());
  }
  log.Append(records, who, options_.compression);
  CheckOf(partition).OnWritten(records, who.producer.producer_id);
}

void SourceClients::EndTransaction(int32_t partition, int64_t producer, bool is_committed) {
  SourceLog(partition).EndTransaction({producer, 0, -1}, is_committed ? ControlType::kCommit : ControlType::kAbort);
  CheckOf(partition).OnTransactionEnd(producer, is_committed);
}

void SourceClients::Commit(int32_t partition) {
  GroupOffset& committed = source_.OffsetOf(kReaders, partition);
  const int64_t from = std::max<int64_t>(0, committed.offset.value);
  committed.offset = Offset{random_.Between(from, std::max(from, SourceLog(partition).last_stable().value))};
}

}  // namespace slipstream::mirror_sim
