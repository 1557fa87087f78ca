// Stores translated offsets at the target, and watches which groups have moved there.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "log/base/task_group.h"
#include "session/admin/admin.h"
#include "tools/mirror/groups/mirrored_group.h"
#include "tools/mirror/groups/target_groups.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

using GroupsByTopic = std::map<std::string, std::vector<std::string>>;

// Used on one thread. A look and the calls for different groups may overlap.
class GroupCarrier {
 public:
  // All outlive this. It notes in `groups` what it has carried.
  GroupCarrier(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& target, const CopyLookup& copies,
               MirroredGroups& groups);

  // Stores the offsets, unless the group has members at the target, or later offsets that are not to be rewound.
  // kFailedPrecondition: it has left out offsets that would replace those of the target's own consumers.
  // `group` outlives the call.
  asio::awaitable<absl::Status> Carry(const std::string& group, std::vector<GroupCommit> commits);
  // Reads the offsets and the members of all selected groups.
  asio::awaitable<void> Look();
  asio::awaitable<GroupsOfCluster> ListGroups();

  bool knows_target() const { return knows_target_; }  // the last look had no error
  bool HasMembers(const std::string& group) const;
  // See GroupAtTarget. `committed`: an offset of the commit's partition at the source.
  bool IsWrittenForLater(const std::string& group, const GroupCommit& commit, Offset committed) const;
  // Returns a topic of the target in which the group would skip records. `at_source`: all its offsets there.
  std::optional<std::string> FindTopicAhead(const FetchedOffsetsOfGroup& at_source) const;
  // See GroupSync. `at_source`: the groups that the source has.
  GroupsByTopic MovedGroups(const std::set<std::string>& topics, const std::set<std::string>& at_source) const;

 private:
  // Drops the commits that would move a group backwards, except the rewinds of its own offsets.
  asio::awaitable<absl::Status> LeaveOutOlder(const std::string& group, std::vector<GroupCommit>& commits);
  // Drops the commits that would make the target's own consumers skip records. Returns the topic of one.
  std::optional<std::string> LeaveOutForeign(const std::string& group, std::vector<GroupCommit>& commits) const;
  // Returns OK for a group that has members, since it has moved.
  asio::awaitable<absl::Status> ReportForeign(const std::string& group, std::string topic);
  // Lets later runs know that the offsets of a group which has had members are a mirror's.
  asio::awaitable<absl::Status> NoteTakenOver(const std::string& group, const GroupCommit& commit);
  // Takes from the target's list which groups have had members, and which of them a mirror has taken over.
  void NoteFormerMembers(const std::vector<ListedGroup>& listed);
  asio::awaitable<absl::Status> Store(const std::string& group, std::vector<GroupCommit> commits);
  // Stores as many as fit into one request.
  asio::awaitable<absl::StatusOr<KafkaError>> StoreSome(const std::string& group, std::vector<GroupCommit>& commits);
  // Returns the first error of the response.
  asio::awaitable<absl::StatusOr<KafkaError>> Send(const std::string& group, const std::vector<GroupCommit>& commits);
  // Notes which carried offsets the target lacks. `there`: nullptr if it has not listed the group.
  void NoteLostOffsets(MirroredGroup& group, const GroupAtTarget* there) const;
  // Returns the partition if this mirror copies it, and into the topic that the offset was carried to; else nullptr.
  const MirroredPartition* FindCopy(const TopicPartition& source, const MirroredGroup::Carried& carried) const;
  // Returns a topic of the target in which only `there` has an offset, so that the group would not start over as it
  // does at the source.
  std::optional<std::string> FindTopicWithLeftover(const FetchedOffsetsOfGroup& at_source,
                                                   const GroupAtTarget& there) const;
  std::optional<std::string> FindOriginal(const std::string& group, const std::string& copy) const;  // its name
  // Returns true if no mirror has written this offset. `source` is the partition's name at the source.
  bool IsOwnOffset(const MirroredGroup* group, const TopicPartition& source, const GroupAtTarget::Committed& committed,
                   bool is_at_source) const;

  asio::io_context& io_;
  const MirrorConfig& config_;
  const CopyLookup& copies_;
  MirroredGroups& groups_;
  Admin admin_;
  std::map<std::string, GroupAtTarget> at_target_;
  uint64_t looks_ = 0;  // that have begun
  bool knows_target_ = true;
};

}  // namespace slipstream
