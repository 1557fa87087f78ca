// An exact copy of another cluster's topics inside this broker's cluster. This broker leads the copies: it writes the
// source's batches into its logs, at their offsets, and Kafka's brokers replicate from there as from any leader.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "fetcher/client/consumer.h"
#include "fetcher/client/leaderless_watch.h"
#include "fetcher/client/missing_topics.h"
#include "fetcher/client/partition_reader.h"
#include "fetcher/client/tombstone_watch.h"
#include "fetcher/follow_notice.h"
#include "kraft/kraft_member.h"
#include "link/chosen_topics.h"
#include "link/link_config.h"
#include "link/linked_log.h"
#include "link/linked_partition.h"
#include "link/linked_topics.h"
#include "link/promoted_notes.h"
#include "link/promoted_watch.h"
#include "link/stored_settings.h"
#include "link/topic_placement.h"
#include "log/task_group.h"
#include "mirror/failure_notice.h"
#include "mirror/groups/group_sync.h"
#include "mirror/mirror_totals.h"
#include "mirror/records/held_response.h"
#include "mirror/topics/copy_naming.h"
#include "mirror/topics/mirror_maker_topics.h"
#include "session/cluster_client.h"

namespace slipstream {

// The parts of the broker that a link uses. All outlive it.
struct LinkParts {
  asio::io_context& io;
  BrokerId self;
  KraftMember& member;
  TopicCatalog& catalog;
  LogManager& logs;
  IoQueue& queue;
  LinkedTopics& linked;
};

// Used on the thread of the catalog.
class Link final : private Consumer::Events {
 public:
  using NoticeSink = std::function<void(const FollowNotice&)>;
  using Partitions = std::map<TopicPartition, std::unique_ptr<LinkedPartition>>;  // by the source's names

  Link(const LinkParts& parts, LinkConfig config, NoticeSink notice);
  ~Link() override;

  // Copies until Stop. An error says why it could not start. Once there are copies, it goes on leading them while the
  // source does not respond.
  asio::awaitable<absl::Status> Run();
  void Stop();
  bool stopping() const { return stopping_; }

  const Partitions& partitions() const { return partitions_; }
  MirrorTotals Totals() const;
  const TombstoneWatch& tombstones() const { return tombstones_; }
  const LinkedTopics& linked() const { return parts_.linked; }
  const PromotedWatch& promoted_watch() const { return promoted_watch_; }
  // Returns true for a copy that no cut-over has stopped. Only this broker may be in the ISR of its partitions.
  bool IsCopying(const std::string& target_topic) const { return IsLinked(target_topic) && !IsHeld(target_topic); }
  // False: the link has given the topic back to the target's brokers, as somebody had written to it.
  bool IsLinked(const LinkedPartition& partition) const { return IsLinked(partition.copy.target.topic); }
  bool IsLinked(const std::string& target_topic) const { return parts_.linked.Find(target_topic) != nullptr; }
  HostedPartition* Led(const TopicPartition& target) const;  // nullptr: this broker does not lead it
  // Returns true if the controller has this broker as the only member of the ISR.
  bool IsAloneInIsr(const TopicPartition& target) const;
  bool has_target() const { return notes_.has_value(); }  // false: it has not responded yet
  bool has_source() const { return has_source_; }         // likewise

  // For the cut-over (link_hand_over.cc).
  NoteKeeper& notes() { return *notes_; }               // REQUIRES: has_target()
  SettingsKeeper& settings() { return *settings_; }     // REQUIRES: has_source()
  const GroupSync& groups() const { return *groups_; }  // likewise
  PromotedWatch& promoted_watch() { return promoted_watch_; }
  Admin ConnectToSource() { return {parts_.io, config_.source.client, source_.metadata(), "source"}; }
  // Returns once the link has the source's present metadata. REQUIRES: has_stopped_copying().
  asio::awaitable<absl::Status> RefreshSource();
  // Returns an error with advice if a topic is not copied, or not all of it, and was not left out on purpose or
  // promoted. `only`: looks at the source's topics that match; nullptr: at all. REQUIRES: has_source().
  absl::Status CheckTopics(const TopicPatterns* only) const;
  asio::awaitable<absl::Status> AskForEnds(const ChosenCopies& copies);  // at the source
  // Returns true if these copies have all records that the source has now, and the last ones of each partition that
  // they had before were compared. `producers_have_stopped`: what the source's leaders have and their in-sync replicas
  // lack counts too. Nobody can copy that yet: kUnavailable.
  asio::awaitable<absl::StatusOr<bool>> HasEverything(const ChosenCopies& copies, bool producers_have_stopped);
  // Returns once the committed offsets of groups are copied that were there at the call. An error says which are not,
  // but for the groups `ignored`.
  asio::awaitable<absl::Status> CopyGroups(std::set<std::string> ignored);
  // Stops copying these topics, and lets other brokers into their ISR.
  void PauseCopying(ChosenCopies copies);
  // Returns true once nothing changes the paused copies any more.
  bool has_stopped_copying() const;
  // Ends the pause. The link copies these topics again, unless LinkedTopics::BeginCutOver has succeeded for them.
  void ResumeCopying();
  // Gives these copies to the other brokers, from now on. REQUIRES: their cut-over has begun.
  void GiveCopiesAway(const ChosenCopies& copies);
  bool gives_all_copies_away() const { return given_away_.all; }

