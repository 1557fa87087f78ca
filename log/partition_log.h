// One partition's log: its segments, indexes, leader epochs and offsets. One thread at a time owns it, its fetcher
// thread or the embedded leader's; the LogManager opens it and hands it over. Files, and steps that span several of
// them: log/README.md.
//
// Errors: a full disk (kResourceExhausted) costs one call. Any other disk error takes the whole log dir offline, and
// every later call that changes a log in it returns that error. A call that stops half way fails the log: see
// failure().
//
// On a thread that serves clients, calls that take an IoQueue never wait for the disk. All other calls that use files
// must be made through WithFiles, ReadFiles or TryToRead there.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/abort_free_ranges.h"
#include "log/base/asio.h"
#include "log/base/async_event.h"
#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/base/stored_path.h"
#include "log/base/topic_partition.h"
#include "log/base/turn.h"
#include "log/base/uuid.h"
#include "log/compaction/tombstone_state.h"
#include "log/dir/directory_health.h"
#include "log/dir/recovery_budget.h"
#include "log/io/file_io.h"
#include "log/leader_epoch_cache.h"
#include "log/log_config.h"
#include "log/log_damage.h"
#include "log/producer_state.h"
#include "log/remote_log_state.h"
#include "log/segment/damage_file.h"
#include "log/segment/deleted_files.h"
#include "log/truncation_count.h"

namespace slipstream {

class BackgroundSpacing;
class Compaction;
class Journal;
class JournaledLog;
class LogReservation;
class PacedLog;
class RecordBatchView;
class ReservedRoom;
class RunningFlush;
class Segment;
class SegmentRepair;
class WriteBackPacer;
struct AbortedTransactionEntry;
struct BatchPlace;
struct LoadedLog;
struct ClosedSegment;
struct FlushRound;
struct OpenedAhead;
struct RepairPlan;
struct SegmentLookup;
struct SnapshotNaming;

// What a read does with batches from which compaction has removed all records, where they come first. Followers need
// them. Clients that go on behind the last record that they got would ask for the same offset for ever.
enum class EmptyBatches {
  kRead,
  kSkip,  // unless nothing else follows
};

// What a read does at a hole that may be damage.
enum class Doubts { kRefuse, kPass };

// Whether the caller of an append has checked the CRCs of its batches.
enum class Crcs { kUnchecked, kChecked };

struct CompactionLimits;
struct CompactionPlan;
struct CompactionResult;

// What the log dir's checkpoints and clean-shutdown marker say about a partition when it is opened.
struct LogOpenOptions {
  // Other replicas have the log too. Its own disk then neither raises its start nor makes it shorter than it must.
  bool is_replica = false;
  bool clean = false;        // the marker was there: no scan is needed
  bool begun = false;        // see PartitionLog::begun(); a log that holds records has begun in any case
  Offset recovery_point{0};  // everything below is durable and trusted
  Offset log_start_offset{0};
  // Where the records on this disk began, as a replica has stored it. -1: another program has run on the log since.
  Offset local_start = {};
  // True if records below the first segment may be in remote storage. If false, a log start below the first segment
  // comes from a checkpoint that is older than the removal of segments, and is raised to the first segment.
  bool start_may_be_remote = false;
  Offset high_watermark{0};  // clamped to [local log start, log end]
  // Compaction has cleaned everything below; -1: unknown. An offset outside the log is ignored: once the log had grown
  // past it, records that no round has seen would count as cleaned, and deleted keys could come back.
  Offset first_dirty_offset;
  // Saves a recovery point that recovery has raised. Recovery calls it before it changes the files that justify the new
  // point, and goes on once it returns. nullptr: the next start does not learn of it.
  std::function<absl::Status(Offset)> on_recovery_point;
  // Called every 8 MiB of a recovery; an error ends the recovery with that error. May be empty.
  std::function<absl::Status()> may_go_on;
  Timestamp now;  // producers idle for producer.id.expiration.ms at this time are forgotten (LOG-116); -1: none is
  std::shared_ptr<DirectoryHealth> health = std::make_shared<DirectoryHealth>();  // of the log dir
  // Any file on the log's file system that was open before the log. It reports write errors of files that the log has
  // closed before their fsync. nullptr: nobody does.
  std::shared_ptr<File> file_system = nullptr;
  std::shared_ptr<RecoveryBudget> recovery_budget = nullptr;  // of the log dir; nullptr: the log has its own
  std::shared_ptr<WriteBackPacer> pacer = nullptr;            // of the log dir; nullptr: only the kernel writes back
  std::shared_ptr<ReservedRoom> room = nullptr;               // of the log dir; nullptr: no blocks are reserved
  std::shared_ptr<BackgroundSpacing> spacing = nullptr;       // of the log dir; nullptr: background work begins at once
  std::shared_ptr<Journal> journal = nullptr;                 // of the log dir; nullptr: each sync is one of files
};

// Where to read a run of whole batches: with sendfile, or into memory.
struct LogSlice {
  std::shared_ptr<File> file;  // stays readable when its segment is renamed or removed; nullptr: nothing to read
  FilePosition position;
  uint64_t bytes = 0;
  TruncationWatch truncation = {};
};

// One batch, with what its header says.
struct TimedBatch {
  LogSlice slice;
  Offset last_offset;
  Timestamp max_timestamp;
};

// The work on a log that producers or a leader wait for. If it does not end while a file call hangs, the log is hung.
struct AwaitedWork {
  WorkMark writes;   // appends and truncations
  WorkMark flushes;  // FlushUpTo and SyncUpTo
};

class PartitionLog {
 public:
  // Opens the log in `directory`, or creates it; recovers it unless `options.clean`. Blocking. kDataLoss and disk
  // errors name the file.
  static absl::StatusOr<std::unique_ptr<PartitionLog>> Open(FileIo& io, std::filesystem::path directory,
                                                            TopicPartition partition, const LogConfig& config,
                                                            const LogOpenOptions& options);
  ~PartitionLog();

