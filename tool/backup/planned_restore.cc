#include "tool/backup/planned_restore.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "backup/topic_history.h"
#include "fetcher/client/topic_filter.h"
#include "fetcher/follow/notice_joiner.h"
#include "log/status.h"
#include "settings/time/point_in_time.h"
#include "tool/backup/backup_damage.h"
#include "tool/backup/restore_ranges.h"
#include "tool/backup/topic_lives.h"
#include "tool/exit_code.h"
#include "tool/output/amounts.h"
#include "tool/output/json_line.h"
#include "tool/output/print.h"

namespace slipstream {
namespace {

constexpr std::chrono::minutes kMomentIsFarBefore{5};

// Somebody who restores a topic mostly wants it as it was before it was deleted.
absl::Status WarnOfDeletedTopics(const OpenedBackup& backup, const RestorePlan& plan, const TopicFilter& topics,
                                 const std::set<std::string>& present, bool are_named) {
  for (const auto& [topic, deletion] : FindDeletedTopics(backup.history, plan.summary.entry)) {
    SLIP_ASSIGN_OR_RETURN(const bool matches, topics.Matches(topic));
    const bool exists = present.contains(topic);
    if (!matches || (!exists && !are_named)) continue;
    WarnOfDeletedTopic(backup, plan.summary, topic, deletion, exists);
  }
  return absl::OkStatus();
}

absl::StatusOr<RestorePlan> PlanChosen(const OpenedBackup& backup, const RestoreFlags& flags,
                                       const MomentSummary* noted) {
  SLIP_ASSIGN_OR_RETURN(const TopicPatterns topics, ParsePatternFlag("--topic", flags.topics));
  SLIP_ASSIGN_OR_RETURN(const TopicPatterns exclude, ParseExcludeFlag(flags));
  const TopicFilter filter{topics, exclude};
  std::set<std::string> all;
  const auto is_chosen = [&](const TopicPartition& each) -> absl::StatusOr<bool> {
    all.insert(each.topic);
    if (!flags.partitions.empty() && std::ranges::count(flags.partitions, each.partition) == 0) return false;
    return filter.Matches(each.topic);
  };
  SLIP_ASSIGN_OR_RETURN(RestorePlan plan,
                        noted != nullptr ? backup.Plan(*noted, is_chosen) : backup.Plan(flags.at, is_chosen));
  SLIP_RETURN_IF_ERROR(WarnOfDeletedTopics(backup, plan, filter, all, !flags.topics.empty()));
  SLIP_ASSIGN_OR_RETURN(std::vector<std::string> misses, topics.ExplainMisses({{all.begin(), all.end()}, {}}));
  if (all.empty() && !misses.empty()) misses = {"the source had no topics; choose an earlier moment with --at"};
  if (misses.empty() && !flags.exclude.empty() && flags.partitions.empty() && plan.source.topics.empty())
    misses.emplace_back("all matching topics are excluded");
  for (const int32_t number : flags.partitions)
    if (misses.empty() &&
        std::ranges::none_of(plan.source.topics, [&](const auto& topic) { return number < topic.second.partitions; }))
      misses.push_back(absl::StrCat("the chosen topics have no partition ", number));
  if (misses.empty()) {
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> excluded,
                          topics.ExplainExclusions({all.begin(), all.end()}, exclude, "topic"));
    for (const std::string& sentence : excluded) PrintTrouble(sentence);
    return plan;
  }
  return WithExitCode(
      absl::NotFoundError(absl::StrCat("at ", FormatMomentTime(plan.summary.time), ", ", absl::StrJoin(misses, "; "))),
      ExitCode::kCannotStart);
}

void PrintPlan(const PlannedRestore& restore, const OpenedBackup& backup, const RestoreFlags& flags, bool resumes) {
  const RestorePlan& plan = restore.plan;
  const RestoreCosts& costs = restore.costs;
  const std::optional<Timestamp> at = resumes ? std::nullopt : ParseMomentTime(flags.at).value_or(std::nullopt);
  if (flags.backup.format == "json") {
    std::vector<std::string> objects;  // archived ones must be retrieved first
    for (const StoredObject& object : flags.dry_run ? plan.objects : std::vector<StoredObject>())
      objects.push_back(object.name);
    PrintJsonLine({{"type", "plan"},
                   {"objects", flags.dry_run ? nlohmann::json(objects) : nlohmann::json()},
                   {"at", at ? nlohmann::json(JsonTime(*at)) : nlohmann::json()},
                   {"resumes", resumes},
                   {"age_seconds", std::chrono::duration<double>(backup.age()).count()},
                   {"moment", JsonTime(plan.summary.time)},
                   {"topics", plan.source.topics.size()},
                   {"partitions", restore.partitions()},
                   {"download_bytes", costs.download_bytes},
                   {"requests", costs.requests},
                   {"disk_bytes", costs.disk_bytes}});
  } else {
    if (at) PrintTo(stdout, "--at means {}\n", FormatMomentTime(*at));
    for (const auto& [flag, text] : {std::pair("--from-time", flags.from_time), std::pair("--to-time", flags.to_time)})
      if (const std::optional<Timestamp> time = ParseMomentTime(text).value_or(std::nullopt); time && !resumes)
        PrintTo(stdout, "{} means {}\n", flag, FormatMomentTime(*time));
    if (resumes) PrintTo(stdout, "resuming an earlier run, with its moment\n");
    PrintTo(stdout, "moment {}: {}, {}; {} to download in {}, {} {}\n", FormatMomentTime(plan.summary.time),
            Counted(plan.source.topics.size(), "topic", "topics"),
            Counted(restore.partitions(), "partition", "partitions"),
            HumanBytes(static_cast<double>(costs.download_bytes)), Counted(costs.requests, "request", "requests"),
            HumanBytes(static_cast<double>(costs.disk_bytes)), flags.target.empty() ? "on the disk" : "to write");
  }
  std::fflush(stdout);
}

// Prints in what the moment is not exact. Returns true if it lacks records.
bool WarnOfFlaws(const RestorePlan& plan) {
  NoticeJoiner joiner;
  bool lacks_records = false;
  const auto warn = [&](const TopicPartition& partition, const char* what, const std::string& detail = "") {
    joiner.Add(partition, {NoticeKind::kGap, NoticeSeverity::kWarning, what}, detail);
  };
  for (const auto& [name, partition] : plan.partitions) {
    const PartitionMark& mark = partition.mark;
    for (const OffsetRange& gap : mark.gaps)
      warn(name, partition.lacks_ranges ? "the catalog has lost entries" : "the backup did not get records",
           absl::StrCat("offsets ", gap.from.value, " to ", gap.to.value - 1));
    if (mark.end_is_unknown)
      warn(name, "it had no leader then, or the catalog has lost an entry, so records may be missing",
           absl::StrCat("from offset ", mark.end.value));
    if (mark.may_be_compacted)
      warn(name, name.topic == kOffsetsTopic
                     ? "compacted while it was copied, so a group may have an older offset, or none"
                 : name.topic == kTransactionsTopic
                     ? "compacted while it was copied, so a transaction that was just ending may be there in part"
                     : "compacted while it was copied, so a key that changed after the moment may be missing");
    lacks_records |= !mark.is_whole();
  }
  for (const auto& [name, topic] : plan.source.topics)
    if (!topic.settings) warn({name, 0}, "the backup lacks the topic's settings");
  for (const FollowNotice& notice : joiner.Take()) PrintTrouble(notice.text);
  if (plan.summary.groups_are_old) PrintTrouble("the source did not list its groups then: their offsets are older");
  return lacks_records;
}

void WarnIfFarBefore(const RestorePlan& plan, const OpenedBackup& backup, const std::string& at) {
  const Timestamp wanted = ParseMomentTime(at).value_or(std::nullopt).value_or(plan.summary.time);
  const auto distance = std::chrono::milliseconds(wanted.value - plan.summary.time.value);
  const std::chrono::milliseconds interval(backup.catalog.head().header.writer.interval_ms);
  if (distance > std::max<std::chrono::milliseconds>(kMomentIsFarBefore, 2 * interval))
    PrintTrouble(absl::StrCat("the moment is ", std::chrono::duration_cast<std::chrono::minutes>(distance).count(),
                              " minutes before ", FormatMomentTime(wanted), ": the backup has none in between"));
}

absl::Status RefuseGaps(const RestorePlan& plan, const BackupHistory& history) {
  std::string earlier;
  for (const MomentSummary& moment : history.moments)
    if (moment.entry < plan.summary.entry && moment.partitions_lacking == 0)
      earlier = absl::StrCat(", or choose the last whole moment: --at '", FormatMomentTime(moment.time), "'");
  return WithExitCode(absl::OutOfRangeError(absl::StrCat(
                          "this moment lacks records; add --accept-gaps to restore what is there", earlier)),
                      ExitCode::kGap);
}

// With --accept-gaps or --check the readers name each range that they lack. A cluster gets the other topics.
absl::Status CheckListing(const OpenedBackup& backup, const RestorePlan& plan, const RestoreFlags& flags) {
  const absl::Status listed = CheckObjects(*backup.store, plan.objects, /*may_be_larger=*/true);
  if (!absl::IsDataLoss(listed)) return WithBackupExitCode(listed, ExitCode::kCannotStart);
  const bool has_other_topics = !flags.target.empty() && plan.source.topics.size() > 1;
  if (flags.accepts_gaps || ((flags.check || has_other_topics) && !flags.dry_run)) {
    PrintTrouble(listed.message());
    return absl::OkStatus();
  }
  return WithExitCode(
      absl::DataLossError(absl::StrCat(listed.message(), ", and --accept-gaps restores the whole records",
                                       AdviseWholeMoment(backup, plan.summary))),
      ExitCode::kDivergence);
}

// The newest moment that can be read may be much older than the user thinks.
absl::Status RefuseDamagedCatalog(const OpenedBackup& backup, const RestoreFlags& flags, bool resumes) {
  if (backup.catalog.damage().ok() || !flags.at.empty() || resumes || flags.accepts_gaps) return absl::OkStatus();
  return WithExitCode(absl::DataLossError("the catalog is damaged; add --accept-gaps for the newest moment, or give "
                                          "--at a whole one from `backup list`"),
                      ExitCode::kDivergence);
}

absl::StatusOr<PartitionRanges> ChooseRanges(const OpenedBackup& backup, const RestorePlan& whole,
                                             const RestoreFlags& flags, const PartitionRanges& noted) {
  PartitionRanges ranges, kept;
  for (const auto& [name, partition] : whole.partitions) {
    if (noted.contains(name))
      kept[name] = noted.at(name);
    else if (!IsInternalTopic(name.topic))
      ranges[name] = LimitByOffsetFlags({partition.mark.start, partition.mark.end}, flags);
  }
  if (!ranges.empty()) {
    SLIP_ASSIGN_OR_RETURN(ranges, LimitByTimeFlags(backup, whole.summary, std::move(ranges), flags));
  }
  ranges.merge(kept);
  if (std::ranges::any_of(ranges, [](const auto& each) { return each.second.from < each.second.to; })) return ranges;
  return CannotStart(absl::NotFoundError(absl::StrCat(
      "at ", FormatMomentTime(whole.summary.time), ", the chosen topics have no records for ", RangeFlagsOf(flags))));
}

// Prints the plan and its flaws, and refuses those that the flags do not accept.
absl::StatusOr<PlannedRestore> AnnouncePlan(RestorePlan plan, PartitionRanges ranges, const OpenedBackup& backup,
                                            const RestoreFlags& flags, bool resumes) {
  RestoreCosts costs = EstimateCosts(plan);
  for (const auto& [name, range] : ranges) {
    for (auto each = plan.partitions.at(name).ranges.From(range.to); !each.at_end(); each.Advance()) {
      if (each.range().from < range.to) continue;
      costs.download_bytes -= each.range().size;
      costs.disk_bytes -= each.range().size;
    }
  }
  PlannedRestore restore{std::move(plan), costs, std::move(ranges)};
  PrintPlan(restore, backup, flags, resumes);
  if (!resumes) WarnIfFarBefore(restore.plan, backup, flags.at);
  if (WarnOfFlaws(restore.plan) && !flags.accepts_gaps) return RefuseGaps(restore.plan, backup.history);
  SLIP_RETURN_IF_ERROR(CheckListing(backup, restore.plan, flags));
  if (flags.accepts_gaps || flags.check)
    restore.plan.on_damage = [lost = restore.lost](const PlannedRange& range, const absl::Status& why) {
      lost->Report(range, why);
    };
  return restore;
}

}  // namespace

