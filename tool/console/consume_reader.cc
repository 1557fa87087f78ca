#include "tool/console/consume_reader.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include "log/in_range.h"
#include "log/status.h"
#include "tool/exit_code.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLookAgain{100};  // after an error
constexpr std::chrono::seconds kNewTopicPatience{2};  // until all brokers know a topic that was just created
constexpr int8_t kIsolationReadCommitted = 1;
constexpr int32_t kFetchBytesLimit = std::numeric_limits<int32_t>::max();

}  // namespace

absl::Status ConsumeReaderConfig::Validate() const {
  SLIP_RETURN_IF_ERROR(client.Validate());
  SLIP_RETURN_IF_ERROR(CheckInRange("fetch.min.bytes", fetch_bytes_min, 0, kFetchBytesLimit));
  SLIP_RETURN_IF_ERROR(CheckInRange("fetch.max.wait.ms", fetch_wait_max.count(), 0, client.request_timeout.count()));
  SLIP_RETURN_IF_ERROR(CheckInRange("fetch.max.bytes", fetch_bytes_max, 1, client.response_bytes_max / 2));
  return CheckInRange("max.partition.fetch.bytes", partition_bytes_max, 1, client.response_bytes_max / 2);
}

ConsumeReader::ConsumeReader(asio::io_context& io, ConsumeReaderConfig config, Sink sink)
    : io_(io),
      config_(std::move(config)),
      topics_{config_.topic},
      sink_(std::move(sink)),
      cluster_(io, config_.bootstrap, config_.client),
      pause_(io.get_executor()) {
  cluster_.LimitTo({});  // only brokers: asking for the topic would create it
}

void ConsumeReader::Close() { End(absl::OkStatus()); }

void ConsumeReader::End(absl::Status result) {
  if (std::exchange(closed_, true)) return;
  result_ = std::move(result);
  for (const auto& [broker, reader] : readers_)
    if (reader != nullptr) reader->Close();
  cluster_.Close();
  pause_.Interrupt();
}

asio::awaitable<absl::Status> ConsumeReader::Run() {
  const auto tell = [this](const absl::Status& why) { sink_.trouble(absl::StrCat(why.message(), "; trying again")); };
  absl::Status found = co_await cluster_.Bootstrap(tell);
  if (found.ok()) found = co_await FindTopic();
  if (!found.ok() && !closed_) co_return CannotStart(found);
  while (!closed_) {
    StartReaders();
    const auto has_leader = [](const auto& entry) { return entry.second.leader >= BrokerId{0}; };
    const bool all_are_led = !partitions_.empty() && std::ranges::all_of(partitions_, has_leader);
    const bool soon = std::exchange(needs_metadata_, false) || !all_are_led;
    if (soon)
      co_await pause_.For(kLookAgain);
    else
      co_await pause_.For(config_.client.metadata_max_age);
    if (closed_) break;
    const absl::StatusOr<ClusterMetadata> metadata = co_await cluster_.LookUp(topics_);
    if (closed_) break;
    // Without any broker there are no records either, which the readers report.
    if (!metadata.ok()) needs_metadata_ = true;
    if (metadata.ok())
      if (const absl::Status taken = Take(*metadata); !taken.ok()) End(taken);
  }
  while (!readers_.empty()) co_await pause_.For(std::chrono::milliseconds(1));
  co_return result_;
}

asio::awaitable<absl::Status> ConsumeReader::FindTopic() {
  const auto give_up_at = std::chrono::steady_clock::now() + kNewTopicPatience;
  for (;;) {
    const absl::StatusOr<ClusterMetadata> metadata = co_await cluster_.LookUp(topics_);
    absl::Status found = metadata.status();
    if (found.ok()) found = Take(*metadata);
    if (found.ok() || closed_ || absl::IsPermissionDenied(found) || std::chrono::steady_clock::now() > give_up_at)
      co_return found;
    co_await pause_.For(kLookAgain);
  }
}

