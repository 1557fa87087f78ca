#include "backup/write/moment_taker.h"

#include <absl/strings/str_cat.h>
#include <absl/time/time.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "backup/moment_order.h"
#include "backup/topic_history.h"
#include "backup/write/last_marks.h"
#include "backup/write/tail_changes.h"
#include "session/backoff.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kAskBackoff{50}, kAskBackoffMax{2000};
// While the store fails, further ones stay in PendingMoments, which limits their memory.
constexpr int64_t kUnstoredMomentsMax = 4;

// Returns the time until the next moment. Moments are taken shortly before full intervals, so that "14:29" finds the
// one of 14:28:59.
std::chrono::milliseconds UntilNextMoment(Timestamp now, std::chrono::milliseconds interval) {
  const int64_t early = std::min<int64_t>(interval.count() / 4, 1000);
  return std::chrono::milliseconds(interval.count() - (now.value + early) % interval.count());
}

}  // namespace

MomentTaker::MomentTaker(TaskGroup& owner, const BackupConfig& config, SourceTopics& source, Sinks sinks,
                         const Catalog& catalog)
    : owner_(owner),
      config_(config),
      source_(source),
      spool_(sinks.spool),
      copier_(sinks.copier),
      reporter_(sinks.reporter),
      store_(catalog.store()),
      asker_(config, source, store_, catalog.head().moment),
      last_(catalog.damage().ok() ? catalog.head().moment : std::nullopt),
      sleep_(owner) {
  source.BeforeDeletion([this](const SourceTopics::DeletedTopics& deleted) { SealLastMarks(deleted); });
}

asio::awaitable<void> MomentTaker::Run(std::function<void()> on_asked) {
  CopyCompactedAgain(/*is_start=*/true);
  while (!owner_.cancelled()) {
    if (!wants_moment_) co_await sleep_.For(UntilNextMoment(TimeOf(store_), config_.interval));
    is_asking_ = true;
    co_await AskWithRetries();
    is_asking_ = false;
    on_asked();
  }
}

void MomentTaker::TakeSoon() {
  wants_moment_ = true;
  sleep_.Interrupt();
}

std::chrono::steady_clock::duration MomentTaker::failing_for() const {
  return failing_since_ ? std::chrono::steady_clock::now() - *failing_since_ : std::chrono::seconds(0);
}

asio::awaitable<void> MomentTaker::AskWithRetries() {
  for (int failures = 1; !owner_.cancelled(); ++failures) {
    wants_moment_ = false;
    source_.FetchNow();  // most records then arrive while the ends are asked for
    const uint64_t forks = copier_.totals().forks;
    absl::StatusOr<AskedMoment> asked = co_await asker_.Ask(/*accepts_part=*/failing_for() >= kPatienceWithPartition);
    if (owner_.cancelled()) break;
    if (asked.ok() && forks != copier_.totals().forks) continue;
    if (asked.ok()) co_return AddPending(*std::move(asked));
    if (!failing_since_) failing_since_ = std::chrono::steady_clock::now();
    last_failure_ = asked.status();
    co_await sleep_.For(BackoffAfter(failures, kAskBackoff, kAskBackoffMax, kNoJitter));
  }
}

