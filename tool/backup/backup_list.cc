#include "tool/backup/backup_list.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "backup/prune.h"
#include "backup/topic_history.h"
#include "log/status.h"
#include "settings/printable.h"
#include "settings/time/point_in_time.h"
#include "settings/units.h"
#include "tool/backup/opened_backup.h"
#include "tool/backup/prune_report.h"
#include "tool/exit_code.h"
#include "tool/flag_checks.h"
#include "tool/output/amounts.h"
#include "tool/output/json_line.h"
#include "tool/output/print.h"
#include "tool/setting_flags.h"

namespace slipstream {
namespace {

constexpr size_t kMomentsListedSingly = 10, kEventsListedMax = 20, kTopicsListedMax = 20;

struct ListedMoment {
  const MomentSummary* summary = nullptr;
  bool is_marked = false, is_in_future = false;
  bool is_too_early = false;  // a moment before it has a later time
};

std::vector<ListedMoment> ListMoments(const BackupHistory& history, Timestamp now) {
  const std::vector<Timestamp> times = TimesInOrder(history.moments, now);
  std::vector<ListedMoment> listed;
  for (const MomentSummary& moment : history.moments)
    listed.push_back({.summary = &moment,
                      .is_marked = listed.size() < history.marked,
                      .is_in_future = IsInFuture(moment.time, now),
                      .is_too_early = moment.time < times[listed.size()]});
  return listed;
}

// Returns what a line says after the times.
std::string DescribeListed(const ListedMoment& moment) {
  const MomentSummary& summary = *moment.summary;
  std::string text = absl::StrCat(summary.partitions, " partitions");
  if (summary.partitions_lacking > 0) absl::StrAppend(&text, ", ", summary.partitions_lacking, " with missing records");
  if (moment.is_in_future) text += "; out of order: the time is in the future";
  if (moment.is_too_early) text += "; out of order: an earlier moment has a later time";
  if (moment.is_marked) text += "; marked for deletion";
  return text;
}

void PrintMoments(std::span<const ListedMoment> moments) {
  std::string times = FormatMomentTime(moments.front().summary->time);
  if (moments.size() > 1)
    absl::StrAppend(&times, " to ", FormatMomentTime(moments.back().summary->time), ", ", moments.size(), " moments");
  PrintTo(stdout, "{}: {}\n", times, DescribeListed(moments.back()));
}

// Prints a line for each run of moments that are alike and follow each other without a pause.
void PrintRunsOfMoments(std::span<const ListedMoment> moments, int64_t interval_ms) {
  const auto ends_run = [interval_ms](const ListedMoment& one, const ListedMoment& next) {
    const int64_t pause_ms = next.summary->time.value - one.summary->time.value;
    return pause_ms < 0 || pause_ms > 3 * interval_ms || DescribeListed(next) != DescribeListed(one);
  };
  while (!moments.empty()) {
    const auto last = std::ranges::adjacent_find(moments, ends_run);
    const size_t count = last == moments.end() ? moments.size() : static_cast<size_t>(last - moments.begin()) + 1;
    PrintMoments(moments.first(count));
    moments = moments.subspan(count);
  }
}

void PrintHistoryAsJson(const BackupHistory& history, Timestamp now) {
  for (const ListedMoment& moment : ListMoments(history, now))
    PrintJsonLine({{"type", "moment"},
                   {"moment", JsonTime(moment.summary->time)},
                   {"partitions", moment.summary->partitions},
                   {"partitions_lacking", moment.summary->partitions_lacking},
                   {"marked", moment.is_marked},
                   {"out_of_order", moment.is_in_future || moment.is_too_early}});
  for (const BackupEvent& event : history.events)
    PrintJsonLine({{"type", "event"}, {"at", JsonTime(event.time)}, {"text", event.text}});
}

void PrintHistory(const BackupHistory& history, Timestamp now, int64_t interval_ms, bool all) {
  const std::vector<ListedMoment> moments = ListMoments(history, now);
  if (all || moments.size() <= kMomentsListedSingly)
    for (const ListedMoment& moment : moments) PrintMoments({&moment, 1});
  else
    PrintRunsOfMoments(moments, interval_ms);
  const size_t skipped = all ? 0 : history.events.size() - std::min(history.events.size(), kEventsListedMax);
  if (!history.events.empty()) PrintTo(stdout, "\n");
  if (skipped > 0) PrintTo(stdout, "{} earlier events; --all lists them\n", skipped);
  for (const BackupEvent& event : std::span(history.events).subspan(skipped))
    PrintTo(stdout, "{}: {}\n", FormatMomentTime(event.time), Printable(event.text));
}

// Prints the topics of the newest moment, and the deleted ones that earlier moments have.
void PrintTopicsOfBackup(const OpenedBackup& backup, bool json, bool all) {
  const std::optional<Moment>& newest = backup.catalog.head().moment;
  if (!newest) return;
  std::vector<std::string> present;
  for (const auto& [name, topic] : newest->source.topics) {
    if (IsInternalTopic(name)) continue;
    if (json) PrintJsonLine({{"type", "topic"}, {"topic", name}, {"partitions", topic.partitions}});
    present.push_back(Printable(name));
  }
  const size_t unlisted = all ? 0 : present.size() - std::min(present.size(), kTopicsListedMax);
  present.resize(present.size() - unlisted);
  if (!json)
    PrintTo(stdout, "\ntopics: {}{}\n", present.empty() ? "none" : absl::StrJoin(present, ", "),
            unlisted > 0 ? absl::StrCat(", and ", unlisted, " more; --all lists them") : "");
  size_t listed = 0;
  for (const auto& [name, deletion] : FindDeletedTopics(backup.history, backup.catalog.head().header.number)) {
    if (!all && !json && listed == kTopicsListedMax) return PrintTo(stdout, "--all lists more deleted topics\n");
    const MomentSummary* const last =
        LastMomentBefore(backup.catalog, backup.history, name, deletion).value_or(nullptr);
    if (last == nullptr) continue;
    ++listed;
    const bool is_back = newest->source.topics.contains(name);
    if (json)
      PrintJsonLine({{"type", "deleted_topic"},
                     {"topic", name},
                     {"last_moment", JsonTime(last->time)},
                     {"created_again", is_back}});
    else
      PrintTo(stdout, "{}: deleted{}; the old topic is last in --at '{}'\n", Printable(name),
              is_back ? " and created again" : "", FormatMomentTime(last->time));
  }
}

// Refuses "1M" too, which may mean a month.
absl::StatusOr<std::chrono::milliseconds> ParseGrace(const std::string& text) {
  SLIP_ASSIGN_OR_RETURN(const std::chrono::milliseconds grace, ParseTimeWithUnit(text));
  if (const std::optional<Doubt> doubt = DoubtAboutDuration(text))
    return absl::InvalidArgumentError(absl::StrCat("'", text, "' ", doubt->AsError()));
  return grace;
}

void PrintPruned(const PruneResult& pruned, const PruneFlags& flags) {
  if (flags.backup.format == "json") return PrintJsonLine(PruneToJson(pruned, "end", flags.dry_run));
  if (pruned.deleted.moments + pruned.marked.moments == 0)
    PrintTo(stdout, "all moments stay\n");
  else
    PrintTo(stdout, "the moments from {} on stay\n", FormatMomentTime(pruned.oldest));
  for (const std::string& line : DescribePrune(pruned, flags.dry_run)) PrintTo(stdout, "{}\n", line);
}

}  // namespace

void AddListBackupFlags(CLI::App& command, ListBackupFlags& flags) {
  AddBackupReaderFlags(command, flags.backup);
  command.add_flag("--all", flags.all, "a line for every moment and every event, and all topics");
}

absl::Status RunListBackup(const ListBackupFlags& flags) {
  SLIP_ASSIGN_OR_RETURN(const BackupSettings settings, ReadBackupSettings(flags.backup));
  SLIP_ASSIGN_OR_RETURN(const OpenedBackup backup, OpenedBackup::Open(settings));
  SLIP_ASSIGN_OR_RETURN(const std::vector<StoredObject> objects,
                        WithBackupExitCode(backup.store->List(kDataFolder, ""), ExitCode::kRuntime));
  uint64_t bytes = 0;
  size_t count = 0;
  for (const StoredObject& object : objects) {
    if (!FirstEntryOfWriter(object.name)) continue;
    bytes += object.size;
    ++count;
  }
  const Timestamp now = TimeOf(*backup.store);
  const EntryHeader& last = backup.catalog.head().header;
  if (flags.backup.format == "json") {
    PrintJsonLine({{"type", "backup"},
                   {"location", backup.store->location()},
                   {"cluster_id", last.cluster_id},
                   {"moments", backup.history.moments.size()},
                   {"objects", count},
                   {"bytes", bytes},
                   {"keep_ms", last.writer.keep_ms},
                   {"writer_host", last.writer.host}});
    PrintHistoryAsJson(backup.history, now);
    PrintTopicsOfBackup(backup, /*json=*/true, flags.all);
    return absl::OkStatus();
  }
  PrintTo(stdout, "{}: cluster {}, {}, {} in {}, kept {}; last written by {}\n", backup.store->location(),
          Printable(last.cluster_id), Counted(backup.history.moments.size(), "moment", "moments"),
          HumanBytes(static_cast<double>(bytes)), Counted(count, "object", "objects"),
          last.writer.keep_ms < 0 ? "for ever" : FormatRetention(std::chrono::milliseconds(last.writer.keep_ms)),
          Printable(last.writer.host));
  PrintHistory(backup.history, now, last.writer.interval_ms, flags.all);
  PrintTopicsOfBackup(backup, /*json=*/false, flags.all);
  return absl::OkStatus();
}

void AddPruneFlags(CLI::App& command, PruneFlags& flags) {
  flags.backup.use = BackupUse::kPrune;
  AddBackupReaderFlags(command, flags.backup);
  AddGivenFlag(command, "--keep", "keep the moments of this time, such as 30d (default: the backup's --keep)",
               flags.backup.given);
  command
      .add_option(
          "--grace", flags.grace,
          "delete moments only this long after a prune has marked them; 0: at once (default: 1d, or 7d for more "
          "than half of the moments)")
      ->check(Parses(ParseGrace));
  command.add_flag("--dry-run", flags.dry_run, "say what would be deleted, and change nothing");
}

absl::Status RunPrune(const PruneFlags& flags) {
  SLIP_ASSIGN_OR_RETURN(const BackupSettings settings, ReadBackupSettings(flags.backup));
  SLIP_RETURN_IF_ERROR(RefuseDryRunOfFile(settings, !flags.dry_run));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store, OpenStoreOf(settings));
  PruneOptions options{.dry_run = flags.dry_run};
  if (settings.has_keep) options.keep = settings.backup.keep;
  if (!flags.grace.empty()) options.grace = *ParseGrace(flags.grace);  // the flag has checked it
  const absl::StatusOr<PruneResult> pruned = PruneBackup(*store, options);
  if (!pruned.ok())
    return WithBackupExitCode(pruned.status(),
                              absl::IsNotFound(pruned.status()) ? ExitCode::kCannotStart : ExitCode::kRuntime);
  PrintPruned(*pruned, flags);
  WarnOfHeldMoments(*pruned);
  return pruned->failure.ok() ? absl::OkStatus() : WithBackupExitCode(pruned->failure, ExitCode::kRuntime);
}

}  // namespace slipstream
