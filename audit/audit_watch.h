// Audits a running command again and again, and keeps what two audits in a row have found.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "audit/audit_report.h"
#include "fetcher/follow_notice.h"
#include "log/base/async_event.h"
#include "log/base/task_group.h"

namespace slipstream {

// One audit may meet a topic that is just being created, or a leader that moves. So an item becomes a trouble when it
// fails twice in a row. It stays one until an audit disproves it, which an unknown verdict does not. Pure.
class AuditFindings {
 public:
  // Returns the items that have become troubles.
  std::vector<AuditItem> Take(AuditReport report);

  const AuditReport& last() const { return last_; }  // no items: there was no audit yet
  const std::vector<AuditItem>& troubles() const { return troubles_; }
  bool has_suspects() const { return has_suspects_; }  // items that have failed only once

 private:
  AuditReport last_;
  std::vector<AuditItem> troubles_;
  bool has_suspects_ = false;
};

// Used on one thread.
class AuditWatch {
 public:
  // Returns nullopt if the job cannot be audited yet, such as while it starts. It is then asked again soon.
  using Audit = std::function<asio::awaitable<std::optional<AuditReport>>()>;

  // `notice` gets an error for each new cause of trouble, and each warning of a report once.
  AuditWatch(TaskGroup& owner, std::function<void(const FollowNotice&)> notice)
      : tasks_(owner), notice_(std::move(notice)), pause_(tasks_) {}

  // Audits until the owner is cancelled: at once, and after every twelve `refresh` intervals, which is a minute by
  // default. A new finding is checked again after one interval. Audits take a tenth of the time at most.
  asio::awaitable<void> Run(Audit audit, std::chrono::milliseconds refresh);

  const AuditFindings& findings() const { return findings_; }
  std::optional<std::chrono::system_clock::time_point> audited_at() const { return audited_at_; }

 private:
  void Take(AuditReport report);

  TaskGroup tasks_;
  const std::function<void(const FollowNotice&)> notice_;
  InterruptibleSleep pause_;
  AuditFindings findings_;
  std::optional<std::chrono::system_clock::time_point> audited_at_;
  std::set<std::pair<ItemKind, Cause>> named_;  // of the last report's warnings
};

}  // namespace slipstream
