#include "tools/restore/restore_append.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "fetcher/client/selection.h"
#include "fetcher/client/topic_filter.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "settings/time/point_in_time.h"
#include "tools/backup/read/coordinator_state.h"
#include "tools/backup/read/record_survey.h"
#include "tools/backup/restore_point_source.h"
#include "tools/backup/topic_history.h"
#include "tools/common/rename_all.h"
#include "tools/common/run_main.h"
#include "tools/link/topics/noted_origins.h"
#include "tools/restore/append/append_choice.h"
#include "tools/restore/append/found_copies.h"
#include "tools/restore/append/topic_checks.h"
#include "tools/restore/cluster/append_count.h"
#include "tools/restore/cluster/cluster_append.h"
#include "tools/restore/cluster/ranged_source.h"
#include "tools/restore/planned_restore.h"
#include "tools/restore/restore_end.h"
#include "tools/restore/restore_ranges.h"

namespace slipstream {
namespace {

// The search for copies reads as much of a partition as the append writes there, or this much.
constexpr int64_t kCopySearchBytesMin = 16 << 20;

// The topics whose records end in one restore point.
struct AppendOfRestorePoint {
  std::map<std::string, AppendChoice> topics;  // by their names at the target
  std::optional<PlannedRestore> planned;
  TransactionLedger ledger;
  RecordSurveys surveys;  // of the new appends
};

// Notes exactly what the append will write, so that a later one finds the rest.
void NoteSurvey(const TopicPartition& from, const RecordSurvey& survey, const WarningSink& warn,
                AppendCheckpoint& checkpoint) {
  checkpoint.records = AppendedRecordsOf(survey);
  checkpoint.chosen = survey.WithoutUnended(checkpoint.chosen);
  for (const OffsetRange& lost : survey.lost) checkpoint.chosen = checkpoint.chosen.Without(RecordSet(lost));
  if (!survey.lost.empty())
    warn(absl::StrCat(from.ToString(), ": once the backup is repaired, the same command appends the lost offsets"));
  else if (!survey.unended.empty())
    warn(DescribeUnendedTransaction(from, survey.unended.front().offsets.from));
}

// One run of `restore --append`. It plans and checks all topics before it writes to one.
class ClusterAppendRun {
 public:
  // All outlive this.
  ClusterAppendRun(const RestoreRequest& request, const MirrorConfig& config, const OpenedBackup& backup,
                   RestoreEvents& events, uint64_t download_bytes)
      : request_(request),
        config_(config),
        backup_(backup),
        events_(events),
        download_bytes_(download_bytes),
        target_(io_, config.target, [&events](const FollowNotice& notice) { events.OnNotice(notice); }) {}

  absl::Status Run() { return RunMain(io_, AppendAndClose()); }

 private:
  asio::awaitable<absl::Status> AppendAndClose() {
    absl::Status result = co_await PlanAll();
    if (result.ok() && !request_.dry_run) {
      for (const auto& [entry, append] : appends_) {
        const absl::Status appended = co_await Append(append);
        if (!result.ok() && !appended.ok()) backup_.warn(appended.message());
        result.Update(appended);
      }
    }
    target_.Close();
    co_return result;
  }

  asio::awaitable<absl::Status> PlanAll() {
    SLIP_CO_RETURN_IF_ERROR(CannotStart(co_await target_.Open(/*only_looks=*/request_.dry_run)));
    SLIP_CO_RETURN_IF_ERROR(CannotStart(co_await target_.ReadAppends(/*only_looks=*/request_.dry_run)));
    SLIP_CO_ASSIGN_OR_RETURN(const MirroredTopics names, SelectTopics());
    std::vector<std::string> at_target;
    for (const auto& [from, to] : names) at_target.push_back(to);
    absl::StatusOr<TopicsInUse> in_use = co_await LookAtTopicsInUse(target_, std::move(at_target));
    if (!in_use.ok()) co_return CannotStart(in_use.status());
    in_use_ = *std::move(in_use);
    SLIP_CO_RETURN_IF_ERROR(ChooseAll(names));
    SLIP_CO_RETURN_IF_ERROR(CannotStart(co_await RefuseCopies()));
    for (auto& [entry, append] : appends_) SLIP_CO_RETURN_IF_ERROR(Plan(append));
    for (const auto& [entry, append] : appends_)
      for (const auto& [name, choice] : append.topics)
        SLIP_CO_RETURN_IF_ERROR(co_await CheckUnnotedCopies(choice, append));
    co_return absl::OkStatus();
  }

