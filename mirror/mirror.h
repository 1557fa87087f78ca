// Copies topics from one cluster to another: fetches from the source's leaders, produces to the target's, and keeps
// both sides' topics and leaders in view.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "fetcher/client/same_topic.h"
#include "fetcher/follow/login_watch.h"
#include "fetcher/follow_notice.h"
#include "log/task_group.h"
#include "mirror/groups/group_sync.h"
#include "mirror/membership.h"
#include "mirror/mirror_config.h"
#include "mirror/mirror_totals.h"
#include "mirror/mirrored_partition.h"
#include "mirror/position/position_searches.h"
#include "mirror/position/position_store.h"
#include "mirror/position/uncopied_records.h"
#include "mirror/records/held_response.h"
#include "mirror/source_readers.h"
#include "mirror/topics/acl_sync.h"
#include "mirror/topics/copy_evidence.h"
#include "mirror/topics/mirror_maker_topics.h"
#include "mirror/topics/topic_origins.h"
#include "mirror/topics/topic_sync.h"
#include "session/cluster_client.h"
#include "session/producer/batch_sender.h"

namespace slipstream {

// What a run would do with a topic.
struct PlannedTopic {
  std::string source, target;
  size_t partitions = 0;         // at the source
  size_t target_partitions = 0;  // now; 0: the topic is not there yet
};

// Used on one thread, which does all the work: one core copies faster than a network delivers.
class Mirror : private SourceReader::Events, private BatchSender::Events, private Membership::Events {
 public:
  using NoticeSink = std::function<void(const FollowNotice&)>;

  Mirror(asio::io_context& io, MirrorConfig config, NoticeSink notice);
  ~Mirror() override;

  // Copies until Stop, and then notes how far it has come. With `until_caught_up` it also ends when the target has
  // everything that the source had when the copy of each partition began; it does not wait for partitions that need
  // help. An error says why the mirror could not start, or names the first partition that needs help.
  asio::awaitable<absl::Status> Run(bool until_caught_up);
  // Run returns soon afterwards, at the latest after a few seconds.
  void Stop();
  // Looks at both clusters and changes nothing. Call it instead of Run.
  asio::awaitable<absl::StatusOr<std::vector<PlannedTopic>>> Plan();

  // Pauses the partitions of these topics of the source, or lets them go on. What is fetched already still reaches the
  // target. Resuming also tries those in trouble again at once. Returns how many partitions it has of them.
  absl::StatusOr<size_t> SetPaused(const TopicPatterns& topics, bool paused);

  // Takes over which topics and groups are copied, their settings, the intervals and the rate. Everything else stays as
  // it was at the start.
  void Apply(const MirrorConfig& config);

  bool is_ending() const { return ending_; }
  MirrorTotals Totals() const;
  // Returns why the metadata of source or target cannot be read now; "": it can. All other figures may be old then.
  const std::string& cluster_trouble() const { return refresh_failure_; }
  const std::map<TopicPartition, std::unique_ptr<MirroredPartition>>& partitions() const { return partitions_; }
  // Returns false while mirrors that share the partitions have not agreed who copies which.
  bool has_share() const { return !membership_ || membership_->has_share(); }
  const std::map<std::string, MirroredGroup>& groups() const { return groups_.groups(); }

 private:
  // The run (mirror.cc).
  void Close();  // ends all that runs, at once
  asio::awaitable<void> NoteAndClose();
  asio::awaitable<void> CloseLater();
  asio::awaitable<absl::Status> Begin();
  asio::awaitable<absl::Status> FindClusters();
  asio::awaitable<absl::Status> GetProducerId(BrokerId broker);
  // For one partition at a time: the others get an error, and try again.
  asio::awaitable<absl::Status> RenewProducerId(TopicPartition partition);
  asio::awaitable<absl::Status> Refresh();
  void WantRefresh();  // soon, not at the next interval
  void ReportRetry(const absl::Status& why);
  void ReportRefresh(const absl::Status& result);
  std::string GroupId() const;
  bool RecordsAreDone() const;
  bool Done();

