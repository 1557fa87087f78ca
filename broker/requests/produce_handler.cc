#include "broker/requests/produce_handler.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <utility>

#include "broker/requests/api_error.h"
#include "broker/requests/produce_appends.h"
#include "broker/requests/recompression.h"
#include "log/base/check.h"
#include "log/base/clock.h"

namespace slipstream {
namespace {

// Returns the bytes of `part`, which lies in `body`, for writing.
std::span<std::byte> Mutable(std::span<std::byte> body, ByteSpan part) {
  if (part.empty()) return {};
  SLIP_CHECK(part.data() >= body.data() && part.data() + part.size() <= body.data() + body.size());
  return body.subspan(static_cast<size_t>(part.data() - body.data()), part.size());
}

bool MayWrite(const ClientRights& rights, const HostedTopic* topic, const TopicProduceData& data) {
  const std::string& name = topic == nullptr ? data.name : topic->name;
  return name.empty() || rights.May(RightFor(ApiKey::kProduce), name);
}

// A request with many batches lets others run about every 0.3 ms. Work is counted in bytes to check and write.
constexpr size_t kWorkPerTurn = 256 << 10, kWorkOfAnyBatch = 4 << 10;
size_t WorkToCheck(ByteSpan batch) {
  constexpr size_t kUnpackingFactor = 16;
  const bool is_compressed = batch.size() >= kBatchHeaderBytes && RecordBatchView(batch).compression_code() != 0;
  return batch.size() * (is_compressed ? kUnpackingFactor : 1);
}

// Clients up to version 11 have partitions added to their transactions themselves.
constexpr int16_t kLeaderAddsFrom = 12;
constexpr int16_t kAbortableFrom = 11;  // clients before know no TRANSACTION_ABORTABLE

// Translates a code of the coordinator. Clients know those of leaders only, and retry NOT_ENOUGH_REPLICAS without
// asking who leads.
ProduceVerdict ForProducer(KafkaError error, int16_t version) {
  switch (error) {
    case KafkaError::kConcurrentTransactions:
      if (version >= kLeaderAddsFrom) return {error, ""};
      [[fallthrough]];
    case KafkaError::kNetworkException:
    case KafkaError::kCoordinatorLoadInProgress:
    case KafkaError::kCoordinatorNotAvailable:
    case KafkaError::kNotCoordinator:
      return {KafkaError::kNotEnoughReplicas,
              absl::StrCat("the transaction's coordinator did not confirm the partition: ", KafkaErrorName(error))};
    case KafkaError::kProducerFenced: return {KafkaError::kInvalidProducerEpoch, ""};
    case KafkaError::kTransactionAbortable:
      if (version >= kAbortableFrom) return {error, ""};
      [[fallthrough]];
    case KafkaError::kClusterAuthorizationFailed:
    case KafkaError::kInvalidTxnState:
      return {KafkaError::kInvalidTxnState, "the partition is not part of the transaction"};
    default: return {error, ""};
  }
}

// Retention and searches by time go by the header, and some producers leave its largest timestamp unset (LOG-78).
void StampTime(BatchAppend& append, Timestamp of_records, const TopicConfig& topic, Clock& clock) {
  if (topic.log.log_append_time) {
    append.answer->log_append_time_ms = clock.WallTime();
    StampLogAppendTime(append.Writable(), append.answer->log_append_time_ms);
  } else if (RecordBatchView(append.batch()).max_timestamp() != of_records) {
    StampMaxTimestamp(append.Writable(), of_records);
  }
}

}  // namespace

HostedTopic* ProduceHandler::FindTopic(const TopicProduceData& data) const {
  return data.topic_id.IsZero() ? catalog_.Find(data.name) : catalog_.Find(data.topic_id);
}

ProduceVerdict ProduceHandler::CheckRequest(const ProduceRequest& request, const ClientRights& rights,
                                            bool has_coordinators) const {
  if (request.acks < -1 || request.acks > 1) return {KafkaError::kInvalidRequiredAcks, "acks must be -1, 0 or 1"};
  if (request.transactional_id && !has_coordinators)
    return {KafkaError::kInvalidRequest, "transactions are not supported"};
  if (request.transactional_id &&
      !rights.May(AclOperation::kWrite, AclResourceType::kTransactionalId, *request.transactional_id))
    return {KafkaError::kTransactionalIdAuthorizationFailed, ""};
  return {};
}

bool ProduceHandler::BeginsTransaction(const HostedPartition& partition, ByteSpan batch) {
  BatchWalker walker(batch);
  if (!walker.Next() || !walker.batch().is_transactional()) return false;
  const RecordBatchView first = walker.batch();
  return !IsInTransaction(partition.log.producers().Find(first.producer_id()), first.producer_epoch());
}

TransactionBeginning ProduceHandler::EnterTransaction(HostedPartition& partition, ByteSpan batch, int16_t version) {
  return {.is_added_by_leader = version >= kLeaderAddsFrom,
          .ticket = partition.beginning.Enter(RecordBatchView(batch), catalog_.clock().Now())};
}

asio::awaitable<std::vector<TransactionBeginning>> ProduceHandler::BeginTransaction(
    const ProduceRequest& request, int16_t version, ClientRights rights, TransactionCoordinators& coordinators) {
  std::vector<TransactionBeginning> beginnings;
  TransactionalProducer producer{.transactional_id = *request.transactional_id};
  std::vector<TopicPartition> asked;
  std::vector<size_t> places;  // in `beginnings`
  for (const TopicProduceData& data : request.topic_data) {
    const HostedTopic* topic = FindTopic(data);
    if (!MayWrite(rights, topic, data)) topic = nullptr;
    for (const PartitionProduceData& produced : data.partition_data) {
      TransactionBeginning& beginning = beginnings.emplace_back();
      HostedPartition* const partition = topic == nullptr ? nullptr : topic->Find(produced.index);
      if (partition == nullptr || !BeginsTransaction(*partition, produced.records.bytes)) continue;
      const RecordBatchView batch(produced.records.bytes);
      if (asked.empty()) {
        producer.id = batch.producer_id();
        producer.epoch = batch.producer_epoch();
      } else if (producer.id != batch.producer_id() || producer.epoch != batch.producer_epoch()) {
        beginning.error = KafkaError::kInvalidProducerIdMapping;  // one producer has the transactional.id
        continue;
      }
      beginning = EnterTransaction(*partition, produced.records.bytes, version);
      asked.push_back(partition->log.partition());
      places.push_back(beginnings.size() - 1);
    }
  }
  if (asked.empty()) co_return beginnings;
  const std::vector<KafkaError> errors =
      co_await coordinators.TakePart(std::move(producer), std::move(asked), version >= kLeaderAddsFrom);
  for (size_t i = 0; i < places.size(); ++i) beginnings[places[i]].error = errors[i];
  co_return beginnings;
}

HostedPartition* ProduceHandler::Find(const HostedTopic* topic, const TopicProduceData& data, int32_t number,
                                      PartitionProduceResponse& answer) {
  HostedPartition* const partition = topic == nullptr ? nullptr : topic->Find(number);
  if (partition != nullptr && !partition->leaving) return partition;

  SetError(answer, catalog_.ErrorOfAbsent(data.name, data.topic_id, number));
  return nullptr;
}

asio::awaitable<ProduceVerdict> ProduceHandler::FinishOnAnotherThread(RecordBatchView batch, TopicConfig topic,
                                                                      bool compacted, ProduceVerdict verdict,
                                                                      std::vector<std::byte>& recompressed) {
  const RecordLimits limits = RecordLimitsOf(topic.log, catalog_.clock());
  co_await unpacking_.Take();  // one at a time: the other threads of the queue wait for the disk
  const TurnRelease turn(unpacking_);
  const absl::Status done = co_await queue_.DoBlocking([&] {
    if (verdict.is_large) verdict = CheckLargeRecords(batch, compacted, limits);
    if (verdict.error != KafkaError::kNone || !NeedsRecompression(batch, topic)) return absl::OkStatus();
    absl::StatusOr<std::vector<std::byte>> result = Recompress(batch, topic);
    if (result.ok())
      recompressed = *std::move(result);
    else
      verdict = {KafkaError::kMessageTooLarge, std::string(result.status().message())};
    return absl::OkStatus();
  });
  if (!done.ok()) verdict.error = KafkaError::kUnknownServerError;
  co_return verdict;
}

std::optional<ProduceVerdict> ProduceHandler::CheckAndQueue(BatchAppend& append, const HostedTopic& topic,
                                                            HostedPartition& partition,
                                                            const asio::any_io_executor& executor,
                                                            const ProduceVerdict* for_any_topic) {
  const ByteSpan sent = append.batch();
  const bool compacted = partition.log.compacted();
  const int32_t bytes_max = topic.config.message_bytes_max;
  const RecordLimits limits = RecordLimitsOf(topic.config.log, catalog_.clock());
  const bool is_checked = for_any_topic != nullptr && HoldsForTopic(*for_any_topic, sent, bytes_max, compacted, limits);
  ProduceVerdict verdict =
      is_checked ? *for_any_topic : CheckProducedRecords(sent, append.terms.version, bytes_max, compacted, limits);

  const bool is_valid = verdict.error == KafkaError::kNone;
  if (is_valid && (verdict.is_large || NeedsRecompression(RecordBatchView(sent), topic.config))) return verdict;
  Queue(append, topic, partition, verdict, executor);
  return std::nullopt;
}

asio::awaitable<void> ProduceHandler::UnpackAndQueue(BatchAppend& append, const TopicProduceData& data, int32_t number,
                                                     ProduceVerdict verdict) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  const HostedTopic* topic = FindTopic(data);
  const bool compacted = topic->Find(number)->log.compacted();
  std::vector<std::byte> recompressed;
  verdict =
      co_await FinishOnAnotherThread(RecordBatchView(append.batch()), topic->config, compacted, verdict, recompressed);

