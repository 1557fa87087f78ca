#include "tool/backup/restore_command.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <set>
#include <utility>

#include "backup/restore.h"
#include "fetcher/follow/notice_joiner.h"
#include "tool/backup/moment_time.h"
#include "tool/backup/opened_backup.h"
#include "tool/end_on_signal.h"
#include "tool/flag_checks.h"
#include "tool/output/copy_figures.h"
#include "tool/output/counted.h"
#include "tool/output/cpu_seconds.h"
#include "tool/output/eta.h"
#include "tool/output/human_bytes.h"
#include "tool/output/json_line.h"
#include "tool/output/print.h"

namespace slipstream {
namespace {

constexpr std::chrono::minutes kMomentIsFarBefore{5};

absl::StatusOr<TopicPatterns> ParsePatternFlag(const char* flag, const std::vector<std::string>& texts) {
  absl::StatusOr<TopicPatterns> patterns = TopicPatterns::Parse(texts.empty() ? std::vector<std::string>{".*"} : texts);
  if (!patterns.ok()) return WithExitCode(Annotate(patterns.status(), flag), ExitCode::kUsage);
  return patterns;
}

size_t RestoredPartitionsOf(const RestorePlan& plan) {
  return static_cast<size_t>(
      std::ranges::count_if(plan.partitions, [](const auto& each) { return !IsInternalTopic(each.first.topic); }));
}

absl::StatusOr<RestorePlan> PlanChosen(const OpenedBackup& backup, const RestoreFlags& flags) {
  SLIP_ASSIGN_OR_RETURN(const TopicPatterns topics, ParsePatternFlag("--topic", flags.topics));
  std::set<std::string> all;
  const auto is_chosen = [&](const TopicPartition& each) -> absl::StatusOr<bool> {
    all.insert(each.topic);
    if (!flags.partitions.empty() && std::ranges::count(flags.partitions, each.partition) == 0) return false;
    return topics.Matches(each.topic);
  };
  SLIP_ASSIGN_OR_RETURN(RestorePlan plan, backup.Plan(flags.at, is_chosen));
  SLIP_ASSIGN_OR_RETURN(std::vector<std::string> misses, topics.ExplainMisses({{all.begin(), all.end()}, {}}));
  if (all.empty() && !misses.empty()) misses = {"the source had no topics; choose an earlier moment with --at"};
  for (const int32_t number : flags.partitions)
    if (misses.empty() &&
        std::ranges::none_of(plan.source.topics, [&](const auto& topic) { return number < topic.second.partitions; }))
      misses.push_back(absl::StrCat("the chosen topics have no partition ", number));
  if (misses.empty()) return plan;
  return WithExitCode(
      absl::NotFoundError(absl::StrCat("at ", FormatMomentTime(plan.summary.time), ", ", absl::StrJoin(misses, "; "))),
      ExitCode::kCannotStart);
}

void PrintPlan(const RestorePlan& plan, const RestoreCosts& costs, bool json) {
  if (json) {
    PrintJsonLine({{"type", "plan"},
                   {"moment", JsonMomentTime(plan.summary.time)},
                   {"topics", plan.source.topics.size()},
                   {"partitions", RestoredPartitionsOf(plan)},
                   {"download_bytes", costs.download_bytes},
                   {"requests", costs.requests},
                   {"disk_bytes", costs.disk_bytes}});
  } else {
    PrintTo(stdout, "moment {}: {}, {}; {} to download in {}, {} on the disk\n", FormatMomentTime(plan.summary.time),
            Counted(plan.source.topics.size(), "topic", "topics"),
            Counted(RestoredPartitionsOf(plan), "partition", "partitions"),
            HumanBytes(static_cast<double>(costs.download_bytes)), Counted(costs.requests, "request", "requests"),
            HumanBytes(static_cast<double>(costs.disk_bytes)));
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
      warn(name, "no leader confirmed its end then, so records may be missing",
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

absl::Status CheckDiskSpace(const std::filesystem::path& log_dir, uint64_t bytes) {
  std::error_code error;
  if (std::filesystem::exists(log_dir / kUnfinishedRestore, error)) return absl::OkStatus();  // its space comes free
  std::filesystem::path existing = std::filesystem::absolute(log_dir, error);
  while (!error && !std::filesystem::exists(existing, error)) existing = existing.parent_path();
  const std::filesystem::space_info space = std::filesystem::space(existing, error);
  if (error || space.available >= bytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      "log dir ", log_dir.native(), " has ", HumanBytes(static_cast<double>(space.available)), " free, but needs ",
      HumanBytes(static_cast<double>(bytes)), "; choose a larger disk, or fewer topics with --topic"));
}

void PrintRestored(const RestoreResult& result, const RestorePlan& plan, const RestoreFlags& flags, double seconds) {
  if (result.transactions_are_unsure)
    PrintTrouble(
        "the backup lacks __transaction_state, so a transaction that ended during the moment may be there in part");
  if (!flags.groups.empty() && result.groups == 0)
    PrintTrouble("no group that matches --group had offsets in these partitions");
  const char* const outcome = flags.check ? "checked" : "restored";
  const CopyTotals totals{result.bytes, result.records, RestoredPartitionsOf(plan), seconds, CpuSeconds()};
  if (flags.backup.format == "json") {
    PrintJsonLine({{"type", "end"},
                   {"outcome", outcome},
                   {"moment", JsonMomentTime(plan.summary.time)},
                   {"bytes", totals.bytes},
                   {"records", totals.records},
                   {"partitions", totals.partitions},
                   {"groups", result.groups},
                   {"commit_markers", result.committed},
                   {"abort_markers", result.aborted},
                   {"seconds", totals.seconds},
                   {"cpu_seconds", totals.cpu_seconds}});
    return;
  }
  PrintTo(stdout, "{}\n{}", DescribeTotals(outcome, totals), Counted(result.groups, "group", "groups"));
  if (result.committed + result.aborted > 0)
    PrintTo(stdout, "; open transactions got {} commit and {} abort markers", result.committed, result.aborted);
  PrintTo(stdout, "\n");
  if (flags.check) return;
  PrintTo(stdout,
          "The topics keep all records until you run {}.\n"
          "Next: `slipstream hand-over` for a new cluster, or `slipstream lead` to read or link the topics.\n",
          (std::filesystem::path(flags.log_dir) / kRetentionScript).native());
}

absl::Status RestorePlanned(const OpenedBackup& backup, const RestorePlan& plan, const RestoreCosts& costs,
                            const TopicPatterns& groups, const RestoreFlags& flags) {
  CopyRates rates;
  EtaEstimator eta;
  int printed_seconds = 0;
  const auto on_progress = [&](uint64_t bytes) {
    if (flags.backup.format == "json" || rates.seconds() < printed_seconds + 1) return;
    printed_seconds = static_cast<int>(rates.seconds());
    eta.Add(bytes, std::chrono::steady_clock::now());
    const int64_t left = static_cast<int64_t>(costs.disk_bytes) - static_cast<int64_t>(bytes);
    PrintProgressLine(absl::StrCat(HumanBytes(static_cast<double>(bytes)), " of ",
                                   HumanBytes(static_cast<double>(costs.disk_bytes)), ", ",
                                   HumanBytes(rates.Next(bytes, 0).bytes), "/s", EtaSuffix(eta.SecondsFor(left))));
  };
  const EndOnSignal signals([] {});  // the log dir is marked as unfinished
  const absl::StatusOr<RestoreResult> result = Restore(
      SystemFileIo(), *backup.store, plan, {.log_dir = flags.log_dir, .groups = groups, .on_progress = on_progress});
  if (!result.ok()) return WithBackupExitCode(result.status(), ExitCode::kRuntime);
  PrintRestored(*result, plan, flags, rates.seconds());
  return absl::OkStatus();
}

}  // namespace

void AddRestoreFlags(CLI::App& command, RestoreFlags& flags) {
  AddAtFlag(command, flags.at);
  CLI::Option* const log_dir =
      command.add_option("--log-dir", flags.log_dir, "directory to write; it must be empty, and is created if missing")
          ->transform(Path());
  command
      .add_option(
          "--topic", flags.topics,
          "regular expression for whole topic names, or several separated by commas; may be repeated (default: all)")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command.add_option("--partition", flags.partitions, "only this partition of each topic; may be repeated")
      ->allow_extra_args(false)
      ->delimiter(',')
      ->check(NotEmpty())
      ->check(NotNegative());
  command.add_option("--group", flags.groups, "the consumer groups, as for --topic (default: all)")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  command.add_flag("--accept-gaps", flags.accepts_gaps,
                   "restore a moment even if the backup lacks some of its records");
  command.add_flag("--dry-run", flags.dry_run, "say what would be restored and what it costs; download no records");
  command.add_flag("--check", flags.check, "download and check everything, but write nothing")->excludes(log_dir);
  AddBackupReaderFlags(command, flags.backup);
}

absl::Status RunRestore(const RestoreFlags& flags) {
  if (flags.log_dir.empty() && !flags.check && !flags.dry_run)
    return WithExitCode(absl::InvalidArgumentError("--log-dir is required, or --check or --dry-run"), ExitCode::kUsage);
  SLIP_ASSIGN_OR_RETURN(const TopicPatterns groups, ParsePatternFlag("--group", flags.groups));
  SLIP_ASSIGN_OR_RETURN(const BackupSettings settings, ReadBackupSettings(flags.backup));
  std::signal(SIGPIPE, SIG_IGN);  // go on when nobody reads our progress any more
  const bool writes = !flags.log_dir.empty();
  if (writes)
    SLIP_RETURN_IF_ERROR(WithExitCode(CheckRestoreTarget(SystemFileIo(), flags.log_dir), ExitCode::kCannotStart));
  SLIP_ASSIGN_OR_RETURN(const OpenedBackup backup, OpenedBackup::Open(settings));
  // The newest moment that can be read may be much older than the user thinks.
  if (!backup.catalog.damage().ok() && flags.at.empty())
    return WithExitCode(
        absl::DataLossError("the catalog is damaged, so name the moment with --at; `backup list` shows them"),
        ExitCode::kDivergence);
  SLIP_ASSIGN_OR_RETURN(const RestorePlan plan, PlanChosen(backup, flags));
  const RestoreCosts costs = EstimateCosts(*backup.store, plan);
  PrintPlan(plan, costs, flags.backup.format == "json");
  WarnIfFarBefore(plan, backup, flags.at);
  if (WarnOfFlaws(plan) && !flags.accepts_gaps) return RefuseGaps(plan, backup.history);
  SLIP_RETURN_IF_ERROR(WithBackupExitCode(CheckObjects(*backup.store, plan.objects), ExitCode::kCannotStart));
  if (writes)
    SLIP_RETURN_IF_ERROR(WithExitCode(CheckDiskSpace(flags.log_dir, costs.disk_bytes), ExitCode::kCannotStart));
  return flags.dry_run ? absl::OkStatus() : RestorePlanned(backup, plan, costs, groups, flags);
}

}  // namespace slipstream