  // On a thread that serves clients.

  // Does `work`, which makes blocking calls of this log, through IoQueue::DoPausable. It waits for the append or the
  // other work under way, and later ones wait for it. While it is paused, others may still read offsets, sizes, epochs
  // and producers, raise the high watermark, and note the epoch of an election.
  asio::awaitable<absl::Status> WithFiles(IoQueue& queue, absl::FunctionRef<absl::Status()> work);
  // Calls `read`, which only reads this log. Returns false if that would have to wait: its result then means nothing.
  bool TryToRead(absl::FunctionRef<void()> read) const;
  // Calls `read` until it has not had to wait. In between a disk thread fetches what it lacked, while appends and other
  // work continue. If that does not help, the last call is made through WithFiles.
  asio::awaitable<void> ReadFiles(IoQueue& queue, absl::FunctionRef<void()> read);
  // The turn that WithFiles takes, for work on many logs at once.
  Turn& files_turn() { return files_turn_; }
  bool has_paused_work() const { return has_paused_work_; }  // WithFiles or an append waits for the disk

  // Appending.

  // Checks that `batches` can be appended next. REQUIRES: whole batches, whose framing was checked.
  // kDataLoss: the sender is at fault: a wrong CRC, offsets or leader epochs that fall, or a batch that contradicts its
  // producer's transaction. kFailedPrecondition: the first batch is below log_end_offset().
  // A batch that is larger than segment.bytes gets a segment of its own: the setting may be younger than the batch.
  // `good_bytes`: gets the size of the batches before the one that the error is about.
  absl::Status CheckBatches(ByteSpan batches, size_t* good_bytes = nullptr);
  // Checks the same for an empty log that starts at `start`.
  absl::Status CheckBatchesOfLogFrom(Offset start, ByteSpan batches, size_t* good_bytes = nullptr) const;
  // Appends batches exactly as the leader sent them (LOG-05, LOG-65..LOG-71); rolls at a batch boundary when a segment
  // is full. REQUIRES: as for CheckBatches; no other Append, Truncate or Close runs.
  // Calls CheckBatches first and writes nothing if that fails. `checked` skips this: the caller has called CheckBatches
  // on the log as it is now, or made the batches itself. On a write error log_end_offset() is where the unwritten
  // batches begin, and torn bytes are truncated.
  asio::awaitable<absl::Status> AppendAsFollower(IoQueue& queue, ByteSpan batches, WriteHint hint,
                                                 bool checked = false);
  // Appends at once, through the page cache, without a coroutine and, once warm, without an allocation. nullopt: this
  // append has to wait for something, such as a roll; no record was written, so call AppendAsFollower.
  // REQUIRES: CheckBatches was OK.
  std::optional<absl::Status> AppendNow(IoQueue& queue, ByteSpan batches);
  // Writes offsets from log_end_offset() on and `epoch` into the batches, then appends them. Returns the first offset.
  // The caller checks what a client's batches may contain (LOG-76..LOG-81). kInvalidArgument: a batch is larger than
  // segment.bytes.
  asio::awaitable<absl::StatusOr<Offset>> AppendAsLeader(IoQueue& queue, std::span<std::byte> batches,
                                                         LeaderEpoch epoch, Crcs crcs = Crcs::kUnchecked);
  // Does the same at once, as AppendNow does. nullopt: no record was written, so call AppendAsLeader.
  // REQUIRES: the caller has checked the CRCs.
  std::optional<absl::StatusOr<Offset>> AppendAsLeaderNow(IoQueue& queue, std::span<std::byte> batches,
                                                          LeaderEpoch epoch);

  // Truncating and log start. All calls down to UpdateHighWatermark REQUIRE that no Append runs.

  // Truncates to `offset`, or to the batch boundary below it (LOG-98..LOG-101): a batch is never split, because the
  // leader sends the whole batch again. Lowers the other offsets with the log end. Blocking.
  //   [0..9][10..19][20..24] truncated to 12 keeps [0..9]; the log ends at 10.
  //   [0..9][20..24] truncated to 15 keeps [0..9]; the log ends at 15, and at 10 once it is opened again.
  // Damage below `offset` stays in a closed segment, and the log continues at `offset`.
  // With `offset` at or above the log end only leader epochs without records are removed, see Removes.
  // REQUIRES: OffsetsForCut(*this, offset) is checkpointed (LOG-103); a crash half way must not leave a recovery point
  // that vouches for truncated data.
  // kResourceExhausted before the first change (no file descriptor): the log is as it was; try again. Once files have
  // changed, any error fails the log, because data, indexes and producer state may end at different offsets.
  absl::Status TruncateTo(Offset offset);
  // Returns true if TruncateTo(offset) removes bytes. An empty log may still have records below its log start: those go
  // too, because the next ones may have another history.
  bool Removes(Offset offset) const;
  // Returns a recovery point that holds before, during and after a truncation to `offset`. It lies where a batch ends,
  // and a start after a crash scans the segment that is truncated.
  Offset RecoveryPointForCut(Offset offset) const;
  // Drops all records and starts an empty log at `offset` (LOG-102). An error half way fails the log.
  // REQUIRES: OffsetsForStartAnew(*this, offset) is checkpointed.
  absl::Status TruncateFullyAndStartAt(Offset offset);
  // Drops all records and starts at `state.next_offset`, behind records that are in remote storage only (TS-06).
  // Calls `checkpoint`, which must make OffsetsOfRebuilt durable, once the old log is gone and before the new one is
  // there. A crash leaves the old log, or a part of it, or an empty log at a log start that the leader has in remote
  // storage only, or the whole new log (TS-09).
  // REQUIRES: next_offset > log_end_offset(); OffsetsForRebuild is checkpointed.
  // kDataLoss, kInvalidArgument: `state` contradicts itself. These, and kResourceExhausted before the first change,
  // leave the log as it was; a later error fails the log.
  absl::Status RebuildFrom(const RemoteLogState& state, absl::FunctionRef<absl::Status()> checkpoint);
  // Raises the log start offset and deletes whole segments below it (LOG-105, LOG-107). No effect when `offset` is not
  // above the log start. kOutOfRange: above the high watermark.
  // Unlike Kafka's, the recovery point does not follow: until the new start is checkpointed, or the removals are
  // durable, a power cut brings the older records back, and they need not be whole.
  // A replica keeps the segments until NoteLogStartStored, unless there is no room to store the start.
  absl::Status MaybeIncrementLogStartOffset(Offset offset);
  bool HasSegmentsToDelete() const;    // they have waited for that
  absl::Status RemoveBelowLogStart();  // epochs, and those segments; Maintain does it too
  // Sets the high watermark, clamped to [local log start, log end]; a follower's may fall. Returns true if it changed.
  bool UpdateHighWatermark(Offset offset);

