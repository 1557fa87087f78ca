#include "tools/backup/write/restore_point_taker.h"

#include <absl/strings/str_cat.h>
#include <absl/time/time.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "session/client/backoff.h"
#include "tools/backup/restore_point_order.h"
#include "tools/backup/topic_history.h"
#include "tools/backup/write/last_marks.h"
#include "tools/backup/write/tail_changes.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kAskBackoff{50}, kAskBackoffMax{2000};
// While the store fails, further ones stay in PendingRestorePoints, which limits their memory.
constexpr int64_t kUnstoredRestorePointsMax = 4;

// Returns the time until the next restore point. Restore points are taken shortly before full intervals, so that
// "14:29" finds the one of 14:28:59.
std::chrono::milliseconds UntilNextRestorePoint(Timestamp now, std::chrono::milliseconds interval) {
  const int64_t early = std::min<int64_t>(interval.count() / 4, 1000);
  return std::chrono::milliseconds(interval.count() - (now.value + early) % interval.count());
}

}  // namespace

RestorePointTaker::RestorePointTaker(TaskGroup& owner, const BackupConfig& config, SourceTopics& source, Sinks sinks,
                                     const Catalog& catalog)
    : owner_(owner),
      config_(config),
      source_(source),
      spool_(sinks.spool),
      copier_(sinks.copier),
      reporter_(sinks.reporter),
      store_(catalog.store()),
      asker_(config, source, store_, catalog.head().restore_point),
      last_(catalog.damage().ok() ? catalog.head().restore_point : std::nullopt),
      sleep_(owner) {
  source.BeforeDeletion([this](const SourceTopics::DeletedTopics& deleted) {
    NoteDeletionLosses(deleted);
    SealLastMarks(deleted);
  });
}

asio::awaitable<void> RestorePointTaker::Run(bool until_caught_up, std::function<void()> on_asked) {
  CopyCompactedAgain(/*is_start=*/true);
  while (!owner_.cancelled()) {
    if (!wants_restore_point_)
      co_await sleep_.For(until_caught_up ? config_.interval : UntilNextRestorePoint(TimeOf(store_), config_.interval));
    is_asking_ = true;
    co_await AskWithRetries();
    is_asking_ = false;
    on_asked();
  }
}

void RestorePointTaker::TakeSoon() {
  wants_restore_point_ = true;
  sleep_.Interrupt();
}

std::chrono::steady_clock::duration RestorePointTaker::failing_for() const {
  return failing_since_ ? std::chrono::steady_clock::now() - *failing_since_ : std::chrono::seconds(0);
}

asio::awaitable<void> RestorePointTaker::AskWithRetries() {
  for (int failures = 1; !owner_.cancelled(); ++failures) {
    wants_restore_point_ = false;
    source_.FetchNow();  // most records then arrive while the ends are asked for
    const uint64_t forks = copier_.totals().forks;
    absl::StatusOr<AskedRestorePoint> asked =
        co_await asker_.Ask(/*accepts_part=*/failing_for() >= kPatienceWithPartition);
    if (owner_.cancelled()) break;
    if (asked.ok() && forks != copier_.totals().forks) continue;
    if (asked.ok()) co_return AddPending(*std::move(asked));
    if (!failing_since_) failing_since_ = std::chrono::steady_clock::now();
    last_failure_ = asked.status();
    co_await sleep_.For(BackoffAfter(failures, kAskBackoff, kAskBackoffMax, kNoJitter));
  }
}

void RestorePointTaker::AddPending(AskedRestorePoint asked) {
  DropRestorePointsBeforeForks();
  bool is_whole = !asked.restore_point.summary.groups_are_old;
  for (AskedPartition& each : asked.partitions) {
    // A new leader's log may begin earlier than the backup's.
    PartitionTail& tail = each.partition->tail;
    each.start = tail.start = std::max(each.start, tail.start);
    is_whole = is_whole && each.end >= Offset{0};
  }
  pending_.Add(std::move(asked));
  source_.FetchNow();
  if (is_whole) failing_since_ = std::nullopt;
}

