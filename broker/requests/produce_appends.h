// Writes the checked batches of one Produce request. Small ones mostly go into the page cache at once. The others go to
// the writer of their log dir together, in one task. A batch that must wait for more, such as a roll, gets its own
// task.
#pragma once

#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <vector>

#include "broker/partition/producer_sequence.h"
#include "broker/requests/produce_handler.h"
#include "log/base/async_event.h"

namespace slipstream {

class ProduceHandler::Appends {
 public:
  // All outlive this.
  Appends(ProduceHandler& handler, const ProduceRequest& request, const ProduceDemands& demands,
          const asio::any_io_executor& executor);

  // Begins to append a batch. No later one of any request can overtake it in its partition.
  // REQUIRES: after the last batch, WriteAll or Finish follows before the caller suspends.
  void Add(BatchWrite write);
  // Returns once the batches that were added so far are appended or refused.
  asio::awaitable<void> WriteAll();
  // Returns once each batch has its response.
  asio::awaitable<void> Finish(WaitingClient& client);

 private:
  struct StagedBatches;  // for one writer

  // These return false if the batch needs a task of its own.
  bool AppendOrStage(BatchWrite& write);
  bool Stage(BatchWrite& write);

  asio::awaitable<void> WriteStaged(std::shared_ptr<StagedBatches> staged);
  void Spawn(asio::awaitable<void> task);
  bool WouldTimeOut(LogDirKey log_dir) const;
  asio::awaitable<void> Append(BatchWrite& write);
  // Returns true if the batch may be appended now. Otherwise it is refused, or is in the log already.
  bool Admit(BatchWrite& write, const absl::StatusOr<SequenceVerdict>& sequence);
  void OnAppended(BatchWrite& write, const absl::StatusOr<Offset>& appended);
  void OnInLog(BatchWrite& write, Offset base_offset);
  static void EndAppend(BatchWrite& write);

  ProduceHandler& handler_;
  const ProduceDemands& demands_;
  const asio::any_io_executor& executor_;
  const std::chrono::milliseconds timeout_;
  const bool has_response_;                              // false with acks=0, where a refused batch is lost
  std::vector<BatchWrite> writes_;                       // they stay in their places
  bool has_unstarted_ = false;                           // the only batch waits for WriteAll
  std::vector<std::shared_ptr<StagedBatches>> staging_;  // their tasks have not begun to write
  size_t running_ = 0;                                   // tasks
  std::exception_ptr thrown_;                            // by one of them
  std::optional<AsyncEvent> all_ended_;                  // nullopt until WriteAll has to wait
  LogDirKey log_dir_ = nullptr;                          // of all batches; nullptr: they have several
};

}  // namespace slipstream