  // Retention.

  // Call it every log.retention.check.interval.ms. Deletes the oldest segments that retention.ms and retention.bytes do
  // not keep (LOG-106..LOG-109), never above the high watermark. Forgets producers idle for producer.id.expiration.ms
  // (LOG-116). If descriptors are scarce, closes the files of a log that has not grown since the last call. Blocking.
  // REQUIRES: no Append runs.
  absl::Status Maintain(Timestamp now);
  // Returns false if Maintain and TakeDeletedFiles would do nothing, as for most idle logs. Never waits.
  bool MaintenanceDue(Timestamp now);
  // Does only the deleting of Maintain, for calls between two of those. REQUIRES: no Append runs.
  absl::Status ApplyRetention(Timestamp now);
  bool RetentionDue(Timestamp now);  // false: ApplyRetention would delete nothing. Never waits
  // Returns the files of deleted segments that may leave the disk: file.delete.delay.ms after the first call that saw
  // them (LOG-58), or at once while the disk has little room. The caller removes them.
  DeletedFiles TakeDeletedFiles(Timestamp now);
  bool HasFilesToRemove(Timestamp now);                         // counts as such a call, but leaves the files here
  bool has_deleted_files() const { return !deleted_.empty(); }  // whether they are due or not
  // Returns when a broker should begin a FlushSealed, or a removal of files. It is `now` while the disk has little
  // room. Call it as soon as the work is due, so that it counts as backlog.
  std::chrono::steady_clock::time_point BookBackgroundWork(std::chrono::steady_clock::time_point now);
  // Returns true if the disk is short of room, and Maintain would give reserved blocks back.
  bool HoldsRoomThatIsShort() { return !has_paused_work_ && MustFreeReservedBlocks(); }
  std::shared_ptr<const ReservedRoom> reserved_room() const;  // of the log dir; may be nullptr
  // Hands files back, for example one that could not be removed. Close removes all that are left.
  void RemoveLater(const std::vector<std::filesystem::path>& deleted);

  // Compaction (LOG-156..LOG-161). The part that runs on another thread: log/compaction/compaction.h.

  // Returns the plan of the next round; nullopt when none is due by cleanup.policy and the lag and ratio settings, or
  // when the log cannot be changed any more. Blocking.
  absl::StatusOr<std::optional<CompactionPlan>> PlanCompaction(Timestamp now);
  // Swaps in what a CleanNext() has written; `cleaned` is what that call returned. True: call CleanNext() again; false:
  // the round is done. kAborted: the round is over, because the log was truncated since the plan was made, retention
  // has deleted one of the group's segments, or compaction is paused. kResourceExhausted: the log is as it was, and a
  // later round can do the work. Records that cannot be cleaned make the log uncleanable(): it is still served, but
  // never compacted again until it is truncated. REQUIRES: no Append runs. Blocking.
  absl::StatusOr<bool> TakeCompacted(Compaction& compaction, const absl::StatusOr<bool>& cleaned);
  // While paused, no round begins, and a running one changes nothing more: its next TakeCompacted returns kAborted. Any
  // thread.
  void PauseCompaction(bool paused) { compaction_paused_ = paused; }
  bool compaction_paused() const { return compaction_paused_; }
  // Ends a round early; its files leave the disk with the other deleted files. REQUIRES: no CleanNext() runs.
  void AbandonCompaction(Compaction& compaction);
  // Runs a whole round if one is due; nullopt: none was. Blocking, for as long as reading the log takes.
  absl::StatusOr<std::optional<CompactionResult>> Compact(Timestamp now, const CompactionLimits& limits);

  // Damage (LOG-203..LOG-206, LOG-220..LOG-223). Reads stop there. The parts that run on another thread:
  // log/segment/segment_check.h, log/segment_repair.h.

