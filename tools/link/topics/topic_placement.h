// Which partitions this broker has in its cluster: it creates the copies of the source's topics with itself as their
// leader, and gives away every partition that the controller has placed on it.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "fetcher/follow_notice.h"
#include "log/base/task_group.h"
#include "session/admin/admin.h"
#include "tools/kraft/cluster_image.h"
#include "tools/link/link_config.h"
#include "tools/link/linked_topics.h"
#include "tools/link/promote/chosen_topics.h"
#include "tools/link/topics/empty_topics.h"
#include "tools/link/topics/failback_choice.h"
#include "tools/link/topics/replica_placer.h"
#include "tools/mirror/failure_notice.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {

// Used on one thread, one call at a time. Reports what the target refuses once, and tries again at the next call. Only
// errors of the connection are returned.
class TopicPlacement {
 public:
  // All outlive this. `self`: this broker.
  TopicPlacement(TaskGroup& tasks, const LinkConfig& config, BrokerId self, const ClusterImage& image,
                 const ClusterMetadata& source, ClusterClient& target, LinkedTopics& linked,
                 const std::function<void(const FollowNotice&)>& notice);

  // Creates what the target lacks of these topics, and takes over those that it may.
  asio::awaitable<absl::Status> Create(const MirroredTopics& topics);
  // Takes the lead of linked partitions that another broker leads, once this one is in sync: topics that were taken
  // over, and partitions that somebody has added. It leaves promoted ones alone, because clients may write there
  // already.
  asio::awaitable<absl::Status> ClaimLeadership();
  // Takes this broker off the replicas of all partitions that are no copies; of `copies` too, for a cut-over.
  // Another replica leads as soon as it is in the ISR. Topics that were given back first get their own settings.
  asio::awaitable<absl::Status> GiveAway(const ChosenCopies& copies);
  // Returns a topic that was taken over to its brokers, and does not take it again.
  absl::Status GiveBack(const std::string& topic);
  // Returns why the last Create did not make the target's topic a whole copy; nullptr: nothing is known against it.
  const CopyObstacle* FindObstacle(const std::string& topic) const;
  // Changes settings of copies, and tells the user that somebody else had changed them.
  asio::awaitable<absl::Status> PutSettingsBack(Admin::SettingChanges changes);

 private:
  // --- new copies (topic_placement_create.cc)
  asio::awaitable<absl::Status> CreateTopics(const MirroredTopics& missing);
  asio::awaitable<absl::Status> CreatePartitions(const MirroredTopics& grown);
  // Returns this broker and up to `others` further ones, those of `present` first.
  std::vector<BrokerId> ReplicasOfCopy(const ReplicaPlacer& placer, const TopicPartition& partition,
                                       std::vector<BrokerId> present, size_t others) const;

  // --- what the target has already (topic_placement_take_over.cc)
  asio::awaitable<absl::Status> TakeOver(MirroredTopics topics);
  // These three leave the others alone, and say so once.
  asio::awaitable<MirroredTopics> OnlyEmpty(MirroredTopics topics);
  asio::awaitable<MirroredTopics> OnlyReturning(MirroredTopics topics);
  asio::awaitable<MirroredTopics> OnlyCopies(MirroredTopics topics);
  // Adds the reassignments that make this broker the first replica of each partition of a copy.
  void PlanClaims(const ReplicaPlacer& placer, const ClusterTopic& topic,
                  std::map<TopicPartition, std::vector<BrokerId>>& wanted);

  // --- settings (topic_placement_settings.cc)
  // Gives topics the settings of copies, and notes their own ones before. Returns those that the target refuses.
  asio::awaitable<absl::StatusOr<std::set<std::string>>> ReplaceSettings(const MirroredTopics& topics);
  asio::awaitable<absl::Status> RestoreSettings();
  // Changes the settings in which copies differ. Those that `topics` lacks get their defaults. Returns as
  // ReplaceSettings.
  asio::awaitable<absl::StatusOr<std::set<std::string>>> ChangeSettings(std::map<std::string, TopicSettings> topics);

  // --- leaving partitions (topic_placement_leave.cc)
  // Returns the replicas that the partition has or is getting, without links. One of them is alive, if any broker is.
  std::vector<BrokerId> ReplicasAfterLeaving(const ReplicaPlacer& placer, const ClusterTopic& topic,
                                             const AssignedPartition& partition) const;
  // Notes the replicas that new partitions lack. Kafka gives a new partition as many replicas as partition 0 has at
  // that moment, and LeavingReplica may have left brokers out.
  absl::Status NoteMissingReplicas(const ReplicaPlacer& placer);
  // Takes the next step of LeavingReplica for these partitions, and for those that the link's file has noted. An empty
  // list cancels the partition's reassignment.
  asio::awaitable<absl::Status> Leave(LinkedTopics::WantedReplicas targets);

  // --- whose a topic is, and reports (topic_placement.cc)
  ReplicaPlacer Placer() const { return {image_, self_}; }                   // for the brokers as they are now
  std::optional<BrokerId> FindOtherLinkOf(const ClusterTopic& topic) const;  // nullopt: it is no other link's copy
  bool IsReplicaIn(const ClusterTopic& topic) const;                         // this broker, in any partition
  absl::Status UnlinkTopicsOfOthers(const MirroredTopics& topics);
  // Adds the reassignments that take this broker off the topic, and the elections that must not wait for their end.
  void PlanSendingAway(const ReplicaPlacer& placer, const ClusterTopic& topic,
                       std::map<TopicPartition, std::vector<BrokerId>>& targets, std::vector<TopicPartition>& to_elect);
  std::map<std::string, LinkedTopic> LinksTo(const MirroredTopics& topics) const;
  // Returns the topics that the target refuses to reassign.
  asio::awaitable<absl::StatusOr<std::set<std::string>>> Reassign(
      std::map<TopicPartition, std::vector<BrokerId>> replicas);
  void TellOnce(const std::string& topic, const std::string& trouble, NoticeSeverity severity = NoticeSeverity::kError);
  // `what`: "create topic", for example. `why`: in the target's words.
  void TellRefusal(absl::string_view what, const std::string& topic, KafkaError error,
                   const std::optional<std::string>& why);
  // Tells of a refusal to create something, and notes it as an obstacle.
  void NoteRefusal(absl::string_view what, const std::string& topic, KafkaError error,
                   const std::optional<std::string>& why);

  TaskGroup tasks_;
  const LinkConfig& config_;
  const BrokerId self_;
  const ClusterImage& image_;
  const ClusterMetadata& source_;
  Admin target_;
  LinkedTopics& linked_;
  const std::function<void(const FollowNotice&)>& notice_;
  std::map<std::string, std::string> told_;  // the last trouble, by topic
  std::set<Uuid> given_back_;                // topics
  std::set<Uuid> restored_;                  // topics that have their own settings again, and this broker as a replica
  CopyObstacles obstacles_;                  // kDiverged stays until the topic is deleted
  PartitionReader source_partitions_, target_partitions_;
  FailbackChoice failback_;
  EmptyTopics empty_;
  // When Leave last got no response, in this run or perhaps the one before. Such a request may still arrive.
  std::optional<std::chrono::steady_clock::time_point> unconfirmed_at_;
};

}  // namespace slipstream
