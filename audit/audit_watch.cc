#include "audit/audit_watch.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

namespace slipstream {
namespace {

constexpr int kRefreshesBetweenAudits = 12;
constexpr int kPausePerAudit = 9;  // times as long as it took
constexpr std::chrono::milliseconds kUntilAuditable{500};

}  // namespace

std::vector<AuditItem> AuditFindings::Take(AuditReport report) {
  std::set<std::string> failed_before, known_before, unknown_topics, judged;
  for (const AuditItem& item : last_.items()) {
    if (!item.fails) continue;
    failed_before.insert(item.Label());
    if (item.verdict() != Verdict::kUnknown) known_before.insert(item.Label());
  }
  std::map<std::string, AuditItem> before;
  for (AuditItem& item : std::exchange(troubles_, {})) before.emplace(item.Label(), std::move(item));
  std::vector<AuditItem> added;
  has_suspects_ = false;
  bool are_schemas_unknown = false;
  for (const AuditItem& item : report.items()) {
    const std::string label = item.Label();
    const auto old = before.find(label);
    const bool is_unknown = item.verdict() == Verdict::kUnknown;
    // An audit that could not look does not confirm what the next one finds.
    const bool is_confirmed = (is_unknown ? failed_before : known_before).contains(label);
    judged.insert(label);
    if (is_unknown && item.kind == ItemKind::kTopic) unknown_topics.insert(item.name);
    are_schemas_unknown |= item.kind == ItemKind::kSchemas && item.name.empty();
    if (old != before.end() && is_unknown && old->second.verdict() == Verdict::kShort) {
      troubles_.push_back(old->second);
    } else if (old != before.end() && item.fails && !is_confirmed && old->second.verdict() == Verdict::kUnknown) {
      troubles_.push_back(old->second);  // it stays unknown until a second audit has this finding
      has_suspects_ = true;
    } else if (item.fails && (old != before.end() || is_confirmed)) {
      troubles_.push_back(item);
      if (old == before.end() || old->second.cause != item.cause) added.push_back(item);
    } else {
      has_suspects_ |= item.fails;
    }
  }
  // A topic that is unknown has no items for its partitions and settings, nor such a registry for its subjects.
  for (const auto& [label, item] : before) {
    const bool is_of_unknown_topic = unknown_topics.contains(item.name) || unknown_topics.contains("");
    if (!judged.contains(label) && (item.kind == ItemKind::kSchemas ? are_schemas_unknown : is_of_unknown_topic))
      troubles_.push_back(item);
  }
  last_ = std::move(report);
  return added;
}

void AuditWatch::Take(AuditReport report) {
  audited_at_ = std::chrono::system_clock::now();
  std::vector<AuditItem> news;
  std::set<std::pair<ItemKind, Cause>> named;
  for (const AuditItem& item : report.items()) {
    if (item.fails || item.verdict() < Verdict::kShort) continue;
    named.emplace(item.kind, item.cause);
    if (!named_.contains({item.kind, item.cause})) news.push_back(item);
  }
  named_ = std::move(named);
  for (std::string& warning : ListAuditWarnings(news))
    notice_({.severity = NoticeSeverity::kWarning, .text = std::move(warning)});
  for (const AuditLine& line : SummarizeItems(findings_.Take(std::move(report)))) {
    const bool is_short = line.example.verdict() == Verdict::kShort;
    notice_({.severity = is_short ? NoticeSeverity::kError : NoticeSeverity::kWarning,
             .text = absl::StrCat("audit: ", line.Describe(), "; ", line.Remedy())});
  }
}

asio::awaitable<void> AuditWatch::Run(Audit audit, std::chrono::milliseconds refresh) {
  while (!tasks_.cancelled()) {
    const auto began = std::chrono::steady_clock::now();
    std::optional<AuditReport> report = co_await audit();
    std::chrono::nanoseconds pause = kUntilAuditable;
    if (report && !tasks_.cancelled()) {
      Take(*std::move(report));
      const std::chrono::nanoseconds paced = kPausePerAudit * (std::chrono::steady_clock::now() - began);
      const std::chrono::nanoseconds usual = kRefreshesBetweenAudits * refresh;
      // An audit that waits for a silent broker takes long, and costs the cluster little.
      pause = findings_.has_suspects() ? std::clamp<std::chrono::nanoseconds>(paced, refresh, usual)
                                       : std::max(paced, usual);
    }
    co_await pause_.For(pause);
  }
}

}  // namespace slipstream