absl::StatusOr<TopicPatterns> ParsePatternFlag(const char* flag, const std::vector<std::string>& texts) {
  return BlameFlag(flag, TopicPatterns::Parse(texts.empty() ? std::vector<std::string>{".*"} : texts));
}

absl::StatusOr<TopicPatterns> ParseExcludeFlag(const RestoreFlags& flags) {
  if (flags.exclude.empty()) return TopicPatterns();
  return ParsePatternFlag("--exclude", flags.exclude);
}

void LostRangeReporter::Report(const PlannedRange& range, const absl::Status& why) {
  const std::lock_guard lock(mutex_);
  if (!reported_.emplace(range.partition, range.from).second) return;
  const std::string& topic = range.partition->topic;
  PrintTrouble(
      absl::StrCat(range.partition->ToString(), " has lost offsets ", range.from.value, " to ", range.end.value - 1,
                   topic == kOffsetsTopic        ? ", so a group may have an older offset, or none"
                   : topic == kTransactionsTopic ? ", so a transaction that was just ending may be there in part"
                                                 : ", so a transaction with records there may be missing or partial",
                   ": ", why.message()));
}

size_t LostRangeReporter::count() const {
  const std::lock_guard lock(mutex_);
  return reported_.size();
}

absl::StatusOr<PlannedRestore> PlannedRestore::Make(const OpenedBackup& backup, const RestoreFlags& flags,
                                                    const MomentSummary* noted, const PartitionRanges& noted_ranges) {
  const bool resumes = noted != nullptr;
  SLIP_RETURN_IF_ERROR(RefuseDamagedCatalog(backup, flags, resumes));
  SLIP_ASSIGN_OR_RETURN(RestorePlan whole, PlanChosen(backup, flags, noted));
  if (RangeFlagsOf(flags).empty()) return AnnouncePlan(std::move(whole), {}, backup, flags, resumes);
  SLIP_ASSIGN_OR_RETURN(PartitionRanges chosen, ChooseRanges(backup, whole, flags, noted_ranges));
  return OfRanges(backup, flags, whole.summary, std::move(chosen), resumes);
}

