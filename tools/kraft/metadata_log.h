// Follows the metadata log of a KRaft cluster as an observer: reads snapshots and records from the active controller,
// and returns them once they are committed.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "log/base/async_event.h"
#include "log/base/task_group.h"
#include "log/base/uuid.h"
#include "log/io/aligned_buffer.h"
#include "session/wire/messages/fetch.h"
#include "tools/kraft/controller_connection.h"
#include "tools/kraft/metadata_records.h"

namespace slipstream {

struct CommittedMetadata {
  bool is_whole = false;  // the records describe the whole cluster: forget what was known before
  std::vector<MetadataRecord> records;
  Offset last_offset;  // that the records reach
};

// Used on one thread.
class MetadataLog {
 public:
  // `controller` outlives this. `log_dir`: the id of this broker's first log dir. `notice` gets a line when no
  // controller responds, and when one does again.
  MetadataLog(TaskGroup& owner, ControllerConnection& controller, BrokerId broker, Uuid log_dir,
              std::function<void(const std::string&)> notice);

  // Waits for the next committed records; the first ones describe the whole cluster as it is now. Tries again for as
  // long as no controller responds. Errors are final: kFailedPrecondition, kUnimplemented or kUnauthenticated say what
  // the user must change, kDataLoss that the log is corrupt, kCancelled that the owner was cancelled, which also closes
  // `controller`. A controller that lacks records which this has returned is a kFailedPrecondition.
  asio::awaitable<absl::StatusOr<CommittedMetadata>> Next();

 private:
  struct Batch {
    std::vector<std::byte> bytes;
    Offset next_offset;
    LeaderEpoch epoch;
  };

  absl::StatusOr<bool> TakeCommitted(CommittedMetadata& taken);
  asio::awaitable<absl::Status> Fetch();
  absl::Status HandleResponse(const PartitionData& partition);
  asio::awaitable<absl::Status> FetchSnapshot(SnapshotId id);
  absl::Status Truncate(Offset end, LeaderEpoch epoch);
  absl::Status OnCommittedRecordsMissing();
  void BeginAgain();
  void Report(const absl::Status& fetched);

  TaskGroup tasks_;
  ControllerConnection& controller_;
  const BrokerId broker_;
  const Uuid log_dir_;
  const std::function<void(const std::string&)> notice_;
  InterruptibleSleep pause_;
  BufferPool frames_{1};

  std::deque<Batch> batches_;             // fetched and not returned yet
  std::vector<MetadataRecord> snapshot_;  // likewise
  Offset returned_{0};                    // the records below were returned
  LeaderEpoch returned_epoch_{0};         // of the last one
  Offset high_watermark_;                 // as the controller has it
  LeaderEpoch controller_epoch_{0};
  bool is_whole_ = true;       // what comes next begins with a snapshot, or with the first record
  bool has_returned_ = false;  // Next has returned records
  // Since when each response has said that the controller's epoch is below ours.
  std::optional<std::chrono::steady_clock::time_point> older_epoch_since_;
  bool lost_ = false;
};

}  // namespace slipstream
