// The transactions of one producer, one after the other. KIP-98, with the epoch raised after each abort (KIP-360).
#pragma once

#include <absl/container/flat_hash_set.h>

#include <mutex>
#include <vector>

#include "log/base/async_event.h"
#include "session/producer/delivery.h"
#include "session/producer/transaction_coordinator.h"

namespace slipstream {

//                Init            Begin            Commit
//   kNotReady ---------> kReady ---------> kOpen ---------> kCommitting ---------> kReady
//                          ^                 | a record fails
//                          |      Abort      v
//                          +------------ kMustAbort          kFenced: for good, from each state
//
// Used on the producer's thread, except CheckSend.
class Transactions {
 public:
  Transactions(asio::io_context& io, const ProducerConfig& config, Delivery& delivery);

  // Returns OK while a transaction is open and no record of it has failed. Any thread.
  absl::Status CheckSend() const;

  // Each takes max.block.ms at most, beside the delivery of records. After kDeadlineExceeded, call it again.
  asio::awaitable<absl::Status> Init();
  asio::awaitable<absl::Status> Begin();
  asio::awaitable<absl::Status> Commit();
  asio::awaitable<absl::Status> Abort();

  // Returns true if the partition is a part of the open transaction. If it is not, adds it and then drains the queue.
  bool MaySend(RecordQueue& queue);
  void OnFailed(const absl::Status& why);
  void Close();

 private:
  enum class State { kNotReady, kReady, kOpen, kCommitting, kMustAbort, kFenced };

  void Become(State state, absl::Status why = {});
  State state() const;
  // Returns an error unless this is the state.
  absl::Status Require(State state, absl::string_view what) const;
  // Returns the error, after the change of state that it means.
  absl::Status Note(absl::Status failure);
  asio::awaitable<absl::Status> Renew();
  asio::awaitable<void> AddPartitions();
  asio::awaitable<void> WaitForRecords();
  asio::awaitable<void> WaitForRequests();
  std::chrono::steady_clock::time_point Deadline() const;

  asio::io_context& io_;
  const ProducerConfig& config_;
  Delivery& delivery_;
  TransactionCoordinator coordinator_;
  ProducerIdAndEpoch producer_;
  absl::flat_hash_set<RecordQueue*> partitions_;  // of the open transaction
  std::vector<RecordQueue*> to_add_;
  bool adding_ = false;
  AsyncEvent changed_;  // notified when adding has ended or records are delivered
  bool closed_ = false;

  mutable std::mutex mutex_;  // for the two below
  State state_ = State::kNotReady;
  absl::Status why_;  // of kMustAbort and kFenced
};

}  // namespace slipstream
