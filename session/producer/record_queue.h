// The batches of one partition: the open one, which takes records, and the full ones that wait to be sent.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <limits>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "log/base/topic_partition.h"
#include "log/record/record_batch_writer.h"
#include "session/producer/batch_memory.h"
#include "session/producer/batch_sender.h"
#include "session/producer/producer_record.h"

namespace slipstream {

class RecordQueue;

// A batch and the callbacks of its records. Returns its memory when nobody needs it any more: a request may still be
// written from it after its records have failed.
struct PendingBatch {
  struct Receipt {
    SendCallback callback;
    Timestamp timestamp;
  };

  // `taken_bytes` of `from` are returned at the end.
  PendingBatch(RecordQueue& of, BatchMemory& from, size_t taken_bytes, const BatchOptions& options,
               BatchMemory::Bytes bytes)
      : queue(of), memory(from), memory_bytes(taken_bytes), writer(std::in_place, options, std::move(bytes)) {}
  ~PendingBatch() { memory.Return(std::move(sealed), memory_bytes); }
  PendingBatch(const PendingBatch&) = delete;
  PendingBatch& operator=(const PendingBatch&) = delete;

  void Seal();  // compresses the records; none can be added afterwards

  RecordQueue& queue;
  BatchMemory& memory;
  const size_t memory_bytes;
  std::chrono::steady_clock::time_point created = std::chrono::steady_clock::now();
  std::optional<RecordBatchWriter> writer;  // while it is open
  std::vector<std::byte> sealed;
  std::vector<Receipt> receipts;
  bool may_be_written = false;  // by an earlier try that failed. Of the producer's thread
  // Of the producer's thread: its place among the unfinished batches; nullopt: that thread has not seen it yet.
  std::optional<std::list<std::shared_ptr<PendingBatch>>::iterator> place;
};

// Records are appended on any thread, and taken on the producer's.
class RecordQueue {
 public:
  RecordQueue(TopicPartition name, const BatchOptions& options) : name_(std::move(name)), options_(options) {}

  // Returns the most that a record can add to a batch.
  static size_t BytesMax(const ProducerRecord& record);

  // Adds the record to the open batch. False: there is none, or it has no room; `callback` is untouched then.
  bool Append(const ProducerRecord& record, size_t bytes_max, SendCallback& callback);
  // Adds the record to the open batch or, if that has no room, to `batch`, which is then the open one. It then calls
  // `opened`, before another thread can add a record to the batch and flush it.
  void AppendToNew(const ProducerRecord& record, size_t bytes_max, SendCallback& callback,
                   std::shared_ptr<PendingBatch> batch, const std::function<void()>& opened);

  // Takes the full batches, and the open one if it is older than `open_before`.
  std::vector<std::shared_ptr<PendingBatch>> Take(std::chrono::steady_clock::time_point open_before);
  // Puts batches back that were taken, before all others.
  void PutBack(const std::vector<std::shared_ptr<PendingBatch>>& batches);

  // Returns the size for the next batch, between these two: larger after full ones, smaller after half-empty ones.
  size_t NextBatchBytes(size_t bytes_min, size_t bytes_max) const;

  // Returns the records of a batch that was taken in two batches. REQUIRES: it has several.
  std::vector<std::shared_ptr<PendingBatch>> Split(PendingBatch& batch);

  const TopicPartition& name() const { return name_; }
  const BatchOptions& options() const { return options_; }

  BatchSender::Partition* sender = nullptr;  // of the producer's thread; nullptr: not added to it yet

 private:
  bool HasRoom(size_t bytes_max) const;
  std::shared_ptr<PendingBatch> CloseOpenBatch();
  void Write(const ProducerRecord& record, SendCallback& callback);

  const TopicPartition name_;
  const BatchOptions options_;
  std::atomic<size_t> wanted_bytes_ = 0;
  std::atomic<size_t> fitting_bytes_ = std::numeric_limits<size_t>::max();  // half of a batch that was split
  std::mutex mutex_;
  std::deque<std::shared_ptr<PendingBatch>> full_;
  std::shared_ptr<PendingBatch> open_;
};

}  // namespace slipstream
