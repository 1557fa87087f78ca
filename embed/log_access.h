// Lets the threads of an embedder read logs that other threads own.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "embed/control_thread.h"
#include "fetcher/partition_progress.h"
#include "fetcher/threads/log_owner.h"
#include "log/base/status.h"
#include "log/log_manager.h"
#include "log/record/record_batch.h"

namespace slipstream {

// The base of both engines. Any thread but the control thread may call LookAt and ReadLog.
class LogAccess {
 public:
  virtual ~LogAccess() = default;

  // Runs `look` on the thread that owns the partition's log, and waits for its end. What `look` writes to must be its
  // own: after an error it may still run.
  absl::Status LookAt(const TopicPartition& partition, const std::function<void(PartitionLog& log)>& look);
  // Reads from the batch that holds `offset` on, up to the high watermark: at most `bytes_max`, but at least one batch.
  // `batches` keeps its memory from call to call. `next_offset`: where to read on.
  absl::Status ReadLog(const TopicPartition& partition, Offset offset, size_t bytes_max, FlushMode flush_mode,
                       std::vector<std::byte>& batches, int64_t& next_offset);

 private:
  // A log that is asked for may be on its way between two threads, or be truncated while it is read.
  static constexpr int kTriesMax = 50;
  static constexpr std::chrono::milliseconds kBetweenTries{20};

  virtual ControlThread& control() = 0;
  virtual absl::Status Closed() const = 0;  // why nothing can be done any more
  // These two are called on the control thread.
  virtual LogManager* open_logs() = 0;  // nullptr: they are being closed
  virtual void PassToOwner(const TopicPartition& partition, const LogOwner::Look& look) = 0;
};

inline absl::Status LogAccess::LookAt(const TopicPartition& partition,
                                      const std::function<void(PartitionLog& log)>& look) {
  enum class Seen { kLog, kNone, kOffline, kOnItsWay };
  for (int tries = 0; tries < kTriesMax; ++tries) {
    auto outcome = std::make_shared<PromisedValue<Seen>>();
    std::future<std::optional<Seen>> result = outcome->promise.get_future();
    control().Post([this, partition, look, outcome = std::move(outcome)] {
      LogManager* const logs = open_logs();
      if (logs == nullptr) return;
      outcome->value = logs->Find(partition) == nullptr ? Seen::kNone : Seen::kOnItsWay;
      if (logs->IsOffline(partition)) outcome->value = Seen::kOffline;
      if (outcome->value != Seen::kOnItsWay) return;
      PassToOwner(partition, [look, outcome](PartitionLog* owned) {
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
      case Seen::kOnItsWay: std::this_thread::sleep_for(kBetweenTries);
    }
  }
  return absl::UnavailableError(absl::StrCat(partition.ToString(), " is being transferred between threads: try again"));
}

inline absl::Status LogAccess::ReadLog(const TopicPartition& partition, Offset offset, size_t bytes_max,
                                       FlushMode flush_mode, std::vector<std::byte>& batches, int64_t& next_offset) {
  struct Reading {
    absl::StatusOr<LogSlice> slice;
    uint64_t truncations = 0;
  };
  batches.clear();
  next_offset = offset.value;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    const auto reading = std::make_shared<Reading>();
    SLIP_RETURN_IF_ERROR(LookAt(partition, [reading, offset, bytes_max, flush_mode](PartitionLog& log) {
      reading->slice =
          log.Read(offset, Publishable(OffsetsOf(log), flush_mode).high_watermark, bytes_max, EmptyBatches::kSkip);
      reading->truncations = log.truncations();
    }));
    SLIP_RETURN_IF_ERROR(reading->slice.status());
    const LogSlice& slice = *reading->slice;
    if (slice.bytes == 0) return absl::OkStatus();
    batches.resize(slice.bytes);
    SLIP_ASSIGN_OR_RETURN(const size_t read, slice.file->ReadAt(batches, slice.position));
    // After a truncation the log writes other records at the same file positions: the read may have got some of both.
    const auto truncations = std::make_shared<uint64_t>();
    SLIP_RETURN_IF_ERROR(LookAt(partition, [truncations](PartitionLog& log) { *truncations = log.truncations(); }));
    if (read < slice.bytes || *truncations != reading->truncations) continue;
    BatchWalker walker(batches, slice.position);
    while (walker.Next()) next_offset = walker.batch().next_offset().value;
    batches.resize(walker.valid_bytes());  // without a part of the batch behind them
    return Annotate(walker.status(), partition.ToString());
  }
  batches.clear();
  return absl::UnavailableError(
      absl::StrCat(partition.ToString(), " was truncated repeatedly during the read: try later"));
}

}  // namespace slipstream
