// Moves partitions between log dirs while they are followed (KIP-113, AD-01..AD-08). A future log in the wanted log dir
// fetches from the current log until it has all records, and then replaces it. Used on the control thread. Fetching
// runs on threads of its own, one partition at a time on each.
#pragma once

#include <absl/status/status.h>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "fetcher/fetcher_manager.h"
#include "fetcher/threads/log_owner.h"
#include "log/base/async_event.h"
#include "log/log_manager.h"

namespace slipstream {

class LogDirMoves {
 public:
  // Called with what a user wants to know: about the move of a partition, and about moves in general.
  using ReportMove = std::function<void(const TopicPartition& partition, const std::string& what)>;
  using ReportOther = std::function<void(const std::string& what)>;

  // Continues the moves that an earlier process left. `config`: the follower's. `threads`: 1 .. 64, each moves one
  // partition at a time. `rate_limit`: of all moves together; nullptr: none. All arguments outlive it.
  LogDirMoves(asio::io_context& io, LogManager& logs, LogOwner& owner, FetcherConfig config, int32_t threads,
              ByteRateLimit* rate_limit, ReportMove report, ReportOther report_other);
  ~LogDirMoves();

  // Moves the partition to `log_dir` soon. Ends a move to another one. Does nothing if the partition is there already,
  // or if this move was given up before. Errors are those of LogManager::GetOrCreateFuture.
  asio::awaitable<absl::Status> Request(TopicPartition partition, std::filesystem::path log_dir);
  // Ends the partition's move, if there is one, and deletes the future log.
  asio::awaitable<void> Cancel(TopicPartition partition);
  // From now on, moves that were given up may be requested again.
  void ForgetGivenUp() { given_up_.clear(); }

  // Begins the next moves and ends those that failed for good. Call it every 50 ms while there are moves. A move waits
  // while its current log is missing or on a failed disk: the future log may then be the only copy.
  asio::awaitable<void> Tend();
  // Returns the partitions whose future logs had caught up when they last fetched. Finish ends their moves.
  std::vector<TopicPartition> Ready() const;
  // Waits for the last records, then replaces the current log by the future one. After an error, which is reported, the
  // move goes on with the current log as it was. If there is no current log any more, LogManager::GetOrCreate makes the
  // future log the current one. REQUIRES: Ready returned the partition; no other thread uses the current log.
  asio::awaitable<void> Finish(TopicPartition partition);

  bool Moving(const TopicPartition& partition) const { return moves_.contains(partition); }
  size_t size() const { return moves_.size(); }  // with those that wait for a thread
  bool AnyWithoutTrouble() const;
  FetcherMetrics Metrics() { return fetchers_.Metrics(); }
  std::vector<TopicPartition> partitions() const;  // of all moves
  // Makes Finish return early, and begins no further moves.
  void Stop();
  // Calls Stop and ends all threads. Future logs stay for the next process. Blocking.
  void Close();

 private:
  class Events;
  struct Move {
    std::filesystem::path log_dir;
    int32_t thread = -1;  // that fetches; -1: the move waits for one
    std::shared_ptr<PartitionProgress> progress = std::make_shared<PartitionProgress>();
    Clock::TimePoint due = Clock::TimePoint::min();  // neither begins nor ends before this
    std::string trouble;                             // as reported last
    int failures = 0;                                // in a row, while the future log did not grow
    Offset failed_at;
    absl::Status given_up;  // not OK: why
  };

  void OnFailed(const TopicPartition& partition, const absl::Status& why, bool for_good);
  void OnUnreadable(const TopicPartition& partition, const absl::Status& why);  // the current log
  void OnNotice(const std::string& text);
  bool HasSource(const TopicPartition& partition) const;  // a current log, on a disk that did not fail
  // The current log is not compacted during the move. Otherwise compaction could remove a tombstone that the future log
  // lacks, although that has the deleted record: the key would be back. The same holds for transaction markers.
  void PauseCompaction(const TopicPartition& partition, bool paused);
  void ReportTrouble(const TopicPartition& partition, const absl::Status& why);
  void GiveUpMovesToOfflineDirs();
  int32_t FreeThread() const;  // -1: all are busy
  asio::awaitable<void> Begin(TopicPartition partition, int32_t thread);
  asio::awaitable<void> Fetch(TopicPartition partition);
  asio::awaitable<void> End(TopicPartition partition, absl::Status why);
  asio::awaitable<absl::Status> AwaitRest(TopicPartition partition, Offset end);
  bool HasAll(const PartitionLog& current, const PartitionLog& future) const;

  LogManager& logs_;
  Clock& clock_;
  const int32_t threads_;
  ReportMove report_;
  ReportOther report_other_;
  std::unique_ptr<Events> events_;
  FetchCounters counters_;
  FetcherManager fetchers_;
  std::map<TopicPartition, Move> moves_;  // the next to begin is the first that waits (AD-04)
  std::map<TopicPartition, std::filesystem::path> given_up_;
  std::string last_notice_;
  InterruptibleSleep pause_;
  bool stopping_ = false;
};

}  // namespace slipstream