  // Notes that other replicas may have what this log lacks. From now on a hole between segments is a doubt, unless
  // KnownGaps explains it, and the log collects suspects. Any thread.
  void BecomeReplica() { is_replica_ = true; }
  bool is_replica() const { return is_replica_; }
  // True from when damage or a doubt is found until its segment is repaired or deleted. Any thread.
  bool has_damage() const { return has_damage_ || (has_hole_ && is_replica_); }
  std::vector<LogDamage> ListDamage() const;  // the lowest first
  absl::Status damage() const;                // not OK: names the first damaged file, and its offsets
  // Closes a damaged active segment, and saves the damage for the next start. Maintain and Close do it too. Blocking.
  absl::Status SaveDamage();
  // True if the start has found that the newest leader epochs contradict the batches. A truncation by those epochs
  // could remove committed records.
  bool opened_with_wrong_epochs() const { return opened_with_wrong_epochs_; }
  // Compares the batches on both sides of `start` with the leader epochs. kDataLoss: one of them is wrong. Blocking.
  absl::Status CheckEpochStart(Offset start);
  bool ShowsCompaction() const;         // the log is compacted, or once was
  bool IsInDoubt(Offset offset) const;  // the offset lies in a hole that may be damage
  void ServeHoles(bool serves);         // lets reads pass over the holes that are in doubt now, or ends that
  // Returns the segments that `is_wanted` accepts by base offset and size; the active one as far as it is written.
  std::vector<ClosedSegment> SegmentsToCheck(absl::FunctionRef<bool(Offset, uint64_t)> is_wanted) const;
  // Returns those that readers have asked for again and again, or in which they have met damage.
  std::vector<ClosedSegment> TakeSuspects();
  bool has_suspects() const { return has_suspects_ && is_replica_; }  // any thread
  // Notes what a check has found, and corrects the segment's transaction index. kAborted: it has changed. Blocking.
  absl::Status TakeFindings(const ClosedSegment& closed, const SegmentFindings& found);
  void SettleDoubt(const ClosedSegment& closed, bool is_real);  // the hole after it is real, or else damage
  // Plans the repair of a segment of ListDamage. kAborted: try again later. Blocking.
  absl::StatusOr<RepairPlan> PlanRepair(Offset base_offset);
  // Swaps in what the repair has finished. kAborted, kResourceExhausted: the segment is as it was. Blocking.
  absl::Status TakeRepaired(const SegmentRepair& repair);
  // Returns intact batches for another replica's repair, from the one that holds `offset` or follows it, up to the log
  // end. Fails as Read does. Blocking.
  absl::StatusOr<std::vector<std::byte>> ReadForRepair(Offset offset, uint64_t bytes_max);
  Offset EndOfDamageAt(Offset offset) const;  // returns the next offset that may be readable

  // Tombstones, for replicas.

  const TombstoneState& tombstones() const { return tombstones_; }
  // Takes effect at once. If that needs saving, FlushDue is true until Flush has done it.
  void SetTombstones(const TombstoneState& state);
  // True if the saved state would be wrong about the next records: call Flush before they are appended.
  bool MustSaveTombstonesFirst() const;
  // Returns the bound that also holds after a crash. Compaction may remove tombstones and markers below it.
  Offset saved_tombstone_bound() const { return std::min(tombstones_.bound, saved_tombstones_.bound); }
  // Returns the offset below which tombstones or markers may really be gone. The bound only allows their removal.
  Offset tombstones_removed_below() const { return std::min(tombstone_file_.removed_below(), tombstones_.bound); }
  // Below this offset the log has one record for each key at most, and none that was aborted.
  Offset compacted_offset() const;

  // Flushing and closing.

  // Makes everything that was appended before the call durable and raises the recovery point to there. Appends may run
  // meanwhile; a truncation meanwhile leaves the recovery point alone. kResourceExhausted: no descriptor, or no room
  // for the epoch file; the next flush does the rest. A failed fsync fails the log (INV-20).
  asio::awaitable<absl::Status> Flush(IoQueue& queue);
  // Does the same up to the base of the active segment, whose files it leaves alone. It syncs one file after the other,
  // which disturbs appends less.
  asio::awaitable<absl::Status> FlushSealed(IoQueue& queue);
  bool is_flushing() const { return flush_ != nullptr; }  // false during the fsyncs of SyncUpTo
  // Lets the log change its thread, or be destroyed, without waiting for fsyncs. True: the running Flush never uses the
  // log again, and returns kAborted after its fsyncs; the next flush waits for them. False: none runs, or it uses the
  // log just now and returns before it would sync records, mostly with kAborted.
  bool AbandonFlush();
  // Blocking Flush, for callers without an IoQueue. REQUIRES: no Append and no other flush runs.
  absl::Status FlushBlocking();
  // Waits until the recovery point is at `offset`. Calls share fsyncs (group commit): one runs, and the next one serves
  // all who wait by then. REQUIRES: offset <= log_end_offset(). Fails as Flush does; kAborted: the log was truncated
  // meanwhile.
  asio::awaitable<absl::Status> FlushUpTo(IoQueue& queue, Offset offset);
  // Does the same for synced_offset(). It writes the new batches to the log dir's journal, or else syncs only the .log
  // files and their names. Recovery rebuilds indexes, epochs and producers from these. The Flush that follows the next
  // Maintain raises the recovery point.
  asio::awaitable<absl::Status> SyncUpTo(IoQueue& queue, Offset offset);
  // True when the owner should run Flush beside the appends: a segment was closed without an fsync, flush_messages
  // or flush_bytes_max is reached, tombstones() must be saved, or it is this log's turn to relieve recovery_budget().
  bool FlushDue() const;
  bool NeedsOnlyFlushSealed() const;  // FlushDue only for the first reason, and the disk has room
  bool ExceedsRecoveryShare() const { return to_recover_.IsTooLarge(); }
  const std::shared_ptr<RecoveryBudget>& recovery_budget() const { return to_recover_.budget(); }
  // Returns when the records below `end` must be durable, by flush.messages and flush.ms (LOG-96). From then on a
  // replica may acknowledge them only after a flush. min(): at once. max(): never, or they are durable already.
  std::chrono::steady_clock::time_point FlushDeadline(Offset end) const;
  // Notes that everything appended before `time` is durable. The log has no clock, so the caller of a flush says it.
  void NoteFlushed(std::chrono::steady_clock::time_point time) { flushed_at_ = std::max(flushed_at_, time); }
  // Flushes, writes the last time index entries and a producer snapshot, and trims the indexes. Blocking. Destroy the
  // log afterwards, or try again after kResourceExhausted.
  absl::Status Close();
  // Closes many logs on `threads` threads and returns the outcome of each. Two syncs of the whole file system replace
  // an fsync per file, and no file stays open in between. `file_system` is any file on it that was open before the logs
  // were written to. REQUIRES: no thread uses one of the logs.
  static std::vector<absl::Status> CloseTogether(const std::vector<PartitionLog*>& logs, File& file_system,
                                                 size_t threads);

  // Reading.

