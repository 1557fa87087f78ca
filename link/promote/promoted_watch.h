// Watches the source's topics whose copies were promoted. A new record there is one that the target lacks: a producer
// has not moved.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include "fetcher/client/partition_reader.h"
#include "fetcher/follow_notice.h"
#include "link/linked_topics.h"
#include "log/task_group.h"
#include "mirror/mirror_config.h"

namespace slipstream {

// Used on one thread.
class PromotedWatch {
 public:
  struct Written {
    int64_t offsets = 0;
    std::chrono::system_clock::time_point since;  // when it was noticed
    Offset from;                                  // of the source
    std::string Describe() const;
  };

  // All outlive this. The owner of `source` keeps it fresh.
  PromotedWatch(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source, const LinkedTopics& linked,
                const std::function<void(const FollowNotice&)>& notice);

  // Calls Look every 5 seconds, until `tasks` are cancelled.
  asio::awaitable<void> Run();

  // Asks the source's leaders. For those that do not respond, what is known stays.
  asio::awaitable<void> Look();
  // Returns the partitions that have got records at the source, by the target's names.
  const std::map<TopicPartition, Written>& written() const { return written_; }

 private:
  // Returns nullptr if the source has deleted the topic, or the link was started without it.
  const TopicMetadata* FindAtSource(const PromotedTopic& topic) const;
  void Note(const TopicPartition& target, const TopicPartition& source, int64_t offsets, Offset end);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const ClusterMetadata& source_;
  const LinkedTopics& linked_;
  const std::function<void(const FollowNotice&)>& notice_;
  PartitionReader partitions_;
  InterruptibleSleep pause_;
  std::map<TopicPartition, Written> written_;
};

}  // namespace slipstream
