#include "fetcher/client/partition_reader.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "fetcher/client/partition_error.h"
#include "log/base/async_event.h"
#include "log/base/status.h"
#include "log/record/record_batch.h"
#include "session/admin/broker_connections.h"
#include "session/client/backoff.h"

namespace slipstream {

namespace {

// Kafka measures its quota for remote reads over 11 seconds.
constexpr std::chrono::seconds kWithheldPatience{20};
constexpr std::chrono::milliseconds kWithheldPause{20}, kWithheldPauseMax{500};

// Returns true if a whole batch ends after `offset`, or if the records cannot be read: the caller reports that.
bool ReachesOffset(ByteSpan records, Offset offset) {
  BatchWalker walker(records);
  while (walker.Next())
    if (walker.batch().next_offset() > offset) return true;
  return !walker.status().ok();
}

PartitionReader::Offsets OffsetsIn(const std::map<TopicPartition, absl::StatusOr<OffsetAnswer>>& answers) {
  PartitionReader::Offsets offsets;
  for (const auto& [partition, answer] : answers)
    offsets.emplace(partition,
                    answer.ok() ? std::max(answer->offset, Offset{0}) : absl::StatusOr<Offset>(answer.status()));
  return offsets;
}

}  // namespace

// One request to one leader, with the questions of several callers.
struct PartitionReader::SharedRequest {
  SharedRequest(asio::io_context& io, std::shared_ptr<MergedFetches> to, Question what)
      : leader(std::move(to)), question(what), ended(io.get_executor()) {}

