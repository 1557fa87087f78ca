// The batches that wait until their partition has fewer on their way to the target. Workers write those again that the
// target does not take as they are, and join them when that is faster.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "tools/mirror/records/join_workers.h"
#include "tools/mirror/records/outgoing_records.h"

namespace slipstream {

// A partition may have this many batches on their way: a leader recognises only the last five of a producer.
inline constexpr size_t kUnderWayMax = 5;

// The waiting batches of one partition. They leave in order, whichever worker is first.
class WaitingBatches {
 public:
  // Called after each job of a worker. Next may then have a batch again, or none may be left, if no record had a key.
  // After an error the owner must call Clear: the records cannot be read.
  using OnWritten = std::function<void(const absl::Status&)>;

  // `workers` outlives this.
  WaitingBatches(JoinWorkers& workers, OnWritten on_written) : workers_(workers), on_written_(std::move(on_written)) {}
  ~WaitingBatches() { Clear(); }
  WaitingBatches(const WaitingBatches&) = delete;
  WaitingBatches& operator=(const WaitingBatches&) = delete;

  void Add(OutgoingRecords records);
  // Takes the next batch to send. nullopt: there is none, or a worker has it.
  std::optional<OutgoingRecords> Next(size_t joined_bytes_max);
  void Clear();

  bool empty() const { return first_.empty(); }
  size_t bytes() const { return bytes_; }  // an estimate for those that are still to be written again

 private:
  using Batches = std::list<OutgoingRecords>;  // an empty one takes no memory
  using Written = absl::StatusOr<std::vector<OutgoingRecords>>;

  // Refills first_, and starts the workers that its new batches need.
  void MoveUp();
  // Replaces `count` batches of first_ with the result of `write`, which a worker calls.
  void StartJob(Batches::iterator begin, size_t count, std::function<Written()> write);
  void Replace(Batches::iterator begin, size_t count, std::vector<OutgoingRecords> written);

  JoinWorkers& workers_;
  const OnWritten on_written_;
  // Only the first few megabytes are written again, because batches may grow by that. later_ is empty if first_ is.
  Batches first_, later_;
  size_t bytes_ = 0, first_bytes_ = 0;
  bool is_joining_ = false;                // a worker joins the first batches
  std::shared_ptr<WaitingBatches*> jobs_;  // the results of workers count while this lives
};

}  // namespace slipstream