absl::Status ConsumeReader::Take(const ClusterMetadata& metadata) {
  const auto topic = metadata.topics.find(config_.topic);
  const KafkaError error = topic == metadata.topics.end() ? KafkaError::kUnknownTopicOrPartition : topic->second.error;
  if (error == KafkaError::kTopicAuthorizationFailed)
    return absl::PermissionDeniedError(absl::StrCat("this client may not see topic ", config_.topic));
  if (error == KafkaError::kUnknownTopicOrPartition)
    return absl::NotFoundError(absl::StrCat("there is no topic ", config_.topic));
  cluster_id_ = metadata.cluster_id;
  brokers_ = metadata.brokers;
  for (const auto& [number, leader] : topic->second.partitions) {
    if (config_.partition.value_or(number) != number) continue;
    const auto [known, is_new] = partitions_.try_emplace(number);
    Partition& partition = known->second;
    if (is_new) partition.next = config_.offset;
    partition.leader = brokers_.contains(leader.leader) ? leader.leader : BrokerId{-1};
    partition.leader_epoch = leader.leader_epoch;
    if (partition.near && !brokers_.contains(*partition.near)) partition.near.reset();
  }
  if (partitions_.empty() && config_.partition)
    return absl::NotFoundError(absl::StrCat("topic ", config_.topic, " has no partition ", *config_.partition,
                                            "; they are numbered from 0 to ", topic->second.partitions.size() - 1));
  return absl::OkStatus();
}

void ConsumeReader::StartReaders() {
  for (const auto& [number, partition] : partitions_) {
    const auto broker = brokers_.find(partition.broker());
    if (broker == brokers_.end() || !readers_.try_emplace(broker->first, nullptr).second) continue;
    asio::co_spawn(io_, ReadFrom(broker->first, broker->second), RethrowException{});
  }
}

asio::awaitable<void> ConsumeReader::ReadFrom(BrokerId broker, Endpoint address) {
  RemoteLeaderEndpoint endpoint(io_, broker, address, BrokerId{-1}, config_.client, FetchRequest::kVersionWithNames,
                                cluster_id_);
  endpoint.NameRackWhile(&names_rack_);
  readers_[broker] = &endpoint;
  InterruptibleSleep pause(io_.get_executor());
  FetchExchange exchange;
  bool told_trouble = false;
  const auto is_of_broker = [broker](const auto& entry) { return entry.second.broker() == broker; };
  while (!closed_ && std::ranges::any_of(partitions_, is_of_broker) && brokers_[broker] == address) {
    const absl::Status read = co_await ReadOnce(endpoint, exchange);
    if (closed_) break;
    if (read.ok()) {
      told_trouble = false;
      continue;
    }
    if (absl::IsUnauthenticated(read)) End(read);
    for (auto& [number, partition] : partitions_) {
      if (partition.near != broker) continue;
      partition.near.reset();
      names_rack_ = false;
    }
    needs_metadata_ = true;
    pause_.Interrupt();
    if (!absl::IsAborted(read) && !std::exchange(told_trouble, true))
      sink_.trouble(absl::StrCat(read.message(), "; trying again"));
    co_await pause.For(kLookAgain);
  }
  readers_.erase(broker);
  needs_metadata_ = true;  // its partitions may have another broker now, or the broker another address
  pause_.Interrupt();
}

asio::awaitable<absl::Status> ConsumeReader::ReadOnce(RemoteLeaderEndpoint& endpoint, FetchExchange& exchange) {
  const absl::Status found = co_await FindOffsets(endpoint);
  if (!found.ok()) co_return found;
  FetchRequest& request = exchange.request;
  request.max_wait_ms = static_cast<int32_t>(config_.fetch_wait_max.count());
  request.min_bytes = config_.fetch_bytes_min;
  request.max_bytes = config_.fetch_bytes_max;
  request.isolation_level = config_.read_committed ? kIsolationReadCommitted : int8_t{0};
  request.topics.resize(1);
  request.topics[0].topic = config_.topic;
  std::vector<FetchPartition>& asked = request.topics[0].partitions;
  const int32_t first = asked.empty() ? -1 : asked.front().partition;  // of the last request
  asked.clear();
  for (const auto& [number, partition] : partitions_)
    if (partition.broker() == endpoint.broker_id() && partition.next)
      asked.push_back({.partition = number,
                       .current_leader_epoch = partition.leader_epoch,
                       .fetch_offset = *partition.next,
                       .partition_max_bytes = config_.partition_bytes_max});
  if (asked.empty()) co_return absl::AbortedError("nothing to read here");
  // Another partition comes first each time: a response that is full lacks the records of the last ones.
  std::ranges::rotate(asked, std::ranges::upper_bound(asked, first, {}, &FetchPartition::partition));
  exchange.frame.reset();
  const absl::Status fetched = co_await endpoint.Fetch(exchange, FetchRequest::kVersionWithNames);
  if (!fetched.ok() || closed_) co_return fetched;
  const absl::Status taken = TakeResponse(endpoint.broker_id(), exchange.response);
  sink_.on_response_end();
  if (exchange.response.throttle_time_ms > 0) {  // a quota of the client: the broker reads no request before
    InterruptibleSleep pause(io_.get_executor());
    co_await pause.For(std::chrono::milliseconds(exchange.response.throttle_time_ms));
  }
  co_return taken;
}