  // The newest restore point may lack a topic that was deleted, so the names come from the target too.
  absl::StatusOr<MirroredTopics> SelectTopics() const {
    SLIP_ASSIGN_OR_RETURN(const TopicPatterns topics, ParsePatternFlag("--topic", request_.topics));
    SLIP_ASSIGN_OR_RETURN(const TopicPatterns exclude, ParseExcludeFlag(request_));
    std::set<std::string> known;
    std::map<std::string, BackupEvent> deleted;
    if (const RestorePointSummary* const summary = backup_.Choose(request_.at)) {
      SLIP_ASSIGN_OR_RETURN(const auto restore_point, backup_.Read(*summary));
      for (const auto& [name, described] : restore_point->source.topics) known.insert(name);
      deleted = FindDeletedTopics(backup_.history, summary->entry);
    }
    for (const auto& [name, deletion] : deleted)
      if (const auto there = target_.metadata().topics.find(config_.names.Of(name));
          there != target_.metadata().topics.end() && !there->second.partitions.empty())
        known.insert(name);
    for (const std::string& name : TopicFilter::Offered(target_.metadata()))
      if (config_.names.Of(name) == name) known.insert(name);
    std::erase_if(known, [&topics](const std::string& name) { return IsUnnamedVendorTopic(name, topics); });
    for (const auto& [partition, checkpoint] : target_.appends())
      if (config_.names.Of(checkpoint.source_topic) == partition.topic) known.insert(checkpoint.source_topic);
    for (const std::string& name : config_.names.PlainNames()) known.insert(name);
    for (const std::string& name : topics.LiteralNames())
      if (config_.names.Of(name) != name) known.insert(name);

    std::erase_if(deleted, [&known](const auto& each) { return known.contains(each.first); });
    SLIP_RETURN_IF_ERROR(WarnOfMissingTopics(deleted, {topics, exclude}));

    const std::vector<std::string> names(known.begin(), known.end());
    SLIP_ASSIGN_OR_RETURN(const ResolvedSelection resolved, ResolveSelection(NameKind::kTopic, topics, exclude, names));
    SLIP_RETURN_IF_ERROR(CannotStart(RefuseDotMatches(resolved)));
    std::vector<std::string> selected = resolved.selected;
    std::erase_if(selected, [](const std::string& name) { return IsInternalTopic(name); });

    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> misses,
                          CheckTopicPatterns(topics, exclude, names, backup_.warn));
    if (misses.empty() && !selected.empty()) return RenameAll(config_.names, selected, backup_.warn);
    return CannotStart(absl::NotFoundError(
        misses.empty() ? "all matching topics are excluded"
                       : absl::StrCat(absl::StrJoin(misses, "; "),
                                      ". To restore a deleted topic that was not created again, leave out --append")));
  }

  // Somebody may have deleted them on purpose, so they stop no other topic.
  absl::Status WarnOfMissingTopics(const std::map<std::string, BackupEvent>& deleted, const TopicFilter& filter) const {
    for (const auto& [name, deletion] : deleted) {
      SLIP_ASSIGN_OR_RETURN(const bool matches, filter.Matches(name));
      if (!matches) continue;
      const auto last = LastRestorePointBefore(backup_.catalog, backup_.history, name, deletion);
      if (last.ok() && *last == nullptr) continue;
      backup_.warn(absl::StrCat(
          "topic ", name,
          " was deleted, and is left out since the target does not have it; restore it without --append, with ",
          last.ok() ? "--at '" + FormatPointInTime((*last)->time) + "'" : "an earlier --at"));
    }
    return absl::OkStatus();
  }