  // Returns the batches from the one that holds `offset` on, all of one segment: at most `bytes_max`, but at least one
  // batch, and only batches that end below `bound` (readers pass the high watermark or the log end). Empty at the
  // bound. kOutOfRange: below the local log start or above the log end. kDataLoss: the batch is damaged, see damage().
  absl::StatusOr<LogSlice> Read(Offset offset, Offset bound, uint64_t bytes_max,
                                EmptyBatches empty = EmptyBatches::kRead, Doubts doubts = Doubts::kRefuse);
  // Returns the aborted transactions that a read_committed consumer must filter out of `slice`, which Read returned for
  // `offset` (LOG-122, LOG-151), in the order of their markers. May include some that end behind the slice.
  absl::StatusOr<std::vector<AbortedTransactionEntry>> AbortedTransactions(Offset offset, const LogSlice& slice);
  uint64_t segments_searched_for_aborts() const { return segments_searched_for_aborts_; }  // by all such calls
  // Returns the first batch from `lowest` on that has records, and whose header says `timestamp` or later.
  absl::StatusOr<std::optional<TimedBatch>> FindBatchByTime(Timestamp timestamp, Offset lowest);
  // Returns the first record at or after `timestamp` (LOG-155); nullopt: there is none. It unpacks batches, so a thread
  // that serves clients must use TimeSearch.
  absl::StatusOr<std::optional<std::pair<Timestamp, Offset>>> OffsetForTimestamp(Timestamp timestamp);

  // Writes partition.metadata once. kFailedPrecondition: the directory belongs to another topic id (LOG-48).
  absl::Status AssignTopicId(Uuid topic_id);
  // Opens the files that the next append would open. Blocking. That append reports an error.
  void OpenForAppends();

  // Applies new settings from now on; existing segments stay as they are. REQUIRES: config.Validate() is OK, no Append
  // runs.
  void Configure(const LogConfig& config) {
    config_ = config;
    // The log may have been opened before it was known that nothing of it is in remote storage.
    if (!config_.remote_storage) log_start_offset_ = local_log_start_offset();
    if (!notes_.empty()) UpdateDamage();
  }

  const TopicPartition& partition() const { return partition_; }
  const StoredPath& directory() const { return directory_; }
  FileIo& io() const { return io_; }
  JournaledLog* journaled() const { return journaled_.get(); }  // nullptr: the log dir has no journal
  LogDirKey log_dir_key() const { return health_.get(); }
  const AwaitedWork& awaited_work() const { return *awaited_work_; }  // any thread
  const LogConfig& config() const { return config_; }
  bool compacted() const { return config_.cleanup_compact; }
  bool deletes_old_records() const { return config_.cleanup_delete; }
  std::optional<Uuid> topic_id() const { return topic_id_; }
  // The partition's log start. Records between it and the local log start are in remote storage only (RebuildFrom).
  Offset log_start_offset() const { return log_start_offset_; }
  Offset local_log_start_offset() const;                     // the first offset on this disk
  Offset log_end_offset() const { return log_end_offset_; }  // the next offset to append
  Offset high_watermark() const { return high_watermark_; }
  Offset recovery_point() const { return recovery_point_; }  // all files are durable up to here, so a start trusts them
  // The records below survive a power cut. Only in memory, and never below the recovery point.
  Offset synced_offset() const { return std::max(synced_offset_, recovery_point_); }
  // True once copying has begun, that is, once some leader's log reached back to this log's end. If a leader's log
  // start is above the log end later, the records in between were lost. Before that, the copy starts where the leader's
  // log does.
  bool begun() const { return begun_; }
  void MarkBegun() { begun_ = true; }
  bool unflushed() const { return recovery_point_ < log_end_offset_ || names_unsynced_; }  // Close has to sync
  // Consumers with read_committed read up to here: the high watermark, or the first offset of the oldest transaction
  // that is open or whose marker is not below the high watermark (LOG-112).
  Offset last_stable_offset() const;
  const ProducerStateTable& producers() const { return producers_; }
  std::optional<Offset> first_dirty_offset() const { return first_dirty_offset_; }  // nullopt: never compacted
  // Not OK: a failed fsync, or a change that stopped half way, left unknown what is on disk. Every later append,
  // truncation, flush and Close returns this error; only opening the log again, with recovery, helps.
  const absl::Status& failure() const { return failure_; }
  // True if a lack of room or descriptors caused failure(), so that LogManager::Reopen may help. Any thread.
  bool has_failed_for_lack_of_room() const { return failed_for_lack_of_room_; }
  // Not OK: the last append could not be written, for example on a full disk. The next one that succeeds clears it.
  const absl::Status& write_error() const { return write_error_; }
  void ClearWriteError() { write_error_ = absl::OkStatus(); }
  const absl::Status& uncleanable() const { return uncleanable_; }  // not OK: why compaction stopped
  // What recovery removed when the log was opened, in words for the user.
  const std::vector<std::string>& load_notices() const { return load_notices_; }
  // True when the files do not tell the log start: it is not the base of the first segment (LOG-52), or a power cut may
  // leave another first segment.
  bool log_start_needs_checkpoint() const;
  bool stores_local_start() const { return stores_local_start_; }  // see LogOpenOptions::local_start
  // Returns the log start that a crash cannot lower. The writer of the checkpoints notes it, on any thread.
  Offset stored_log_start_offset() const { return std::min(log_start_offset_, stored_log_start_.load()); }
  void NoteLogStartStored(Offset offset) { stored_log_start_ = offset; }
  uint64_t size_bytes() const;
  // Truncations since the log was opened. As long as it stays the same, so do the bytes at any place of a file.
  uint64_t truncations() const { return truncations_.value(); }
  FilePosition append_position() const;  // where the next append goes, unless the log rolls first
  Offset active_base_offset() const;     // of the last segment, which compaction leaves alone
  size_t segment_count() const { return segments_.size(); }
  // True if a Read from `offset` ends with its segment, although later ones have records below `bound`.
  bool HasMoreInLaterSegment(Offset offset, Offset bound) const { return SegmentEnd(FloorSegment(offset)) < bound; }
  LeaderEpochCache& epochs() { return *epochs_; }
  const LeaderEpochCache& epochs() const { return *epochs_; }
  std::optional<LeaderEpoch> latest_epoch() const { return epochs_->latest_epoch(); }
  EpochEndOffset EndOffsetForEpoch(LeaderEpoch epoch) const { return epochs_->EndOffsetFor(epoch, log_end_offset_); }

