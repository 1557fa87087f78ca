// Remembers the epochs and the topic id of each replica that was stopped or deleted. Without that a late state would
// make this broker lead an empty log, and confirm records that the real leader never gets.
#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/metadata_delta.h"
#include "log/log_manager.h"

namespace slipstream {

// The newest state of a replica that this broker has heard of.
struct ReplicaFence {
  LeaderEpoch leader_epoch;
  int32_t partition_epoch = -1;
  bool is_removed = false;  // that state itself gives this broker no role any more

  bool operator==(const ReplicaFence&) const = default;
};

// Returns true if `state` must give broker `self` no role. `has_log`: it has a log of the partition.
bool FencesOut(const ReplicaFence& fence, const AssignedPartition& state, BrokerId self, bool has_log);

// One thread at a time may use it. Brokers that share it do so in their LogsTurn.
class ReplicaFences {
 public:
  // In each log dir: one line for each change, with a CRC. Kafka ignores the file.
  static constexpr char kFile[] = "slipstream-removed-replicas";
  static constexpr size_t kFencesMax = 100'000;  // beyond it the oldest are forgotten

  // Keeps the fences in memory only.
  explicit ReplicaFences(size_t fences_max = kFencesMax) : fences_max_(fences_max) {}
  // Reads the files of all online log dirs. Skips damaged lines, such as one that a crash has torn. `logs` outlives the
  // last Save. Blocking.
  static absl::StatusOr<std::shared_ptr<ReplicaFences>> Open(LogManager& logs, size_t fences_max = kFencesMax);

  const ReplicaFence* Find(const TopicPartition& partition, const Uuid& topic_id) const;  // nullptr: there is none
  // Takes effect at once, and never lowers a fence.
  void Raise(const TopicPartition& partition, const Uuid& topic_id, const ReplicaFence& fence);

  // Writes what was raised to the log dirs. With `sync` it also survives a power cut. Succeeds if one log dir has all
  // fences; after an error the next call tries again. Blocking.
  absl::Status Save(bool sync);
  bool NeedsSave(bool sync) const;

 private:
  using Key = std::pair<TopicPartition, Uuid>;
  struct Entry {
    ReplicaFence fence;
    uint64_t change = 0;  // the number of its last one
  };
  struct Journal {  // the file of one log dir
    std::filesystem::path log_dir;
    size_t lines = 0;
    bool is_complete = false;  // it has all changes up to `saved_`, and ends with a whole line
  };

  absl::Status Read(Journal& journal);
  absl::Status Write(Journal& journal, bool sync);

  const size_t fences_max_;
  LogManager* logs_ = nullptr;
  std::vector<Journal> journals_;
  std::map<Key, Entry> fences_;
  std::map<uint64_t, Key> by_change_;
  uint64_t changes_ = 0, saved_ = 0, synced_ = 0;  // how many there were, and how far the files have them
};

}  // namespace slipstream