  absl::Status ChooseAll(const MirroredTopics& names) {
    std::set<std::string> topics;
    for (const auto& [from, to] : names) topics.insert(from);
    TopicRestorePoints restore_points(backup_.catalog, backup_.history, std::move(topics));
    const AppendTarget target{target_.metadata().cluster_id, target_.checkpoints(), target_.appends()};
    StoredCheckpoints stored_checkpoints;
    std::vector<std::string> remarks;
    for (const auto& [from, to] : names) {
      if (!in_use_.contains(to))
        return CannotStart(absl::NotFoundError(absl::StrCat(
            "the target has no topic ", to, "; restore it without --append, or leave it out with --exclude")));
      SLIP_ASSIGN_OR_RETURN(
          AppendChoice choice,
          ChooseAppend({backup_, restore_points, target, from, in_use_.at(to), request_}, stored_checkpoints));
      remarks.insert(remarks.end(), choice.remarks.begin(), choice.remarks.end());
      if (choice.restore_point == nullptr) continue;
      if (HasWorkLeft(choice))
        SLIP_RETURN_IF_ERROR(
            CannotStart(CheckAppendedTopic(in_use_.at(to), from, choice, request_.target, backup_.warn)));
      AppendOfRestorePoint& append = appends_[choice.restore_point->entry];
      append.topics[to] = std::move(choice);
    }
    const std::string last = appends_.empty() ? remarks.back() : "";
    for (const std::string& remark : remarks)
      if (remark != last) backup_.warn(remark);
    return appends_.empty() ? CannotStart(absl::NotFoundError(absl::StrCat("nothing to append: ", last)))
                            : absl::OkStatus();
  }

  asio::awaitable<absl::Status> RefuseCopies() {
    std::vector<std::string> names;
    for (const auto& [entry, append] : appends_)
      for (const auto& [name, choice] : append.topics)
        if (HasWorkLeft(choice)) names.push_back(name);
    if (names.empty()) co_return absl::OkStatus();
    const RestoreTarget::Step look = [&]() -> asio::awaitable<absl::Status> {
      SLIP_CO_ASSIGN_OR_RETURN(const std::set<std::string> copies, co_await FindCopiesOfLinks(target_.admin(), names));
      if (copies.empty()) co_return co_await RefuseCopiesOfMirrors(target_, names);
      co_return absl::FailedPreconditionError(absl::StrCat(
          "topic ", *copies.begin(),
          " of the target is the copy of a link; append at the link's source, or promote the topic first"));
    };
    co_return co_await target_.Persist(look);
  }