 private:
  friend class StagedAppend;

  PartitionLog(FileIo& io, const std::filesystem::path& directory, TopicPartition partition, const LogConfig& config,
               std::shared_ptr<RecoveryBudget> budget);

  Segment& active() { return *segments_.back(); }
  size_t FloorSegment(Offset offset) const;  // the last one whose base is at or below `offset`, or the first
  Offset SegmentEnd(size_t number) const;    // the next one's base, or the log end
  // REQUIRES: the caller has files_turn_.
  asio::awaitable<absl::Status> DoInFilesTurn(IoQueue& queue, absl::FunctionRef<absl::Status()> work);
  asio::awaitable<bool> ReadBesideAppends(IoQueue& queue, absl::FunctionRef<void()> read);
  void NoteLookup(const SegmentLookup& lookup);
  // Returns kResourceExhausted while other work on this log is paused.
  absl::Status CheckNoPausedWork() const;
  absl::Status StampBatches(std::span<std::byte> batches, LeaderEpoch epoch) const;
  absl::Status CheckAtEnd(ByteSpan batches, Crcs crcs, size_t* good_bytes);
  // `crcs`: nullopt if the batches need no check at all.
  asio::awaitable<absl::Status> Append(IoQueue& queue, ByteSpan batches, WriteHint hint, std::optional<Crcs> crcs);
  bool IsReadyForAppend();  // PrepareAppend would do nothing
  bool MustFreeReservedBlocks();
  bool IsRoomTight() const;
  asio::awaitable<absl::Status> AppendChecked(IoQueue& queue, ByteSpan batches, WriteHint hint);
  asio::awaitable<absl::Status> WriteStaged(IoQueue& queue, ByteSpan run, WriteHint hint, Offset end);
  asio::awaitable<absl::Status> RollFor(IoQueue& queue, const RecordBatchView& batch, WriteHint hint);
  // Stages all batches and returns the offset after them. nullopt: the active segment has no room for all, and none is
  // staged.
  absl::StatusOr<std::optional<Offset>> StageAll(ByteSpan batches);
  absl::Status FinishWrite(const IoQueue& queue, const absl::Status& written, ByteSpan run, Offset end);
  // Removes the leader epochs of unwritten batches and opens the active segment. Most appends need neither.
  absl::Status PrepareAppend();
  absl::Status LoadActiveSegment();  // begins a new one after damage
  absl::Status SyncUndoneRun();
  absl::Status UndoFailedAppend(const absl::Status& failed);  // returns why it failed
  absl::Status UndoUnwritten();                               // after a failed append
  absl::Status CheckRun(ByteSpan batches, Offset next, LeaderEpoch epoch, const ProducerStateTable& before, Crcs crcs,
                        size_t* good_bytes) const;
  std::optional<absl::Status> TryAppendNow(IoQueue& queue, ByteSpan batches);
  void ReleaseFilesIfIdle();
  void ReleaseFilesIfScarce();  // called after each use of files: there may be more logs than descriptors
  void FailAsBrokenOff(absl::string_view what);  // an exception interrupted `what`
  absl::Status RemoveUnwrittenEpochs();
  absl::Status StageBatch(const RecordBatchView& batch);
  absl::Status ApplyToProducers(const IoQueue& queue, ByteSpan run);  // what was just written
  absl::Status TakeProducerSnapshot();                                // at the log end, unless there is one
  bool NeedsSnapshotAt(Offset end);
  void NoteSnapshotWritten(Offset end);
  absl::Status RewindProducers(bool have_changed);  // to the log end, after a truncation
  size_t FirstToFlush(Offset durable_end) const;    // the segments before it are on the disk
  // Calls `flush` until `durable_end` is at `offset`.
  asio::awaitable<absl::Status> FlushUntil(IoQueue& queue, Offset offset, Offset (PartitionLog::*durable_end)() const,
                                           asio::awaitable<absl::Status> (PartitionLog::*flush)(IoQueue&));
  asio::awaitable<absl::Status> SyncRecords(IoQueue& queue);  // one round. REQUIRES: no other round runs
  bool CanSyncWithoutOpening();
  std::optional<uint64_t> AddJournalEntry();  // up to the log end; see JournaledLog::AddEntry
  absl::Status ForgetJournalEntries();        // see JournaledLog::Forget; an error fails the log
  absl::StatusOr<FlushRound> BeginRecordsRound(bool has_files_turn);
  void NoteSegmentNamesChanged() { names_unsynced_ = segment_names_unsynced_ = true; }
  bool HasUnflushedSealed() const;
  bool IsWholeFlushDue() const;
  asio::awaitable<absl::Status> RunFlush(IoQueue& queue, bool is_of_sealed);
  asio::awaitable<OpenedAhead> OpenAhead(IoQueue& queue);
  asio::awaitable<absl::Status> SaveEpochsAndBegin(IoQueue& queue, RunningFlush& flush, FlushRound& round);
  asio::awaitable<absl::Status> SyncRound(IoQueue& queue, RunningFlush& flush, FlushRound& round);
  asio::awaitable<absl::Status> FlushAlone(IoQueue& queue, RunningFlush& flush);
  asio::awaitable<void> FlushEnded();
  void EndFlush();
  void NotifyFlushEnded();
  bool healthy() const { return failure_.ok() && !health_->offline(); }
  absl::Status Usable() const;  // failure_, or why the directory is offline
  absl::Status FailUnlessOk(const absl::Status& status, absl::string_view what);  // an error becomes failure_
  FlushRound EmptyRound();
  // REQUIRES: the epochs below `end_max` are saved, or BeginSave has run. `of_sealed`: nullptr, unless for FlushSealed.
  absl::StatusOr<FlushRound> BeginRound(Offset end_max, const OpenedAhead* of_sealed = nullptr);
  absl::StatusOr<size_t> AddSegments(FlushRound& round, size_t first);
  void MarkSynced(const FlushRound& round, size_t first, size_t end);
  absl::Status FinishRound(const FlushRound& round, const absl::Status& synced);
  void AddSnapshotIfDue(FlushRound& round);
  asio::awaitable<absl::Status> KeepSnapshotOf(IoQueue& queue, const FlushRound& round);
  void BeginNamingSnapshotOf(const FlushRound& round);  // only in memory
  std::vector<Offset> ForgetOldSnapshots();             // except those at segment bases
  // Makes the snapshot files match snapshots_, and returns the error of that. Call it before using those files.
  absl::Status FinishNamingSnapshot();
  absl::Status BeginCloseTogether(FlushRound& round);
  absl::Status WriteAllToClose();  // writes what only memory holds, without an fsync
  absl::Status EndClose(const absl::Status& durable);
  absl::Status RemoveLastSegment();
  // Calls `seal`, maybe on a disk thread, and creates the new active segment with its producer snapshot.
  absl::Status StartSegment(Offset base_offset, absl::FunctionRef<absl::Status()> seal);
  Offset DeletableBelow() const;
  absl::Status DeleteOldSegments(Timestamp now);
  absl::Status RollNow();
  Offset BatchesEnd();  // of the active segment
  struct SegmentTimes {
    // `first`: of the first batch, -1 if it has none. `largest`: of all records; when none has one, the file's.
    Timestamp first, largest;
  };
  absl::StatusOr<bool> MayGo(size_t number, uint64_t bytes_left, Timestamp now);
  absl::StatusOr<Timestamp> LargestTimestamp(Segment& segment);
  absl::StatusOr<SegmentTimes> TimesOf(Segment& segment);
  absl::Status MarkDeleted(Offset base_offset);      // renames a segment's files; readers may still have them open
  absl::Status RenameToDeleted(Offset base_offset);  // does the same, but leaves snapshots_ to the caller
  absl::Status DeleteFirstSegments(size_t count);
  absl::StatusOr<size_t> SegmentsToCompact(Offset first_dirty, Timestamp now);  // 0: no round is due
  absl::StatusOr<std::vector<AbortedTransactionEntry>> AbortedBelow(Offset end);
  bool Overtaken(const Compaction& compaction) const;
  absl::Status SwapIn(const Compaction& compaction);
  absl::Status SwapIn(const std::vector<Offset>& cleaned, const std::vector<Offset>& replaced);  // by base offsets
  absl::Status RemoveSnapshotsBelow(Offset offset);
  absl::Status LoadTombstones();
  asio::awaitable<absl::Status> SaveTombstones(IoQueue& queue, TombstoneState state);
  void LowerLogEnd(Offset offset);
  // Returns true if log start <= high watermark <= log end, and synced offset <= log end.
  bool OffsetsAreInOrder() const;
  // Aborts if a change has broken that order. The offsets first come from files, so it is not assumed to have held.
  void CheckOffsets(bool were_in_order = true) const;
  void KeepOpen(Segment& segment);
  bool StaysOpen(const Segment& segment) { return &segment == &active() || &segment == open_segment_; }
  // Returns the batches from `first` on, which is in the segment with this number.
  absl::StatusOr<LogSlice> SliceFrom(size_t number, const BatchPlace& first, Offset bound, uint64_t bytes_max);
  size_t SkipAbortFree(size_t number);  // returns the first segment from `number` on that a search must visit

