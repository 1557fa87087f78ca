#include "tools/backup/topic_history.h"

#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "log/base/status.h"

namespace slipstream {
namespace {

// Restore points leave out a missing topic for up to 45 seconds before it counts as deleted.
constexpr int64_t kUnlistedMsMax = 60'000;

// Returns "" for another event.
std::string TopicOfDeletion(const BackupEvent& event) {
  const std::vector<absl::string_view> words = absl::StrSplit(event.text, absl::MaxSplits(' ', 2));
  return words.size() == 3 && words[0] == "topic" && absl::StartsWith(words[2], kWasDeleted) ? std::string(words[1])
                                                                                             : "";
}

}  // namespace

absl::StatusOr<const RestorePointSummary*> LastRestorePointBefore(const Catalog& catalog, const BackupHistory& history,
                                                                  const std::string& topic,
                                                                  const BackupEvent& deletion) {
  size_t count = RestorePointsUpTo(history.restore_points, deletion.entry - 1);
  // These were taken before the deletion, and have waited for records.
  while (count < history.restore_points.size() && history.restore_points[count].time < deletion.time &&
         (count == 0 || history.restore_points[count - 1].time < history.restore_points[count].time))
    ++count;
  for (; count > 0; --count) {
    const RestorePointSummary& summary = history.restore_points[count - 1];
    SLIP_ASSIGN_OR_RETURN(const auto restore_point, ShareRestorePoint(catalog, history, summary));
    if (restore_point->source.topics.contains(topic)) return &summary;
    if (deletion.time.value - summary.time.value > kUnlistedMsMax) break;
  }
  return nullptr;
}

std::map<std::string, BackupEvent> FindDeletedTopics(const BackupHistory& history, int64_t entry) {
  std::map<std::string, BackupEvent> deleted;
  for (const BackupEvent& event : history.events)
    if (const std::string topic = TopicOfDeletion(event); event.entry <= entry && !topic.empty())
      deleted[topic] = event;
  return deleted;
}

absl::StatusOr<std::vector<DeletedTopic>> ListDeletedTopics(const Catalog& catalog, const BackupHistory& history,
                                                            size_t count_max) {
  std::vector<DeletedTopic> deleted;
  std::set<std::pair<std::string, int64_t>> found;  // a topic that no restore point has leads to the one before it
  for (auto event = history.events.rbegin(); event != history.events.rend() && deleted.size() < count_max; ++event) {
    const std::string topic = TopicOfDeletion(*event);
    if (topic.empty()) continue;
    const absl::StatusOr<const RestorePointSummary*> last = LastRestorePointBefore(catalog, history, topic, *event);
    if (!last.ok() && !absl::IsDataLoss(last.status())) return last.status();
    if (!last.ok() || *last == nullptr || !found.emplace(topic, (*last)->entry).second) continue;
    SLIP_ASSIGN_OR_RETURN(const auto restore_point, ShareRestorePoint(catalog, history, **last));
    deleted.push_back({topic, *last, restore_point->source.topics.at(topic), MarksOfTopic(*restore_point, topic)});
  }
  std::ranges::reverse(deleted);
  return deleted;
}

std::map<TopicPartition, PartitionMark> MarksOfTopic(const RestorePoint& restore_point, const std::string& topic) {
  return {restore_point.marks.lower_bound({topic, 0}),
          restore_point.marks.upper_bound({topic, std::numeric_limits<int32_t>::max()})};
}

}  // namespace slipstream
