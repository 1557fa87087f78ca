// The topics that are backed up: keeps them in step with the source's metadata, and has each partition fetched
// from its leader.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "backup/backup_config.h"
#include "backup/source_describer.h"
#include "backup/write/record_intake.h"
#include "fetcher/client/missing_topics.h"
#include "fetcher/client/partition_reader.h"
#include "session/cluster_client.h"

namespace slipstream {

// Shared, because a moment may still wait for a partition whose topic is deleted.
using SourcePartitions = std::map<TopicPartition, std::shared_ptr<SourcePartition>>;

// Used on one thread.
class SourceTopics {
 public:
  // Begins with the topics and tails of `head`. The others outlive this.
  SourceTopics(asio::io_context& io, const BackupConfig& config, ClusterClient& cluster, const CatalogHead& head,
               RecordIntake::Sinks sinks);

  // Refreshes the metadata whenever that is needed, until Close. Returns when all fetches have ended.
  asio::awaitable<void> Run();
  void Close();
  // Waits for a refresh that begins after this call. `with_settings`: of all topics, not only of new ones.
  asio::awaitable<absl::Status> AwaitRefresh(bool with_settings);

  const std::map<std::string, DescribedTopic>& topics() const { return topics_; }
  const SourcePartitions& partitions() const { return partitions_; }
  // Count how often a partition was added or removed, and how often one got another leader epoch.
  uint64_t changes() const { return changes_; }
  uint64_t elections() const { return elections_; }
  SourceDescriber& describer() { return describer_; }
  PartitionReader& offsets() { return offsets_; }

 private:
  asio::awaitable<absl::Status> Refresh(bool with_settings);
  absl::StatusOr<bool> IsWanted(const std::string& topic) const;
  void RemoveVanished();
  void TakeTopicId(const std::string& topic, const Uuid& id);
  void Remove(std::string topic, const std::string& why);
  absl::Status AddNew();
  void LeaveOutUnreadable();
  asio::awaitable<absl::Status> Describe(bool all);
  void Assign(SourcePartition& partition);
  void RefreshSoon();

  asio::io_context& io_;
  const BackupConfig& config_;
  ClusterClient& cluster_;
  Spool& spool_;
  NoticeReporter& reporter_;
  SourceDescriber describer_;
  std::map<std::string, DescribedTopic> topics_;
  SourcePartitions partitions_;
  std::set<std::string> described_;   // in this run, with success or not
  std::set<std::string> unreadable_;  // internal topics
  RecordIntake intake_;
  PartitionReader offsets_;
  MissingTopics missing_;
  uint64_t changes_ = 0, elections_ = 0;

  InterruptibleSleep sleep_;
  AsyncEvent refreshed_;
  uint64_t refreshes_begun_ = 0, refreshes_ended_ = 0, refresh_awaited_ = 1;
  absl::Status last_refresh_;
  bool wants_settings_ = false, has_trouble_ = false, closed_ = false;
};

}  // namespace slipstream