  // Which partitions are copied, and by which reader (mirror_partitions.cc).
  // Removes the topics that came from the target, if copying them back would give them new names.
  void RemoveCircles(MirroredTopics& topics);
  MirroredTopics WithoutCircles(MirroredTopics topics) const;
  void AddPartitions(const MirroredTopics& topics);
  void AddPartition(const TopicPartition& source, const TopicPartition& target, const Uuid& topic_id);
  void MarkMissingAtTarget(MirroredPartition& partition);
  std::optional<Uuid> TopicIdAtTarget(const MirroredPartition& partition) const;  // nullopt: it is not there
  // Stops sending to topics that were deleted at the target, before they are created again without their records.
  void DetachDeletedCopies();
  // Stops copying partitions of topics that are not among these any more.
  void LeaveOutOthers(const MirroredTopics& topics);
  void ForgetDeleted();
  void UseLeaders();  // the present ones, to read from and to write to
  void AssignReaders();
  // Stops the partition if its records came from the target, or may have. Returns true then.
  bool StopCircle(MirroredPartition& partition);
  // Reports it, unless a further try has failed in the same way.
  void StopPartition(MirroredPartition& partition, MirrorState state, absl::Status why);
  void Detach(MirroredPartition& partition);
  void Resume(MirroredPartition& partition);
  std::string Selection() const override { return config_.selection; }
  std::vector<TopicPartition> PartitionsOf(const std::string& selection) const override;
  void OnAssigned(std::vector<TopicPartition> partitions) override;
  asio::awaitable<void> EndCopying() override;

  // Which topics of the target may be changed (mirror_topics.cc).
  // `from`, `to`: the topic's names at the source and at the target.
  TopicEvidence EvidenceOf(const std::string& from, const std::string& to) const;
  // Gives the target's topics that are copies, or empty, the source's settings, partitions and ACLs, and then begins to
  // copy. Leaves all others as they are.
  asio::awaitable<absl::Status> PrepareTopics(const MirroredTopics& topics);
  // Begins to copy the topic's partitions whose position is found, or stops them if another one shows that the topic is
  // no copy.
  void BeginWaiting(const std::string& topic, bool is_copied);
  // Finds out whether partitions of the target that the source's topics lack hold records.
  asio::awaitable<void> LookAtFurtherPartitions(const MirroredTopics& topics);
  void ForgetCopy(const std::string& topic);    // of the target, which was deleted there
  void LookAtOthers(const std::string& topic);  // at its partitions that other mirrors of the group copy

  // Looking for the positions of partitions, and beginning there (mirror_positions.cc).
  asio::awaitable<void> FindPositions();
  std::vector<PositionSearch> TakeSearches();  // of all partitions that wait
  asio::awaitable<void> ReadNotes();
  asio::awaitable<void> UseNotes(std::vector<PositionSearch> searches);
  asio::awaitable<void> FindPosition(PositionSearch search);
  void OnPosition(const PositionSearch& search, absl::StatusOr<MirrorPosition> position);
  void UsePositions();  // once all searches are done
  // Does what the gap policy says. Returns false if that stops the partition.
  bool PassGap(MirroredPartition& partition, const MirrorPosition& position);
  void ReportDoubles(const MirroredPartition& partition, const MirrorPosition& position);
  void LookForPosition(MirroredPartition& partition, absl::Status why);
  void Begin(MirroredPartition& partition);  // REQUIRES: its position is found
  void StartSending(MirroredPartition& partition);

  // Where the copy of one partition continues (mirror_look_up.cc).
  asio::awaitable<absl::StatusOr<MirrorPosition>> LookUpPosition(PositionSearch search);
  // Returns where the user wants a new copy to begin; nullptr: where the source begins. What was said about all topics
  // holds only for those of the first start.
  const StartAt* StartOfNewCopy(const MirroredPartition& partition) const;
  bool CannotTellWhereToBegin(const MirroredPartition& partition) const;
  // Returns what the user has answered to the position's question; nullptr: nothing, or it was meant for another one.
  const StartAt* AnswerTo(const MirroredPartition& partition, const MirrorPosition& position) const;
  // Changes the position to what the user has said about a new copy, or has answered to a question.
  asio::awaitable<absl::Status> UseAnswer(MirroredPartition& partition, MirrorPosition& position);
  asio::awaitable<absl::Status> StartWhereAsked(MirroredPartition& partition, StartAt start, MirrorPosition& position);

  // The way back after a failover (mirror_way_back.cc).
  // nullopt: no mirror in the other direction has copied the partition later than this one.
  asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> LookUpWayBack(const MirroredPartition& partition);
  // Stores the records that only the target has. Nothing may be copied behind them before.
  asio::awaitable<absl::Status> KeepUncopied(const MirroredPartition& partition, MirrorPosition position);

  // Writing the positions down (mirror_notes.cc).
  asio::awaitable<void> KeepNotes();
  // Stores the notes of partitions that wait for theirs, and with `all` those of all that have moved. Returns false if
  // some wait still.
  asio::awaitable<bool> StoreNotes(bool all);
  asio::awaitable<void> StoreLastNotes();
  // Returns true if no record of this leader epoch may be written before the partition's note says so. It is fetched
  // again once it does.
  bool AwaitsNoteOfEpoch(MirroredPartition& partition, LeaderEpoch epoch);
  void ReportNotes(bool are_available);
  bool HasToDoWithoutNotes() const;

