// One topic of one `restore --append`, with the backup and the target.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "backup/topic_moments.h"
#include "fetcher/client/record_set.h"
#include "mirror/restore/topic_in_use.h"
#include "tool/backup/opened_backup.h"
#include "tool/backup/restore_command.h"

namespace slipstream {

// A moment is named by its index, as in TopicMoments. A topic that is created again begins another life.
struct AppendRequest {
  const OpenedBackup& backup;
  TopicMoments& moments;
  const RestoreTarget& target;  // has read its appends
  const std::string& topic;     // its name in the backup
  const TopicInUse& in_use;
  const RestoreFlags& flags;

  // Returns the flags that choose records, as the user would type them again.
  std::string Words() const;
  bool IsChosen(int32_t partition) const;

  // Returns true if the ids tell whether this is the target's topic or an earlier life of it.
  bool HasIdsOfTarget(const TopicAtMoment& then) const;
  bool IsSameTopic(const TopicAtMoment* then) const;
  std::string LifeOf(const TopicAtMoment& then) const;  // as in NotedWrite

  const MomentSummary& SummaryOf(size_t moment) const { return backup.history.moments[moment]; }
  size_t IndexOf(const MomentSummary* moment) const;
  std::string AtFlagOf(size_t moment) const;
  // kDataLoss: the moment lacks the topic.
  absl::StatusOr<const TopicAtMoment*> At(size_t moment) const;
  absl::StatusOr<size_t> FindFirstOfLife(size_t moment) const;
  // Returns the last moment of the life before that of this moment.
  TopicMoments::Found FindEarlierLife(size_t moment) const;
  // Returns the offsets that the backup has of this moment's life, up to the moment and without the gaps.
  absl::StatusOr<RecordSets> FindStoredOffsets(size_t moment) const;
};

// Returns 0 for a partition that was added later.
inline Offset LogStartAt(const TopicAtMoment& then, int32_t partition) {
  return then.marks.contains(partition) ? then.marks.at(partition).start : Offset{0};
}

}  // namespace slipstream
