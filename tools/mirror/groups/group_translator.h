// Translates the offsets that a group has committed at the source into offsets of the target.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "fetcher/client/partition_reader.h"
#include "fetcher/follow_notice.h"
#include "log/base/async_event.h"
#include "log/base/task_group.h"
#include "session/wire/messages/offset_fetch.h"
#include "tools/mirror/groups/mirrored_group.h"
#include "tools/mirror/groups/target_place.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

struct TranslatedGroup {
  std::vector<GroupCommit> commits;  // those that are new, topic by topic
  absl::Status untranslated;         // why others are missing
  bool awaits_records = false;       // it is ahead of a copy, or one of its partitions is not running
};

// Used on one thread. Calls for different groups may overlap.
class GroupTranslator {
 public:
  // All outlive this. A group gets an entry in `groups` when it has an offset in a running partition.
  GroupTranslator(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& source,
                  const ClusterMetadata& target, const CopyLookup& copies, MirroredGroups& groups,
                  const std::function<void(const FollowNotice&)>& notice);

  // Reads records only for offsets whose runs are not in memory. `group` outlives the call.
  asio::awaitable<TranslatedGroup> Translate(const FetchedOffsetsOfGroup& group);

 private:
  // An offset whose place has to be found by reading records.
  struct Unplaced {
    TopicPartition name;
    const FetchedOffset* committed = nullptr;
  };
  struct FoundPlace {
    LastPlace place;
    uint32_t generation = 0;  // of the partition's CopiedOffsets
  };

  // Returns false if records have to be read.
  bool TranslateFromMemory(const MirroredPartition& partition, const FetchedOffset& committed,
                           const MirroredGroup& group, TranslatedGroup& translated) const;
  asio::awaitable<void> SearchAll(const std::string& group, std::vector<Unplaced> offsets, TranslatedGroup& translated);
  asio::awaitable<absl::Status> Search(const std::string& group, const Unplaced& offset, TranslatedGroup& translated);
  std::optional<LastPlace> LastPlaceOf(const std::string& group, const MirroredPartition& partition) const;
  // Searches take turns in the order of their calls, so that their responses need a limited amount of memory.
  asio::awaitable<void> AwaitTurn();
  void EndTurn();

  asio::io_context& io_;
  const CopyLookup& copies_;
  MirroredGroups& groups_;
  PartitionReader source_records_, target_records_;
  std::map<std::string, ByPartition<FoundPlace>> found_;  // by group: the results of its last searches
  size_t searches_ = 0;                                   // that have a turn
  std::deque<AsyncEvent*> waiting_;
};

}  // namespace slipstream
