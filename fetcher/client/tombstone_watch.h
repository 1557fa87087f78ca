// Notices that a copy of a compacted partition may have missed tombstones, warns, and keeps a mark until the user
// accepts or repairs the keys, or the partition is copied again.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "fetcher/follow/notice_reporter.h"
#include "fetcher/reading/key_marks.h"
#include "fetcher/topic_patterns.h"
#include "session/admin/admin.h"

namespace slipstream {

// Used on one thread. Copying waits for it only in AwaitMark.
class TombstoneWatch {
 public:
  struct Copy {
    TopicPartition partition;
    bool is_whole = false;  // it has all that the source has
  };
  struct Options {
    ClientConfig client;     // for the source
    TopicPatterns accepted;  // --accept-keys: removes the marks that these topics have at the start
    std::unique_ptr<KeyMarkStore> store;
    std::function<std::vector<Copy>()> list_copies;  // that this process writes now
    NoticeReporter::Sink notice;
    bool may_repair = false;  // the command has --repair-keys
  };

  // `source` outlives this.
  TombstoneWatch(asio::io_context& io, const ClusterMetadata& source, Options options);

  // Stores the time at once, for another process that takes the copy over.
  void OnNewCopy(const TopicPartition& partition);
  // For a log that no copy has written. The source has got its later records after `last_record_at`, so the log counts
  // as having had everything then. A time in the future does not count.
  void OnTakenOver(const TopicPartition& partition, Timestamp last_record_at);
  // Returns true while the time of a new copy is still to be stored, for 10 seconds at most. The first record should
  // wait for it: a process that finds records without a time marks the copy at its first hole.
  bool AwaitsFirstTime(const TopicPartition& partition) const;
  // Takes note that the source lacks offsets which the copy has not read. `open_producer`: of a transaction that is
  // open there in a byte-exact copy; -1: none is.
  void OnHole(const TopicPartition& partition, int64_t open_producer = -1);
  // Waits until the mark that a hole needs is stored. Call it after OnHole and before the records after the hole are
  // written: no later run meets that hole again. If that takes 5 seconds, the partition waits no more in this run.
  asio::awaitable<void> AwaitMark(TopicPartition partition);
  // Removes the mark. `whole_at`: when the copy had everything, before the repair; -1: it had not.
  void OnRepaired(const TopicPartition& partition, Timestamp whole_at);
  bool IsInDoubt(const TopicPartition& partition) const;
  std::vector<TopicPartition> ListInDoubt() const;
  // Waits until the stored marks are read and the holes so far are judged, or that has failed; for 5 seconds at most.
  asio::awaitable<void> AwaitUpdate();

  // Updates the marks every 5 seconds, and at once after a hole, until Finish or Close.
  asio::awaitable<void> Run();
  // Stores what the copies have at the call, within 3 seconds, and closes.
  asio::awaitable<void> Finish();
  void Close();

 private:
  struct Watched {
    KeyMark now, stored;
    Timestamp seen_whole_at;  // counts once the holes before are judged; -1: not since the last update
    Timestamp hole_at;        // -1: none since the last update
    int64_t open_producer = -1;
    bool is_read = false;  // from the store, or the copy is new
    bool is_repaired = false;
    bool is_new = false;  // and its time is still to be stored
    bool has_waited_too_long = false;
  };
  struct Cleaning {
    bool is_compacted = true;  // for a topic whose settings cannot be read
    std::chrono::milliseconds delete_retention = std::chrono::hours(24);
    Clock::TimePoint describe_at;
  };

  void UpdateSoon();
  bool MayLackMark(const TopicPartition& partition) const;
  void LookAtCopies();
  asio::awaitable<absl::Status> Update();
  asio::awaitable<absl::Status> DescribeTopics();
  asio::awaitable<absl::Status> ReadMarks();
  // Returns nullptr for a partition that needs no mark, or whose topic is not described yet.
  const Cleaning* CleaningOf(const TopicPartition& partition, const Watched& watched) const;
  void Judge(const TopicPartition& partition, Watched& watched, const Cleaning& cleaning);
  void Warn(const TopicPartition& partition, int64_t open_producer);

  Options options_;
  Admin source_;
  NoticeReporter reporter_;
  std::map<TopicPartition, Watched> partitions_;
  std::map<std::string, Cleaning> topics_;
  Timestamp looked_at_;
  uint64_t updates_begun_ = 0, updates_ended_ = 0;
  bool is_update_wanted_ = false;
  bool is_refused_ = false;  // the last update has failed, and another try will not help
  InterruptibleSleep pause_, end_pause_;
  enum class Phase : uint8_t { kNew, kRunning, kFinishing, kClosed } phase_ = Phase::kNew;
};

}  // namespace slipstream
