// Which partitions this broker has in its cluster: it creates the copies of the source's topics with itself as their
// leader, and gives away every partition that the controller has placed on it.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "fetcher/follow_notice.h"
#include "kraft/cluster_image.h"
#include "link/link_config.h"
#include "link/linked_topics.h"
#include "link/promote/chosen_topics.h"
#include "link/topics/failback_choice.h"
#include "log/task_group.h"
#include "mirror/failure_notice.h"
#include "mirror/topics/topic_sync.h"
#include "session/admin/admin.h"

namespace slipstream {

// Used on one thread, one call at a time. Reports what the target refuses once, and tries again at the next call. Only
// errors of the connection are returned.
class TopicPlacement {
 public:
  // All outlive this. `self`: this broker.
  TopicPlacement(TaskGroup& tasks, const LinkConfig& config, BrokerId self, const ClusterImage& image,
                 const ClusterMetadata& source, ClusterClient& target, LinkedTopics& linked,
                 const std::function<void(const FollowNotice&)>& notice);

  // Creates what the target lacks of these topics.
  asio::awaitable<absl::Status> Create(const MirroredTopics& topics);
  // Takes the lead of linked partitions that another broker leads, once this one is in sync: topics that were taken
  // over. It leaves promoted ones alone, because clients may write there already.
  asio::awaitable<absl::Status> ClaimLeadership();
  // Takes this broker off the replicas of all partitions that are no copies; of `copies` too, for a cut-over.
  // Another replica leads as soon as it is in the ISR. Topics that were given back first get their own settings.
  asio::awaitable<absl::Status> GiveAway(const ChosenCopies& copies);
  // Returns a topic that was taken over to its brokers, and does not take it again.
  absl::Status GiveBack(const std::string& topic);
  // Returns why the last Create did not make the target's topic a whole copy; nullptr: nothing is known against it.
  const CopyObstacle* FindObstacle(const std::string& topic) const;
  // Returns how many replicas at other brokers this run has created the copy with; 0: it has not created it, or the
  // user has named no number.
  size_t CreatedReplicasOf(const std::string& topic) const;
  // Changes settings of copies, and tells the user that somebody else had changed them.
  asio::awaitable<absl::Status> PutSettingsBack(Admin::SettingChanges changes);

 private:
  asio::awaitable<absl::Status> CreateTopics(const MirroredTopics& missing);
  asio::awaitable<absl::Status> CreatePartitions(const MirroredTopics& grown);
  asio::awaitable<absl::Status> TakeOver(MirroredTopics topics);
  // Both leave the others alone, and say so once.
  asio::awaitable<MirroredTopics> OnlyReturning(MirroredTopics topics);
  asio::awaitable<MirroredTopics> OnlyCopies(MirroredTopics topics);
  // Gives topics the settings of copies, and notes their own ones before. Returns those that the target refuses.
  asio::awaitable<absl::StatusOr<std::set<std::string>>> ReplaceSettings(const MirroredTopics& topics);
  asio::awaitable<absl::Status> RestoreSettings();
  // Changes the settings in which copies differ. Those that `topics` lacks get their defaults. Returns as
  // ReplaceSettings.
  asio::awaitable<absl::StatusOr<std::set<std::string>>> ChangeSettings(std::map<std::string, TopicSettings> topics);
  std::map<std::string, LinkedTopic> LinksTo(const MirroredTopics& topics) const;
  // Returns the topics that the target refuses to reassign.
  asio::awaitable<absl::StatusOr<std::set<std::string>>> Reassign(
      std::map<TopicPartition, std::vector<BrokerId>> replicas);
  void TellOnce(const std::string& topic, const std::string& trouble);
  // `what`: "create topic", for example. `why`: in the target's words.
  void TellRefusal(absl::string_view what, const std::string& topic, KafkaError error,
                   const std::optional<std::string>& why);
  // The same for a refusal to create something, which is an obstacle.
  void NoteRefusal(absl::string_view what, const std::string& topic, KafkaError error,
                   const std::optional<std::string>& why);
  // Returns the replicas of a new partition: this broker, and up to `count` others. Live ones come first.
  std::vector<BrokerId> NextReplicas(size_t count);
  // Returns the replicas of a partition without this broker. Another one takes its place if `replace` and there is one.
  std::vector<BrokerId> WithoutUs(const AssignedPartition& partition, bool replace);

  TaskGroup tasks_;
  const LinkConfig& config_;
  const BrokerId self_;
  const ClusterImage& image_;
  const ClusterMetadata& source_;
  Admin target_;
  LinkedTopics& linked_;
  const std::function<void(const FollowNotice&)>& notice_;
  std::map<std::string, std::string> told_;         // the last trouble, by topic
  std::map<std::string, size_t> created_replicas_;  // by topic
  std::set<std::string> given_back_;                // topics
  CopyObstacles obstacles_;                         // kDiverged stays until the topic is deleted
  PartitionReader source_partitions_, target_partitions_;
  FailbackChoice failback_;
  std::map<TopicPartition, std::vector<BrokerId>> given_away_to_;  // partitions that are on their way
  size_t next_ = 0;                                                // which of the other brokers gets the next partition
};

}  // namespace slipstream