absl::StatusOr<PlannedRestore> PlannedRestore::OfRanges(const OpenedBackup& backup, const RestoreFlags& flags,
                                                        const MomentSummary& moment, PartitionRanges ranges,
                                                        bool resumes) {
  SLIP_RETURN_IF_ERROR(RefuseDamagedCatalog(backup, flags, resumes));
  SLIP_ASSIGN_OR_RETURN(RestorePlan plan, PlanRanges(backup, moment, ranges));
  return AnnouncePlan(std::move(plan), std::move(ranges), backup, flags, resumes);
}

size_t PlannedRestore::partitions() const {
  return static_cast<size_t>(
      std::ranges::count_if(plan.partitions, [](const auto& each) { return !IsInternalTopic(each.first.topic); }));
}

absl::Status ConcludeRestore(const AuditReport& report) {
  for (const std::string& warning : report.Warnings()) PrintTrouble(warning);
  return WithExitCode(report.Conclude(), ExitCode::kDivergence);
}

void RestoreProgress::Print(uint64_t bytes, uint64_t kept_bytes) {
  printed_seconds_ = static_cast<int>(rates_.seconds());
  eta_.Add(bytes, std::chrono::steady_clock::now());
  const int64_t left = static_cast<int64_t>(bytes_) - static_cast<int64_t>(bytes + kept_bytes);
  PrintProgressLine(absl::StrCat(HumanBytes(static_cast<double>(bytes + kept_bytes)), " of ",
                                 HumanBytes(static_cast<double>(bytes_)), ", ", HumanBytes(rates_.Next(bytes, 0).bytes),
                                 "/s", EtaSuffix(eta_.SecondsFor(left))));
}

}  // namespace slipstream