  const std::shared_ptr<MergedFetches> leader;
  const Question question;
  std::map<TopicPartition, LeaderEpoch> queries;
  std::map<TopicPartition, std::optional<OffsetAnswer>> answers;
  std::optional<absl::Status> status;  // nullopt: it has not ended
  AsyncEvent ended;
};

absl::Status PartitionReader::Refused(const TopicPartition& partition, KafkaError error) const {
  return NamePartition(StatusOfRefusal(error, partition.topic, cluster_), partition);
}

absl::StatusOr<std::shared_ptr<MergedFetches>> PartitionReader::LeaderOf(const TopicPartition& partition) {
  if (closed_) return absl::CancelledError("closed");
  const std::optional<PartitionLeader> leader = metadata_.LeaderOf(partition);
  const auto broker = leader ? metadata_.brokers.find(leader->leader) : metadata_.brokers.end();
  if (broker == metadata_.brokers.end())
    return NamePartition(absl::UnavailableError(leader ? "has no leader" : "does not exist"), partition, " ");
  std::shared_ptr<MergedFetches>& connection = leaders_[broker->first];
  if (connection != nullptr && connection->broker().endpoint() == broker->second) return connection;
  if (connection != nullptr) connection->broker().Close();
  connection = std::make_shared<MergedFetches>(io_, ConnectForReading(io_, config_, metadata_, broker->first), mode_,
                                               std::min(kReadBytes, config_.response_bytes_max / 2));
  return connection;
}

asio::awaitable<PartitionReader::Answers> PartitionReader::AskAll(std::vector<TopicPartition> partitions,
                                                                  Timestamp timestamp) {
  std::vector<OffsetQuery> queries;
  for (TopicPartition& partition : partitions) queries.push_back({std::move(partition), LeaderEpoch{-1}});
  return ListOffsets(std::move(queries), timestamp);
}

asio::awaitable<PartitionReader::Replies> PartitionReader::AskLeaders(std::vector<OffsetQuery> queries,
                                                                      Question question) {
  Replies replies;
  std::vector<std::pair<TopicPartition, std::shared_ptr<SharedRequest>>> joined;
  std::vector<std::shared_ptr<SharedRequest>> begun;
  for (const auto& [partition, epoch] : queries) {
    const absl::StatusOr<std::shared_ptr<MergedFetches>> leader = LeaderOf(partition);
    if (!leader.ok()) {
      replies.emplace(partition, leader.status());
      continue;
    }
    std::shared_ptr<SharedRequest>& request = unsent_[{leader->get(), question}];
    // A request names a partition only once.
    if (request == nullptr || request->queries.try_emplace(partition, epoch).first->second != epoch) {
      request = begun.emplace_back(std::make_shared<SharedRequest>(io_, *leader, question));
      request->queries.emplace(partition, epoch);
    }
    joined.emplace_back(partition, request);
  }
  TaskGroup sending(io_);  // at the same time: one leader may not respond
  for (const std::shared_ptr<SharedRequest>& request : begun) sending.Spawn(Send(request));
  co_await sending.WaitForAll();
  for (const auto& [partition, request] : joined) {
    while (!request->status) co_await request->ended.Wait();
    if (request->status->ok())
      replies.emplace(partition, request->answers[partition]);
    else
      replies.emplace(partition, *request->status);
  }
  co_return replies;
}

asio::awaitable<void> PartitionReader::Send(std::shared_ptr<SharedRequest> request) {
  co_await asio::post(io_, asio::use_awaitable);  // the coroutines that are ready to run add their questions
  const auto slot = unsent_.find({request->leader.get(), request->question});
  if (slot != unsent_.end() && slot->second == request) unsent_.erase(slot);
  LeaderEndpoint& leader = request->leader->broker();
  if (const Question timestamp = request->question) {
    std::vector<OffsetQuery> queries;
    for (const auto& [partition, epoch] : request->queries) queries.push_back({partition, epoch});
    const auto found = co_await leader.ListOffsets(queries, *timestamp);
    for (size_t i = 0; found.ok() && i < queries.size(); ++i) request->answers[queries[i].partition] = (*found)[i];
    request->status = AsOutage(found.status());
  } else {
    std::vector<EpochQuery> queries;
    for (const auto& [partition, epoch] : request->queries) queries.push_back({partition, LeaderEpoch{-1}, epoch});
    const auto found = co_await leader.OffsetsForLeaderEpoch(std::move(queries));
    if (found.ok())
      for (const auto& [partition, error, end] : *found)
        request->answers[partition] = OffsetAnswer{error, end.end_offset, end.leader_epoch};
    request->status = absl::IsUnimplemented(found.status()) ? absl::OkStatus() : AsOutage(found.status());
  }
  request->ended.NotifyAll();
}

asio::awaitable<PartitionReader::Answers> PartitionReader::ListOffsets(std::vector<OffsetQuery> partitions,
                                                                       Timestamp timestamp) {
  const Question question = timestamp;
  const Replies replies = co_await AskLeaders(std::move(partitions), question);
  Answers answers;
  for (const auto& [partition, reply] : replies) {
    const std::optional<OffsetAnswer> answer = reply.value_or(std::nullopt);
    if (!reply.ok())
      answers.emplace(partition, reply.status());
    else if (!answer)
      answers.emplace(partition,
                      NamePartition(absl::UnavailableError("the leader does not know this partition"), partition));
    else if (answer->error != KafkaError::kNone)
      answers.emplace(partition, Refused(partition, answer->error));
    else
      answers.emplace(partition, *answer);
  }
  co_return answers;
}

asio::awaitable<absl::StatusOr<OffsetAnswer>> PartitionReader::Ask(TopicPartition partition, Timestamp timestamp) {
  std::vector<TopicPartition> one = {std::move(partition)};
  const Answers answers = co_await AskAll(std::move(one), timestamp);
  co_return answers.begin()->second;
}

asio::awaitable<absl::StatusOr<std::optional<Offset>>> PartitionReader::OffsetAt(TopicPartition partition,
                                                                                 Timestamp timestamp) {
  SLIP_CO_ASSIGN_OR_RETURN(const OffsetAnswer found, co_await Ask(std::move(partition), timestamp));
  if (found.offset.value < 0) co_return std::nullopt;
  co_return found.offset;
}

asio::awaitable<absl::StatusOr<LeaderEpoch>> PartitionReader::LeaderEpochOf(TopicPartition partition) {
  SLIP_CO_ASSIGN_OR_RETURN(const OffsetAnswer end, co_await Ask(std::move(partition), kLatestTimestamp));
  co_return end.leader_epoch;
}

asio::awaitable<PartitionReader::Offsets> PartitionReader::StartsOf(std::vector<TopicPartition> partitions) {
  co_return OffsetsIn(co_await AskAll(std::move(partitions), kEarliestTimestamp));
}

asio::awaitable<PartitionReader::Offsets> PartitionReader::EndsOf(std::vector<TopicPartition> partitions) {
  co_return OffsetsIn(co_await AskAll(std::move(partitions), kLatestTimestamp));
}

asio::awaitable<PartitionReader::Offsets> PartitionReader::ReplicatedEndsOf(std::vector<TopicPartition> partitions) {
  const Answers answers = co_await AskAll(std::move(partitions), kLatestTimestamp);
  Offsets ends = OffsetsIn(answers);
  // The leader's own epoch ends where its log does. An old broker does not say which one that is.
  std::vector<OffsetQuery> queries;
  for (const auto& [partition, answer] : answers)
    if (answer.ok() && answer->leader_epoch >= LeaderEpoch{0}) queries.push_back({partition, answer->leader_epoch});
  const Replies epochs = co_await AskLeaders(std::move(queries), std::nullopt);
  std::map<TopicPartition, Offset> longer;  // logs with more than all in-sync replicas had
  for (const auto& [partition, reply] : epochs) {
    absl::StatusOr<Offset>& end = ends.at(partition);
    const std::optional<OffsetAnswer> epoch = reply.value_or(std::nullopt);
    if (!reply.ok())
      end = reply.status();
    else if (epoch && NeedsMetadataRefresh(epoch->error))
      end = Refused(partition, epoch->error);
    else if (epoch && epoch->error == KafkaError::kNone && epoch->offset > *end)
      longer[partition] = epoch->offset;
  }
  if (longer.empty()) co_return ends;
  std::vector<TopicPartition> again;
  for (const auto& [partition, end] : longer) again.push_back(partition);
  const Offsets now = co_await EndsOf(std::move(again));  // others may have written meanwhile
  for (const auto& [partition, log_end] : longer) {
    const absl::StatusOr<Offset>& replicated = now.at(partition);
    ends.at(partition) =
        !replicated.ok() || *replicated >= log_end
            ? replicated
            : NamePartition(absl::UnavailableError("not all in-sync replicas have the leader's last records yet"),
                            partition);
  }
  co_return ends;
}

asio::awaitable<absl::StatusOr<std::optional<EpochEndOffset>>> PartitionReader::EndOfEpoch(TopicPartition partition,
                                                                                           LeaderEpoch epoch) {
  std::vector<OffsetQuery> one;
  one.push_back({partition, epoch});
  const Replies replies = co_await AskLeaders(std::move(one), std::nullopt);
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<OffsetAnswer> answer, replies.at(partition));
  if (!answer) co_return std::nullopt;
  if (answer->error == KafkaError::kClusterAuthorizationFailed)
    co_return std::nullopt;  // only brokers may ask old ones
  if (answer->error != KafkaError::kNone) co_return Refused(partition, answer->error);
  if (answer->offset < Offset{0}) co_return std::nullopt;
  co_return EpochEndOffset{answer->leader_epoch, answer->offset};
}

