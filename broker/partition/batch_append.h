// One producer's batch on its way into a led log, onto the disk and to the other replicas. It needs no coroutine and no
// memory besides itself: it waits in the lists of its partition. Used on the log's thread.
#pragma once

#include <boost/intrusive/list.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "broker/hosted_partition.h"
#include "session/wire/messages/produce.h"

namespace slipstream {

// What a transaction's coordinator has said about a partition that the transaction writes to.
struct TransactionBeginning {
  KafkaError error = KafkaError::kNone;
  bool is_added_by_leader = false;  // transaction.version 2, where sequences begin at 0 in each transaction
  std::optional<uint64_t> ticket;   // nullopt: the partition has records of the transaction already
};

// What a request says about each of its batches.
struct AppendTerms {
  std::chrono::milliseconds timeout{0};
  LeaderEpoch leader_epoch = {};  // the batch is appended in this one only; -1: in any
  int16_t version = 0;            // of the Produce request
  int16_t acks = 1;
  bool flush = false;  // it waits for an fsync, whatever the topic's settings say
  bool has_transactional_id = false;
};

// Passes through its stages in their order, and skips those that it does not need.
class BatchAppend
    : private HighWatermarkWait,
      public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  enum class Stage : uint8_t { kNew, kWriting, kFlushing, kReplicating, kEnded };

  // Offsets and the leader epoch are written into `bytes`. They and `response` must stay until the stage is kEnded.
  BatchAppend(std::span<std::byte> bytes, const AppendTerms& request_terms, PartitionProduceResponse& response)
      : HighWatermarkWait(Offset{}), terms(request_terms), answer(&response), batch_(bytes), writable_(bytes) {}
  // Does the same for bytes that are only read, because others may use them meanwhile.
  BatchAppend(ByteSpan bytes, const AppendTerms& request_terms, PartitionProduceResponse& response)
      : HighWatermarkWait(Offset{}), terms(request_terms), answer(&response), batch_(bytes) {}
  virtual ~BatchAppend() = default;

  Stage stage() const { return stage_; }
  ByteSpan batch() const { return batch_; }  // valid until the batch is written
  bool is_borrowed() const { return writable_.empty(); }
  bool is_copy() const { return !copy_.empty(); }
  // Returns the batch for a change of its header. Copies a borrowed one first.
  std::span<std::byte> Writable();
  void Replace(std::vector<std::byte> batch);  // with a recompressed one

  // Ends the append with this error. REQUIRES: it is not in the log.
  void Refuse(KafkaError error, absl::string_view message = {});
  // Stops waiting for the replicas, after the timeout or when the client has left. No effect in other stages.
  void GiveUp();
  // Ends the append in any stage, and calls nothing. For a thread that has failed, and runs no more coroutines.
  void Abandon();

  AppendTerms terms;
  TransactionBeginning beginning;
  PartitionProduceResponse* answer;

 protected:
  BatchAppend(BatchAppend&&) = default;  // REQUIRES: the stage is kNew

  // Called after each change of the stage. It must not destroy an append, or begin one.
  virtual void OnStage(Stage before) = 0;

 private:
  friend class AppendGroup;

  void Become(Stage stage);
  void BecomeWriting(HostedPartition& partition);
  void AfterFlush();
  void Settle();
  void OnReached() override;

  Offset end() const { return offset(); }  // after the batch; of a duplicate, after the first copy
  bool IsReplicated() const { return partition_->log.high_watermark() >= end(); }

  ByteSpan batch_;
  std::span<std::byte> writable_;  // the same bytes; empty while they are borrowed
  std::vector<std::byte> copy_;    // their memory, unless that is the caller's
  HostedPartition* partition_ = nullptr;
  MovableUse use_;  // of partition_, from kWriting until kEnded
  Stage stage_ = Stage::kNew;
  bool is_duplicate_ = false;
  bool awaits_flush_ = false, awaits_replicas_ = false;
};

}  // namespace slipstream
