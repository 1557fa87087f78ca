#include "fetcher/lane/fetch_response_handler.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <utility>

#include "fetcher/client/fetched_batches.h"
#include "fetcher/lane/batch_run.h"
#include "fetcher/lane/copied_records.h"
#include "fetcher/lane/fetch_error.h"
#include "log/base/debug_log.h"
#include "log/base/trouble.h"
#include "log/record/old_message.h"
#include "session/wire/error_status.h"

namespace slipstream {
namespace {

// Returns true if the entry only shows that the leader has more. Its offsets come again with those records.
bool OnlyAnnouncesRecords(const PartitionData& data, const FollowedPartition& partition) {
  return data.error_code == KafkaError::kNone && data.records.bytes.empty() &&
         data.diverging_epoch.end_offset < Offset{0} && data.preferred_read_replica < BrokerId{0} &&
         data.high_watermark > partition.fetch.fetch_offset;
}

// Returns true if the log ends with unconfirmed records of an earlier leader, just where this leader's log starts. A
// leader forgets its epochs below the log start, so it cannot tell whether it had other records there. One of those may
// have ended a transaction, which would stay open in this log forever.
bool EndsInUncheckedRecords(const FollowedPartition& partition, Offset leader_log_start) {
  const PartitionLog& log = partition.log();
  return log.log_end_offset() == leader_log_start && log.high_watermark() < leader_log_start &&
         log.latest_epoch() < partition.fetch.current_leader_epoch;
}

// Returns true for the errors of a leader that learns of a topic, an election or an assignment after its follower.
bool MayBeUninformed(KafkaError error) {
  constexpr std::array kErrors{KafkaError::kUnknownLeaderEpoch, KafkaError::kNotLeaderOrFollower,
                               KafkaError::kUnknownTopicId, KafkaError::kUnknownTopicOrPartition};
  return std::ranges::find(kErrors, error) != kErrors.end();
}

}  // namespace

std::optional<FilePosition> FetchResponseHandler::PlaceOfRecords(const FetchableTopicResponse& topic,
                                                                 int32_t partition_index) {
  partitions_.response_size().OnFirstBytes(config_.clock->Now());
  const FetchSession::Asked* asked = partitions_.session().Resolve(topic, partition_index);
  const FollowedPartition* partition = asked == nullptr ? nullptr : partitions_.Find(asked->partition);
  if (partition == nullptr) return std::nullopt;
  return partition->log().append_position() + partition->bytes_being_written;
}

std::optional<std::span<const FetchedRecords>> FetchResponseHandler::Process(const FetchResponse& response) {
  accepted_.clear();
  cut_.clear();
  partitions_.NoteThrottling(response);
  FetchSession& session = partitions_.session();
  if (session.OnResponse(response) != FetchSession::Verdict::kUse) {
    reports_.counters.stale_answers.fetch_add(1, std::memory_order_relaxed);
    return std::nullopt;
  }
  const Clock::TimePoint now = config_.clock->Now();
  // The part of a batch at the end of a response does not count against a rate limit, since it comes again.
  size_t record_bytes = 0, counted_bytes = 0;
  bool serves_behind = false;
  for (const FetchableTopicResponse& topic : response.responses) {
    for (const PartitionData& data : topic.partitions) {
      record_bytes += data.records.bytes.size();
      const FetchSession::Asked* asked = session.Resolve(topic, data.partition_index);
      FollowedPartition* partition = asked == nullptr ? nullptr : partitions_.Find(asked->partition);
      if (partition != nullptr && partition->bytes_being_written > 0 && OnlyAnnouncesRecords(data, *partition))
        continue;
      // The partition may have been truncated, or got a new leader, since the request was sent (FT-30).
      const bool expected = partition != nullptr && partition->fetch.IsFetched() &&
                            asked->data.fetch_offset == partition->fetch.fetch_offset &&
                            asked->data.current_leader_epoch == partition->fetch.current_leader_epoch;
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

bool FetchResponseHandler::LeavesWritesAlone(const FetchResponse& response) const {
  if (response.error_code != KafkaError::kNone || !cut_.empty()) return false;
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

std::optional<size_t> FetchResponseHandler::ProcessPartition(FollowedPartition& partition, FetchPartitionData asked,
                                                             const PartitionData& data) {
  const FetchErrorRule rule = RuleForFetchError(data.error_code);
  const auto error = [&] { return KafkaErrorName(data.error_code); };
  if (rule.leader_in_doubt) reports_.LeaderInDoubt(absl::StrCat(partition.name().ToString(), ": ", error()));
  if (partition.trust == TopicTrust::kUnbroken &&
      (rule.action == FetchAction::kResetOffset || data.diverging_epoch.end_offset >= Offset{0})) {
    partitions_.Doubt(partition);  // a topic that was created again must not truncate the copy
    return std::nullopt;
  }
  switch (rule.action) {
    case FetchAction::kAppend:
      if (data.diverging_epoch.end_offset < Offset{0}) return AcceptRecords(partition, asked, data);
      // Nothing else of the response counts: its high watermark may lie above the point of divergence (FT-35).
      partition.leader_end = {data.diverging_epoch.epoch, data.diverging_epoch.end_offset};
      partitions_.Become(partition, FetchState::kTruncating);
      break;
    case FetchAction::kResetOffset: partitions_.Become(partition, FetchState::kResettingOffset); break;
    case FetchAction::kDelay: OnRefused(partition, data.error_code); break;
    case FetchAction::kMarkFailed:
      partitions_.MarkFailed(partition, WithKafkaError(absl::FailedPreconditionError(error()), data.error_code));
      break;
    case FetchAction::kRebuild:
      if (config_.remote_storage != nullptr) {
        partitions_.Become(partition, FetchState::kRebuilding);
        break;
      }
      partitions_.MarkFailed(
          partition, WithKafkaError(absl::FailedPreconditionError(
                                        absl::StrCat(error(), ": the leader has offset ", asked.fetch_offset.value,
                                                     " in remote storage only, and remote.log.storage.dir is not set")),
                                    data.error_code));
      break;
  }
  return std::nullopt;
}

void FetchResponseHandler::OnRefused(FollowedPartition& partition, KafkaError error) {
  SLIP_DEBUG("retry", partition.name().ToString(), ": the leader responds ", KafkaErrorName(error));
  reports_.CountFetchError();
  const TopicTrust trust = partition.trust;
  const bool is_first_fetch = config_.IsOfBroker() && !partition.leader_tombstone_bound;
  if (is_first_fetch && MayBeUninformed(error)) {
    partitions_.AwaitLeader(partition);
  } else {
    partitions_.Delay(partition);
  }

  if (error == KafkaError::kPolicyViolation) {
    partition.trust = trust;  // a source that throttles must not get even more fetches
  } else if (config_.watches_source) {
    partition.progress().leader_high_watermark.store(-1);  // the lag stays unknown between the retries
  }
  partitions_.ReportIfLasting(partition, "fetch", error);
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
  partition.restarts_at_log_end = config_.IsOfBroker() && EndsInUncheckedRecords(partition, data.log_start_offset);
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
                            .needs_epochs = config_.replica_id >= BrokerId{0}};
  ByteSpan records = data.records.bytes;
  BatchRun run = FindBatchRun(records, rules);
  if (run.end == BatchRun::End::kWrong && config_.ComparesRecords()) {
    if (std::optional<std::vector<std::byte>> cut = CutOverlap(partition.log(), records)) {
      records = cut_.emplace_back(*std::move(cut));
      run = FindBatchRun(records, rules);
    }
  }
  if (run.end != BatchRun::End::kComplete && (run.end == BatchRun::End::kWrong || run.bytes == 0)) {
    partition.progress().NoteLeader(data.high_watermark);
    OnUnusableRecords(partition, run, records);
    return std::nullopt;
  }

  const bool has_hole = std::cmp_less(run.records, run.next_offset - fetch_offset);
  partition.copy_again_from = partitions_.tombstones().OnResponse(partition, data.tombstone_bound, has_hole);
  if (partition.copy_again_from) {
    partitions_.Become(partition, FetchState::kTruncating);
    return std::nullopt;
  }

  if (config_.watches_source && has_hole)
    reports_.events.OnHole(partition.name(), ProducerOpenAtHole(partition.log(), records.first(run.bytes)));
  if (partition.trust == TopicTrust::kCompared) partition.trust = TopicTrust::kUnbroken;
  partition.log().MarkBegun();
  partition.bytes_being_written = run.bytes;
  const Offset leader_high_watermark = std::max(data.high_watermark, Offset{-1});  // any number may stand there
  const int64_t lag = std::max<int64_t>(0, leader_high_watermark - run.next_offset);
  accepted_.push_back({.partition = &partition,
                       .batches = records.first(run.bytes),
                       .records = run.records,
                       .batch_count = run.batches,
                       .leader_high_watermark = leader_high_watermark,
                       .leader_log_start_offset = data.log_start_offset});
  // What came with records of a newer leader says nothing about how active the partition is.
  if (run.end != BatchRun::End::kNewerLeader)
    accepted_.back().evidence = LaneEvidence{.lag = lag,
                                             .response_bytes = run.bytes,
                                             .asked_bytes = asked.partition_max_bytes,
                                             .is_replica = config_.replica_id >= BrokerId{0}};
  partition.lag = lag;
  if (run.bytes > 0) {
    partition.fetch.FetchFrom(run.next_offset, run.last_epoch);
    partitions_.IncludeInFetch(partition);
  } else {
    partitions_.WatchForQuota(partition);
  }
  return run.bytes;
}

void FetchResponseHandler::OnUnusableRecords(FollowedPartition& partition, const BatchRun& run, ByteSpan records) {
  if (run.end == BatchRun::End::kNoEpoch) {
    partitions_.MarkFailed(partition, absl::FailedPreconditionError(absl::StrCat(
                                          "the batch at offset ", run.next_offset.value,
                                          " has no leader epoch, as Kafka 4's log cleaner leaves records of message "
                                          "formats 0 and 1: no replica can take it, only a copy without replica.id")));
  } else if (run.end == BatchRun::End::kNewerLeader) {
    // The same batch would come again at once: leave time for the metadata of the election to arrive.
    reports_.CountFetchError();
    reports_.LeaderInDoubt(absl::StrCat(partition.name().ToString(), ": a batch of a leader epoch above ",
                                        partition.fetch.current_leader_epoch.value));
    partitions_.Delay(partition);
  } else if (!absl::IsUnimplemented(run.error)) {
    partitions_.DropResponse(partition, run.error);
  } else if (IsOldMessage(records)) {
    BatchWalker walker(records);
    const bool is_for_user = config_.watches_source && !walker.Next();
    partitions_.MarkFailed(partition, is_for_user ? CheckFetched(records, walker) : run.error);
  } else {
    // A damaged byte may look like an old format.
    partitions_.DropResponse(
        partition, Restate(run.error, absl::StatusCode::kDataLoss, absl::StrCat(run.error.message(), ", or damaged")));
  }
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
  if (const absl::Status followed = FollowOffsetsOfLeader(partition, fetched); !followed.ok())
    partitions_.MarkFailed(partition, followed);
  CountWritten(fetched.batches.size(), fetched.records, fetched.batch_count);
  // A response without records only ends a failure when nothing was left to fetch: else there may have been no room for
  // the partition in it.
  const bool has_all = !wrote && partition.lag == 0;
  if (wrote || has_all) partitions_.MarkCopied(partition);
  partitions_.Publish(partition);
  PartitionProgress& progress = partition.progress();
  progress.PublishLeader(fetched.leader_high_watermark);
  // The high watermark of a new leader may lag for a moment. Its log end does not: the leader responds to that query
  // once it knows (KIP-207).
  if (partition.fetch.IsFetched() && progress.TargetIsBeyond(fetched.leader_high_watermark))
    partitions_.Become(partition, FetchState::kCheckingLeaderEnd);
}

void FetchResponseHandler::CountWritten(size_t bytes, uint64_t records, uint64_t batches) {
  reports_.counters.bytes.fetch_add(bytes, std::memory_order_relaxed);
  reports_.lane.bytes.fetch_add(bytes, std::memory_order_relaxed);
  reports_.counters.records.fetch_add(records, std::memory_order_relaxed);
  reports_.counters.batches.fetch_add(batches, std::memory_order_relaxed);
}

// The log start goes up with the high watermark: below the leader's own, the log may hold what was never committed.
absl::Status FetchResponseHandler::FollowOffsetsOfLeader(FollowedPartition& partition, const FetchedRecords& fetched) {
  PartitionLog& log = partition.log();
  if (log.UpdateHighWatermark(fetched.leader_high_watermark) && partition.progress().TakeReaders())
    reports_.events.OnHighWatermark(partition.name());
  const Offset log_start = fetched.leader_log_start_offset;
  if (log_start <= log.log_start_offset() || log_start > log.high_watermark()) return absl::OkStatus();
  const absl::Status raised = log.MaybeIncrementLogStartOffset(log_start);
  partitions_.UpdateLogStart(partition);
  return raised;
}

void FetchResponseHandler::OnWriteFailed(const FetchedRecords& fetched, const WriteResult& result) {
  FollowedPartition& partition = *fetched.partition;
  const PartitionLog& log = partition.log();
  partition.fetch.FetchFrom(log.log_end_offset(), log.latest_epoch());
  partition.lag = std::max<int64_t>(0, fetched.leader_high_watermark - log.log_end_offset());
  partition.progress().NoteLeader(fetched.leader_high_watermark);
  // A failure of this too changes nothing: the partition is marked failed, or its records are fetched again.
  FollowOffsetsOfLeader(partition, fetched).IgnoreError();
  if (result.good_bytes > 0) {  // these are written, so the response was some progress
    const BatchRun good = FindBatchRun(fetched.batches.first(result.good_bytes), {});
    CountWritten(good.bytes, good.records, good.batches);
    partition.damaged_responses = 0;
  }
  if (result.damaged) {
    partitions_.DropResponse(partition, result.status);
  } else {
    // Some records may be written, but not on the disk. If they must be, they are flushed before the next fetch.
    if (config_.flush_mode == FlushMode::kDurable || log.FlushDeadline(log.log_end_offset()) != Clock::TimePoint::max())
      partitions_.Become(partition, FetchState::kLookingUpEpoch);
    partitions_.MarkFailed(partition, result.status);
  }
  partitions_.Publish(partition);
}

}  // namespace slipstream
