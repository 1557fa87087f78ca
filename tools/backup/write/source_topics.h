// The topics that are backed up: keeps them in step with the source's metadata, and has each partition fetched
// from its leader.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/description/source_describer.h"
#include "fetcher/client/partition_reader.h"
#include "fetcher/source/subscription.h"
#include "tools/backup/backup_config.h"
#include "tools/backup/write/record_intake.h"

namespace slipstream {

// Shared, because a restore point may still wait for a partition whose topic is deleted.
using SourcePartitions = std::map<TopicPartition, std::shared_ptr<SourcePartition>>;

SubscriptionConfig SubscriptionOf(const BackupConfig& config);

// Used on one thread.
class SourceTopics final : private Subscription::Events {
 public:
  // Begins with the topics and tails of `head`. The others outlive this.
  SourceTopics(TaskGroup& owner, const BackupConfig& config, Subscription& source, const CatalogHead& head,
               RecordIntake::Sinks sinks);

  // Runs the subscription until the owner is cancelled. Returns when all fetches have ended.
  asio::awaitable<void> Run();
  // Waits for a refresh that begins after this call and leaves no topic in doubt. `with_settings`: of all topics, not
  // only of new ones.
  asio::awaitable<absl::Status> AwaitRefresh(bool with_settings);

  // `sink` gets the partitions of deleted topics before they are removed, by topic.
  using DeletedTopics = std::map<std::string, std::vector<const SourcePartition*>>;
  void BeforeDeletion(std::function<void(const DeletedTopics&)> sink) { before_deletion_ = std::move(sink); }

  // Fetches the records that the source has now, without the pause between fetches.
  void FetchNow() { intake_.FetchNow(); }

  const std::map<std::string, DescribedTopic>& topics() const { return topics_; }
  const SourcePartitions& partitions() const { return partitions_; }
  // Returns true if the source lists or hides a selected topic. Kafka's internal topics do not count.
  bool has_own_topics() const;
  uint64_t deletions() const { return deletions_; }  // counts the topics that the source has deleted
  // Count how often a partition was added, removed or may be of a new topic, and how often one got another leader
  // epoch.
  uint64_t changes() const { return changes_; }
  uint64_t elections() const { return elections_; }
  // Returns the partitions that have trouble, and once more those whose trouble has ended. Visits no others.
  std::vector<SourcePartition*> TakeTroubled();
  // Returns kOutOfRange if a topic was deleted while this run still lacked some of its records.
  const absl::Status& loss() const { return loss_; }
  SourceDescriber& describer() { return describer_; }
  PartitionReader& offsets() { return offsets_; }

 private:
  asio::awaitable<absl::Status> OnRefresh(const SourceUpdate& update) override;
  void AnnounceDeletions(const std::vector<TopicEvent>& events);
  void Take(const TopicEvent& event);
  void TakeTopicId(const std::string& topic, const Uuid& id);
  void Remove(std::string topic, const std::string& why);
  void AddPartitions(const std::string& name);
  void LeaveOutUnreadable();
  asio::awaitable<absl::Status> Describe(bool all);
  void Assign(SourcePartition& partition);
  void NoteTrouble(SourcePartition& partition, const absl::Status& why);
  void AskForLeaderAgain(const SourcePartition& partition);

  TaskGroup tasks_;
  Subscription& source_;
  const std::chrono::milliseconds refresh_interval_;  // while each partition has a leader
  Spool& spool_;
  NoticeReporter& reporter_;
  SourceDescriber describer_;
  std::map<std::string, DescribedTopic> topics_;
  SourcePartitions partitions_;
  std::set<std::string> described_;    // in this run, with success or not
  std::set<std::string> unreadable_;   // internal topics
  std::set<TopicPartition> troubled_;  // for TakeTroubled
  RecordIntake intake_;
  PartitionReader offsets_;
  uint64_t changes_ = 0, elections_ = 0, deletions_ = 0;
  absl::Status loss_;
  std::function<void(const DeletedTopics&)> before_deletion_;
  bool wants_settings_ = false;
};

}  // namespace slipstream
