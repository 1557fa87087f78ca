// Finds the keys that a copy still has, although the source has deleted them. It only reads.
#pragma once

#include <absl/status/statusor.h>

#include <functional>
#include <utility>
#include <vector>

#include "fetcher/client/key_table.h"
#include "fetcher/client/partition_reader.h"
#include "tools/mirror/mirror_clusters.h"

namespace slipstream {

// Used on one thread, for one partition at a time.
class StaleKeys {
 public:
  struct Copy {
    TopicPartition source, target;
    Offset copied_to;   // of the source. Tombstones from here on need no repair: they are still to be copied
    Offset target_end;  // later records of the target do not count
    Offset known_from;  // of the target. The source may never have had the records before it
  };
  class Sink {
   public:
    virtual ~Sink() = default;
    virtual void OnStaleKey(const Record& last) = 0;  // gets the key's last record at the target
    // Called after each batch of either log. An error ends the search.
    virtual asio::awaitable<absl::Status> AfterBatch() = 0;
  };

  // All outlive this.
  StaleKeys(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters);

  // Returns kFailedPrecondition unless compaction alone has removed records of the source, and will remove the copy's.
  asio::awaitable<absl::Status> CheckTopics(TopicPartition source, TopicPartition target);
  // Reads both logs, as often as KeyTable needs it, and gives each stale key to `sink` once.
  // Returns the number of keys that only the copy has, but that are older than Copy::known_from. They are not stale.
  // REQUIRES: CheckTopics has succeeded.
  asio::awaitable<absl::StatusOr<int64_t>> Find(Copy copy, Sink& sink);

  PartitionReader& target() { return target_; }

 private:
  using Visit = std::function<void(const Record&)>;
  using Found = std::vector<std::pair<Offset, KeyTable::Digest>>;  // the last records of keys at the target

  asio::awaitable<absl::Status> FillSlice(const Copy& copy, KeyTable& table, Sink& sink);
  // Reads these records again, and gives them to `sink`. REQUIRES: there is one.
  asio::awaitable<absl::Status> Name(const Copy& copy, Found& stale, Sink& sink);
  asio::awaitable<absl::Status> CheckSourceHasAll(const Copy& copy);
  // Reads up to `end`, or with nullopt until a response reaches the last stable offset that it names itself.
  asio::awaitable<absl::Status> Read(PartitionReader& reader, TopicPartition partition, Offset start,
                                     std::optional<Offset> end, Visit visit, Sink& sink);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const MirrorClusters& clusters_;
  Admin source_admin_, target_admin_;
  PartitionReader source_, target_;
};

}  // namespace slipstream
