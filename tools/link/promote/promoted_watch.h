// Watches the source's topics whose copies were promoted. A new record there is one that the target lacks: a producer
// has not moved. That ends when a link or a mirror copies the topic back.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "fetcher/follow_notice.h"
#include "log/base/task_group.h"
#include "session/admin/admin.h"
#include "tools/link/linked_topics.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

// Returns nullptr if the source has deleted the topic or is another cluster, or --exclude names the topic.
const TopicMetadata* FindSourceOfPromoted(const PromotedTopic& topic, const ClusterMetadata& source,
                                          const MirrorConfig& config);

// Used on one thread.
class PromotedWatch {
 public:
  struct Written {
    int64_t offsets = 0;
    std::chrono::system_clock::time_point since;  // when it was noticed
    Offset from;                                  // of the source
    std::string Describe() const;
  };

  // All outlive this. The owner of `source` keeps it fresh. `target_cluster` returns the target's id.
  PromotedWatch(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source, const LinkedTopics& linked,
                const std::function<void(const FollowNotice&)>& notice, std::function<std::string()> target_cluster);

  // Calls Look every 5 seconds, until `tasks` are cancelled.
  asio::awaitable<void> Run();

  // Asks the source's leaders. For those that do not respond, what is known stays.
  asio::awaitable<void> Look();
  // Returns the partitions that have got records at the source, by the target's names.
  const std::map<TopicPartition, Written>& written() const { return written_; }
  // Returns the promoted topics that were copied back to the source. Their newer records are not watched.
  std::vector<std::string> ListReturned() const;

 private:
  // Returns nullptr if the source has deleted the topic or got it back, or --exclude names it.
  const TopicMetadata* FindWatched(const PromotedTopic& topic) const;
  // Returns those of these promoted topics that are copied back to the source, or have been.
  asio::awaitable<std::set<std::string>> FindReturned(std::set<std::string> copies);
  void Note(const TopicPartition& target, const TopicPartition& source, int64_t offsets, Offset end);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const ClusterMetadata& source_;
  const LinkedTopics& linked_;
  const std::function<void(const FollowNotice&)>& notice_;
  const std::function<std::string()> target_cluster_;
  PartitionReader partitions_;
  Admin admin_;              // of the source
  std::set<Uuid> returned_;  // the promoted topics whose return the source has noted
  InterruptibleSleep pause_;
  std::map<TopicPartition, Written> written_;
};

}  // namespace slipstream
