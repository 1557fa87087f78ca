#include "tool/verify/gate/gate.h"

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "audit/audit_report.h"
#include "audit/judge.h"
#include "audit/missed_groups.h"
#include "log/status.h"
#include "settings/printable.h"
#include "tool/exit_code.h"
#include "tool/output/amounts.h"
#include "tool/output/json_line.h"
#include "tool/output/print.h"
#include "tool/stop_signals.h"

namespace slipstream {
namespace {

constexpr Verdict kFailingVerdicts[] = {Verdict::kShort, Verdict::kUnknown, Verdict::kBehind};

void PrintGateLine(absl::string_view head, const std::string& text) {
  PrintTo(stdout, "{:<8} {}\n", std::string(head), Printable(text));
}

std::string ListProven(const AuditReport& report) {
  std::vector<std::string> parts;
  const auto add = [&](ItemKind kind, absl::string_view before, absl::string_view noun) {
    if (const size_t count = report.Count(kind, Verdict::kProven); count > 0)
      parts.push_back(absl::StrCat(before, Counted(count, noun, absl::StrCat(noun, "s"))));
  };
  add(ItemKind::kTopic, "", "topic");
  add(ItemKind::kPartition, "", "partition");
  add(ItemKind::kSettings, "the settings of ", "topic");
  add(ItemKind::kGroup, "", "group");
  int64_t repeated = 0;
  for (const AuditItem& item : report.items)
    if (item.kind == ItemKind::kGroup && item.verdict() == Verdict::kProven) repeated += item.offsets;
  if (repeated > 0)
    absl::StrAppend(&parts.back(), " (up to ", Counted(repeated, "record is", "records are"), " read again)");
  if (report.Count(ItemKind::kAcls, Verdict::kProven) > 0) parts.emplace_back("the ACLs");
  return parts.empty() ? "nothing" : absl::StrJoin(parts, ", ");
}

// How B was made from A, where no running job can add what it lacks.
struct EndedCopy {
  bool is_restored = false;        // A is a backup
  std::set<std::string> promoted;  // topics, by A's names

  EndedCopy(const VerifyOrder& order, const AuditFacts& facts) : is_restored(order.a.backup && !order.b.backup) {
    for (const TopicFacts& topic : facts.topics)
      if (topic.is_handed_over && !order.a.brokers.empty()) promoted.insert(topic.name);
  }