 private:
  // Returns true while a cut-over of all topics runs, and after it.
  bool is_ending() const { return paused_.all || given_away_.all || parts_.linked.has_cut_over_begun(); }
  // Returns true if a cut-over has stopped the topic, for now or for good.
  bool IsHeld(const std::string& target_topic) const {
    return is_ending() || paused_.Has(target_topic) || parts_.linked.IsPromoted(target_topic);
  }
  std::vector<TopicPartition> PartitionsOf(const ChosenCopies& copies) const;  // by the source's names
  void TellOfBegunCutOver();
  // Forgets the partitions of promoted topics, and promoted topics that were deleted at the target.
  void ForgetPromoted();
  // Leaves out the topics that a cut-over has stopped, and those that may be promoted ones.
  MirroredTopics WithoutHeld(MirroredTopics topics) const;
  asio::awaitable<absl::Status> FindTarget();
  asio::awaitable<void> FindSource();
  asio::awaitable<void> Refresh();
  void AddPartitions(const MirroredTopics& topics);
  // Returns the topics to copy. Those that get no name have partitions that show their trouble.
  absl::StatusOr<MirroredTopics> NameTopics();
  // Stops the partitions whose topics the source has deleted, or hides.
  void StopMissing();
  // Stores the id that an upgrade has given a topic of the source, once all its partitions are compared.
  void StoreFirstId(const std::string& copy, const TopicMetadata& source);
  std::vector<TombstoneWatch::Copy> ListCopies() const;
  bool MayChangeSettings(const std::string& copy) const;
  // Begins to copy the partitions that this broker leads alone by now. A follower in the ISR could be elected without
  // the last records, and this broker would truncate them.
  void BeginWhereLeading();
  asio::awaitable<void> FindPosition(LinkedPartition& partition);
  asio::awaitable<absl::Status> CompareLogs(LinkedPartition& partition);
  // Sets where the next fetch begins. `start`, `end`: of the source's log.
  asio::awaitable<absl::Status> SetPosition(LinkedPartition& partition, HostedPartition& hosted, Offset start,
                                            Offset end);
  // Asks the source's leaders whether they still respond, unless it was done a moment ago (source_contact.cc).
  void AskLeaders();
  asio::awaitable<void> AskLeader(BrokerId broker, TopicPartition about);
  void Detach(LinkedPartition& partition);
  void StopPartition(LinkedPartition& partition, MirrorState state, absl::Status why);
  void SearchAgain(LinkedPartition& partition, absl::Status why);

  // The path of the records (link_records.cc).
  void OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory) override;
  void OnEvent(Cursor& cursor, const ReadEvent& event) override;
  void OnMetadataNeeded() override;
  void OnHeldBack(const std::string& line) override;
  std::optional<FilePosition> PlaceOfRecords(const Cursor& cursor) override;
  asio::awaitable<void> WaitForRoom(size_t bytes) override;
  // Compares the batches that the log has already, and queues the others.
  absl::Status TakeBatches(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame);
  void Queue(LinkedPartition& partition, ByteSpan batches, const std::shared_ptr<void>& frame);
  asio::awaitable<void> FreeRoom();
  bool HasDeletedRecords(const LinkedPartition& partition) const;
  void StartAppending(LinkedPartition& partition);  // unless it runs already
  // Takes what was received to the log, and deletes there what the source has deleted.
  asio::awaitable<void> AppendReceived(LinkedPartition& partition);
  asio::awaitable<absl::Status> AppendNext(LinkedPartition& partition, LinkedPartition::Received next);

  const LinkParts parts_;
  const LinkConfig config_;
  const NoticeSink notice_;
  CopyNaming naming_{config_, notice_};
  TaskGroup tasks_;
  ClusterClient source_;
  std::optional<ClusterClient> target_;  // this one and the next two: from FindTarget on
  std::optional<TopicPlacement> placement_;
  std::optional<NoteKeeper> notes_;
  PartitionReader source_partitions_;
  std::optional<MirrorMakerTopics> mirror_maker_topics_;
  std::optional<GroupSync> groups_;         // from FindSource on
  std::optional<SettingsKeeper> settings_;  // likewise
  Consumer consumer_;
  MissingTopics missing_;
  LeaderlessWatch leaderless_;
  TombstoneWatch tombstones_;
  PromotedWatch promoted_watch_;
  LinkedLogWriter writer_;
  Partitions partitions_;
  MirrorTotals promoted_totals_;  // what this run has copied of partitions that it has forgotten
  FailureNotice source_failure_, target_failure_;
  InterruptibleSleep wake_, source_pause_;
  InterruptibleSleep room_pause_;
  std::chrono::steady_clock::time_point ask_leaders_at_;  // not before
  std::set<BrokerId> silent_leaders_;                     // were asked and have not responded yet
  absl::Status result_;                                   // of the run
  std::shared_ptr<HeldBytes> in_memory_;  // until the log has the records, and followers have taken the large ones
  bool has_source_ = false, patterns_are_checked_ = false, refresh_wanted_ = false, is_refreshing_ = false,
       is_freeing_room_ = false;
  ChosenCopies paused_, given_away_;  // by a cut-over
  uint64_t refreshes_ = 0;            // that have ended
  absl::Status source_refreshed_;     // by the last of them
  bool stopping_ = false;
};

}  // namespace slipstream