void RestorePointTaker::DropRestorePointsBeforeForks() {
  const uint64_t forks = copier_.totals().forks;
  if (std::exchange(forks_, forks) != forks) pending_.DropAll();
}

void RestorePointTaker::SealComplete(int64_t stored) {
  stored_ = stored;
  const bool was_waiting = !pending_.empty();
  DropRestorePointsBeforeForks();
  const int64_t sealed_before = sealed_;
  bool has_left_out = false;
  while (sealed_ - stored < kUnstoredRestorePointsMax) {
    std::optional<RestorePoint> restore_point = pending_.TakeComplete(std::chrono::steady_clock::now());
    if (!restore_point) break;
    // A restore point without topics would make a backup of nothing look fresh.
    // One is stored to show that the last topic was deleted.
    has_nothing_ =
        restore_point->summary.partitions == 0 && std::exchange(deletions_, source_.deletions()) == source_.deletions();
    has_left_out |= has_nothing_;
    if (has_nothing_) continue;
    ended_.clear();
    if (last_) NoteSuddenLosses(*restore_point);
    for (const auto& [name, partition] : source_.partitions()) spool_.NoteChange(*partition);
    const bool is_whole = restore_point->summary.partitions_lacking == 0;
    Seal(*std::move(restore_point));
    if (is_whole) whole_[sealed_] = pending_.taken_asked_at();
  }
  while (whole_.size() > 1 && std::next(whole_.begin())->first <= stored) whole_.erase(whole_.begin());
  const bool has_sealed = sealed_ > sealed_before, has_dropped_all = pending_.empty() && !has_sealed && !has_left_out;
  // A new leader may have less than a restore point waits for. The next restore point shows that.
  const bool has_new_leader = std::exchange(elections_, source_.elections()) != source_.elections();
  if (was_waiting && (has_new_leader || has_dropped_all)) TakeSoon();
  if (has_sealed && whole_.contains(sealed_) && !is_busy()) CopyCompactedAgain(/*is_start=*/false);
}

std::optional<Timestamp> RestorePointTaker::CompleteUntil(int64_t stored) const {
  const auto unstored = whole_.upper_bound(stored);
  return unstored == whole_.begin() ? std::nullopt : std::optional(std::prev(unstored)->second);
}

void RestorePointTaker::Seal(RestorePoint restore_point) {
  if (last_) {
    restore_point.summary.time = TimeOfNextRestorePoint(last_->summary.time, restore_point.summary.time);
    // A prune keeps all higher branches. Those of a deleted topic would otherwise stay.
    restore_point.summary.last_branch = std::max(restore_point.summary.last_branch, last_->summary.last_branch);
  }
  ++sealed_;
  last_ = restore_point;
  spool_.Seal(std::move(restore_point));
}

void RestorePointTaker::NoteDeletionLosses(const SourceTopics::DeletedTopics& deleted) {
  for (const auto& [topic, partitions] : deleted) {
    std::vector<TopicPartition> lacking;
    int64_t offsets = 0;
    for (const SourcePartition* const each : partitions) {
      const int64_t unfetched = each->high_watermark - std::max(each->tail.end, Offset{0});
      if (unfetched <= 0) continue;
      deletion_losses_.AddDeleted(each->name, {CompleteUntil(stored_), unfetched, SystemClock().WallTime()});
      lacking.push_back(each->name);
      offsets += unfetched;
    }
    if (!lacking.empty()) reporter_.Report(AnnounceDeletionLoss(std::move(lacking), offsets));
  }
}

