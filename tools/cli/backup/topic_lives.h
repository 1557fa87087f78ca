// The topics in `backup list`: those of the newest restore point,
// and each deleted one that an earlier restore point has.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <vector>

#include "tools/backup/topic_history.h"
#include "tools/cli/backup/opened_backup.h"

namespace slipstream {

class TopicLives {
 public:
  // `all`: also beyond 20 of each kind. `backup` outlives the result. Blocks.
  static absl::StatusOr<TopicLives> Find(const OpenedBackup& backup, bool all);
  // Takes each data object of the catalog, to count the bytes.
  void Take(const DataObject& object);
  void Print(bool is_json) const;

 private:
  struct Life {
    DeletedTopic topic;         // its last_restore_point is nullptr for a topic of the newest restore point
    bool is_name_used = false;  // by the newest restore point
    uint64_t bytes = 0;
  };
  void Add(DeletedTopic topic, bool is_name_used);

  std::vector<Life> lives_;
  absl::flat_hash_map<std::string, std::vector<size_t>> by_name_;
  bool has_restore_point_ = false, has_more_deleted_ = false;
  size_t unlisted_ = 0;  // of the newest restore point
};

}  // namespace slipstream
