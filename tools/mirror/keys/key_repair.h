// Removes the keys that copies have kept because they missed tombstones. Unless --repair-keys names the topic, it
// removes only keys whose last record the mirror has written. Section 6 of the README has the steps.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "tools/mirror/copy_control.h"
#include "tools/mirror/keys/stale_keys.h"
#include "tools/mirror/topics/copy_directions.h"

namespace slipstream {

// Gets the source's name of a partition, and the last record at the target of a key that a repair would remove.
using StaleKeySink = std::function<void(const TopicPartition& source, const Record& last)>;

// Used on one thread. Repairs one partition after the other: those in doubt, and once in a run those of --repair-keys.
class KeyRepair {
 public:
  // All outlive this.
  KeyRepair(TaskGroup& owner, const MirrorConfig& config, const MirrorClusters& clusters,
            const MirroredPartitions& partitions, CopyControl& control, CopyDirections& directions,
            const MirrorNotices& notice);

  // Runs until the owner is cancelled. A copy is repaired once `has_settings` says that it has got those of its source.
  using HasSettings = std::function<bool(const std::string& topic_at_target)>;
  asio::awaitable<void> Run(HasSettings has_settings);
  bool IsDue(const MirroredPartition& partition) const;
  const absl::Status& refusal() const { return refusal_; }  // of the first partition of --repair-keys that failed

  // Names the keys of a copy that Run would remove, and changes nothing. Call it instead of Run.
  asio::awaitable<absl::Status> List(TopicPartition source, TopicPartition target, const StaleKeySink& sink);

 private:
  class Removal;

  bool IsAsked(const std::string& topic) const { return config_.repaired_keys.Matches(topic).value_or(false); }
  void ListChosen();
  MirroredPartition* FindCopiedHere(const TopicPartition& name) const;  // nullptr: it is gone, or not copied here
  // Returns the partition whose turn it is; nullptr: none is ready.
  MirroredPartition* Next(const HasSettings& has_settings);
  asio::awaitable<absl::Status> Repair(TopicPartition name);
  // Returns kAborted once anything else has happened to the partition since CopyControl::Hold.
  absl::Status CheckHeld(const TopicPartition& name) const;
  asio::awaitable<absl::Status> WaitWhileHeld(TopicPartition name, std::function<bool()> is_over);
  void Report(const TopicPartition& name, NoticeSeverity severity, absl::string_view what);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const MirrorClusters& clusters_;
  const MirroredPartitions& partitions_;
  CopyControl& control_;
  CopyDirections& directions_;
  const MirrorNotices& notice_;
  StaleKeys keys_;
  std::set<TopicPartition> chosen_;  // that were due at the last ListChosen
  std::set<TopicPartition> repaired_, refused_;
  std::map<TopicPartition, absl::Status> waits_;  // why, as reported
  TopicPartition last_tried_;                     // one that keeps failing must not hold up the others
  absl::Status refusal_;
  InterruptibleSleep pause_;
};

}  // namespace slipstream