  // Returns "" if the remedy is that of any copy.
  absl::string_view Remedy(const AuditItem& item) const {
    if (is_restored && item.cause == Cause::kGroupLag) return "restore the group too, or leave it out with --group";
    if (item.kind != ItemKind::kPartition) return "";
    if (is_restored && item.cause == Cause::kLag) return "run the restore, or run it again if it was interrupted";
    if (is_restored && item.cause == Cause::kNoNote)
      return "give the --at of the restore; if a link has copied a restored log dir, give that as A; otherwise add "
             "--records, which compares each record";
    if (!promoted.contains(item.name)) return "";
    if (item.cause == Cause::kNoNote)
      return "the source has probably got records or a commit after the promote; stop its producers, and add "
             "--records to see the first difference";
    if (item.cause == Cause::kGap)
      return "the source got records after the promote and has deleted some; stop its producers, save any that it "
             "still has, then use --excuse";
    return "";
  }
};

// The audit's remedies are for all commands. Here --records is a flag of the same one.
std::string RemedyAtGate(const AuditLine& line, const EndedCopy& ended) {
  const AuditItem& item = line.example;
  if (const absl::string_view remedy = ended.Remedy(item); !remedy.empty()) return std::string(remedy);
  if (item.kind == ItemKind::kPartition && (item.cause == Cause::kNoNote || item.cause == Cause::kStartInDoubt))
    return "check that A is the source, and add --records, which compares each record";
  if (item.cause == Cause::kNoNote)
    return absl::StrCat("check its offsets at the copy yourself, and accept them with --excuse '", item.Label(), "'");
  if (!item.fails || item.verdict() == Verdict::kBehind || (item.name.empty() && item.kind == ItemKind::kTopic))
    return std::string(line.Remedy());
  return absl::StrCat(line.Remedy(), "; or accept it with --excuse '", item.Label(), "'");
}

void PrintItemAsJson(const AuditItem& item, const EndedCopy& ended) {
  PrintJsonLine({{"type", "item"},
                 {"item", item.Label()},
                 {"kind", std::string(NameOf(item.kind))},
                 {"verdict", std::string(NameOf(item.verdict()))},
                 {"cause", std::string(NameOf(item.cause))},
                 {"fails", item.fails},
                 {"offsets", item.offsets},
                 {"detail", item.detail},
                 {"remedy", RemedyAtGate(AuditLine{item}, ended)}});
}

// Prints what is proven, and a line for each other cause with its remedy. JSON has a line for each item that is not
// proven.
void PrintAuditItems(const AuditReport& report, const EndedCopy& ended, bool json) {
  if (json) {
    for (const AuditItem& item : report.items)
      if (item.verdict() != Verdict::kProven) PrintItemAsJson(item, ended);
    return;
  }
  PrintGateLine("proven", ListProven(report));
  const std::vector<AuditLine> lines = SummarizeItems(report.items);
  for (const Verdict verdict : {Verdict::kExcused, Verdict::kBehind, Verdict::kUnknown, Verdict::kShort}) {
    for (const AuditLine& line : lines) {
      if (line.example.verdict() != verdict) continue;
      const bool says_count = line.items == 1 && verdict == Verdict::kBehind;
      const std::string count =
          absl::StrCat("; ", Counted(line.offsets, "offset", "offsets"), line.items > 1 ? " in all" : "");
      PrintGateLine(NameOf(verdict), absl::StrCat(line.Describe(), line.offsets > 0 && !says_count ? count : ""));
      if (!line.Remedy().empty()) PrintGateLine("  to do", RemedyAtGate(line, ended));
    }
  }
}

// Prints the last line of --complete. `compared`: the result of --records or --max-age. Returns an error with
// ExitCode::kDivergence unless both hold.
absl::Status ConcludeGate(const AuditReport& report, const absl::Status& compared, bool with_records, bool json) {
  const bool is_complete = report.holds() && compared.ok();
  nlohmann::json line = {{"type", "audit"},
                         {"complete", is_complete},
                         {"proven", report.Count(Verdict::kProven)},
                         {"excused", report.Count(Verdict::kExcused)}};
  std::vector<std::string> reasons;
  for (const Verdict verdict : kFailingVerdicts) {
    const size_t count = report.Count(verdict);
    line[std::string(NameOf(verdict))] = count;
    if (count > 0) reasons.push_back(absl::StrCat(Counted(count, "item is ", "items are "), NameOf(verdict)));
  }
  if (!compared.ok()) reasons.emplace_back(compared.message());
  const absl::string_view hint = with_records ? "" : "; only --records compares the records";
  const std::string text = is_complete ? absl::StrCat("complete: all is proven or excused", hint)
                                       : absl::StrCat("not complete: ", absl::StrJoin(reasons, ", "));
  if (json)
    PrintJsonLine(line);
  else
    PrintTo(stdout, "{}\n", Printable(text));
  std::fflush(stdout);
  if (is_complete) return absl::OkStatus();
  const absl::Status error = WithExitCode(absl::FailedPreconditionError(text), ExitCode::kDivergence);
  return json ? error : MarkReported(error);
}

// No checkpoint says where a group belongs in a copy without checkpoints, so waiting for its commits would not help.
void MarkGroupsWithoutCheckpoints(const AuditFacts& facts, const TopicRenaming& names, AuditReport& report) {
  std::set<TopicPartition> unnoted;
  for (const AuditItem& item : report.items)
    if (item.cause == Cause::kNoNote) unnoted.insert({names.Of(item.name), item.partition});
  const auto is_unnoted = [&](const AuditedOffset& offset) { return unnoted.contains(offset.partition); };
  std::set<std::string> groups;
  for (const GroupFacts& group : facts.groups)
    if (group.offsets.ok() && std::ranges::any_of(*group.offsets, is_unnoted)) groups.insert(group.name);
  for (AuditItem& item : report.items)
    if (item.cause == Cause::kGroupLag && groups.contains(item.name))
      item = {ItemKind::kGroup, item.name, -1, Cause::kNoNote, item.fails, "its offsets cannot be translated"};
}

// Log dirs and backups report records that they have lost as kDataLoss. That is a finding, and no lack of a response.
void MarkLostRecords(const AuditFacts& facts, AuditReport& report) {
  std::set<TopicPartition> lost;
  for (const TopicFacts& topic : facts.topics) {
    if (!topic.copy.ok()) continue;
    for (const auto& [index, ends] : topic.copy->partitions)
      if (absl::IsDataLoss(ends.status())) lost.insert({topic.name, index});
  }
  for (AuditItem& item : report.items)
    if (item.cause == Cause::kCopyUnknown && lost.contains({item.name, item.partition})) item.cause = Cause::kEndLost;
}

// A plain name that A lacks may be among the facts. Then its item says so.
void WarnOfUncheckedPatterns(const VerifyOrder& order, const AuditFacts& facts) {
  const absl::StatusOr<TopicPatterns> patterns = TopicPatterns::Parse(order.options.groups);
  if (!patterns.ok() || !facts.topics_listed.ok() || !facts.groups_listed.ok()) return;
  std::vector<std::string> checked;
  checked.reserve(facts.groups.size());
  for (const GroupFacts& group : facts.groups) checked.push_back(group.name);
  for (const std::string& sentence : ExplainMissedGroups(*patterns, checked, "of these topics in A"))
    PrintTrouble(sentence);
}

AuditReport JudgeGateFacts(const VerifyOrder& order, const GateFacts& gathered) {
  AuditReport report;
  const Cause of_copy =
      order.b.backup && absl::IsDataLoss(gathered.copy_opened) ? Cause::kEndLost : Cause::kCopyUnknown;
  for (const auto& [cause, opened] :
       {std::pair(Cause::kSourceUnknown, gathered.source_opened), std::pair(of_copy, gathered.copy_opened)})
    if (!opened.ok()) report.items.push_back({ItemKind::kTopic, "", -1, cause, true, std::string(opened.message())});
  if (!report.items.empty()) return report;
  report = Judge(gathered.facts);
  if (order.b.brokers.empty()) MarkLostRecords(gathered.facts, report);
  MarkGroupsWithoutCheckpoints(gathered.facts, order.names, report);
  WarnOfUncheckedPatterns(order, gathered.facts);
  return report;
}

absl::StatusOr<GateFacts> GatherUntilSignal(const VerifyOrder& order) {
  const SignalThread signals = EndOnSignal();
  return GatherGateFacts(order);
}

// A group that lacks an offset at the copy has no lag to count, and exceeds every limit.
void FailLaggingGroups(const AuditFacts& facts, int64_t lag_max, AuditReport& report) {
  const auto is_missing = [](const AuditedOffset& offset) { return !offset.copy; };
  std::set<std::string> lacking;
  for (const GroupFacts& group : facts.groups)
    if (group.offsets.ok() && std::ranges::any_of(*group.offsets, is_missing)) lacking.insert(group.name);
  for (AuditItem& item : report.items)
    item.fails |= item.cause == Cause::kGroupLag && (item.offsets > lag_max || lacking.contains(item.name));
}

// Files as A have no default for --group, unless `restore --target` has written B. Only its topics have shares.
bool LeavesGroupsOut(const VerifyOrder& order, const AuditFacts& facts) {
  const auto is_restored = [](const TopicFacts& topic) { return topic.share.has_value(); };
  return order.a.brokers.empty() && !order.b.brokers.empty() && order.options.groups.empty() && !facts.topics.empty() &&
         std::ranges::none_of(facts.topics, is_restored);
}

// Only between clusters does the comparison find keys that the copy alone has.
void SettleByRecords(const VerifyReport& compared, bool are_clusters, AuditReport& report) {
  for (AuditItem& item : report.items) {
    const bool is_open = item.cause == Cause::kNoNote || item.cause == Cause::kStartInDoubt ||
                         (item.cause == Cause::kMissedTombstones && are_clusters);
    if (is_open && item.kind == ItemKind::kPartition && compared.IsWhole({item.name, item.partition}))
      item = {item.kind, item.name, item.partition, Cause::kAgrees, false, ""};
  }
}

}  // namespace

absl::Status RunGate(const VerifyOrder& order, const std::function<absl::Status(VerifyReport&)>& compare) {
  const bool json = order.options.format == "json";
  SLIP_ASSIGN_OR_RETURN(const GateFacts gathered, GatherUntilSignal(order));
  AuditReport report = JudgeGateFacts(order, gathered);
  if (LeavesGroupsOut(order, gathered.facts)) PrintTrouble("no group is checked; add --group '.*' to check all of A");
  absl::Status compared = gathered.are_recent;
  if (order.options.records && gathered.source_opened.ok() && gathered.copy_opened.ok()) {
    VerifyReport records(json);
    compared = compare(records);
    if (ExitCodeOf(compared) == ExitCode::kUsage) return compared;
    SettleByRecords(records, !order.b.brokers.empty(), report);
  }
  PrintAuditItems(report, EndedCopy(order, gathered.facts), json);
  return ConcludeGate(report, compared, order.options.records, json);
}

absl::Status VerifyGroups(const VerifyOrder& order) {
  SLIP_ASSIGN_OR_RETURN(const GateFacts gathered, GatherUntilSignal(order));
  for (const absl::Status& opened : {gathered.source_opened, gathered.copy_opened})
    SLIP_RETURN_IF_ERROR(ExitCodeOf(opened) == ExitCode::kRuntime ? CannotStart(opened) : opened);
  AuditReport report = JudgeGateFacts(order, gathered);
  const bool has_topics = gathered.facts.topics_listed.ok();
  std::erase_if(report.items, [&](const AuditItem& item) { return item.kind != ItemKind::kGroup && has_topics; });
  if (report.items.empty()) return absl::OkStatus();
  if (order.options.lag_max) FailLaggingGroups(gathered.facts, *order.options.lag_max, report);
  PrintAuditItems(report, EndedCopy(order, gathered.facts), order.options.format == "json");
  return WithExitCode(report.Conclude(), ExitCode::kDivergence);
}

}  // namespace slipstream