  topic = FindTopic(data);  // it may have been deleted meanwhile
  HostedPartition* const partition = Find(topic, data, number, *append.answer);
  if (partition == nullptr) co_return append.Refuse(append.answer->error_code);
  if (!recompressed.empty()) append.Replace(std::move(recompressed));
  Queue(append, *topic, *partition, verdict, executor);
}

void ProduceHandler::Queue(BatchAppend& append, const HostedTopic& topic, HostedPartition& partition,
                           const ProduceVerdict& verdict, const asio::any_io_executor& executor) {
  if (verdict.error != KafkaError::kNone) {
    // The message of the partition holds for each record.
    for (const int32_t record : verdict.records) append.answer->record_errors.push_back({record, std::nullopt});
    return append.Refuse(verdict.error, verdict.message);
  }
  const RecordBatchView batch(append.batch());
  if (batch.is_transactional() && !append.terms.has_transactional_id)
    return append.Refuse(KafkaError::kInvalidRequest, "a batch of a transaction came without a transactional.id");

  partition.first_batches.OnReceived(batch, partition.log.log_end_offset());
  if (append.beginning.error != KafkaError::kNone) {
    const ProduceVerdict refused = ForProducer(append.beginning.error, append.terms.version);
    return append.Refuse(refused.error, refused.message);
  }
  if (append.terms.acks == -1 && !partition.replicas.HasEnough(partition.min_isr))
    return append.Refuse(KafkaError::kNotEnoughReplicas);

  StampTime(append, verdict.max_timestamp, topic.config, catalog_.clock());
  appends_.Add(partition, append, executor);
}

