#include "broker/requests/delete_records_handler.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/string_view.h>

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "broker/checkpoint_writer.h"
#include "log/dir/directory_health.h"

namespace slipstream {
namespace {

// Deleted records that other replicas may still have.
struct DeletedRecords {
  TopicPartition name;
  std::optional<Uuid> topic_id;
  Offset end;
  DeletionWait wait;
  DeleteRecordsPartitionResult* answer;
  // While it waits for the followers.
  HostedPartition* partition = nullptr;
  std::unique_ptr<PartitionUse> use = nullptr;

  Offset LowWatermark() const {
    return partition->replicas.LowWatermark(partition->log.log_start_offset(), [this](BrokerId follower) {
      return partition->replicas.CountsAsInSync(follower) ||
             (wait == DeletionWait::kLiveReplicas && partition->is_alive(follower));
    });
  }
  bool IsReplicated() const { return partition->replicas.MayCommit(partition->min_isr) && LowWatermark() >= end; }
  void Settle() const {
    answer->low_watermark = LowWatermark();
    if (!IsReplicated())
      answer->error_code = partition->leaving ? KafkaError::kNotLeaderOrFollower : KafkaError::kRequestTimedOut;
  }
};

// Stores the log start offsets. Returns the deletions that can wait for followers, each with its partition.
asio::awaitable<std::vector<DeletedRecords>> StoreDeletions(TopicCatalog& catalog, std::vector<DeletedRecords> all) {
  std::set<LogDirKey> log_dirs;
  for (const DeletedRecords& deleted : all) {
    const HostedPartition* const led = catalog.FindPartition(deleted.name);
    log_dirs.insert(led != nullptr ? led->log.log_dir_key() : nullptr);
  }
  const LogDirKey only = log_dirs.size() == 1 ? *log_dirs.begin() : nullptr;

  absl::Status stored;
  if (!all.empty() && catalog.checkpoints() != nullptr) stored = co_await catalog.checkpoints()->StoreLogStarts(only);

  std::vector<DeletedRecords> still_led;
  for (DeletedRecords& deleted : all) {
    deleted.partition = catalog.FindPartition(deleted.name);
    // The checkpoints skip a log dir that has gone offline.
    const bool is_offline = deleted.partition != nullptr && deleted.partition->log.log_dir_key()->offline();
    if (!stored.ok() || is_offline) {
      deleted.answer->error_code = KafkaError::kKafkaStorageError;
    } else if (deleted.partition == nullptr || deleted.partition->log.topic_id() != deleted.topic_id) {
      deleted.answer->error_code = KafkaError::kNotLeaderOrFollower;
    } else {
      deleted.use = std::make_unique<PartitionUse>(deleted.partition->users);
      still_led.push_back(std::move(deleted));
    }
  }
  co_return still_led;
}

// Deletes the records on this broker. Returns where they ended; nullopt: refused, `answer` has the error.
asio::awaitable<std::optional<Offset>> DeleteHere(TopicCatalog& catalog, HostedPartition& partition, Offset offset,
                                                  DeleteRecordsPartitionResult& answer) {
  co_await partition.append_turn.Take();
  PartitionLog& log = partition.log;
  const Offset end = offset == Offset{-1} ? log.high_watermark() : offset;
  if (partition.leaving) {
    answer.error_code = catalog.ErrorOfAbsent(log.partition().topic, {}, log.partition().partition);
  } else if (log.compacted() && !log.deletes_old_records()) {
    answer.error_code = KafkaError::kPolicyViolation;  // only compaction may take records away
  } else if (end < Offset{0} || end > log.high_watermark()) {
    answer.error_code = KafkaError::kOffsetOutOfRange;
  } else {
    partition.deleted_below = std::max(partition.deleted_below, end);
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
                                          DeleteRecordsResponse& response, DeletionWait wait) {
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
      if (partition == nullptr || partition->leaving) {  // before the append turn, which a stalled disk may hold
        answer.error_code = catalog.ErrorOfAbsent(topic.name, {}, asked.partition_index);
        continue;
      }
      const PartitionUse use(partition->users);
      const std::optional<Offset> end = co_await DeleteHere(catalog, *partition, named.mapped(), answer);
      if (end) deleted.push_back({partition->log.partition(), partition->log.topic_id(), *end, wait, &answer});
    }
  }

  std::vector<DeletedRecords> stored = co_await StoreDeletions(catalog, std::move(deleted));
  co_await WaitForReplicas(stored, std::chrono::milliseconds(request.timeout_ms), delayed, client);
}

}  // namespace slipstream
