// An exact copy of another cluster's topics inside this broker's cluster. This broker leads the copies: it writes the
// source's batches into its logs, at their offsets, and Kafka's brokers replicate from there as from any leader.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "audit/audit_watch.h"
#include "fetcher/source/loss_watch.h"
#include "fetcher/source/subscription.h"
#include "log/base/task_group.h"
#include "log/base/turn.h"
#include "tools/kraft/kraft_member.h"
#include "tools/link/copy_leadership.h"
#include "tools/link/link_config.h"
#include "tools/link/promote/producer_ids.h"
#include "tools/link/promote/promoted_watch.h"
#include "tools/link/records/position_finder.h"
#include "tools/link/records/source_ends.h"
#include "tools/link/topics/stored_settings.h"
#include "tools/link/topics/topic_roster.h"
#include "tools/mirror/groups/group_sync.h"
#include "tools/mirror/groups/mirror_maker_topics.h"
#include "tools/mirror/schemas/schema_copy.h"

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
class Link final : private Subscription::Events {
 public:
  using NoticeSink = std::function<void(const FollowNotice&)>;

  Link(const LinkParts& parts, LinkConfig config, NoticeSink notice);
  ~Link() override;

  // Copies until Stop. An error says why it could not start. Once there are copies, it goes on leading them while the
  // source does not respond.
  asio::awaitable<absl::Status> Run();
  void Stop() { tasks_.Cancel(); }
  bool stopping() const { return tasks_.cancelled(); }

  bool has_target() const { return phase_ > Phase::kFindingTarget; }  // false: it has not responded yet
  bool has_source() const { return phase_ > Phase::kFindingSource; }  // false: the source has not responded yet
  bool has_partitions() const { return has_partitions_; }             // false: none was added yet
  bool clusters_respond() const {
    return source_failure_.last_failure().empty() && target_failure_.last_failure().empty();
  }
  // Returns "" if the target responds. The link can serve its own requests for metadata, but not its own heartbeats.
  std::string target_failure() const {
    const absl::Status heartbeat = parts_.member.heartbeat_failure();
    return heartbeat.ok() ? target_failure_.last_failure() : std::string(heartbeat.message());
  }
  const LinkedPartitions::Map& partitions() const { return partitions_.all(); }  // by the source's names
  MirrorTotals Totals() const { return partitions_.Totals(); }
  const TombstoneWatch& tombstones() const { return tombstones_; }
  const LinkedTopics& linked() const { return parts_.linked; }
  const PromotedWatch& promoted_watch() const { return promoted_watch_; }
  const AuditWatch& audits() const { return audits_; }
  // See CopyLeadership.
  bool IsCopying(const std::string& target_topic) const { return leadership_.IsCopying(target_topic); }
  bool IsLinked(const std::string& target_topic) const { return leadership_.IsLinked(target_topic); }
  bool IsLinked(const LinkedPartition& partition) const { return IsLinked(partition.copy.target.topic); }
  bool IsFinished(const std::string& target_topic) const { return leadership_.IsFinished(target_topic); }
  bool WasFinishedFromSource(const std::string& topic) const { return leadership_.WasFinishedFromSource(topic); }
  HostedPartition* Led(const TopicPartition& target) const { return leadership_.Led(target); }

  // Keeps the loss known until `owner` is cancelled. Only the caller knows what the target's brokers have.
  asio::awaitable<void> WatchLoss(TaskGroup& owner, LossWatch::FindPosition find_position);
  CopyLoss LookAtLoss() { return loss_ ? loss_->Look() : CopyLoss(); }
  CopyLoss LastLoss() const { return loss_ ? loss_->last() : CopyLoss(); }  // at most a second old
  // Returns the offsets that the link's own logs lack at least, for the partitions that it has not handed over.
  int64_t CountUncopied();