  absl::Status Plan(AppendOfRestorePoint& append) {
    PartitionRanges ranges;
    RecordSets uncounted;
    for (const auto& [name, choice] : append.topics) {
      for (const auto& [to, checkpoint] : choice.checkpoints) {
        const TopicPartition from{checkpoint.source_topic, to.partition};
        ranges[from] = *checkpoint.range;
        if (IsNewAppend(checkpoint)) uncounted[from] = checkpoint.append->chosen;
      }
    }
    const bool resumes = uncounted.size() < ranges.size();
    SLIP_ASSIGN_OR_RETURN(append.planned, PlannedRestore::OfRanges(backup_, request_, events_,
                                                                   *append.topics.begin()->second.restore_point,
                                                                   std::move(ranges), resumes));
    const RestorePlan& plan = append.planned->plan;
    SLIP_ASSIGN_OR_RETURN(append.ledger, WithBackupExitCode(ReadLedger(*backup_.store, plan), ExitCode::kCannotStart));
    const auto surveys = SurveyRecords(*backup_.store, plan, append.ledger, uncounted);
    if (absl::IsDataLoss(surveys.status()))
      return WithExitCode(
          absl::DataLossError(absl::StrCat(surveys.status().message(), "; --accept-gaps appends the intact records")),
          ExitCode::kDivergence);
    if (!surveys.ok()) return WithBackupExitCode(surveys.status(), ExitCode::kCannotStart);
    append.surveys = *surveys;
    for (auto& [name, choice] : append.topics) {
      for (auto& [to, checkpoint] : choice.checkpoints)
        if (const TopicPartition from{checkpoint.source_topic, to.partition}; IsNewAppend(checkpoint))
          NoteSurvey(from, surveys->at(from), backup_.warn, *checkpoint.append);
      events_.OnAppendChoice(name, choice);
      SLIP_RETURN_IF_ERROR(RefuseEarlierHoles(choice));
      SLIP_RETURN_IF_ERROR(CannotStart(CheckAppendedRecords(in_use_.at(name), choice, *surveys, backup_.warn)));
    }
    return absl::OkStatus();
  }

  // Returns the offsets of the partition that were written after the loss, and that no checkpoint explains.
  RecordSet FindUnnotedOffsets(const TopicPartition& to, const AppendChoice& choice) const {
    const PartitionInUse& log = in_use_.at(to.topic).partitions.at(to.partition);
    const auto mark = choice.marks_since.find(to.partition);
    RecordSet offsets(
        OffsetRange{mark == choice.marks_since.end() ? log.start : std::max(log.start, mark->second.end), log.end});
    for (const FinishedWrite& write : choice.checkpoints.at(to).append->earlier)
      offsets = offsets.Without(RecordSet(write.at_target));
    const auto restore = target_.checkpoints().find(to);
    if (restore == target_.checkpoints().end() || backup_.FindPoint(restore->second.point) == nullptr) return offsets;
    return offsets.Without(RecordSet(OffsetRange{restore->second.first, restore->second.next.target}));
  }

  // Refuses if the topic has one of the records. Their timestamps alone prove nothing, and only cause a warning.
  asio::awaitable<absl::Status> CheckUnnotedCopies(const AppendChoice& choice, const AppendOfRestorePoint& append) {
    std::vector<CopySearch> searches;
    for (const auto& [to, checkpoint] : choice.checkpoints) {
      if (!IsNewAppend(checkpoint) || checkpoint.append->records.count == 0) continue;
      const RecordSurvey& survey = append.surveys.at({checkpoint.source_topic, to.partition});
      searches.push_back({to, FindUnnotedOffsets(to, choice), survey.oldest, survey.newest,
                          std::max(survey.bytes, kCopySearchBytesMin), choice.is_same_topic});
    }
    const auto search = [&](size_t i) { return SearchForCopy(target_.uncommitted_reader(), searches[i]); };
    const std::vector<absl::Status> results = co_await AskEachIndex(io_, searches.size(), kAppendsReadAtOnce, search);

    SLIP_CO_RETURN_IF_ERROR(WithBackupExitCode(
        RefuseFoundCopies(*backup_.store, append.planned->plan, append.ledger, choice.checkpoints, searches),
        ExitCode::kCannotStart));
    WarnOfUnnotedCopies(searches, results);
    co_return absl::OkStatus();
  }

  void WarnOfUnnotedCopies(const std::vector<CopySearch>& searches, const std::vector<absl::Status>& results) const {
    bool has_failed = false;
    for (size_t i = 0; i < searches.size(); ++i) {
      const TopicPartition& to = searches[i].partition;
      if (searches[i].found)
        backup_.warn(absl::StrCat(
            to.ToString(), " may get records twice: its offset ", searches[i].found->value,
            " is as old as the records to append, and no checkpoint of a restore or append explains it. Check the "
            "records from that offset on, and choose a range without those that the partition already has"));
      else if (!results[i].ok() && !std::exchange(has_failed, true))
        backup_.warn(
            absl::StrCat("topic ", to.topic,
                         " gets records twice if it has them from a restore or append whose checkpoints are gone. "
                         "The search for them is incomplete: ",
                         results[i].message()));
    }
  }