  // In partition_log_damage.cc, _checks.cc, _repair.cc and _replay.cc. `number` is that of a segment.
  bool IsClosed(size_t number) const { return number + 1 < segments_.size(); }
  bool HasUnexplainedHole(size_t number) const;
  bool HasDoubt(size_t number) const { return is_replica_ && HasUnexplainedHole(number); }
  std::optional<LogDamage> DamageOf(size_t number) const;
  static absl::Status ErrorOf(const LogDamage& damage);
  void Note(size_t number, const SegmentFindings& found);
  void NoteGap(const KnownGap& gap);
  void UpdateDamage();  // call it after a change of segments that notes_ may name
  absl::Status LoadDamage(const LoadedLog& loaded);
  absl::Status CloseDamagedSegment();
  bool BeginsAfterHole(ByteSpan batches) const;
  absl::Status RollOverHole(Offset base_offset);
  absl::Status CheckHeadersOf(size_t number);
  absl::Status CheckEndOf(size_t number);  // once, unless this process has closed the segment
  absl::Status CheckEpochStartsAfter(size_t number, const BatchPlace& first, uint64_t bytes);
  absl::Status CheckNewestEpochs();
  absl::StatusOr<bool> IsPlausible(size_t number, Offset offset,
                                   const absl::StatusOr<std::optional<BatchPlace>>& found);
  // As Segment::Find, but returns kDataLoss instead of a batch after damage that may have held `offset`.
  absl::StatusOr<std::optional<BatchPlace>> FindIntact(size_t number, Offset offset, Doubts doubts = Doubts::kRefuse);
  absl::StatusOr<std::optional<BatchPlace>> FindBesideDamage(size_t number, Offset offset);
  absl::Status RefuseHole(size_t number) const;
  absl::Status RefuseLostAborts(size_t number, size_t of_slice, const LogSlice& slice);
  absl::StatusOr<bool> HasTransactionOpenAfter(size_t number, size_t of_slice, const LogSlice& slice);
  absl::Status RefuseSearchPastDamage(size_t number, const std::optional<BatchPlace>& found) const;
  absl::StatusOr<uint64_t> EndAfterDamage(size_t number, const BatchPlace& first, Offset bound);
  absl::Status NoteRead(size_t number, Offset offset);
  void Suspect(Segment& segment);
  absl::Status FindDamageBeforeCut(size_t number, Offset offset);
  absl::StatusOr<Offset> CutAfterDamage(Offset offset);
  absl::Status CreateIfMissing(size_t number);
  ClosedSegment Describe(size_t number) const;
  std::optional<size_t> NumberOf(const ClosedSegment& closed) const;  // nullopt: it has changed
  struct EarlierProducers {
    ProducerStateTable table;
    bool is_certain = true;  // false: no snapshot has them, and batches that they follow from are lost
  };
  absl::StatusOr<EarlierProducers> ProducersAt(Offset offset);
  absl::Status CorrectAborts(size_t number, const TransactionEvents& transactions, Offset end,
                             const EarlierProducers& before);
  absl::Status CorrectProducersAfter(size_t number, const SegmentRepair& repair);
  absl::Status CorrectEpochs(std::span<const EpochStart> right, Offset end);