asio::awaitable<absl::StatusOr<Offset>> PartitionReader::StartOf(TopicPartition partition) {
  std::vector<TopicPartition> one = {std::move(partition)};
  const Offsets starts = co_await StartsOf(std::move(one));
  co_return starts.begin()->second;
}

asio::awaitable<absl::StatusOr<Offset>> PartitionReader::EndOf(TopicPartition partition) {
  std::vector<TopicPartition> one = {std::move(partition)};
  const Offsets ends = co_await EndsOf(std::move(one));
  co_return ends.begin()->second;
}

asio::awaitable<absl::StatusOr<Offset>> PartitionReader::EndOf(TopicPartition partition, Offset read_to) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await EndOf(partition));
  if (end >= read_to) co_return end;
  FetchExchange exchange;
  const absl::StatusOr<const PartitionData*> read = co_await Read(partition, read_to, exchange, 1);
  for (const FetchableTopicResponse& topic : exchange.response.responses)
    for (const PartitionData& data : topic.partitions)
      if (data.error_code == KafkaError::kOffsetOutOfRange) co_return end;
  if (!read.ok()) co_return read.status();
  co_return NamePartition(absl::UnavailableError("the new leader's high watermark lags behind its log"), partition);
}

asio::awaitable<absl::StatusOr<Offset>> PartitionReader::ReplicatedEndOf(TopicPartition partition) {
  std::vector<TopicPartition> one = {std::move(partition)};
  const Offsets ends = co_await ReplicatedEndsOf(std::move(one));
  co_return ends.begin()->second;
}

