#include "backup/topic_history.h"

#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include <vector>

#include "log/status.h"

namespace slipstream {
namespace {

// Moments leave out a missing topic for up to 45 seconds before it counts as deleted.
constexpr int64_t kUnlistedMsMax = 60'000;

}  // namespace

std::map<std::string, BackupEvent> FindDeletedTopics(const BackupHistory& history, int64_t entry) {
  std::map<std::string, BackupEvent> deleted;
  for (const BackupEvent& event : history.events) {
    const std::vector<absl::string_view> words = absl::StrSplit(event.text, absl::MaxSplits(' ', 2));
    if (event.entry <= entry && words.size() == 3 && words[0] == "topic" && absl::StartsWith(words[2], kWasDeleted))
      deleted[std::string(words[1])] = event;
  }
  return deleted;
}

absl::StatusOr<const MomentSummary*> LastMomentBefore(const Catalog& catalog, const BackupHistory& history,
                                                      const std::string& topic, const BackupEvent& deletion) {
  for (size_t count = MomentsUpTo(history.moments, deletion.entry - 1); count > 0; --count) {
    const MomentSummary& summary = history.moments[count - 1];
    SLIP_ASSIGN_OR_RETURN(const Moment moment, ReadMoment(catalog, summary));
    if (moment.source.topics.contains(topic)) return &summary;
    if (deletion.time.value - summary.time.value > kUnlistedMsMax) break;
  }
  return nullptr;
}

}  // namespace slipstream