// The new restore point is the last one with more records of these topics. It keeps that one's last_branch, since it
// lacks the other branches that have begun since then.
void RestorePointTaker::SealLastMarks(const SourceTopics::DeletedTopics& deleted) {
  DropRestorePointsBeforeForks();
  std::optional<RestorePoint> restore_point;
  for (const auto& [topic, partitions] : deleted) {
    Timestamp time;
    for (const SourcePartition* const each : partitions) time = std::max(time, each->appended_at);
    const bool has_ended_before = !ended_.insert(topic).second;
    if (pending_.AddLastMarks(partitions, time) || !last_ || pending_.HasOneBefore(time)) continue;
    const DescribedTopic& described = source_.topics().at(topic);
    const auto old = last_->source.topics.find(topic);
    const bool is_other =
        has_ended_before || old == last_->source.topics.end() || AreDifferentTopics(old->second.id, described.id);
    const RestorePoint none;
    const RestorePoint& before = is_other ? none : *last_;
    if (std::ranges::none_of(partitions, [&](const auto* each) { return HasUnmarkedRecords(*each, before); })) continue;
    if (!restore_point) restore_point = last_;
    if (is_other)
      restore_point->marks.erase(restore_point->marks.lower_bound({topic, 0}),
                                 restore_point->marks.upper_bound({topic, std::numeric_limits<int32_t>::max()}));
    restore_point->source.topics[topic] = described;
    for (const SourcePartition* const each : partitions) AddLastMark(*each, *restore_point);
    restore_point->summary.time = std::max(restore_point->summary.time, time);
  }
  if (!restore_point) return;
  CountPartitions(*restore_point);
  Seal(*std::move(restore_point));
  sealed_to_last_marks_ = sealed_;
}

void RestorePointTaker::NoteSuddenLosses(const RestorePoint& next) {
  std::vector<SuddenLoss> losses = losses_.Take(*last_, next);
  if (losses.empty()) return;
  const Timestamp before = last_->summary.time;
  RestorePoint kept = next;
  bool has_unmarked = false;
  for (const SuddenLoss& loss : losses)
    for (auto each = source_.partitions().lower_bound({loss.topic, 0});
         each != source_.partitions().end() && each->first.topic == loss.topic; ++each)
      has_unmarked |= KeepEarlierStart(*each->second, *last_, kept);
  if (has_unmarked) {
    Seal(std::move(kept));
    sealed_to_last_marks_ = sealed_;
  }
  for (SuddenLoss& loss : losses) {
    if (has_unmarked && loss.last_restore_point == before) {
      int64_t offsets = 0;
      for (const auto& [name, mark] : MarksOfTopic(*last_, loss.topic)) offsets += mark.end - mark.start;
      if (offsets >= loss.before) loss = {loss.topic, offsets, loss.after, last_->summary.time};
    }
    reporter_.Report({.kind = NoticeKind::kPartition,
                      .text = absl::StrCat(
                          "topic ", loss.topic, " has shrunk from ", loss.before, " to ", loss.after,
                          " records at the source; the last restore point with the old records is --at '",
                          absl::FormatTime("%Y-%m-%d %H:%M:%E3S %Ez",
                                           absl::FromUnixMillis(loss.last_restore_point.value), absl::LocalTimeZone()),
                          "'")});
  }
}

// At the start no partition is fetched yet. A run with --until would otherwise end before the new copy.
void RestorePointTaker::CopyCompactedAgain(bool is_start) {
  const auto may_begin = [is_start](const SourcePartition& each) {
    return each.is_compacted && (is_start || each.cursor.is_fetched());
  };
  const auto& partitions = source_.partitions();
  if (config_.recopies_compacted && config_.keep.count() >= 0) {
    const Timestamp now = TimeOf(store_);
    for (auto each = recopied_ ? partitions.upper_bound(*recopied_) : partitions.begin(); each != partitions.end();
         ++each) {
      if (!may_begin(*each->second) || !IsCopyOlderThan(each->second->tail, config_.keep, now)) continue;
      recopied_ = each->first;
      sealed_before_recopy_ = sealed_;
      CopyAgain(*each->second, "the copy of a compacted partition is older than --keep");
      return TakeSoon();
    }
    recopied_.reset();
  }
  for (const auto& [name, partition] : partitions)
    if (!is_start && may_begin(*partition) && HasOutgrownFirstCopy(partition->tail))
      return CopyAgain(*partition, "the backup of a compacted partition has grown fourfold");
}

void RestorePointTaker::CopyAgain(SourcePartition& partition, const char* why) {
  copier_.CopyAgain(partition, NoticeSeverity::kInfo, why);
  if (partition.cursor.is_fetched()) RecordIntake::Seek(partition);
}

}  // namespace slipstream
