#include "broker/unfinished_logs.h"

#include <map>
#include <set>
#include <string>
#include <vector>

#include "log/base/status.h"

namespace slipstream {

absl::Status DeleteUnfinishedLogs(LogManager& logs) {
  for (const TopicPartition& partition : logs.partitions()) {
    const PartitionLog& log = *logs.Find(partition);
    const bool is_empty = log.log_start_offset() == log.log_end_offset();
    if (is_empty && !log.topic_id()) SLIP_RETURN_IF_ERROR(logs.Delete(partition));
  }
  return absl::OkStatus();
}

absl::Status AssignMissingTopicIds(LogManager& logs) {
  const std::vector<TopicPartition> partitions = logs.partitions();
  std::map<std::string, std::set<Uuid>> ids_by_topic;
  for (const TopicPartition& partition : partitions)
    if (const auto id = logs.Find(partition)->topic_id()) ids_by_topic[partition.topic].insert(*id);
  for (const TopicPartition& partition : partitions) {
    PartitionLog& log = *logs.Find(partition);
    if (log.topic_id()) continue;
    std::set<Uuid>& ids = ids_by_topic[partition.topic];
    if (ids.size() != 1) ids = std::set<Uuid>{Uuid::Random()};
    SLIP_RETURN_IF_ERROR(log.AssignTopicId(*ids.begin()));
  }
  return absl::OkStatus();
}

}  // namespace slipstream
