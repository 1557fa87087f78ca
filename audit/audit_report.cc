#include "audit/audit_report.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <array>
#include <map>
#include <tuple>

#include "audit/report_text.h"
#include "log/base/wording.h"

namespace slipstream {
namespace {

struct CauseRow {
  Cause cause;
  absl::string_view name;
  Verdict verdict;
  absl::string_view what, remedy;
};

constexpr absl::string_view kCopyAgain =
    "check what deletes or writes records at the target, and whether the two sides are swapped; then make a new copy";

constexpr std::array kCauses = std::to_array<CauseRow>({
    {Cause::kNotAsked, "not-asked", Verdict::kUnknown, "the check did not run", "run it again"},
    {Cause::kAgrees, "agrees", Verdict::kProven, "both sides agree", ""},
    {Cause::kFlag, "flag", Verdict::kExcused, "a flag or setting explains the difference", ""},
    {Cause::kDeletedAtSource, "deleted-at-source", Verdict::kExcused, "the source has deleted the topic", ""},
    {Cause::kAcceptedStart, "accepted-start", Verdict::kExcused, "older records were left out on purpose", ""},
    {Cause::kRetention, "retention", Verdict::kExcused, "the copy has deleted records past its retention", ""},
    {Cause::kLag, "lag", Verdict::kBehind, "the copy lacks the newest records",
     "stop the producers, end open transactions, and let the copy catch up"},
    {Cause::kGroupLag, "group-lag", Verdict::kBehind, "the copy lacks the newest commits",
     "stop the consumers, and let their offsets be copied"},
    {Cause::kNothingSelected, "nothing-selected", Verdict::kShort, "no topic is selected",
     "check the patterns, the exclusions and the DESCRIBE permission"},
    {Cause::kNotAtSource, "not-at-source", Verdict::kShort, "the source has nothing to copy under this name",
     "check the name"},
    {Cause::kTopicMissing, "topic-missing", Verdict::kShort, "the topic has no copy",
     "check its name at the target, and copy it"},
    {Cause::kTopicReplaced, "topic-replaced", Verdict::kShort, "the topic was deleted and created again",
     "find out which side has the records that you need, and copy from there"},
    {Cause::kMorePartitions, "more-partitions", Verdict::kShort, "the copy has more partitions, so keys would move",
     "copy into a topic with as many partitions as the source"},
    {Cause::kFewerReplicas, "fewer-replicas", Verdict::kShort, "the copy has fewer replicas than were asked for",
     "add some with kafka-reassign-partitions, or raise min.insync.replicas again"},
    {Cause::kSavedRecords, "saved-records", Verdict::kShort,
     "consumers never get the records that the failback has saved",
     "write them with the produce command that the failback has printed"},
    {Cause::kExpiredUncopied, "expired-uncopied", Verdict::kShort,
     "records had expired before the failback could save them", "restore them from a backup, if there is one"},
    {Cause::kKeepsLess, "keeps-less", Verdict::kShort, "a setting of the copy deletes records too early",
     "change the setting at the target, and run verify --records, since records may be gone already"},
    {Cause::kSettingIgnored, "setting-ignored", Verdict::kShort, "the copy ignores a setting that keeps records longer",
     "ask the target's provider how long records are kept"},
    {Cause::kUnprotected, "unprotected", Verdict::kShort, "a setting that protects the copy was changed",
     "set it back, and stop what manages this topic; verify --records shows if records are gone already"},
    {Cause::kPartitionMissing, "partition-missing", Verdict::kShort, "the copy lacks the partition",
     "add the partition at the target, or let the running command add it"},
    {Cause::kStartLost, "start-lost", Verdict::kShort, "the copy lacks older records that the source still has",
     kCopyAgain},
    {Cause::kCompacted, "compacted", Verdict::kShort, "compaction has removed records that the source still has",
     "stop what changes cleanup.policy at the target, then make a new copy"},
    {Cause::kEndLost, "end-lost", Verdict::kShort, "the copy has lost records that it had acknowledged",
     "check the target's disks and leader elections, then start the command again; for follow, move the "
     "partition's directory away first"},
    {Cause::kForeignRecords, "foreign-records", Verdict::kShort, "the copy has records that this job did not write",
     "if producers have moved there already, keep the copy; otherwise check what writes to it, and whether the two "
     "sides are swapped; then make a new copy"},
    {Cause::kSourceLost, "source-lost", Verdict::kShort, "the copy has records that the source lacks",
     "check the source for an unclean election, and whether the two sides are swapped"},
    {Cause::kGap, "gap", Verdict::kShort, "the source deleted records before they were copied",
     "accept that with --on-gap continue; a link then deletes the copy's older records"},
    {Cause::kDeletedUncopied, "deleted-uncopied", Verdict::kShort,
     "the source deleted the topic before all of it was copied",
     "look for the missing records in a backup, or produce them again"},
    {Cause::kGroupMissing, "group-missing", Verdict::kShort, "the group has no offset at the target",
     "check the mirror's --group, or groups and groups.exclude in its file; a new group takes some seconds"},
    {Cause::kGroupRefused, "group-refused", Verdict::kShort, "the target does not take the group's offsets",
     "if it refuses them, allow READ on the group and its topics there"},
    {Cause::kGroupAhead, "group-ahead", Verdict::kShort, "the group is ahead at the target, and would skip records",
     "the group may have moved already, or the source's offsets may have been reset or restored; only if the source's "
     "offsets are right, delete the group's offsets at the target and copy them again"},
    {Cause::kGroupRuns, "group-runs", Verdict::kShort, "the group has members at the target",
     "stop these consumers, unless the group has moved already"},
    {Cause::kShareBacklog, "share-backlog", Verdict::kShort, "the share group would skip its backlog at the target",
     "let it finish at the source, or set its start offsets at the target with kafka-share-groups"},
    {Cause::kAclsMissing, "acls-missing", Verdict::kShort, "the copy lacks ACLs",
     "allow ALTER on its cluster, or see why the mirror has left them out"},
    {Cause::kAclsRevoked, "acls-revoked", Verdict::kShort, "the copy allows what the source has revoked",
     "run the mirror; if it keeps the topic's last ACL, give the topic another one at the target"},
    {Cause::kSchemaLag, "schema-lag", Verdict::kBehind, "the target's registry lacks a change",
     "let a mirror or link with --source-registry and --target-registry copy it"},
    {Cause::kSchemaLevel, "schema-compatibility", Verdict::kShort,
     "the subject has other settings in the target's registry", "let the mirror or link copy them, or set them there"},
    {Cause::kSchemaHidden, "schema-hidden", Verdict::kShort,
     "the target's registry lacks a schema that the source's does not list",
     "allow this login to read all subjects, and copy again"},
    {Cause::kSchemaRefused, "schema-refused", Verdict::kShort, "the target's registry does not take a change",
     "check its mode, and this login's permissions"},
    {Cause::kSchemaDiffers, "schema-differs", Verdict::kShort, "the target's registry conflicts with the source's",
     "run the commands that verify --complete prints; if an id means another schema, copy into an empty registry"},
    {Cause::kSchemaMoved, "schema-moved", Verdict::kShort, "Redpanda's registry would skip records at other offsets",
     "delete this copy, and copy the schemas with --source-registry and --target-registry"},
    {Cause::kRegistryUnknown, "registry-unknown", Verdict::kUnknown, "a schema registry cannot be used",
     "check its URL, its mode and this login's permissions"},
    {Cause::kSourceUnknown, "source-unknown", Verdict::kUnknown, "the source did not respond, or refused",
     "check its brokers and this client's permissions"},
    {Cause::kCopyUnknown, "copy-unknown", Verdict::kUnknown, "the copy did not respond, or refused",
     "check its brokers or disks, and this client's permissions"},
    {Cause::kNoNote, "no-note", Verdict::kUnknown, "no checkpoint shows how much has been copied",
     "compare the records with verify --records"},
    {Cause::kMissedTombstones, "missed-tombstones", Verdict::kShort,
     "the copy may have missed tombstones, and keep deleted keys",
     "copy the topic again, or start its job once with --accept-keys, or a mirror that is no link with --repair-keys"},
    {Cause::kStartInDoubt, "start-in-doubt", Verdict::kUnknown,
     "offsets alone do not show if the oldest record is there", "compare the records with verify --records"},
});

constexpr bool AreInOrder() {
  for (size_t i = 0; i < kCauses.size(); ++i)
    if (static_cast<size_t>(kCauses[i].cause) != i) return false;
  return kCauses.back().cause == Cause::kStartInDoubt;
}
static_assert(AreInOrder());

const CauseRow& RowOf(Cause cause) { return kCauses[static_cast<size_t>(cause)]; }

std::string NameInText(const AuditItem& item) {
  return item.kind == ItemKind::kPartition ? absl::StrCat(item.name, "-", item.partition) : item.name;
}

std::string CountInText(ItemKind kind, size_t count) {
  if (kind == ItemKind::kAcls) return "ACLs";
  if (kind == ItemKind::kSchemas) return absl::StrCat("schemas of ", count, " subjects");
  if (kind == ItemKind::kSettings) return absl::StrCat("settings of ", CountInText(ItemKind::kTopic, count));
  return absl::StrCat(count, " ", NameOf(kind), count == 1 ? "" : "s");
}

std::string WithRemedy(const AuditLine& line, const std::vector<AuditItem>& items) {
  return absl::StrCat(DescribeWithNames(line, items), "; ", line.Remedy());
}

// Items with the same key share a line. Those that leave records have their own, so that its example says so.
using AuditLineKey = std::tuple<bool, Cause, ItemKind, std::string, bool>;
AuditLineKey LineKeyOf(const AuditItem& item) {
  return {!item.fails, item.cause, item.kind, item.excuse, item.after_end > 0};
}

}  // namespace

absl::string_view NameOf(Verdict verdict) {
  constexpr std::array<absl::string_view, 5> kNames = {"proven", "excused", "behind", "short", "unknown"};
  return kNames[static_cast<size_t>(verdict)];
}

absl::string_view NameOf(ItemKind kind) {
  constexpr std::array<absl::string_view, 6> kNames = {"topic", "settings", "partition", "group", "acls", "schemas"};
  return kNames[static_cast<size_t>(kind)];
}

absl::string_view NameOf(Cause cause) { return RowOf(cause).name; }
Verdict VerdictOf(Cause cause) { return RowOf(cause).verdict; }

TroubleKind AuditItem::trouble() const {
  if (cause == Cause::kNothingSelected) return TroubleKind::kNoTopics;
  if (cause == Cause::kKeepsLess) return TroubleKind::kKeepsLess;
  if (cause == Cause::kGap || cause == Cause::kDeletedUncopied) return TroubleKind::kGap;
  return verdict() == Verdict::kUnknown ? TroubleKind::kUnproven : TroubleKind::kIncomplete;
}

std::string AuditItem::Label() const {
  if (kind == ItemKind::kAcls) return "acls";
  if (name.empty()) return absl::StrCat(NameOf(kind), ":*");

  // group:* stands for all groups, so the group of that name is group:\*.
  const bool is_star = name.ends_with('*') && name.find_first_not_of('\\') == name.size() - 1;
  return absl::StrCat(NameOf(kind), is_star ? ":\\" : ":", NameInText(*this));
}

std::string AuditLine::Describe() const {
  const absl::string_view what = RowOf(example.cause).what;
  const std::string detail = example.detail.empty() ? "" : absl::StrCat(" (", example.detail, ")");
  if (example.name.empty()) return absl::StrCat(example.kind == ItemKind::kGroup ? "groups: " : "", what, detail);
  if (items > 1)
    return absl::StrCat(CountInText(example.kind, items), ": ", what, ", such as ", NameInText(example), detail);
  const bool is_plural = example.kind == ItemKind::kSettings || example.kind == ItemKind::kSchemas;
  return absl::StrCat(NameOf(example.kind), is_plural ? " of " : " ", NameInText(example), ": ", what, detail);
}

std::string DescribeWithNames(const AuditLine& line, const std::vector<AuditItem>& items) {
  std::string text = line.Describe();
  if (line.items < 2 || line.example.name.empty()) return text;

  const AuditLineKey key = LineKeyOf(line.example);
  size_t named = 0;
  for (const AuditItem& item : items) {
    if (named == kNamesInReportMax) break;
    if (LineKeyOf(item) != key) continue;
    if (named++ > 0) absl::StrAppend(&text, ", ", NameInText(item));  // the first one is the example
  }
  return text + AndMore(line.items, named);
}

absl::string_view AuditLine::Remedy() const {
  if (example.cause == Cause::kNoNote && example.kind == ItemKind::kGroup)
    return "keep its offsets on both sides, and first fix what verify --complete reports about its topics";
  if (example.cause == Cause::kKeepsLess && example.is_source_unlimited)
    return "if a mirror's source was restored, its -1 is temporary: run that restore again with --apply-retention. "
           "Otherwise change the setting at the target, and run verify --records, since records may be gone already";
  return RowOf(example.cause).remedy;
}

std::vector<AuditLine> SummarizeItems(const std::vector<AuditItem>& items) {
  std::map<AuditLineKey, AuditLine> by_cause;
  for (const AuditItem& item : items) {
    if (item.cause == Cause::kAgrees) continue;
    AuditLine& line = by_cause[LineKeyOf(item)];
    if (line.items++ == 0) line.example = item;
    line.offsets += item.offsets;
    line.after_end += item.after_end;
  }
  std::vector<AuditLine> lines;
  lines.reserve(by_cause.size());
  for (auto& [key, line] : by_cause) lines.push_back(std::move(line));
  return lines;
}

bool AuditReport::holds() const { return !items_.empty() && std::ranges::none_of(items_, &AuditItem::fails); }

bool AuditReport::is_only_behind() const {
  return std::ranges::any_of(items_, &AuditItem::fails) && std::ranges::all_of(items_, [](const AuditItem& item) {
           return !item.fails || item.verdict() == Verdict::kBehind;
         });
}

size_t AuditReport::Count(Verdict verdict) const {
  return static_cast<size_t>(std::ranges::count(items_, verdict, &AuditItem::verdict));
}

size_t AuditReport::Count(ItemKind kind, Verdict verdict) const {
  return static_cast<size_t>(std::ranges::count_if(
      items_, [&](const AuditItem& item) { return item.kind == kind && item.verdict() == verdict; }));
}

absl::Status AuditReport::Conclude(absl::string_view line_separator) const {
  if (holds()) return absl::OkStatus();
  std::vector<AuditLine> lines = SummarizeItems(items_);
  std::erase_if(lines, [](const AuditLine& line) { return !line.example.fails; });
  if (lines.empty()) lines.emplace_back();
  const auto append = [this](std::string* text, const AuditLine& line) { text->append(WithRemedy(line, items_)); };
  return WithTrouble(absl::FailedPreconditionError(absl::StrJoin(lines, line_separator, append)),
                     lines.front().example.trouble());
}

std::vector<std::string> ListAuditWarnings(const std::vector<AuditItem>& items) {
  std::vector<std::string> warnings;
  for (const AuditLine& line : SummarizeItems(items)) {
    if (line.example.fails) continue;
    if (line.example.verdict() == Verdict::kShort) warnings.push_back(WithRemedy(line, items));
    if (line.example.verdict() == Verdict::kUnknown)
      warnings.push_back(absl::StrCat(kNotCheckedPrefix, DescribeWithNames(line, items)));
  }
  return warnings;
}

}  // namespace slipstream