  // For audits and the cut-over.
  const LinkConfig& config() const { return config_; }
  const Subscription& source() const { return source_; }
  const ClusterMetadata& source_metadata() const { return source_.metadata(); }  // as the source last sent it
  const DescribedSettings* FindSourceSettings(const std::string& copy) const;    // nullptr: not known
  TaskGroup& tasks() { return tasks_; }
  UsedUpIds& used_up_ids() { return used_up_ids_; }
  SchemaCopy& schemas() { return schemas_; }
  SourceEnds& source_ends() { return ends_; }
  PositionFinder& positions() { return positions_; }
  PromotedWatch& promoted_watch() { return promoted_watch_; }
  NoteKeeper& notes() { return target_.notes(); }                            // REQUIRES: has_target()
  const TopicPlacement& placement() { return target_.placement(); }          // likewise
  const ClusterMetadata& target_metadata() { return target_.metadata(); }    // likewise
  SettingsKeeper& settings() { return *WithSource().settings_; }             // REQUIRES: has_source()
  GroupSync& groups() { return *WithSource().groups_; }                      // likewise
  const TopicRoster& topics() { return WithSource().topics_; }               // likewise
  const MirroredGroups& copied_groups() const { return groups_->groups(); }  // REQUIRES: copies_groups()
  bool copies_groups() const { return has_source() && config_.groups.size() > 0; }
  Admin ConnectToSource(TaskGroup& owner) { return {owner, config_.source.client, source_.metadata(), "source"}; }
  // Returns once the link has the source's present metadata. REQUIRES: has_source(), HasStoppedCopying(true).
  asio::awaitable<absl::Status> RefreshSource();
  // Stops copying these topics, and lets other brokers into their ISR.
  void PauseCopying(ChosenCopies copies);
  // Returns true once nothing changes the paused copies any more. `awaits_source`: the searches for their positions
  // have ended too, which takes a request timeout if the source is silent.
  bool HasStoppedCopying(bool awaits_source) const;
  // Ends the pause. The link copies these topics again, unless LinkedTopics::BeginCutOver has succeeded for them.
  void ResumeCopying();
  // Gives these copies to the other brokers, from now on. REQUIRES: their cut-over has begun.
  void GiveCopiesAway(const ChosenCopies& copies);
  bool gives_all_copies_away() const { return leadership_.given_away().all; }

 private:
  // Stop and a cut-over may come in each phase, and do not change it.
  enum class Phase : uint8_t {
    kFindingTarget,
    kFindingSource,  // it leads the copies of earlier runs meanwhile
    kLinked,
  };

  void Become(Phase next);
  Link& WithSource();  // checks has_source()
  asio::awaitable<absl::Status> FindTarget();
  asio::awaitable<absl::Status> FindSource();
  asio::awaitable<void> FollowSource();
  void StartWithSource();  // the tasks that need both clusters
  // Does what must go on while the source is silent, such as a cut-over without it. Runs until Stop.
  asio::awaitable<void> TendTarget();
  asio::awaitable<void> HandOver();
  // Returns what gives the copies their protecting settings again, where somebody has changed those.
  Admin::SettingChanges FindUnprotected() const;
  asio::awaitable<void> ProtectCopies();
  asio::awaitable<std::optional<AuditReport>> Audit();
  asio::awaitable<absl::Status> OnRefresh(const SourceUpdate& update) override;
  asio::awaitable<std::chrono::nanoseconds> BetweenRefreshes() override;
  bool IsRead(const TopicPartition& partition) const override { return partitions().contains(partition); }
  // Creates what the target lacks of these topics, takes the lead of the copies, and gives other partitions away.
  asio::awaitable<void> PlaceTopics(MirroredTopics topics);
  void TellOfBegunCutOver();
  void TellOfFinishedTopics();
  // Forgets the partitions of promoted topics, and promoted topics that were deleted at the target.
  void ForgetPromoted();
  std::set<std::string> ListCopiedGroups() const;
  std::vector<TombstoneWatch::Copy> ListCopies() const;
  bool MayChangeSettings(const std::string& copy) const;

  const LinkParts parts_;
  const LinkConfig config_;
  const NoticeSink notice_;
  TaskGroup tasks_;
  Phase phase_ = Phase::kFindingTarget;
  CopyLeadership leadership_;
  Subscription source_;
  LinkTarget target_;
  PartitionReader source_partitions_;
  LinkedPartitions partitions_;
  TombstoneWatch tombstones_;
  RecordPath records_;
  PurgedGaps purged_gaps_;
  PositionFinder positions_;
  SourceEnds ends_;
  TopicRoster topics_;
  PromotedWatch promoted_watch_;
  SchemaCopy schemas_;
  AuditWatch audits_;
  UsedUpIds used_up_ids_;  // by all cut-overs of this run
  std::optional<LossWatch> loss_;
  std::optional<MirrorMakerTopics> mirror_maker_topics_;  // this one and the next two: in Phase::kLinked
  std::optional<GroupSync> groups_;
  std::optional<SettingsKeeper> settings_;
  FailureNotice source_failure_, target_failure_;
  // A failback without topics is not audited again before this.
  std::chrono::steady_clock::time_point audit_empty_at_;
  std::chrono::steady_clock::time_point look_at_;  // at all partitions, not before
  InterruptibleSleep wake_;                        // of TendTarget
  Turn target_turn_;                               // TopicPlacement takes one call at a time
  absl::Status result_;                            // of the run
  bool is_placing_ = false;                        // PlaceTopics or ProtectCopies has the turn
  bool has_partitions_ = false;                    // a refresh of the source has added them
};

}  // namespace slipstream
