#include "backup/write/leader_reader.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/check.h"
#include "session/wire/messages/list_offsets.h"

namespace slipstream {
namespace {

// A moment waits for the records up to its ends, which the leader has already. So this delays only added partitions.
constexpr int32_t kFetchWaitMs = 500;
constexpr std::chrono::milliseconds kPauseAfterDroppedResponse{100}, kRatePauseMax{1000};

FetchPartitionData FetchDataOf(const SourcePartition& partition, int32_t bytes_max) {
  const PartitionTail& tail = partition.tail;
  const bool compares = partition.step == CopyStep::kRefetchingLastBatch;
  return {.topic_id = tail.topic_id,
          .fetch_offset = compares ? tail.last_batch : tail.end,
          .partition_max_bytes = bytes_max,
          .current_leader_epoch = partition.leader_epoch,
          .last_fetched_epoch = compares || tail.epochs.empty() ? LeaderEpoch{} : tail.epochs.back().epoch};
}

}  // namespace

absl::Status StatusOfRefusal(KafkaError error) {
  const std::string text = absl::StrCat("the leader responds ", KafkaErrorName(error));
  if (error == KafkaError::kTopicAuthorizationFailed)
    return absl::PermissionDeniedError(absl::StrCat(text, "; allow this client to READ the topic"));
  return IsRetriable(error) || NeedsMetadataRefresh(error) ? absl::UnavailableError(text)
                                                           : absl::FailedPreconditionError(text);
}

LeaderReader::LeaderReader(asio::io_context& io, std::unique_ptr<LeaderEndpoint> leader, int32_t response_bytes,
                           Sinks sinks)
    : leader_(std::move(leader)),
      response_bytes_(response_bytes),
      sinks_(std::move(sinks)),
      work_(io.get_executor()),
      pause_(io.get_executor()) {}

void LeaderReader::Add(SourcePartition& partition) {
  SLIP_CHECK(partition.reader == nullptr);
  partition.reader = this;
  partition.DoubtLeader();
  partitions_.emplace(partition.name, &partition);
  Request(partition);
  awaits_check_ = true;
  work_.NotifyAll();
}

void LeaderReader::Withdraw(SourcePartition& partition) {
  SLIP_CHECK(partition.reader == this);
  partition.reader = nullptr;
  partition.DoubtLeader();
  partitions_.erase(partition.name);
  session_.Remove(partition.name);
}

void LeaderReader::WithdrawAll(const absl::Status& why) {
  while (!partitions_.empty()) Continue(*partitions_.begin()->second, why);
  session_ = {};
}

void LeaderReader::Request(const SourcePartition& partition) {
  session_.Set(partition.name, FetchDataOf(partition, response_bytes_));
  awaits_check_ |= partition.step == CopyStep::kCheckingEpochs || partition.step == CopyStep::kLastBatchDiffers;
}

void LeaderReader::Continue(SourcePartition& partition, const absl::Status& outcome) {
  if (outcome.ok()) {
    if (partition.step == CopyStep::kCopying) partition.trouble = absl::OkStatus();
    Request(partition);
    return;
  }
  partition.NoteTrouble(outcome);
  Withdraw(partition);
  sinks_.on_trouble();
}

asio::awaitable<void> LeaderReader::Run() {
  while (!closed_) {
    if (partitions_.empty()) {
      co_await work_.Wait();
      continue;
    }
    if (const auto wait = sinks_.rate_limit.Wait(std::chrono::steady_clock::now()); wait.count() > 0) {
      co_await pause_.For(std::min<std::chrono::nanoseconds>(wait, kRatePauseMax));
      continue;
    }
    co_await sinks_.spool.BeginResponse(static_cast<size_t>(response_bytes_));
    absl::Status fetched;
    if (!closed_) fetched = co_await Fetch();
    sinks_.spool.EndResponse(static_cast<size_t>(response_bytes_));
    if (closed_) break;
    if (fetched.ok() && session_.OnResponse(exchange_.response) == FetchSession::Verdict::kDrop) {
      co_await pause_.For(kPauseAfterDroppedResponse);
    } else if (fetched.ok()) {
      std::vector<OffsetQuery> out_of_range = TakeResponse();
      if (!out_of_range.empty()) fetched = co_await LookUpStarts(std::move(out_of_range));
    }
    if (!fetched.ok() && !closed_) WithdrawAll(fetched);
  }
}

asio::awaitable<absl::Status> LeaderReader::Fetch() {
  const absl::StatusOr<bool> has_topic_ids = co_await leader_->SupportsTopicIds();
  if (!has_topic_ids.ok()) co_return has_topic_ids.status();
  const bool checks = std::exchange(awaits_check_, false);
  if (checks) session_.StartOver();
  FetchRequest& request = exchange_.request;
  session_.Build(request, *has_topic_ids);
  request.max_wait_ms = checks ? 0 : kFetchWaitMs;
  request.min_bytes = 1;
  request.max_bytes = static_cast<int32_t>(
      std::clamp<int64_t>(sinks_.rate_limit.BytesNow(std::chrono::steady_clock::now()), 1, response_bytes_));
  const int16_t version = session_.built_with_topic_ids() ? FetchRequest::kVersionMax : FetchRequest::kVersionWithNames;
  co_return co_await leader_->Fetch(exchange_, version);
}

std::vector<OffsetQuery> LeaderReader::TakeResponse() {
  size_t bytes = 0;
  for (const FetchableTopicResponse& topic : exchange_.response.responses)
    for (const PartitionData& data : topic.partitions) bytes += data.records.bytes.size();
  sinks_.rate_limit.Take(static_cast<int64_t>(bytes), std::chrono::steady_clock::now());
  // A full response is uploaded from where it was received. A small one would waste most of that memory.
  const std::shared_ptr<void> received = std::exchange(exchange_.frame, nullptr);
  const std::shared_ptr<void> frame = bytes >= static_cast<size_t>(response_bytes_) / 2 ? received : nullptr;
  const size_t frame_bytes = std::max(bytes, static_cast<size_t>(response_bytes_));

  std::vector<OffsetQuery> out_of_range;
  for (const FetchableTopicResponse& topic : exchange_.response.responses) {
    for (const PartitionData& data : topic.partitions) {
      const FetchSession::Asked* const asked = session_.Resolve(topic, data.partition_index);
      const auto found = asked == nullptr ? partitions_.end() : partitions_.find(asked->partition);
      if (found == partitions_.end()) continue;
      SourcePartition& partition = *found->second;
      if (asked->data != FetchDataOf(partition, response_bytes_)) continue;  // it has changed since the request
      if (data.error_code == KafkaError::kOffsetOutOfRange)
        out_of_range.push_back({partition.name, partition.leader_epoch});
      else if (data.error_code != KafkaError::kNone)
        Continue(partition, StatusOfRefusal(data.error_code));
      else
        Continue(partition, sinks_.copier.OnFetched(partition, data, frame, frame_bytes));
    }
  }
  return out_of_range;
}

asio::awaitable<absl::Status> LeaderReader::LookUpStarts(std::vector<OffsetQuery> queries) {
  std::vector<BranchId> branches;
  for (const OffsetQuery& query : queries) branches.push_back(partitions_.at(query.partition)->tail.lineage.branch);
  const auto starts = co_await leader_->ListOffsets(queries, kEarliestTimestamp);
  if (!starts.ok() || closed_) co_return starts.status();
  for (size_t i = 0; i < queries.size(); ++i) {
    const auto found = partitions_.find(queries[i].partition);
    if (found == partitions_.end()) continue;
    SourcePartition& partition = *found->second;
    if (partition.tail.lineage.branch != branches[i] || partition.leader_epoch != queries[i].current_leader_epoch)
      continue;
    const OffsetAnswer start = (*starts)[i].value_or(OffsetAnswer{.error = KafkaError::kUnknownTopicOrPartition});
    Continue(partition, start.error == KafkaError::kNone ? sinks_.copier.OnOutOfRange(partition, start.offset)
                                                         : StatusOfRefusal(start.error));
  }
  co_return absl::OkStatus();
}

void LeaderReader::Close() {
  closed_ = true;
  while (!partitions_.empty()) Withdraw(*partitions_.begin()->second);
  leader_->Close();
  work_.NotifyAll();
  pause_.Interrupt();
}

}  // namespace slipstream