void MomentTaker::AddPending(AskedMoment asked) {
  DropMomentsBeforeForks();
  bool is_whole = !asked.moment.summary.groups_are_old;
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

void MomentTaker::DropMomentsBeforeForks() {
  const uint64_t forks = copier_.totals().forks;
  if (std::exchange(forks_, forks) != forks) pending_.DropAll();
}

void MomentTaker::SealComplete(int64_t stored) {
  const bool was_waiting = !pending_.empty();
  DropMomentsBeforeForks();
  const int64_t sealed_before = sealed_;
  bool has_left_out = false;
  while (sealed_ - stored < kUnstoredMomentsMax) {
    std::optional<Moment> moment = pending_.TakeComplete(std::chrono::steady_clock::now());
    if (!moment) break;
    // A moment without topics would make a backup of nothing look fresh. One is stored to show that the last topic was
    // deleted.
    has_nothing_ =
        moment->summary.partitions == 0 && std::exchange(deletions_, source_.deletions()) == source_.deletions();
    has_left_out |= has_nothing_;
    if (has_nothing_) continue;
    ended_.clear();
    if (last_) NoteSuddenLosses(*moment);
    for (const auto& [name, partition] : source_.partitions()) spool_.NoteChange(*partition);
    Seal(*std::move(moment));
  }
  const bool has_sealed = sealed_ > sealed_before, has_dropped_all = pending_.empty() && !has_sealed && !has_left_out;
  // A new leader may have less than a moment waits for. The next moment shows that.
  const bool has_new_leader = std::exchange(elections_, source_.elections()) != source_.elections();
  if (was_waiting && (has_new_leader || has_dropped_all)) TakeSoon();
  if (has_sealed && !is_busy()) CopyCompactedAgain(/*is_start=*/false);
}

void MomentTaker::Seal(Moment moment) {
  if (last_) {
    moment.summary.time = TimeOfNextMoment(last_->summary.time, moment.summary.time);
    // A prune keeps all higher branches. Those of a deleted topic would otherwise stay.
    moment.summary.last_branch = std::max(moment.summary.last_branch, last_->summary.last_branch);
  }
  ++sealed_;
  last_ = moment;
  spool_.Seal(std::move(moment));
}

// The new moment is the last one with more records of these topics. It keeps that one's last_branch, since it lacks
// the other branches that have begun since then.
void MomentTaker::SealLastMarks(const SourceTopics::DeletedTopics& deleted) {
  DropMomentsBeforeForks();
  std::optional<Moment> moment;
  for (const auto& [topic, partitions] : deleted) {
    Timestamp time;
    for (const SourcePartition* const each : partitions) time = std::max(time, each->appended_at);
    const bool has_ended_before = !ended_.insert(topic).second;
    if (pending_.AddLastMarks(partitions, time) || !last_ || pending_.HasOneBefore(time)) continue;
    const DescribedTopic& described = source_.topics().at(topic);
    const auto old = last_->source.topics.find(topic);
    const bool is_other =
        has_ended_before || old == last_->source.topics.end() || AreDifferentTopics(old->second.id, described.id);
    const Moment none;
    const Moment& before = is_other ? none : *last_;
    if (std::ranges::none_of(partitions, [&](const auto* each) { return HasUnmarkedRecords(*each, before); })) continue;
    if (!moment) moment = last_;
    if (is_other)
      moment->marks.erase(moment->marks.lower_bound({topic, 0}),
                          moment->marks.upper_bound({topic, std::numeric_limits<int32_t>::max()}));
    moment->source.topics[topic] = described;
    for (const SourcePartition* const each : partitions) AddLastMark(*each, *moment);
    moment->summary.time = std::max(moment->summary.time, time);
  }
  if (!moment) return;
  CountPartitions(*moment);
  Seal(*std::move(moment));
  sealed_to_last_marks_ = sealed_;
}

void MomentTaker::NoteSuddenLosses(const Moment& next) {
  std::vector<SuddenLoss> losses = losses_.Take(*last_, next);
  if (losses.empty()) return;
  const Timestamp before = last_->summary.time;
  Moment kept = next;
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
    if (has_unmarked && loss.last_moment == before) {
      int64_t offsets = 0;
      for (const auto& [name, mark] : MarksOfTopic(*last_, loss.topic)) offsets += mark.end - mark.start;
      if (offsets >= loss.before) loss = {loss.topic, offsets, loss.after, last_->summary.time};
    }
    reporter_.Report(
        {.kind = NoticeKind::kPartition,
         .text = absl::StrCat("topic ", loss.topic, " has shrunk from ", loss.before, " to ", loss.after,
                              " records at the source; the old ones are last in --at '",
                              absl::FormatTime("%Y-%m-%d %H:%M:%E3S %Ez", absl::FromUnixMillis(loss.last_moment.value),
                                               absl::LocalTimeZone()),
                              "'")});
  }
}

// At the start no partition is fetched yet. A run with --until would otherwise end before the new copy.
void MomentTaker::CopyCompactedAgain(bool is_start) {
  const Timestamp now = TimeOf(store_);
  for (const auto& [name, partition] : source_.partitions()) {
    if (!partition->is_compacted || (!is_start && !partition->cursor.is_fetched())) continue;
    if (config_.recopies_compacted && IsCopyOlderThan(partition->tail, config_.keep, now))
      copier_.CopyAgain(*partition, NoticeSeverity::kInfo, "the copy of a compacted partition is older than --keep");
    else if (!is_start && HasOutgrownFirstCopy(partition->tail))
      copier_.CopyAgain(*partition, NoticeSeverity::kInfo, "the backup of a compacted partition has grown fourfold");
    else
      continue;
    if (partition->cursor.is_fetched()) RecordIntake::Seek(*partition);
  }
}

}  // namespace slipstream
