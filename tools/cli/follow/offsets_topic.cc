#include "tools/cli/follow/offsets_topic.h"

#include <string>
#include <utility>
#include <vector>

#include "log/base/status.h"
#include "log/dir/partition_metadata.h"
#include "log/record/record_batch_writer.h"
#include "log/segment/segment_name.h"
#include "tools/backup/coordinator_records.h"
#include "tools/backup/restore_point.h"
#include "tools/kraft/requests/client_requests.h"

namespace slipstream {
namespace {

constexpr int32_t kOffsetsTopicPartitions = 50;  // Kafka's default; a cluster takes the number that the topic has
constexpr char kOffsetsTopicIsUnfinished[] = "slipstream-offsets-topic-is-unfinished";

struct OffsetsLog {
  std::string bytes;
  Offset end{0};
};

// A batch for each record keeps every batch below max.message.bytes.
absl::Status AppendOffset(OffsetsLog& log, const KeyAndValue& record, Timestamp now) {
  RecordBatchWriter batch({.base_offset = std::exchange(log.end, log.end + 1)});
  batch.Append({.timestamp = now, .key = record.key, .value = record.value});
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::byte> bytes, std::move(batch).Finish());
  log.bytes += std::string(AsText(bytes));
  return absl::OkStatus();
}

absl::Status EndUnfinished(FileIo& io, const std::filesystem::path& log_dir) {
  SLIP_RETURN_IF_ERROR(io.SyncDirectory(log_dir));
  SLIP_RETURN_IF_ERROR(io.Remove(log_dir / kOffsetsTopicIsUnfinished));
  return io.SyncDirectory(log_dir);
}

}  // namespace

absl::Status WriteOffsetsTopic(FileIo& io, const std::filesystem::path& log_dir, const OffsetsByGroup& groups,
                               Timestamp now) {
  std::vector<OffsetsLog> logs(kOffsetsTopicPartitions);
  for (const auto& [group, offsets] : groups) {
    OffsetsLog& log = logs[static_cast<size_t>(CoordinatorPartition(group, kOffsetsTopicPartitions))];
    for (const auto& [partition, committed] : offsets)
      SLIP_RETURN_IF_ERROR(AppendOffset(log, WriteOffsetRecord(group, partition, committed, now), now));
  }
  const Uuid topic_id = Uuid::Random();
  SLIP_RETURN_IF_ERROR(ReplaceFile(io, log_dir / kOffsetsTopicIsUnfinished, ""));
  for (int32_t partition = 0; partition < kOffsetsTopicPartitions; ++partition) {
    const std::filesystem::path directory = log_dir / TopicPartition{kOffsetsTopic, partition}.ToString();
    SLIP_RETURN_IF_ERROR(io.CreateDirectories(directory));
    // Kafka builds the indexes at its start.
    if (const std::string& bytes = logs[static_cast<size_t>(partition)].bytes; !bytes.empty())
      SLIP_RETURN_IF_ERROR(ReplaceFile(io, directory / SegmentFileName(Offset{0}, kLogSuffix), bytes));
    SLIP_RETURN_IF_ERROR(WritePartitionMetadata(io, directory, topic_id));
  }
  return EndUnfinished(io, log_dir);
}

absl::Status RemoveUnfinishedOffsetsTopic(FileIo& io, const std::filesystem::path& log_dir) {
  if (!io.Exists(log_dir / kOffsetsTopicIsUnfinished)) return absl::OkStatus();
  for (int32_t partition = 0; partition < kOffsetsTopicPartitions; ++partition)
    SLIP_RETURN_IF_ERROR(io.RemoveTree(log_dir / TopicPartition{kOffsetsTopic, partition}.ToString()));
  return EndUnfinished(io, log_dir);
}

}  // namespace slipstream
