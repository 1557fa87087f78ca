#include "tools/cli/verify/gate_report.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <vector>

#include "audit/line_items.h"
#include "audit/shell_quote.h"
#include "settings/printable.h"
#include "tools/cli/output/amounts.h"
#include "tools/cli/output/json_line.h"
#include "tools/cli/output/move_steps.h"
#include "tools/cli/output/print.h"
#include "tools/common/exit_code.h"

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
  add(ItemKind::kSettings, "retention and compaction of ", "topic");
  add(ItemKind::kGroup, "", "group");
  int64_t repeated = 0;
  for (const AuditItem& item : report.items())
    if (item.kind == ItemKind::kGroup && item.verdict() == Verdict::kProven) repeated += item.offsets;
  if (repeated > 0)
    absl::StrAppend(&parts.back(), " (up to ", Counted(repeated, "record is", "records are"), " read again)");
  if (report.Count(ItemKind::kAcls, Verdict::kProven) > 0) parts.emplace_back("the copied ACLs of topics");
  add(ItemKind::kSchemas, "the schemas of ", "subject");
  return parts.empty() ? "nothing" : absl::StrJoin(parts, ", ");
}

// The audit's remedies are for all commands. Here --records is a flag of the same one.
std::string RemedyAtGate(const AuditLine& line, const EndedCopy& ended) {
  const AuditItem& item = line.example;
  if (const absl::string_view remedy = ended.Remedy(item); !remedy.empty()) return std::string(remedy);
  if (item.kind == ItemKind::kPartition && (item.cause == Cause::kNoNote || item.cause == Cause::kStartInDoubt))
    return "check that A is the source, and add --records, which compares each record";
  if (item.cause == Cause::kNoNote)
    return absl::StrCat("check its offsets at the copy yourself, and accept them with --excuse ",
                        InShellQuotes(item.Label()));
  if (!item.fails || item.verdict() == Verdict::kBehind || (item.name.empty() && item.kind == ItemKind::kTopic))
    return std::string(line.Remedy());
  return absl::StrCat(line.Remedy(), "; or accept it with --excuse ", InShellQuotes(item.Label()));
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

}  // namespace

EndedCopy::EndedCopy(const VerifyRequest& request, const AuditFacts& facts)
    : is_restored(request.a.is_backup() && !request.b.is_backup()) {
  for (const TopicFacts& topic : facts.topics)
    if (topic.is_handed_over && request.a.is_cluster()) promoted.insert(topic.name);
}

absl::string_view EndedCopy::Remedy(const AuditItem& item) const {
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

void PrintAuditItems(const AuditReport& report, const EndedCopy& ended, bool json) {
  if (json) {
    for (const AuditItem& item : report.items())
      if (item.verdict() != Verdict::kProven) PrintItemAsJson(item, ended);
    return;
  }
  PrintGateLine("proven", ListProven(report));
  const std::vector<AuditLine> lines = SummarizeItems(report.items());
  for (const Verdict verdict : {Verdict::kExcused, Verdict::kBehind, Verdict::kUnknown, Verdict::kShort}) {
    for (const AuditLine& line : lines) {
      if (line.example.verdict() != verdict) continue;
      const bool says_count = line.items == 1 && verdict == Verdict::kBehind;
      const std::string count =
          absl::StrCat("; ", Counted(line.offsets, "offset", "offsets"), line.items > 1 ? " in all" : "");
      PrintGateLine(NameOf(verdict), absl::StrCat(line.Describe(), line.offsets > 0 && !says_count ? count : ""));
      if (line.items > 1 && line.example.fails && verdict != Verdict::kBehind)
        PrintGateLine("  items", ListItemsOf(line, report));
      if (!line.Remedy().empty()) PrintGateLine("  fix", RemedyAtGate(line, ended));
    }
  }
}

absl::Status ConcludeGate(const AuditReport& report, const absl::Status& compared, bool with_records, bool json) {
  for (const MoveStep& step : report.steps()) PrintMoveStep(step, json);

  const size_t steps = report.steps().size();
  const bool is_complete = report.holds() && compared.ok();
  nlohmann::json line = {{"type", "audit"},
                         {"complete", is_complete},
                         {"proven", report.Count(Verdict::kProven)},
                         {"excused", report.Count(Verdict::kExcused)},
                         {"todo", steps}};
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
  std::string to_do = steps == 0 ? "" : absl::StrCat("; ", steps, " to do before the move");
  if (std::ranges::any_of(report.steps(), [](const MoveStep& step) { return step.cause == kRegistryModeStep; }))
    absl::StrAppend(&to_do, "; the target's registry is still in IMPORT");

  if (json)
    PrintJsonLine(line);
  else
    PrintTo(stdout, "{}{}\n", Printable(text), to_do);
  std::fflush(stdout);
  if (is_complete) return absl::OkStatus();
  const absl::Status error = WithExitCode(absl::FailedPreconditionError(text), ExitCode::kDivergence);
  return json ? error : MarkReported(error);
}

}  // namespace slipstream
