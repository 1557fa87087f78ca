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
  kFailed,
};
constexpr absl::string_view NameOf(GroupState state) {
  switch (state) {
    case GroupState::kSynced: return "synced";
    case GroupState::kActiveAtTarget: return "active_at_target";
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
    std::optional<Uuid> target_topic_id;  // the topic may have been created again since
    std::string metadata;                 // that the consumer stored beside its offset
    std::chrono::steady_clock::time_point at = std::chrono::steady_clock::now();
    bool may_be_lost = false;  // the target did not list it
  };
  std::map<TopicPartition, Carried> offsets;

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
  bool has_found_all() const { return has_found_all_; }  // groups of the source, in the last pass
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
  asio::awaitable<absl::StatusOr<GroupState>> Carry(std::string group, std::vector<Commit> commits);
  // Returns the target's offset; nullopt: nothing new to carry.
  asio::awaitable<absl::StatusOr<std::optional<MirroredGroup::Carried>>> Translate(const MirroredPartition& partition,
                                                                                   const FetchedOffset& committed,
                                                                                   const MirroredGroup& group);
  // Drops the commits that would move a group backwards.
  asio::awaitable<absl::Status> LeaveOutOlder(std::string group, std::vector<Commit>& commits);
  asio::awaitable<absl::StatusOr<GroupState>> Store(std::string group, std::vector<Commit> commits);
  // Returns the first error of the response. Both outlive the call.
  asio::awaitable<absl::StatusOr<KafkaError>> StoreSome(const std::string& group, const std::vector<Commit>& commits);
  void NoteCarried(const std::string& group, const std::vector<Commit>& commits);
  asio::awaitable<void> MarkLostAtTarget();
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
  FailureNotice failure_;
  uint64_t passes_begun_ = 0, passes_done_ = 0;
  bool has_found_all_ = false;
  std::set<std::string> expected_;       // at the source: it had them before, or the target has them
  std::set<std::string> share_groups_;   // that were reported
  std::set<std::string> exclusions_;     // as reported
  std::optional<size_t> listed_groups_;  // when they were last looked for
  bool has_asked_target_ = false;
  bool lacks_groups_ = false;  // the last pass has found none
  bool begin_soon_ = false;
};

}  // namespace slipstream
