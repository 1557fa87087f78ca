#include "tools/mirror/proof/last_audit.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "log/base/status.h"
#include "log/base/trouble.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLookForLastStep{20};
// Brokers may differ about a new topic or setting for a moment, and the mirror fixes some findings.
constexpr int kLastAuditsMax = 3;
constexpr std::chrono::milliseconds kAuditAgain{500};

}  // namespace

absl::Status LastAudit::CheckDeletions() const {
  for (const auto& [name, partition] : parts_.partitions) {
    const bool is_deleted = partition->state() == MirrorState::kLeftOut &&
                            parts_.source.FateOf(name.topic) == TopicFate::kDeleted &&
                            IsWanted(name.topic, config_).value_or(true);
    if (!is_deleted || partition->reached_goal() || config_.PassesGaps(name.topic)) continue;
    const absl::Status deleted = absl::FailedPreconditionError("deleted at the source before all of it was copied");
    return WithTrouble(Annotate(deleted, name.ToString()), TroubleKind::kGap);
  }
  return absl::OkStatus();
}

asio::awaitable<absl::Status> LastAudit::AwaitGroupPass() {
  if (config_.groups.size() == 0) co_return absl::OkStatus();
  GroupSync& groups = parts_.groups;
  const uint64_t pass = groups.passes_begun() + 1;
  groups.BeginPassSoon();
  while (!parts_.source.is_stopped() && (groups.passes_done() < pass || !parts_.checkpoints.has_written_all())) {
    if (groups.passes_done() < pass && groups.passes_begun() > pass)
      co_return absl::UnavailableError(groups.last_failure());
    co_await pause_.For(kLookForLastStep);
  }
  co_return absl::OkStatus();
}

asio::awaitable<void> LastAudit::Run(std::function<bool()> records_are_done) {
  Subscription& source = parts_.source;
  const auto needs_help = [](const auto& entry) { return entry.second->needs_help(); };
  const auto patience = 2 * std::max(config_.source.client.request_timeout, config_.target.client.request_timeout);
  constexpr auto kNotFailing = std::chrono::steady_clock::time_point::max();
  auto give_up_at = kNotFailing;
  for (int audits = 0; !source.is_stopped();) {
    co_await pause_.For(kLookForLastStep);
    if (!records_are_done()) continue;
    co_await parts_.tombstones.AwaitUpdate();
    if (!records_are_done()) continue;  // keys are to be repaired
    GroupsAtSource groups = co_await parts_.audit.ReadGroups();
    absl::Status available = co_await AwaitGroupPass();
    available.Update(groups.FindRetriableError());
    const auto now = std::chrono::steady_clock::now();
    give_up_at = available.ok() ? kNotFailing : std::min(give_up_at, now + patience);
    if (!records_are_done() || source.is_stopped()) continue;
    if (now >= give_up_at) {
      unavailable_ = available;
      break;
    }
    if (!available.ok()) {
      co_await pause_.For(kAuditAgain);
      continue;
    }
    if (std::ranges::any_of(parts_.partitions, needs_help) || !CheckDeletions().ok()) break;
    std::optional<AuditReport> report = co_await parts_.audit.Ask(Promise::kGoal, std::move(groups));
    if (!report || source.is_stopped()) continue;
    if (report->holds() || ++audits == kLastAuditsMax) {
      report_ = std::move(report);
      break;
    }
    co_await pause_.For(kAuditAgain);
    (co_await source.AwaitRefresh()).IgnoreError();  // the next audit shows it
  }
  source.Stop();
}

absl::Status LastAudit::Conclude() {
  if (report_) return parts_.audit.Conclude(*report_);
  const std::string why =
      unavailable_.ok() ? "a problem ended the run before the copy was checked; run it again"  // it may be over by now
                        : absl::StrCat("the offsets of consumer groups stay unavailable: ", unavailable_.message(),
                                       "; run it again when the brokers respond");
  return WithTrouble(absl::FailedPreconditionError(why), TroubleKind::kUnproven);
}

}  // namespace slipstream