  absl::Status RefuseEarlierHoles(const AppendChoice& choice) const {
    for (const auto& [to, checkpoint] : choice.checkpoints) {
      if (checkpoint.has_hole && !request_.accepts_gaps)
        return WithExitCode(
            absl::DataLossError(absl::StrCat(
                to.ToString(), " lacks records that an earlier run has skipped; add --accept-gaps to continue")),
            ExitCode::kDivergence);
    }
    return absl::OkStatus();
  }

  asio::awaitable<absl::Status> Append(const AppendOfRestorePoint& of_restore_point) {
    const PlannedRestore& planned = *of_restore_point.planned;
    RestoreTarget::Checkpoints checkpoints;
    RecordSets chosen;
    uint64_t bytes = 0, kept_bytes = 0;
    for (const auto& [name, choice] : of_restore_point.topics)
      checkpoints.insert(choice.checkpoints.begin(), choice.checkpoints.end());
    for (const auto& [to, checkpoint] : checkpoints) {
      chosen[{checkpoint.source_topic, to.partition}] = checkpoint.append->chosen;
      const AppendedRecords& all = checkpoint.append->records;
      bytes += static_cast<uint64_t>(all.bytes);
      if (!IsNewAppend(checkpoint) && all.count > 0)
        kept_bytes += static_cast<uint64_t>(all.bytes / all.count * checkpoint.next.target.value);
    }
    RestorePointSource whole(*backup_.store, planned.plan, of_restore_point.ledger, download_bytes_);
    RangedSource source(whole, planned.ranges, config_.bytes_per_second != kUnlimitedRate, std::move(chosen));
    ClusterAppend append(io_, config_, target_, checkpoints, source);
    events_.OnWriting(bytes);
    const std::function<void()> on_progress = [&] {
      if (events_.WantsProgress()) events_.OnProgress(append.Totals().bytes, kept_bytes);
    };
    const absl::Status written = co_await append.Run(on_progress);
    SLIP_CO_RETURN_IF_ERROR(absl::IsAlreadyExists(written) ? CannotStart(written) : written);
    const ClusterRestoreTotals totals = append.Totals();
    absl::Status result = FailureOfPartitions(
        totals, absl::StrCat("restore under another name with --topic-prefix, without --append",
                             AtFlagForRestore(of_restore_point.topics.begin()->second),
                             ". Or delete the topic's offsets in group ", kAppendCheckpointsGroup,
                             ", and give the next append a range without the records that the topic already has"));
    RestoreOutcome outcome = RestoreOutcome::kPartial;
    if (result.ok()) {
      const absl::Status audited = co_await append.Audit();
      result = WithBackupExitCode(audited, ExitCode::kDivergence);
      outcome = result.ok() ? RestoreOutcome::kComplete : RestoreOutcome::kUnproven;
    }
    events_.OnClusterEnd(planned, totals, outcome);
    co_return result;
  }

  const RestoreRequest& request_;
  const MirrorConfig& config_;
  const OpenedBackup& backup_;
  RestoreEvents& events_;
  const uint64_t download_bytes_;
  asio::io_context io_{1};
  RestoreTarget target_;
  TopicsInUse in_use_;
  std::map<int64_t, AppendOfRestorePoint> appends_;  // by the entries of their restore points
};

}  // namespace

absl::Status AppendToCluster(const RestoreRequest& request, const MirrorConfig& config, const OpenedBackup& backup,
                             RestoreEvents& events, uint64_t download_bytes) {
  return ClusterAppendRun(request, config, backup, events, download_bytes).Run();
}

}  // namespace slipstream