asio::awaitable<absl::StatusOr<const PartitionData*>> PartitionReader::Read(TopicPartition partition, Offset offset,
                                                                            FetchExchange& exchange,
                                                                            int32_t bytes_max) {
  const auto topic = metadata_.topics.find(partition.topic);
  const Uuid topic_id = topic == metadata_.topics.end() ? Uuid{} : topic->second.topic_id;
  const auto began = std::chrono::steady_clock::now();
  ResponseLimit limit = response_limit_;  // a copy, since other partitions may be served meanwhile
  for (int tries = 1;; ++tries) {
    SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<MergedFetches> leader, LeaderOf(partition));
    const int32_t bytes = limit.Apply(tries == 1 ? bytes_max : std::max(bytes_max, ResponseLimit::kBytesMin));
    exchange.request = FetchOfOne(partition, topic_id, offset, bytes);
    const bool alone = tries > 1 || limit.Apply(kReadBytes) < kReadBytes;  // the leader has withheld records
    SLIP_CO_ASSIGN_OR_RETURN(const PartitionData* const data, co_await Fetch(*leader, partition, exchange, alone));
    const Offset end = ReadableEnd(*data, mode_ == ReadMode::kCommittedRecords);
    if (offset >= end || ReachesOffset(data->records.bytes, offset)) {
      if (tries > 1) response_limit_ = limit;
      response_limit_.OnResponse(bytes, std::ssize(data->records.bytes), /*serves_none_behind=*/false);
      co_return data;
    }
    if (!limit.OnResponse(bytes, 0, /*serves_none_behind=*/true)) continue;
    if (data->records.bytes.empty()) {
      const bool has_none = co_await ProveNoBatches(leader->broker(), partition, topic_id, offset, end, mode_);
      if (has_none) co_return data;
    }
    const auto now = std::chrono::steady_clock::now();
    if (report_held_back_ && held_back_.Add(now, {}))
      report_held_back_(WithheldLine(leader->broker().endpoint().ToString(), partition, offset));
    if (now - began > kWithheldPatience)
      co_return NamePartition(
          absl::UnavailableError(absl::StrCat("the ", cluster_, "'s leader sends no records from offset ", offset.value,
                                              " on; its tiered storage may be slow or throttled")),
          partition);
    asio::steady_timer pause(io_, BackoffAfter(tries - 1, kWithheldPause, kWithheldPauseMax, kNoJitter));
    (void)co_await pause.async_wait(kAwait);
  }
}

asio::awaitable<absl::StatusOr<const PartitionData*>> PartitionReader::Fetch(MergedFetches& leader,
                                                                             const TopicPartition& partition,
                                                                             FetchExchange& exchange, bool alone) {
  const bool by_id = !exchange.request.topics.front().topic_id.IsZero();
  // While a quota is used up, responses are empty, and the broker reads the next request only after a pause.
  do {
    if (alone) {
      SLIP_CO_RETURN_IF_ERROR(co_await leader.connection().Fetch(exchange, by_id));
    } else {
      SLIP_CO_RETURN_IF_ERROR(co_await leader.Fetch(exchange, by_id));
    }
    const std::chrono::milliseconds pause(exchange.response.throttle_time_ms);
    if (pause.count() > 0 && report_held_back_ && held_back_.Add(std::chrono::steady_clock::now(), pause))
      report_held_back_(HeldBack::Line(leader.broker().endpoint().ToString(), "a quota"));
  } while (exchange.response.responses.empty() && exchange.response.throttle_time_ms > 0);
  if (exchange.response.error_code != KafkaError::kNone) co_return Refused(partition, exchange.response.error_code);
  for (const FetchableTopicResponse& answered : exchange.response.responses) {
    for (const PartitionData& data : answered.partitions) {
      if (data.error_code != KafkaError::kNone) co_return Refused(partition, data.error_code);
      co_return &data;
    }
  }
  co_return NamePartition(absl::UnavailableError("the leader's response lacks this partition"), partition);
}

void PartitionReader::Close() {
  closed_ = true;
  for (const auto& [id, leader] : leaders_) leader->broker().Close();
}

}  // namespace slipstream
