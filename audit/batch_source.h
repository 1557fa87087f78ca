// Where `verify` reads batches from: the partitions of a log dir, a cluster or a backup, one at a time.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/record/record_batch.h"

namespace slipstream {

// One partition, read once from start to end. Blocking. REQUIRES: its source outlives it.
class BatchStream {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  virtual ~BatchStream() = default;

  // Returns the log start offset when the stream was opened, or a higher one if Next() has found deleted records.
  virtual Offset start_offset() const = 0;
  // Makes the first Next() begin with the batch that holds `offset`, or the first one after it.
  virtual void SkipTo(Offset offset) = 0;
  // Moves to the next batch, even if its CRC is wrong; false: the end. An error with ExitCode::kDivergence says
  // where and how the partition's bytes are damaged; any other, why they could not be read.
  virtual absl::StatusOr<bool> Next() = 0;
  // Lets Next() read the batches that were appended since. It may reuse a known end offset that is at least `enough`.
  // REQUIRES: Next() has returned false.
  virtual absl::Status Grow(Offset /*enough*/) { return absl::OkStatus(); }
  // Returns where the partition ends. No Next() may follow without Grow.
  virtual absl::StatusOr<Offset> EndOffset() = 0;
  // Returns a time at which the result of EndOffset was known.
  virtual TimePoint end_known_at() const { return std::chrono::steady_clock::now(); }
  // Returns where it has ended at `not_before` or later, since more may have been written after the stream was opened.
  // May return an older end that has reached `enough`.
  virtual absl::StatusOr<Offset> LaterEndOffset(TimePoint /*not_before*/, Offset /*enough*/) { return EndOffset(); }

  // The following are for backups.
  // Returns false if only its start and its end are to be compared. Next() then finds no batch.
  virtual bool has_batches() const { return true; }
  // Returns true if it may have records that compaction has removed on the other side.
  virtual bool keeps_compacted_records() const { return false; }
  // A restore ends the transactions that were open at its restore point,
  // so the source has other batches at these offsets.
  enum class Origin { kCopied, kReplacedMarker, kAddedMarker };
  virtual Origin origin() const { return Origin::kCopied; }  // of batch()

  RecordBatchView batch() const { return RecordBatchView(batch_); }  // until the next call
  bool crc_valid() const { return crc_valid_; }                      // of batch()

 protected:
  void SetBatch(const RecordBatchView& batch) {
    batch_ = batch.bytes();
    crc_valid_ = batch.CrcValid();
  }

 private:
  ByteSpan batch_;
  bool crc_valid_ = false;
};

class BatchSource {
 public:
  virtual ~BatchSource() = default;

  virtual const std::string& name() const = 0;                        // for messages
  virtual const std::vector<TopicPartition>& partitions() const = 0;  // sorted
  // Names the partitions that will be opened, in this order, so that a cluster can fetch ahead; it REQUIRES this call.
  // `reads_all`: their batches will be read. They are opened in this order.
  virtual void Expect(const std::vector<TopicPartition>& /*partitions*/, bool /*reads_all*/) {}
  // Opens a partition. REQUIRES: it is one of partitions(); no other stream is open.
  virtual absl::StatusOr<std::unique_ptr<BatchStream>> Open(const TopicPartition& partition) = 0;
  virtual bool is_cluster() const { return false; }
  virtual std::string cluster_id() const { return ""; }  // of a cluster
  virtual bool is_backup() const { return false; }       // if neither: log dirs
  // Returns true if somebody may be writing to it.
  virtual bool live() const = 0;
  // Returns false if none of its partitions can be read any more.
  virtual bool online() const { return true; }
  // OK: the partition that was opened last still exists. An error says what happened to its topic.
  virtual absl::Status StillThere(const TopicPartition& partition) = 0;
};

}  // namespace slipstream