  struct DeletedFile {
    std::filesystem::path path;
    Timestamp due;  // when it may be removed; -1: not decided yet
  };

  FileIo& io_;
  StoredPath directory_;
  TopicPartition partition_;
  LogConfig config_;
  std::optional<Uuid> topic_id_;
  std::optional<LeaderEpochCache> epochs_;
  std::vector<std::unique_ptr<Segment>> segments_;  // by base offset; the last is the active one; never empty
  Segment* open_segment_ = nullptr;                 // the one sealed segment whose files stay open: the one read last
  ProducerStateTable producers_;                    // up to the log end
  std::vector<Offset> snapshots_;                   // producer snapshots in the directory, rising
  std::vector<Offset> unsynced_snapshots_;
  std::shared_ptr<SnapshotNaming> naming_;  // nullptr, unless the files lag behind snapshots_
  std::vector<DeletedFile> deleted_;        // renamed, not removed yet; a path may repeat
  std::vector<std::string> load_notices_;
  std::optional<Offset> first_dirty_offset_;
  absl::btree_map<Offset, SegmentTimes> dirty_times_;  // by base offset; dirty segments seen by the last plan
  absl::Status uncleanable_;
  std::atomic<bool> compaction_paused_ = false;
  std::atomic<bool> failed_for_lack_of_room_ = false;
  DamageNotes notes_;  // of the segments with damage or a hole
  std::atomic<bool> is_replica_ = false, has_damage_ = false, has_hole_ = false, has_suspects_ = false;
  bool is_damage_unsaved_ = false, opened_with_wrong_epochs_ = false, stores_local_start_ = false;
  bool has_seen_compaction_ = false;  // in the batches of a segment
  bool tombstones_due_ = false;       // the next Flush saves them
  TombstoneState tombstones_, saved_tombstones_;
  TombstoneFile tombstone_file_;
  std::atomic<Offset> stored_log_start_ = Offset{0};
  // Invariant: local log start <= high watermark <= log end; recovery point <= log end; synced offset <= log end.
  Offset log_start_offset_{0}, high_watermark_{0}, log_end_offset_{0}, recovery_point_{0}, synced_offset_{0};
  Offset end_after_truncation_;  // the last one; it may lie in a gap
  Offset end_when_maintained_;   // the log end at the last Maintain
  Timestamp producers_checked_;  // when idle producers were last looked for; -1: not since the log was opened
  uint32_t shortages_seen_;      // DescriptorShortages() at the last Maintain
  bool is_idle_ = false;         // it had not grown then, and is sealed
  bool begun_ = false;
  std::shared_ptr<DirectoryHealth> health_;
  std::shared_ptr<File> file_system_;    // see LogOpenOptions
  absl::Status failure_;                 // see failure()
  absl::Status write_error_;             // see write_error()
  bool producers_staged_ = false;        // a staged batch may have a producer id
  bool names_unsynced_ = false;          // files were created, renamed or removed since the last flush
  bool segment_names_unsynced_ = false;  // the same for segments, since the last round of either kind
  bool is_syncing_records_ = false;      // a round of SyncUpTo runs
  bool start_unsynced_ = false;          // the first segment has changed since the last flush
  bool undone_run_unsynced_ = false;     // see SyncUndoneRun
  bool epochs_staged_ = false;           // the epoch cache has epochs of batches that are being written
  bool epochs_ahead_ = false;            // the epoch cache has epochs of batches whose write failed
  bool flush_wanted_ = false;            // to close its files, save an emptied log's epoch, or follow SyncUpTo
  RecoveryShare to_recover_;
  std::unique_ptr<PacedLog> paced_;                   // nullptr: the log dir has no pacer
  std::unique_ptr<JournaledLog> journaled_;           // may be nullptr
  std::unique_ptr<LogReservation> reservation_;       // nullptr: the log dir reserves no blocks
  std::shared_ptr<BackgroundSpacing> spacing_;        // may be nullptr
  std::chrono::steady_clock::time_point flushed_at_;  // see NoteFlushed
  std::shared_ptr<RunningFlush> flush_;               // another Flush waits for its end
  std::shared_ptr<RunningFlush> abandoned_flush_;     // the next round waits for its end
  std::unique_ptr<FlushRound> stopped_round_;         // the next round syncs its files
  std::unique_ptr<AsyncEvent> flush_ended_;           // nullptr until a Flush has to wait
  TruncationCount truncations_;
  AbortFreeRanges abort_free_;  // clear it when the transaction index of a closed segment gains entries
  uint64_t segments_searched_for_aborts_ = 0;
  // Shared with coroutines, which may outlive the log.
  const std::shared_ptr<AwaitedWork> awaited_work_ = std::make_shared<AwaitedWork>();
  Turn files_turn_;                       // only used on a thread that serves clients
  SegmentLookup* last_lookup_ = nullptr;  // set during a try of ReadBesideAppends
  bool has_paused_work_ = false;
};

}  // namespace slipstream
