// Some topics as the moments of a backup have them. A month has 43,000 moments, so searches read only a few dozen.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "backup/restore_plan.h"

namespace slipstream {

struct TopicAtMoment {
  DescribedTopic described;
  std::map<int32_t, PartitionMark> marks;
};

// A moment is named by its index in BackupHistory::moments. All calls block, and their errors are those of ReadMoment.
class TopicMoments {
 public:
  using Found = absl::StatusOr<std::optional<size_t>>;  // nullopt: there is none
  using Test = std::function<bool(const TopicAtMoment*)>;

  // `catalog` and `history` outlive this.
  TopicMoments(const Catalog& catalog, const BackupHistory& history, std::set<std::string> topics)
      : catalog_(catalog), history_(history), topics_(std::move(topics)) {}

  // The result lives as long as this; nullptr: the moment lacks the topic. REQUIRES: it is one of `topics`.
  absl::StatusOr<const TopicAtMoment*> At(const std::string& topic, size_t moment);
  // Returns the last moment below `end` that passes. It may miss a few that pass among others that do not.
  Found FindLast(const std::string& topic, size_t end, const Test& passes);
  // Returns the last moment below `end` that has the topic, however short its life was.
  Found FindLastWith(const std::string& topic, size_t end);
  // Returns the last moment before this one that lacks the topic, or has another one of that name.
  // REQUIRES: this one has it.
  Found FindBeforeLife(const std::string& topic, size_t moment);

 private:
  const Catalog& catalog_;
  const BackupHistory& history_;
  const std::set<std::string> topics_;
  std::map<size_t, std::map<std::string, TopicAtMoment>> read_;
};

}  // namespace slipstream