  // The path of the records (mirror_records.cc).
  void OnFetched(MirroredPartition& partition, const PartitionData& data, const std::shared_ptr<void>& frame) override;
  void OnFetchRefused(MirroredPartition& partition, const PartitionData& data);
  // `first`: offset of the first record of a transaction behind which others wait; -1: none do.
  void NoteOpenTransaction(MirroredPartition& partition, Offset first);
  void SendWaiting(MirroredPartition& partition);
  std::vector<OutgoingRecords> TakeWaiting(MirroredPartition& partition);  // they count as unconfirmed no more
  void CountUnconfirmed(MirroredPartition& partition, int64_t bytes);
  void OnSourceMetadataNeeded() override { WantRefresh(); }
  bool IsFull() const;
  asio::awaitable<void> WaitForRoom() override;
  // Returns true if the target does not take the partition's records for now. More are not fetched then.
  static bool IsStuck(const MirroredPartition& partition);
  // Drops the records of stuck partitions when they fill the buffer, which all partitions share.
  asio::awaitable<void> FreeRoom();
  void OnSent(BatchSender::Partition& sender, OutgoingBatch batch, Offset base_offset) override;
  void OnRefused(BatchSender::Partition& sender, KafkaError error, const std::string& why) override;
  void OnMetadataNeeded() override { WantRefresh(); }

  asio::io_context& io_;
  TaskGroup tasks_;
  MirrorConfig config_;
  const NoticeSink notice_;
  LoginWatch source_login_, target_login_;
  ClusterClient source_, target_;
  Admin source_admin_, target_admin_;
  TopicSync topics_;
  AclSync acls_;
  TopicOrigins origins_;
  PartitionReader source_partitions_, target_partitions_;
  MirrorMakerTopics mirror_maker_topics_;
  GroupSync groups_;
  std::optional<Membership> membership_;  // nullopt: this mirror copies all
  BatchSender sender_;
  ProducerStamp new_producer_;  // for partitions that the target has no batch of
  bool is_renewing_id_ = false;
  std::map<TopicPartition, std::unique_ptr<MirroredPartition>> partitions_;  // by the source's names
  // Of mirrors that share the partitions, by their texts. Parsed once, because they are used at each refresh.
  mutable std::map<std::string, absl::StatusOr<MirrorConfig>> others_selections_;
  SourceReaders readers_;
  PositionSearches searches_;
  PositionStore positions_;
  PositionStore opposite_positions_;  // those of a mirror from the target to the source, which lie in the source
  bool opposite_notes_are_read_ = false;
  UncopiedRecords uncopied_;
  std::set<std::string> told_of_uncopied_;             // what was said about these records, and is not said again
  bool notes_are_read_ = false;                        // since partitions were assigned last
  bool is_first_start_ = true;                         // no mirror between these clusters has noted anything before
  bool note_wanted_ = false;                           // a partition waits for its note
  std::chrono::steady_clock::time_point note_all_at_;  // those that have moved
  std::optional<std::chrono::steady_clock::time_point> notes_lost_at_;  // nullopt: they can be read and written
  std::chrono::steady_clock::time_point read_notes_at_;                 // at the earliest
  std::shared_ptr<HeldBytes> in_memory_;                                // until the target has confirmed the records
  InterruptibleSleep wake_, pause_, room_pause_, note_pause_, last_note_pause_, end_pause_;
  std::chrono::steady_clock::time_point settings_at_;          // when the topics' settings are compared next
  std::set<std::string> has_settings_, may_write_;             // topics of the target that PrepareTopics is done with
  std::map<TopicPartition, CopyEvidence> further_partitions_;  // of the target; the source's topics lack them
  int64_t unconfirmed_bytes_ = 0;
  MirrorTotals forgotten_;                   // bytes and records of partitions that are gone
  std::optional<uint64_t> last_group_pass_;  // the run ends when this pass is done
  bool refresh_wanted_ = false;
  bool topics_are_prepared_ = false;  // PrepareTopics has seen all of them compared
  bool reported_wait_ = false;        // for a mirror in the other direction
  bool awaits_creation_ = false;      // the target does not have all partitions yet
  std::string refresh_failure_;       // of the last refresh; "": it succeeded
  std::string why_no_topics_;         // "": topics are selected
  bool has_begun_ = false;            // clusters are found
  bool is_ending_copies_ = false;     // no partition begins to be copied
  bool is_noting_end_ = false;        // EndCopying waits for its notes
  bool ending_ = false;               // Stop was called
  bool stopping_ = false;             // all connections are closed
};

}  // namespace slipstream