asio::awaitable<void> ProduceHandler::Handle(const ProduceRequest& request, int16_t version, std::span<std::byte> body,
                                             WaitingClient& client, ProduceResponse& response, ProduceDemands demands) {
  const ClientRights rights(authorizer_, client.identity());
  if (demands.coordinators == nullptr) demands.coordinators = coordinators_;
  const ProduceVerdict whole = CheckRequest(request, rights, demands.coordinators != nullptr);
  std::vector<TransactionBeginning> beginnings;
  if (request.transactional_id && whole.error == KafkaError::kNone)
    beginnings = co_await BeginTransaction(request, version, rights, *demands.coordinators);

  const AppendTerms terms{.timeout = std::chrono::milliseconds(request.timeout_ms),
                          .leader_epoch = demands.leader_epoch,
                          .version = version,
                          .acks = request.acks,
                          .flush = demands.flush,
                          .has_transactional_id = request.transactional_id.has_value()};
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  Appends appends(request, terms, delayed_, executor);
  size_t place = 0;  // of the next batch in the request
  size_t records_to_name = ProduceVerdict::kRecordsMax, work = 0;
  response.responses.reserve(request.topic_data.size());  // answers stay where they are
  for (const TopicProduceData& data : request.topic_data) {
    TopicProduceResponse& answers = response.responses.emplace_back();
    answers.name = data.name;
    answers.topic_id = data.topic_id;
    answers.partition_responses.reserve(data.partition_data.size());
    for (const PartitionProduceData& produced : data.partition_data) {
      PartitionProduceResponse& answer = answers.partition_responses.emplace_back();
      answer.index = produced.index;
      if (whole.error != KafkaError::kNone) {
        SetError(answer, whole.error, whole.message);
        continue;
      }
      if (work >= kWorkPerTurn) {
        work = 0;
        co_await LetOthersRun();
      }

      const ProduceVerdict* const known =
          place < demands.for_any_topic.size() ? &demands.for_any_topic[place] : nullptr;
      const TransactionBeginning beginning = beginnings.empty() ? TransactionBeginning{} : beginnings[place];
      ++place;
      work += kWorkOfAnyBatch;
      const HostedTopic* const topic = FindTopic(data);  // each time: a topic may be deleted while others run
      if (!MayWrite(rights, topic, data)) {
        SetError(answer, KafkaError::kTopicAuthorizationFailed);
        continue;
      }
      HostedPartition* const partition = Find(topic, data, produced.index, answer);
      if (partition == nullptr) continue;

      BatchAppend& append = appends.Add(*partition, Mutable(body, produced.records.bytes), answer);
      append.beginning = beginning;
      std::optional<ProduceVerdict> unfinished = CheckAndQueue(append, *topic, *partition, executor, known);
      const bool is_queued = append.stage() == BatchAppend::Stage::kWriting;
      if (known == nullptr || !is_queued) work += WorkToCheck(produced.records.bytes);
      if (unfinished) co_await UnpackAndQueue(append, data, produced.index, *std::move(unfinished));
      if (demands.on_checked && append.stage() == BatchAppend::Stage::kWriting) demands.on_checked();
      WriteQueued(executor);

      if (answer.record_errors.size() > records_to_name) {
        answer.record_errors.resize(records_to_name);
        answer.record_errors.shrink_to_fit();
      }
      records_to_name -= answer.record_errors.size();
      // Such a batch may be far larger than its request, so only one is in memory at a time.
      if (append.is_copy()) co_await appends.WaitUntilPast(BatchAppend::Stage::kWriting);
    }
  }
  co_await appends.Finish(client);
}

bool HasError(const ProduceResponse& response) {
  return std::ranges::any_of(response.responses, [](const TopicProduceResponse& topic) {
    return std::ranges::any_of(topic.partition_responses,
                               [](const auto& answer) { return answer.error_code != KafkaError::kNone; });
  });
}

}  // namespace slipstream
