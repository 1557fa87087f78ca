// Audits the share of a running mirror, by the positions that it has in memory.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "audit/audit_watch.h"
#include "fetcher/client/tombstone_watch.h"
#include "tools/mirror/groups/group_sync.h"
#include "tools/mirror/position/checkpoint_keeper.h"
#include "tools/mirror/proof/group_places.h"
#include "tools/mirror/records/record_pumps.h"
#include "tools/mirror/schemas/schema_copy.h"
#include "tools/mirror/topics/setting_sync.h"
#include "tools/mirror/topics/topic_origins.h"

namespace slipstream {

// Returns whether a mirror removes this cause when it compares its topics' settings and ACLs.
inline bool IsFixedWithSettings(Cause cause) {
  return cause == Cause::kKeepsLess || cause == Cause::kAclsMissing || cause == Cause::kAclsRevoked;
}

// Of mirrors that share a topic, the one with partition 0 audits its settings and ACLs. Used on one thread; calls may
// overlap.
class MirrorAudit {
 public:
  struct Parts {
    const MirrorClusters& clusters;
    const MirroredPartitions& partitions;
    RecordPumps& pumps;
    const CheckpointKeeper& checkpoints;
    const TombstoneWatch& tombstones;
    const GroupSync& groups;
    const TopicOrigins& origins;
    const TopicSync& topics;
    const SettingSync& settings;
    SchemaCopy& schemas;
  };
  using ReportSink = std::function<void(const AuditReport&)>;

  // All outlive this. `on_report` gets each result, and may set right what it names.
  MirrorAudit(TaskGroup& owner, const MirrorConfig& config, const Parts& parts, const MirrorNotices& notice,
              ReportSink on_report);

  // Audits again and again until Stop, whenever `is_ready`. It leaves out partitions without a position, whose state
  // says why.
  asio::awaitable<void> Watch(std::function<bool()> is_ready);
  const AuditWatch& watch() const { return watch_; }

  // Reads the offsets that an audit is to find at the target. Call it before the pass that copies them.
  asio::awaitable<GroupsAtSource> ReadGroups();
  // nullopt: with kGoal, a partition has lost its position meanwhile, or has gone to another mirror.
  asio::awaitable<std::optional<AuditReport>> Ask(Promise promise, GroupsAtSource groups);
  // Reports the warnings of the last audit of a run, and returns its error.
  absl::Status Conclude(const AuditReport& report);
  void Stop() { tasks_.Cancel(); }

 private:
  class Checks;

  // Returns what is asked for, and the positions. nullopt: no partition has one yet.
  std::optional<AuditFacts> ListFacts(Promise promise) const;
  // Returns false if this mirror has nothing to audit of the topic.
  bool TakePositions(TopicFacts& topic, AuditFacts& facts) const;
  // Adds what was sent while the target was asked. Returns false if it had to drop a note that no longer holds.
  bool TakeSent(AuditFacts& facts) const;
  // Narrows starts and places by what this run has copied and carried.
  void TakeKnownPlaces(const std::vector<OpenPlace>& open, AuditFacts& facts) const;
  void TakeReport(const AuditReport& report);
  void Say(const FollowNotice& notice) const;

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const Parts parts_;
  const MirrorNotices& notice_;
  const ReportSink on_report_;
  Admin source_, target_;
  AuditWatch watch_;
  std::set<std::string> said_by_others_;  // warnings of the last report that other parts of the mirror give
  std::set<std::string> skipping_;        // groups that were reported
};

}  // namespace slipstream