absl::Status ConsumeReader::TakeResponse(BrokerId broker, const FetchResponse& response) {
  if (response.error_code != KafkaError::kNone)
    return absl::UnavailableError(absl::StrCat("broker ", broker.value, ": ", KafkaErrorName(response.error_code)));
  absl::Status result;
  for (const FetchableTopicResponse& topic : response.responses) {
    for (const PartitionData& data : topic.partitions) {
      const auto found = partitions_.find(data.partition_index);
      if (found == partitions_.end() || !found->second.next) continue;
      Partition& partition = found->second;
      if (data.error_code != KafkaError::kNone) {
        result.Update(TakeError(partition, found->first, data.error_code));
        continue;
      }
      if (data.preferred_read_replica >= BrokerId{0} && data.preferred_read_replica != broker) {
        partition.near = data.preferred_read_replica;
        StartReaders();
        continue;
      }
      const absl::StatusOr<bool> goes_on = VisitRecords(
          data, *partition.next,
          [&](const RecordBatchView& batch, const Record& record) { return sink_.visit(found->first, batch, record); });
      if (!goes_on.ok()) End(Annotate(goes_on.status(), absl::StrCat(config_.topic, "-", found->first)));
      if (!goes_on.ok() || !*goes_on) {
        End(absl::OkStatus());
        return absl::OkStatus();
      }
    }
  }
  return result;
}

// Returns kAborted if the consumer has to look for the leader, or for another offset, before it goes on.
absl::Status ConsumeReader::TakeError(Partition& partition, int32_t number, KafkaError error) {
  const std::string name = absl::StrCat(config_.topic, "-", number);
  if (error == KafkaError::kTopicAuthorizationFailed) {
    End(absl::PermissionDeniedError(absl::StrCat("this client may not READ topic ", config_.topic)));
  } else if (error == KafkaError::kOffsetOutOfRange && !partition.near) {
    partition.lost = std::exchange(partition.next, std::nullopt);
  } else if (!IsRetriable(error) && !NeedsMetadataRefresh(error) && error != KafkaError::kOffsetOutOfRange) {
    End(absl::FailedPreconditionError(absl::StrCat(name, ": ", KafkaErrorName(error))));
  }
  return absl::AbortedError(absl::StrCat(name, ": ", KafkaErrorName(error)));
}

// Only the leader knows where a partition begins and ends.
asio::awaitable<absl::Status> ConsumeReader::FindOffsets(RemoteLeaderEndpoint& leader) {
  std::vector<OffsetQuery> queries;
  for (auto& [number, partition] : partitions_) {
    if (partition.next || partition.leader != leader.broker_id()) continue;
    if (partition.lost) {
      const absl::Status found = co_await FindLost(leader, number, partition);
      if (!found.ok()) co_return found;
    } else {
      queries.push_back({{config_.topic, number}, partition.leader_epoch});
    }
  }
  if (queries.empty()) co_return absl::OkStatus();
  const absl::StatusOr<std::vector<std::optional<OffsetAnswer>>> answers =
      co_await leader.ListOffsets(queries, config_.start);
  if (!answers.ok()) co_return answers.status();
  absl::Status result;
  for (size_t i = 0; i < queries.size(); ++i) {
    const int32_t number = queries[i].partition.partition;
    const std::optional<OffsetAnswer>& answer = (*answers)[i];
    if (answer && answer->error == KafkaError::kNone)
      partitions_[number].next = answer->offset;
    else if (answer)
      result.Update(TakeError(partitions_[number], number, answer->error));
  }
  co_return result;
}

asio::awaitable<absl::Status> ConsumeReader::FindLost(RemoteLeaderEndpoint& leader, int32_t number,
                                                      Partition& partition) {
  const TopicPartition name{config_.topic, number};
  absl::StatusOr<std::optional<OffsetAnswer>> end =
      co_await leader.ListOffset(name, partition.leader_epoch, kEarliestTimestamp);
  if (end.ok() && *end && (*end)->error == KafkaError::kNone && (*end)->offset <= *partition.lost)
    end = co_await leader.ListOffset(name, partition.leader_epoch, kLatestTimestamp);
  if (!end.ok()) co_return end.status();
  if (!*end || (*end)->error != KafkaError::kNone) co_return absl::AbortedError("the leader knows no offset yet");
  partition.next = (*end)->offset;
  sink_.trouble(absl::StrCat(config_.topic, "-", number, " has no offset ", partition.lost->value, "; going on at ",
                             partition.next->value));
  partition.lost.reset();
  co_return absl::OkStatus();
}

}  // namespace slipstream
