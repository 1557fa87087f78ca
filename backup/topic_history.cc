#include "backup/topic_history.h"

#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "log/status.h"

namespace slipstream {
namespace {

// Moments leave out a missing topic for up to 45 seconds before it counts as deleted.
constexpr int64_t kUnlistedMsMax = 60'000;
constexpr size_t kMomentsKeptMax = 4;

// Returns "" for another event.
std::string TopicOfDeletion(const BackupEvent& event) {
  const std::vector<absl::string_view> words = absl::StrSplit(event.text, absl::MaxSplits(' ', 2));
  return words.size() == 3 && words[0] == "topic" && absl::StartsWith(words[2], kWasDeleted) ? std::string(words[1])
                                                                                             : "";
}

// `read` keeps the moments that were read, by their entries: topics are often deleted together.
absl::StatusOr<const MomentSummary*> FindLastMoment(const Catalog& catalog, const BackupHistory& history,
                                                    const std::string& topic, const BackupEvent& deletion,
                                                    std::map<int64_t, Moment>& read) {
  size_t count = MomentsUpTo(history.moments, deletion.entry - 1);
  // These were taken before the deletion, and have waited for records.
  while (count < history.moments.size() && history.moments[count].time < deletion.time &&
         (count == 0 || history.moments[count - 1].time < history.moments[count].time))
    ++count;
  for (; count > 0; --count) {
    const MomentSummary& summary = history.moments[count - 1];
    if (!read.contains(summary.entry)) {
      if (read.size() == kMomentsKeptMax) read.erase(std::prev(read.end()));
      SLIP_ASSIGN_OR_RETURN(Moment moment, ReadMoment(catalog, summary));
      read.emplace(summary.entry, std::move(moment));
    }
    if (read.at(summary.entry).source.topics.contains(topic)) return &summary;
    if (deletion.time.value - summary.time.value > kUnlistedMsMax) break;
  }
  return nullptr;
}

}  // namespace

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
  std::map<int64_t, Moment> read;
  std::set<std::pair<std::string, int64_t>> found;  // a topic that no moment has leads to the one before it
  for (auto event = history.events.rbegin(); event != history.events.rend() && deleted.size() < count_max; ++event) {
    const std::string topic = TopicOfDeletion(*event);
    if (topic.empty()) continue;
    const absl::StatusOr<const MomentSummary*> last = FindLastMoment(catalog, history, topic, *event, read);
    if (!last.ok() && !absl::IsDataLoss(last.status())) return last.status();
    if (!last.ok() || *last == nullptr || !found.emplace(topic, (*last)->entry).second) continue;
    const Moment& moment = read.at((*last)->entry);
    deleted.push_back({topic, *last, moment.source.topics.at(topic), MarksOfTopic(moment, topic)});
  }
  std::ranges::reverse(deleted);
  return deleted;
}

std::map<TopicPartition, PartitionMark> MarksOfTopic(const Moment& moment, const std::string& topic) {
  return {moment.marks.lower_bound({topic, 0}), moment.marks.upper_bound({topic, std::numeric_limits<int32_t>::max()})};
}

absl::StatusOr<const MomentSummary*> LastMomentBefore(const Catalog& catalog, const BackupHistory& history,
                                                      const std::string& topic, const BackupEvent& deletion) {
  std::map<int64_t, Moment> read;
  return FindLastMoment(catalog, history, topic, deletion, read);
}

}  // namespace slipstream
