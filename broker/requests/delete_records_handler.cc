#include "broker/requests/delete_records_handler.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/string_view.h>

#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace slipstream {
namespace {

// Deleted records that other replicas may still have.
struct DeletedRecords {
  std::unique_ptr<PartitionUse> use;
  HostedPartition* partition;
  Offset end;
  DeleteRecordsPartitionResult* answer;

  bool IsReplicated() const { return partition->LowWatermark() >= end; }
  void Settle() const {
    answer->low_watermark = partition->LowWatermark();
    if (!IsReplicated())
      answer->error_code = partition->leaving ? KafkaError::kNotLeaderOrFollower : KafkaError::kRequestTimedOut;
  }
};

// Deletes the records on this broker. Returns where they ended; nullopt: refused, `answer` has the error.
asio::awaitable<std::optional<Offset>> DeleteHere(TopicCatalog& catalog, HostedPartition& partition, Offset offset,
                                                  DeleteRecordsPartitionResult& answer) {
  co_await partition.append_turn.Take();
  PartitionLog& log = partition.log;
  const Offset end = offset == Offset{-1} ? log.high_watermark() : offset;
  if (partition.leaving) {
    answer.error_code = catalog.ErrorOfAbsent(log.partition().topic, {}, log.partition().partition);
  } else if (!log.deletes_old_records()) {
    answer.error_code = KafkaError::kPolicyViolation;  // only compaction may take records away
  } else if (end < Offset{0} || end > log.high_watermark()) {
    answer.error_code = KafkaError::kOffsetOutOfRange;
  } else {
    const auto raise_start = [&] { return log.MaybeIncrementLogStartOffset(end); };
    const absl::Status raised = co_await log.WithFiles(catalog.queue(), raise_start);
    if (!raised.ok()) answer.error_code = KafkaError::kKafkaStorageError;
  }
  partition.append_turn.Release();
  partition.OnLogStart();
  co_return answer.error_code == KafkaError::kNone ? std::optional(end) : std::nullopt;
}

}  // namespace

asio::awaitable<void> HandleDeleteRecords(const DeleteRecordsRequest& request, TopicCatalog& catalog,
                                          DelayedOperations& delayed, WaitingClient& client,
                                          DeleteRecordsResponse& response) {
  // If the request names a partition twice, the last offset counts, as in Kafka.
  absl::flat_hash_map<std::pair<absl::string_view, int32_t>, Offset> offsets;
  for (const DeleteRecordsTopic& topic : request.topics)
    for (const DeleteRecordsPartition& asked : topic.partitions)
      offsets[{topic.name, asked.partition_index}] = asked.offset;
  std::vector<DeletedRecords> deleted;
  response.topics.reserve(request.topics.size());  // answers stay where they are
  for (const DeleteRecordsTopic& topic : request.topics) {
    DeleteRecordsTopicResult& answers = response.topics.emplace_back();
    answers.name = topic.name;
    answers.partitions.reserve(topic.partitions.size());
    for (const DeleteRecordsPartition& asked : topic.partitions) {
      const auto named = offsets.extract({topic.name, asked.partition_index});
      if (named.empty()) continue;
      DeleteRecordsPartitionResult& answer = answers.partitions.emplace_back();
      answer.partition_index = asked.partition_index;
      HostedPartition* const partition = catalog.FindPartition({topic.name, asked.partition_index});
      if (partition == nullptr) {
        answer.error_code = catalog.ErrorOfAbsent(topic.name, {}, asked.partition_index);
        continue;
      }
      auto use = std::make_unique<PartitionUse>(partition->users);
      const std::optional<Offset> end = co_await DeleteHere(catalog, *partition, named.mapped(), answer);
      if (end) deleted.push_back({std::move(use), partition, *end, &answer});
    }
  }
  co_await WaitForReplicas(deleted, std::chrono::milliseconds(request.timeout_ms), delayed, client);
}

}  // namespace slipstream
