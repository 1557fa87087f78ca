// Carries the committed offsets of consumer groups to the target, so that a group can move there at any time and
// continues where it was: no record is read twice, none is left out.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "fetcher/follow_notice.h"
#include "log/task_group.h"
#include "mirror/failure_notice.h"
#include "mirror/groups/target_groups.h"
#include "mirror/mirror_config.h"
#include "mirror/mirrored_partition.h"
#include "mirror/position/position_note.h"
#include "mirror/topics/mirror_maker_topics.h"
#include "session/admin/admin.h"
#include "session/wire/messages/offset_fetch.h"

namespace slipstream {

enum class GroupState : uint8_t {
  kSynced,          // the target has its offsets, as far as their records are copied
  kActiveAtTarget,  // it has members there: its offsets are its own now
  kAhead,           // it has no members there, and a later offset than at the source
  kFailed,
};
constexpr absl::string_view NameOf(GroupState state) {
  switch (state) {
    case GroupState::kSynced: return "synced";
    case GroupState::kActiveAtTarget: return "active_at_target";
    case GroupState::kAhead: return "ahead";
    case GroupState::kFailed: return "failed";
  }
  return "unknown";
}

struct MirroredGroup {
  GroupState state = GroupState::kSynced;
  std::string reason;
  std::chrono::system_clock::time_point since;
  // The offsets that were carried last, by the source's partitions.
  struct Carried {
    Offset source, target;
    Offset highest;                       // a group at a later offset of the target may skip records
    std::optional<Uuid> target_topic_id;  // the topic may have been created again since
    std::string metadata;                 // that the consumer stored beside its offset
    std::chrono::steady_clock::time_point at = std::chrono::steady_clock::now();
    bool may_be_lost = false;  // the target did not list it
  };
  std::map<TopicPartition, Carried> offsets;
  std::set<std::string> topics;  // of the source, in which it has had offsets

  // Returns what was carried for this offset of the source, to this topic; nullptr: nothing.
  const Carried* Find(const TopicPartition& partition, Offset source, const std::optional<Uuid>& target_topic_id) const;
};

// Used on one thread.
class GroupSync {
 public:
  struct PartitionLookup {
    std::function<const MirroredPartition*(const TopicPartition& source)> find;  // nullptr: there is none
    // For offsets that were copied before this run. A link needs none.
    std::function<std::optional<PositionNote>(const MirroredPartition&)> note_of = [](auto&) { return std::nullopt; };
  };

  // All outlive this. `checkpoints` gets each translated offset.
  GroupSync(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& source, const ClusterMetadata& target,
            PartitionLookup partitions, MirrorMakerTopics& checkpoints,
            const std::function<void(const FollowNotice&)>& notice);

  // Runs until the owner is cancelled.
  asio::awaitable<void> Run();
  // Begins a pass when the running one is done, not at the next interval. It first looks at what the target has.
  void BeginPassSoon();
  const std::map<std::string, MirroredGroup>& groups() const { return groups_; }
  // A pass looks at every group once. It counts as done unless a leader or coordinator was unavailable.
  uint64_t passes_begun() const { return passes_begun_; }
  uint64_t passes_done() const { return passes_done_; }
  const std::string& last_failure() const { return failure_.last_failure(); }
  // Returns true if the last pass has found all groups of the source, and the target has responded about its own.
  bool has_found_all() const { return has_found_all_ && knows_target_; }
  // Returns the selected groups that read this topic of the source, and have members at the target, or an offset of its
  // copy that no mirror has written. Includes those that the source no longer has. The target is asked every 10
  // seconds, and after BeginPassSoon.
  std::vector<std::string> MovedGroups(const std::string& topic) const;
  absl::StatusOr<bool> IsWanted(const ListedGroup& group) const;

 private:
  struct Commit {
    TopicPartition source, target;
    MirroredGroup::Carried offsets;
  };

  asio::awaitable<GroupsWithOffsets> ReadGroups();  // at the source
  asio::awaitable<absl::Status> SyncGroups(std::vector<FetchedOffsetsOfGroup> groups);
  // Adds the offsets that can be translated, even if others cannot, and returns the error of the others.
  asio::awaitable<absl::Status> TranslateGroup(const FetchedOffsetsOfGroup& group, std::vector<Commit>& commits);
  // Stores the offsets at the target, unless the group is ahead there or has members.
  asio::awaitable<absl::Status> Carry(std::string group, std::vector<Commit> commits);
  // Returns the target's offset; nullopt: nothing new to carry.
  asio::awaitable<absl::StatusOr<std::optional<MirroredGroup::Carried>>> Translate(const MirroredPartition& partition,
                                                                                   const FetchedOffset& committed,
                                                                                   const MirroredGroup& group);
  // Drops the commits that would move a group backwards.
  asio::awaitable<absl::Status> LeaveOutOlder(std::string group, std::vector<Commit>& commits);
  asio::awaitable<absl::Status> Store(std::string group, std::vector<Commit> commits);
  // Returns the first error of the response. Both outlive the call.
  asio::awaitable<absl::StatusOr<KafkaError>> StoreSome(const std::string& group, const std::vector<Commit>& commits);
  void NoteCarried(const std::string& group, const std::vector<Commit>& commits);
  asio::awaitable<void> LookAtTarget();
  // Returns the partition if this mirror copies it, and into the topic that the offset was carried to; else nullptr.
  const MirroredPartition* FindCopy(const TopicPartition& source, const MirroredGroup::Carried& carried) const;
  bool HasMoved(const std::string& group, const std::string& topic, const std::string& copy) const;
  void SetStateByTarget(const std::string& group);
  void ReportShareGroup(const std::string& group);
  // Warns once of each pattern whose groups are all excluded.
  void ReportExclusions(const std::vector<std::string>& listed);
  void ReportNoGroups(bool are_none);
  void SetState(const std::string& group, GroupState state, std::string reason = "");

  TaskGroup tasks_;
  const MirrorConfig& config_;
  PartitionLookup partitions_;
  MirrorMakerTopics& checkpoints_;
  const std::function<void(const FollowNotice&)>& notice_;
  Admin source_, target_;
  PartitionReader source_records_, target_records_;
  InterruptibleSleep pause_;
  std::map<std::string, MirroredGroup> groups_;
  std::map<std::string, GroupAtTarget> at_target_;
  FailureNotice failure_;
  uint64_t passes_begun_ = 0, passes_done_ = 0;
  bool has_found_all_ = false, knows_target_ = true;
  std::set<std::string> expected_;       // at the source: it had them before, or the target has them
  std::set<std::string> share_groups_;   // that were reported
  std::set<std::string> exclusions_;     // as reported
  std::optional<size_t> listed_groups_;  // when they were last looked for
  bool has_asked_target_ = false;
  bool lacks_groups_ = false;  // the last pass has found none
  bool begin_soon_ = false;
};

}  // namespace slipstream
