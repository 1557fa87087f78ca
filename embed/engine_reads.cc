// Lets the threads of an embedder read the logs, which the fetcher threads own.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <future>
#include <thread>

#include "embed/engine.h"
#include "embed/log_reads.h"
#include "fetcher/partition_progress.h"
#include "fetcher/threads/log_owner.h"
#include "log/base/status.h"
#include "log/segment/transaction_index.h"

namespace slipstream {

absl::Status Follower::Engine::LookAt(const TopicPartition& partition,
                                      const std::function<void(PartitionLog& log)>& look) {
  enum class Seen { kLog, kNone, kOffline, kOnItsWay };
  for (int tries = 0; tries < kReadTriesMax; ++tries) {
    auto outcome = std::make_shared<PromisedValue<Seen>>();
    std::future<std::optional<Seen>> result = outcome->promise.get_future();
    control_.Post([this, partition, look, outcome = std::move(outcome)] {
      if (logs_ == nullptr) return;  // they are being closed
      outcome->value = logs_->Find(partition) == nullptr ? Seen::kNone : Seen::kOnItsWay;
      if (logs_->IsOffline(partition)) outcome->value = Seen::kOffline;
      if (outcome->value != Seen::kOnItsWay) return;
      static_cast<LogOwner&>(*follower_).LookAt(partition, [look, outcome](PartitionLog* owned) {
        if (owned == nullptr) return;
        look(*owned);
        outcome->value = Seen::kLog;
      });
    });
    const std::optional<Seen> seen = result.get();
    if (!seen) return Closed();
    switch (*seen) {
      case Seen::kLog: return absl::OkStatus();
      case Seen::kNone: return absl::NotFoundError(absl::StrCat(partition.ToString(), " is in none of the log dirs"));
      case Seen::kOffline:
        return absl::UnavailableError(absl::StrCat(partition.ToString(), ": its log dir is offline"));
      case Seen::kOnItsWay: std::this_thread::sleep_for(kBetweenReadTries);
    }
  }
  return absl::UnavailableError(absl::StrCat(partition.ToString(), " is being transferred between threads: try again"));
}

absl::Status Follower::Engine::Read(const TopicPartition& partition, Offset offset, size_t bytes_max,
                                    Records& records) {
  if (batches_.on_batches)
    return absl::FailedPreconditionError("there are no log dirs to read: on_batches gets all records");

  struct Reading {
    absl::StatusOr<LogSlice> slice;
    absl::StatusOr<std::vector<AbortedTransactionEntry>> aborted;
    uint64_t truncations = 0;
  };
  const FlushMode flush_mode = settings_.follow.fetcher.flush_mode;
  records.batches.clear();
  records.aborted.clear();
  records.offset = records.next_offset = offset.value;
  for (int tries = 0; tries < kReadTriesMax; ++tries) {
    const auto reading = std::make_shared<Reading>();
    SLIP_RETURN_IF_ERROR(LookAt(partition, [reading, offset, bytes_max, flush_mode](PartitionLog& log) {
      const Offset end = std::min(Publishable(OffsetsOf(log), flush_mode).high_watermark, log.last_stable_offset());
      reading->slice = log.Read(offset, end, bytes_max, EmptyBatches::kSkip);
      if (reading->slice.ok()) reading->aborted = log.AbortedTransactions(offset, *reading->slice);
      reading->truncations = log.truncations();
    }));
    SLIP_RETURN_IF_ERROR(reading->slice.status());
    const LogSlice& slice = *reading->slice;
    if (slice.bytes == 0) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(reading->aborted.status());

    records.batches.resize(slice.bytes);
    SLIP_ASSIGN_OR_RETURN(const size_t read, slice.file->ReadAt(records.batches, slice.position));
    // After a truncation the log writes other records at the same file positions: the read may have got some of both.
    const auto truncations = std::make_shared<uint64_t>();
    SLIP_RETURN_IF_ERROR(LookAt(partition, [truncations](PartitionLog& log) { *truncations = log.truncations(); }));
    if (read < slice.bytes || *truncations != reading->truncations) continue;

    for (const AbortedTransactionEntry& entry : *reading->aborted)
      records.aborted.push_back({entry.producer_id, entry.first_offset.value});
    return Annotate(KeepWholeBatches(records.batches, slice.position, records.next_offset), partition.ToString());
  }
  records.batches.clear();
  return absl::UnavailableError(
      absl::StrCat(partition.ToString(), " was truncated repeatedly during the read: try later"));
}

}  // namespace slipstream
