#include "tool/backup/backup_list.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <span>

#include "backup/prune.h"
#include "settings/printable.h"
#include "settings/units.h"
#include "tool/backup/moment_time.h"
#include "tool/backup/opened_backup.h"
#include "tool/human_bytes.h"
#include "tool/json_line.h"
#include "tool/print.h"

namespace slipstream {
namespace {

constexpr size_t kMomentsListedSingly = 10, kEventsListedMax = 20;

void PrintMoments(std::span<const MomentSummary> moments) {
  const MomentSummary& last = moments.back();
  std::string line = FormatMomentTime(moments.front().time);
  if (moments.size() > 1) absl::StrAppend(&line, " to ", FormatMomentTime(last.time), ", ", moments.size(), " moments");
  absl::StrAppend(&line, ": ", last.partitions, " partitions");
  if (last.partitions_lacking > 0) absl::StrAppend(&line, ", ", last.partitions_lacking, " with missing records");
  PrintTo(stdout, "{}\n", line);
}

// Prints a line for each run of moments that are alike and follow each other without a pause.
void PrintRunsOfMoments(std::span<const MomentSummary> moments, int64_t interval_ms) {
  const auto ends_run = [interval_ms](const MomentSummary& one, const MomentSummary& next) {
    return next.time.value - one.time.value > 3 * interval_ms || next.partitions != one.partitions ||
           next.partitions_lacking != one.partitions_lacking;
  };
  while (!moments.empty()) {
    const auto last = std::ranges::adjacent_find(moments, ends_run);
    const size_t count = last == moments.end() ? moments.size() : static_cast<size_t>(last - moments.begin()) + 1;
    PrintMoments(moments.first(count));
    moments = moments.subspan(count);
  }
}

void PrintHistoryAsJson(const BackupHistory& history) {
  for (const MomentSummary& moment : history.moments)
    PrintJsonLine({{"type", "moment"},
                   {"moment", JsonMomentTime(moment.time)},
                   {"partitions", moment.partitions},
                   {"partitions_lacking", moment.partitions_lacking}});
  for (const BackupEvent& event : history.events)
    PrintJsonLine({{"type", "event"}, {"at", JsonMomentTime(event.time)}, {"text", event.text}});
}

void PrintHistory(const BackupHistory& history, int64_t interval_ms, bool all) {
  if (all || history.moments.size() <= kMomentsListedSingly)
    for (const MomentSummary& moment : history.moments) PrintMoments({&moment, 1});
  else
    PrintRunsOfMoments(history.moments, interval_ms);
  const size_t skipped = all ? 0 : history.events.size() - std::min(history.events.size(), kEventsListedMax);
  if (!history.events.empty()) PrintTo(stdout, "\n");
  if (skipped > 0) PrintTo(stdout, "{} earlier events; --all lists them\n", skipped);
  for (const BackupEvent& event : std::span(history.events).subspan(skipped))
    PrintTo(stdout, "{}: {}\n", FormatMomentTime(event.time), Printable(event.text));
}

absl::StatusOr<std::chrono::milliseconds> ParseGrace(const std::string& text) {
  absl::StatusOr<std::chrono::milliseconds> grace = ParseDuration(text, std::chrono::seconds(1));
  if (grace.ok() && grace->count() >= 0) return grace;
  return absl::InvalidArgumentError("must be a time such as 1d, or 0");
}

void PrintPruned(const PruneResult& pruned, const PruneFlags& flags, const std::string& location) {
  if (flags.backup.format == "json") {
    PrintJsonLine({{"type", "end"},
                   {"dry_run", flags.dry_run},
                   {"oldest_moment",
                    pruned.oldest < Timestamp{0} ? nlohmann::json() : nlohmann::json(JsonMomentTime(pruned.oldest))},
                   {"deleted", pruned.deleted},
                   {"deleted_bytes", pruned.deleted_bytes},
                   {"noted", pruned.noted},
                   {"noted_bytes", pruned.noted_bytes}});
    return;
  }
  if (pruned.keeps_more_than_note)
    PrintTo(stdout, "an earlier prune kept less, as {}/{} notes\n", location, pruned.note);
  else if (pruned.oldest < Timestamp{0})
    PrintTo(stdout, "all moments stay\n");
  else
    PrintTo(stdout, "the moments from {} on stay\n", FormatMomentTime(pruned.oldest));
  PrintTo(stdout, "{} {} objects, {}\n", flags.dry_run ? "would delete" : "deleted", pruned.deleted,
          HumanBytes(static_cast<double>(pruned.deleted_bytes)));
  if (pruned.noted == 0) return;
  PrintTo(stdout, "{} {} objects, {}; a prune deletes them {} after the note\n", flags.dry_run ? "would note" : "noted",
          pruned.noted, HumanBytes(static_cast<double>(pruned.noted_bytes)), flags.grace);
  if (!pruned.note.empty())
    PrintTo(stdout, "to take that back, correct --keep and delete {}/{}\n", location, pruned.note);
}

}  // namespace

void AddListBackupFlags(CLI::App& command, ListBackupFlags& flags) {
  AddBackupReaderFlags(command, flags.backup);
  command.add_flag("--all", flags.all, "a line for every moment and every event");
}

absl::Status RunListBackup(const ListBackupFlags& flags) {
  SLIP_ASSIGN_OR_RETURN(const BackupSettings settings, ReadBackupSettings(flags.backup));
  SLIP_ASSIGN_OR_RETURN(const OpenedBackup backup, OpenedBackup::Open(settings));
  const absl::StatusOr<std::vector<StoredObject>> objects = backup.store->List(kDataFolder, "");
  if (!objects.ok()) return WithBackupExitCode(objects.status(), ExitCode::kRuntime);
  uint64_t bytes = 0;
  for (const StoredObject& object : *objects) bytes += object.size;
  const EntryHeader& last = backup.catalog.head().header;
  if (flags.backup.format == "json") {
    PrintJsonLine({{"type", "backup"},
                   {"location", backup.store->location()},
                   {"cluster_id", last.cluster_id},
                   {"moments", backup.history.moments.size()},
                   {"objects", objects->size()},
                   {"bytes", bytes},
                   {"keep_ms", last.writer.keep_ms},
                   {"writer_host", last.writer.host}});
    PrintHistoryAsJson(backup.history);
    return absl::OkStatus();
  }
  PrintTo(stdout, "{}: cluster {}, {} moments, {} in {} objects, kept {}; last written by {}\n",
          backup.store->location(), Printable(last.cluster_id), backup.history.moments.size(),
          HumanBytes(static_cast<double>(bytes)), objects->size(),
          last.writer.keep_ms < 0 ? "for ever" : FormatDuration(std::chrono::milliseconds(last.writer.keep_ms)),
          Printable(last.writer.host));
  PrintHistory(backup.history, last.writer.interval_ms, flags.all);
  return absl::OkStatus();
}

void AddPruneFlags(CLI::App& command, PruneFlags& flags) {
  AddBackupReaderFlags(command, flags.backup);
  AddKeepFlag(command, flags.backup, "keep the moments of this time, such as 30d (default: the backup's --keep)");
  const auto check = [](const std::string& text) { return std::string(ParseGrace(text).status().message()); };
  command
      .add_option("--grace", flags.grace,
                  "delete objects only this long after a prune has noted them, since a restore may be reading them; 0: "
                  "at once")
      ->default_str(flags.grace)
      ->check(CLI::Validator(check, ""));
  command.add_flag("--dry-run", flags.dry_run, "say what would be deleted, and change nothing");
}

absl::Status RunPrune(const PruneFlags& flags) {
  SLIP_ASSIGN_OR_RETURN(const BackupSettings settings, ReadBackupSettings(flags.backup));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store, OpenStoreOf(settings));
  const absl::StatusOr<PruneResult> pruned =
      PruneBackup(*store, {.keep = settings.backup.keep, .grace = *ParseGrace(flags.grace), .dry_run = flags.dry_run});
  if (!pruned.ok())
    return WithBackupExitCode(pruned.status(),
                              absl::IsNotFound(pruned.status()) ? ExitCode::kCannotStart : ExitCode::kRuntime);
  PrintPruned(*pruned, flags, store->location());
  return absl::OkStatus();
}

}  // namespace slipstream
