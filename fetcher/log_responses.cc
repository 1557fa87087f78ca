#include "fetcher/log_responses.h"

#include <algorithm>

#include "log/segment/transaction_index.h"

namespace slipstream {

bool Diverges(const PartitionLog& log, const FetchPartition& asked, PartitionData& data) {
  if (asked.last_fetched_epoch < LeaderEpoch{0}) return false;
  const EpochEndOffset end = log.EndOffsetForEpoch(asked.last_fetched_epoch);
  if (end.end_offset < Offset{0} || asked.fetch_offset < log.log_start_offset()) {
    data.error_code = KafkaError::kOffsetOutOfRange;
    return true;
  }
  if (end.leader_epoch >= asked.last_fetched_epoch && end.end_offset >= asked.fetch_offset) return false;
  data.diverging_epoch = {.epoch = end.leader_epoch, .end_offset = end.end_offset};
  return true;
}

KafkaError ErrorOfRead(const absl::Status& read) {
  if (read.ok()) return KafkaError::kNone;
  return absl::IsOutOfRange(read) ? KafkaError::kOffsetOutOfRange : KafkaError::kKafkaStorageError;
}

KafkaError CheckLeaderEpoch(LeaderEpoch asked, LeaderEpoch current) {
  if (asked < LeaderEpoch{0} || asked == current) return KafkaError::kNone;
  return asked < current ? KafkaError::kFencedLeaderEpoch : KafkaError::kUnknownLeaderEpoch;
}

bool IsOnlyRemote(const PartitionLog& log, Offset offset) {
  return offset >= log.log_start_offset() && offset < log.local_log_start_offset();
}

void FillOffsets(const PartitionLog& log, PartitionData& data) {
  data.high_watermark = log.high_watermark();
  data.log_start_offset = log.log_start_offset();
  data.last_stable_offset = log.last_stable_offset();
}

void SetReadError(KafkaError error, PartitionData& data) {
  data.error_code = error;
  data.high_watermark = data.last_stable_offset = data.log_start_offset = Offset{};
}

LogSlice ReadRecords(PartitionLog& log, const RecordsToRead& wanted, PartitionData& data) {
  absl::StatusOr<LogSlice> read = log.Read(wanted.offset, wanted.bound, wanted.bytes_max, wanted.empty);
  data.error_code = ErrorOfRead(read.status());
  if (!read.ok()) {
    SetReadError(data.error_code, data);
    return {};
  }
  if (!wanted.first_may_exceed && read->bytes > wanted.bytes_max) return {};
  if (data.aborted_transactions) {
    const auto aborted = log.AbortedTransactions(wanted.offset, *read);
    data.error_code = ErrorOfRead(aborted.status());
    if (!aborted.ok()) return {};
    for (const AbortedTransactionEntry& entry : *aborted)
      data.aborted_transactions->push_back({entry.producer_id, entry.first_offset});
  }
  return *std::move(read);
}

std::optional<RecordsToRead> PlanReadForConsumer(const PartitionLog& log, const FetchPartition& asked,
                                                 bool read_committed, PartitionData& data) {
  const bool diverges = Diverges(log, asked, data);
  if (data.error_code != KafkaError::kNone) return std::nullopt;
  if (IsOnlyRemote(log, asked.fetch_offset)) {
    data.error_code = KafkaError::kOffsetNotAvailable;
    return std::nullopt;
  }

  FillOffsets(log, data);
  if (read_committed) data.aborted_transactions.emplace();
  if (diverges) return std::nullopt;
  return RecordsToRead{.offset = asked.fetch_offset,
                       .bound = read_committed ? data.last_stable_offset : data.high_watermark,
                       .bytes_max = static_cast<uint64_t>(std::max(0, asked.partition_max_bytes)),
                       .first_may_exceed = true};
}

LogSlice ReadForConsumer(PartitionLog& log, const FetchPartition& asked, bool read_committed, PartitionData& data) {
  const std::optional<RecordsToRead> wanted = PlanReadForConsumer(log, asked, read_committed, data);
  return wanted ? ReadRecords(log, *wanted, data) : LogSlice{};
}

LeaderEpoch EpochAt(const PartitionLog& log, Offset offset) {
  return log.epochs().EpochForOffset(offset).value_or(LeaderEpoch{});
}

}  // namespace slipstream
