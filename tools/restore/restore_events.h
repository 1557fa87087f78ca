// What a restore reports while it runs. Its warnings go to OpenedBackup::warn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "fetcher/follow_notice.h"

namespace slipstream {

struct AppendChoice;
struct ClusterRestoreTotals;
struct PlannedRestore;
struct RetainedTopic;

enum class RestoreOutcome : uint8_t {
  kComplete,
  kPartial,   // a partition or a group has failed
  kUnproven,  // everything was written, but the audit has failed
};

// Ignores each event, unless it is overridden. An append reports a plan and an end for each of its restore points.
class RestoreEvents {
 public:
  virtual ~RestoreEvents() = default;

  virtual void OnNotice(const FollowNotice& /*notice*/) {}  // about the target
  // The restore may still refuse the plan. `resumes`: an earlier run has chosen the restore point.
  virtual void OnPlan(const PlannedRestore& /*restore*/, bool /*resumes*/) {}
  virtual void OnAppendChoice(const std::string& /*topic*/, const AppendChoice& /*choice*/) {}

  virtual void OnWriting(uint64_t /*bytes*/) {}  // begins, with this much to write
  // Asked before each OnProgress, since counting the bytes visits all partitions.
  virtual bool WantsProgress() const { return false; }
  virtual void OnProgress(uint64_t /*bytes*/, uint64_t /*kept_bytes*/) {}  // of this run, and of earlier ones
  virtual void OnClusterEnd(const PlannedRestore& /*planned*/, const ClusterRestoreTotals& /*result*/,
                            RestoreOutcome /*outcome*/) {}

  // Comes before any topic is changed. `expired`: the records that the target may then delete.
  virtual void OnRetention(const std::string& /*name*/, const RetainedTopic& /*topic*/, int64_t /*expired*/) {}
  virtual void OnRetentionApplied(size_t /*topics*/) {}
};

}  // namespace slipstream
