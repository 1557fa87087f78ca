// Ends a run with `--until caught-up`: the records are copied, then the groups, and an audit judges both. Section 7 of
// the README has the steps.
#pragma once

#include <functional>
#include <optional>

#include "fetcher/client/tombstone_watch.h"
#include "tools/mirror/groups/mirror_maker_topics.h"
#include "tools/mirror/proof/mirror_audit.h"

namespace slipstream {

// Used on one thread.
class LastAudit {
 public:
  struct Parts {
    Subscription& source;
    const MirroredPartitions& partitions;
    GroupSync& groups;
    const MirrorMakerTopics& checkpoints;
    MirrorAudit& audit;
    TombstoneWatch& tombstones;
  };

  // All outlive this.
  LastAudit(TaskGroup& owner, const MirrorConfig& config, const Parts& parts)
      : config_(config), parts_(parts), pause_(owner) {}

  // Stops the source in the end. Makes no audit if a partition has an error of its own, or if the groups stay
  // unavailable for twice the request timeout.
  asio::awaitable<void> Run(std::function<bool()> records_are_done);
  bool has_report() const { return report_.has_value(); }
  bool has_failed() const { return report_ ? !report_->holds() : !unavailable_.ok(); }
  // Returns an error if the source has deleted a partition before this run had copied it.
  absl::Status CheckDeletions() const;
  // Reports the warnings of the audit, and returns its error, or why there was none.
  absl::Status Conclude();

 private:
  // Waits for a pass over the groups that begins now. Returns an error if a coordinator or leader was unavailable.
  asio::awaitable<absl::Status> AwaitGroupPass();

  const MirrorConfig& config_;
  const Parts parts_;
  InterruptibleSleep pause_;
  std::optional<AuditReport> report_;
  absl::Status unavailable_;  // why Run has given up on the groups
};

}  // namespace slipstream
