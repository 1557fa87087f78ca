// Creates topics at the target, with the partitions and settings that they have at the source.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fetcher/follow_notice.h"
#include "session/admin/admin.h"
#include "tools/copies/copied_settings.h"
#include "tools/copies/copy_replicas.h"
#include "tools/copies/ensure_topics.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

// Returns true if the patterns ask for a topic with this name at the source.
absl::StatusOr<bool> IsWanted(const std::string& topic, const MirrorConfig& config);
// Returns the topics that the patterns select, with their names at the target. Kafka's internal topics are never among
// them, because each cluster writes its own. CopyNaming says which of the names may be used.
absl::StatusOr<MirroredTopics> SelectTopics(const ClusterMetadata& source, const MirrorConfig& config);
// Returns a text like "a, b, c and 7 more topics".
std::string NameSomeTopics(const std::vector<std::string>& topics);

class TopicSync {
 public:
  // All outlive this.
  TopicSync(const MirrorConfig& config, Admin& source, Admin& target,
            const std::function<void(const FollowNotice&)>& notice)
      : config_(config), source_(source), target_(target), notice_(notice) {}

  // Creates the topics that the target lacks. Returns true if it changed the target. Reports a topic that the target
  // refuses once, and tries again at the next call. Sends nothing while the target's mutation quota is used up.
  asio::awaitable<absl::StatusOr<bool>> Create(const MirroredTopics& topics);
  bool HasCreated(const std::string& topic_at_target) const { return created_.contains(topic_at_target); }
  // Returns the deletion settings that it was created with. REQUIRES: HasCreated.
  const CopiedSettings& FirstSettingsOf(const std::string& topic_at_target) const {
    return created_.at(topic_at_target).settings;
  }
  Redundancy RedundancyOf(const std::string& topic_at_target) const {
    return created_.at(topic_at_target).redundancy;
  }                                                                                     // likewise
  void Forget(const std::string& topic_at_target) { created_.erase(topic_at_target); }  // it was deleted there
  // Adds the partitions that the target's topics lack. Returns as Create.
  asio::awaitable<absl::StatusOr<bool>> AddPartitions(const MirroredTopics& topics);
  // Returns why a topic that the target lacks is not created there. OK: it is, or the next call of Create may do it.
  absl::Status RefusalOf(const std::string& topic_at_target) const;

 private:
  struct Created {
    CopiedSettings settings;
    Redundancy redundancy;
  };
  using ReplicaCounts = std::map<std::string, int16_t>;  // by topic

  asio::awaitable<absl::StatusOr<bool>> CreateMissing(std::vector<std::string> missing, const MirroredTopics& topics);
  CreatableTopic CreationOf(const std::string& from, const std::string& to) const;  // without settings
  // Reports the topics that the source does not describe.
  absl::StatusOr<std::vector<CreatableTopic>> PlanCreations(const std::vector<DescribeConfigsResult>& described,
                                                            const DescribedSettings& defaults,
                                                            const ReplicaCounts& at_source,
                                                            const MirroredTopics& topics);
  void AskForRedundancy(Redundancy source, const DescribedSettings& defaults, CreatableTopic& topic);
  asio::awaitable<absl::StatusOr<std::vector<CreatableTopic>>> FitToPolicy(std::vector<CreatableTopic> wanted,
                                                                           const DescribedSettings& defaults);
  void OnCreated(const CreatableTopic& topic);
  // `what` is refused, as in "to create topic orders".
  void Refused(const std::string& topic, absl::string_view what, KafkaError error,
               const std::optional<std::string>& why, EnsureOutcome outcome);
  void ForgetRefusal(const std::string& topic);
  void ReportQuota();
  void ReportOnce(const std::string& topic, const absl::Status& refusal);

  const MirrorConfig& config_;
  Admin& source_;
  Admin& target_;
  const std::function<void(const FollowNotice&)>& notice_;
  Redundancy target_default_;  // when the last topic was planned
  TopicEnsurer ensurer_{target_};
  std::map<std::string, Created> created_;                     // topics of the target
  std::optional<DescribedSettings> defaults_while_throttled_;  // of new topics at the target
  // What was reported, by the target's names.
  std::map<std::string, absl::Status> refused_;
  std::set<std::string> with_more_partitions_;
  bool has_reported_quota_ = false;
};

}  // namespace slipstream
