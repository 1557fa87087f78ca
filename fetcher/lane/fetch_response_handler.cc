// The four steps of one partition come first: fetch, truncate, append, advance the high watermark. Errors are handled
// in fetch_response_errors.cc. The extra work for copies of another cluster is in source_watching.cc.
#include "fetcher/lane/fetch_response_handler.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fetcher/lane/batch_run.h"
#include "fetcher/reading/fetch_error.h"
#include "fetcher/reading/fetched_batches.h"
#include "session/wire/error_status.h"

namespace slipstream {

// 1. Fetch. A response is stale if the partition was truncated, or got a new leader, after the request (FT-30).
bool FetchResponseHandler::IsFetchCurrent(const FetchPartitionData& asked, const PartitionFetchState& fetch) {
  return fetch.IsFetched() && asked.fetch_offset == fetch.fetch_offset &&
         asked.current_leader_epoch == fetch.current_leader_epoch;
}

// 2. Truncate, if the leader says that the logs diverge. The Truncator does it before the partition's next fetch.
std::optional<size_t> FetchResponseHandler::ProcessPartition(FollowedPartition& partition, FetchPartitionData asked,
                                                             const PartitionData& data) {
  const FetchErrorRule rule = RuleForFetchError(data.error_code);
  if (rule.leader_in_doubt)
    reports_.LeaderInDoubt(absl::StrCat(partition.name().ToString(), ": ", KafkaErrorName(data.error_code)));

  const bool diverges = data.diverging_epoch.end_offset >= Offset{0};
  if ((diverges || rule.action == FetchAction::kResetOffset) && StartTopicCheck(partition)) return std::nullopt;
  if (rule.action != FetchAction::kAppend) {
    OnPartitionError(partition, rule.action, data.error_code, asked.fetch_offset);
    return std::nullopt;
  }
  if (diverges) {
    // Nothing else of the response counts: its high watermark may lie above the point of divergence (FT-35).
    partition.leader_end = {data.diverging_epoch.epoch, data.diverging_epoch.end_offset};
    partitions_.Become(partition, FetchState::kTruncating);
    return std::nullopt;
  }
  return AcceptRecords(partition, asked, data);
}

// 3. Append the batches that AcceptRecords has checked. The LaneWriter writes them; the next fetch begins after them.
void FetchResponseHandler::QueueAppend(FollowedPartition& partition, const FetchPartitionData& asked,
                                       const PartitionData& data, ByteSpan records, const BatchRun& run) {
  partition.log().MarkBegun();
  partition.bytes_being_written = run.bytes;
  const Offset leader_high_watermark = std::max(data.high_watermark, Offset{-1});  // the leader may send any number
  const int64_t lag = std::max<int64_t>(0, leader_high_watermark - run.next_offset);
  accepted_.push_back({.partition = &partition,
                       .batches = records.first(run.bytes),
                       .records = run.records,
                       .batch_count = run.batches,
                       .leader_high_watermark = leader_high_watermark,
                       .leader_log_start_offset = data.log_start_offset});
  // A response with batches of a newer leader says nothing about how active the partition is.
  if (run.end != BatchRun::End::kNewerLeader)
    accepted_.back().evidence = LaneEvidence{.lag = lag,
                                             .response_bytes = run.bytes,
                                             .asked_bytes = asked.partition_max_bytes,
                                             .is_replica = FetchesAsReplica(config_.role())};

  partition.lag = lag;
  if (run.bytes > 0) {
    partition.fetch.FetchFrom(run.next_offset, run.last_epoch);
    partitions_.IncludeInFetch(partition);
  } else {
    partitions_.WatchForQuota(partition);
  }
}

// 4. Advance the high watermark, once the write has ended: to the leader's, but at most to the log end offset.
absl::Status FetchResponseHandler::AdvanceHighWatermarkAndLogStart(FollowedPartition& partition,
                                                                   const FetchedRecords& fetched) {
  PartitionLog& log = partition.log();
  if (log.UpdateHighWatermark(fetched.leader_high_watermark) && partition.progress().TakeReaders())
    reports_.events.OnHighWatermark(partition.name());

  // The log start never passes the high watermark: the log may hold uncommitted records below the leader's log start.
  const Offset log_start = fetched.leader_log_start_offset;
  if (log_start <= log.log_start_offset() || log_start > log.high_watermark()) return absl::OkStatus();
  if (partitions_.jobs().in_background()) {
    RaiseLogStartSoon(partition, log_start);
    return absl::OkStatus();
  }
  const absl::Status raised = log.MaybeIncrementLogStartOffset(log_start);
  partitions_.UpdateLogStart(partition);
  return raised;
}

// --- the whole response, and the checks and reports around these steps

namespace {

// Returns true if the entry has no records, and only shows a high watermark above the fetch offset. The caller may skip
// it: the leader sends its high watermark and log start offset again with the records.
bool OnlyAnnouncesRecords(const PartitionData& data, const FollowedPartition& partition) {
  return data.error_code == KafkaError::kNone && data.records.bytes.empty() &&
         data.diverging_epoch.end_offset < Offset{0} && data.preferred_read_replica < BrokerId{0} &&
         data.high_watermark > partition.fetch.fetch_offset;
}

// Returns true if our log ends at the leader's log start offset, and its last records are from an earlier leader epoch
// and not known to be committed. A leader forgets its epochs below the log start, so it cannot tell whether it had
// other records there. One of those may have ended a transaction, which would stay open in this log forever.
bool EndsInUncheckedRecords(const FollowedPartition& partition, Offset leader_log_start) {
  const PartitionLog& log = partition.log();
  return log.log_end_offset() == leader_log_start && log.high_watermark() < leader_log_start &&
         log.latest_epoch() < partition.fetch.current_leader_epoch;
}

}  // namespace

std::optional<std::span<const FetchedRecords>> FetchResponseHandler::Process(const FetchResponse& response) {
  accepted_.clear();
  trimmed_.clear();
  partitions_.NoteThrottling(response);
  FetchSession& session = partitions_.session();
  if (session.OnResponse(response) != FetchSession::Verdict::kUse) {
    reports_.counters.stale_answers.fetch_add(1, std::memory_order_relaxed);
    return std::nullopt;
  }

  const Clock::TimePoint now = config_.clock->Now();
  // A partial batch at the end of a response is fetched again, so it does not count against the rate limit.
  size_t record_bytes = 0, counted_bytes = 0;
  bool serves_behind = false;
  for (const FetchableTopicResponse& topic : response.responses) {
    for (const PartitionData& data : topic.partitions) {
      record_bytes += data.records.bytes.size();
      const FetchSession::Asked* asked = session.Resolve(topic, data.partition_index);
      FollowedPartition* partition = asked == nullptr ? nullptr : partitions_.Find(asked->partition);
      if (partition != nullptr && partition->bytes_being_written > 0 && OnlyAnnouncesRecords(data, *partition))
        continue;

      const bool expected = partition != nullptr && IsFetchCurrent(asked->data, partition->fetch);
      if (!expected) reports_.counters.stale_answers.fetch_add(1, std::memory_order_relaxed);
      const bool was_behind = expected && partition->lag != 0;
      const std::optional<size_t> accepted = expected ? ProcessPartition(*partition, asked->data, data) : std::nullopt;
      counted_bytes += accepted.value_or(data.records.bytes.size());
      if (expected && accepted > 0u && (was_behind || partition->lag > 0)) serves_behind = true;
    }
  }

  partitions_.tombstones().OnResponseProcessed();
  partitions_.response_size().OnResponse(static_cast<int64_t>(record_bytes), now);
  if (response.throttle_time_ms == 0) partitions_.NoteWithheld(static_cast<int64_t>(record_bytes), serves_behind, now);
  if (config_.rate_limit != nullptr) config_.rate_limit->Take(static_cast<int64_t>(counted_bytes), now);
  return accepted_;
}

std::optional<size_t> FetchResponseHandler::AcceptRecords(FollowedPartition& partition, const FetchPartitionData& asked,
                                                          const PartitionData& data) {
  if (data.preferred_read_replica >= BrokerId{0} && data.preferred_read_replica != reports_.leader_id()) {
    // Such a response has no records and comes without a long poll: the next fetch must wait.
    partitions_.Delay(partition);
    reports_.events.OnReadReplicaNamed(partition.name(), data.preferred_read_replica);
    return std::nullopt;
  }

  partition.early_fetches = 0;
  partition.restarts_at_log_end =
      config_.role() == FetcherRole::kFollower && EndsInUncheckedRecords(partition, data.log_start_offset);
  if (partition.restarts_at_log_end) {
    partitions_.Become(partition, FetchState::kTruncating);
    return std::nullopt;
  }

  const Offset fetch_offset = partition.fetch.fetch_offset;
  const BatchRunRules rules{.fetch_offset = fetch_offset,
                            .last_fetched_epoch = partition.fetch.last_fetched_epoch.value_or(LeaderEpoch{}),
                            .current_leader_epoch = partition.fetch.current_leader_epoch,
                            .may_begin_below = partition.log().local_log_start_offset() == fetch_offset ||
                                               data.log_start_offset >= fetch_offset,
                            .needs_epochs = FetchesAsReplica(config_.role()),
                            .distrusts_last_jump = partition.log().is_replica()};
  ByteSpan records = data.records.bytes;
  BatchRun run = FindBatchRun(records, rules);
  if (run.end == BatchRun::End::kWrong && TrimOverlap(partition, records)) run = FindBatchRun(records, rules);
  if (run.end != BatchRun::End::kComplete && (run.end == BatchRun::End::kWrong || run.bytes == 0)) {
    partition.progress().NoteLeader(data.high_watermark);
    OnUnusableRecords(partition, run, records);
    return std::nullopt;
  }

  const bool has_hole = std::cmp_less(run.records, run.next_offset - fetch_offset) &&
                        ShowsRemovedRecords(records.first(run.bytes), fetch_offset);
  partition.copy_again_from = partitions_.tombstones().OnResponse(partition, data.tombstone_bound, has_hole);
  if (partition.copy_again_from) {
    partitions_.Become(partition, FetchState::kTruncating);
    return std::nullopt;
  }

  NoteSourceBatches(partition, records.first(run.bytes), has_hole);
  QueueAppend(partition, asked, data, records, run);
  return run.bytes;
}

void FetchResponseHandler::OnWriteEnded(const FetchedRecords& fetched, const WriteResult& result) {
  fetched.partition->bytes_being_written = 0;
  if (result.status.ok()) {
    OnWritten(fetched);
  } else {
    OnWriteFailed(fetched, result);
  }
}

void FetchResponseHandler::OnWritten(const FetchedRecords& fetched) {
  FollowedPartition& partition = *fetched.partition;
  const bool wrote = !fetched.batches.empty();
  if (const absl::Status followed = AdvanceHighWatermarkAndLogStart(partition, fetched); !followed.ok())
    partitions_.MarkFailed(partition, followed);
  CountWritten(fetched.batches.size(), fetched.records, fetched.batch_count);

  // A response without records clears the partition's failure only if the partition has caught up. If it is behind,
  // other partitions may have filled the response.
  const bool has_all = !wrote && partition.lag == 0;
  if (wrote || has_all) partitions_.MarkCopied(partition);
  partitions_.Publish(partition);
  PartitionProgress& progress = partition.progress();
  progress.PublishLeader(fetched.leader_high_watermark);

  // The high watermark of a new leader may lag for a moment. So ask with ListOffsets where its log ends: the leader
  // returns that offset only once its high watermark is up to date (KIP-207).
  if (partition.fetch.IsFetched() && progress.TargetIsBeyond(fetched.leader_high_watermark))
    partitions_.Become(partition, FetchState::kCheckingLeaderEnd);
}

// Deleting segments needs the disk. The partition is fetched meanwhile.
void FetchResponseHandler::RaiseLogStartSoon(FollowedPartition& partition, Offset log_start) {
  const bool is_enqueued = std::exchange(partition.disk.next_log_start, log_start).has_value();
  if (is_enqueued) return;

  const auto raise = [this, &partition] {
    const Offset start = std::exchange(partition.disk.next_log_start, std::nullopt).value_or(Offset{});
    if (start > partition.log().high_watermark()) return;  // the high watermark has fallen meanwhile
    const absl::Status raised = partition.log().MaybeIncrementLogStartOffset(start);
    if (!raised.ok() && !partition.fetch.failed) partitions_.MarkFailed(partition, raised);
  };
  partitions_.jobs().Enqueue(partition, raise, [this, &partition] {
    partitions_.Publish(partition);
    partitions_.UpdateLogStart(partition);
  });
}

void FetchResponseHandler::CountWritten(size_t bytes, uint64_t records, uint64_t batches) {
  reports_.counters.bytes.fetch_add(bytes, std::memory_order_relaxed);
  reports_.lane.bytes.fetch_add(bytes, std::memory_order_relaxed);
  reports_.counters.records.fetch_add(records, std::memory_order_relaxed);
  reports_.counters.batches.fetch_add(batches, std::memory_order_relaxed);
}

std::optional<FilePosition> FetchResponseHandler::PlaceOfRecords(const FetchableTopicResponse& topic,
                                                                 int32_t partition_index) {
  partitions_.response_size().OnFirstBytes(config_.clock->Now());
  const FetchSession::Asked* asked = partitions_.session().Resolve(topic, partition_index);
  const FollowedPartition* partition = asked == nullptr ? nullptr : partitions_.Find(asked->partition);
  if (partition == nullptr) return std::nullopt;
  return partition->log().append_position() + partition->bytes_being_written;
}

bool FetchResponseHandler::LeavesWritesAlone(const FetchResponse& response) const {
  if (response.error_code != KafkaError::kNone || !trimmed_.empty()) return false;
  for (const FetchableTopicResponse& topic : response.responses) {
    for (const PartitionData& data : topic.partitions) {
      const FetchSession::Asked* asked = partitions_.session().Resolve(topic, data.partition_index);
      const FollowedPartition* partition = asked == nullptr ? nullptr : partitions_.Find(asked->partition);
      if (partition == nullptr || (partition->bytes_being_written > 0 && !OnlyAnnouncesRecords(data, *partition)))
        return false;
    }
  }
  return true;
}

}  // namespace slipstream
