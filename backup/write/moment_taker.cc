#include "backup/write/moment_taker.h"

#include <algorithm>
#include <utility>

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

MomentTaker::MomentTaker(TaskGroup& owner, const BackupConfig& config, SourceTopics& source, Spool& spool,
                         PartitionCopier& copier, const Catalog& catalog)
    : owner_(owner),
      config_(config),
      source_(source),
      spool_(spool),
      copier_(copier),
      store_(catalog.store()),
      asker_(config, source, store_, catalog.head().moment),
      sleep_(owner) {}

asio::awaitable<void> MomentTaker::Run(std::function<void()> on_asked) {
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
    ++sealed_;
    for (const auto& [name, partition] : source_.partitions()) spool_.NoteChange(*partition);
    spool_.Seal(std::move(moment));
  }
  const bool has_sealed = sealed_ > sealed_before, has_dropped_all = pending_.empty() && !has_sealed && !has_left_out;
  // A new leader may have less than a moment waits for. The next moment shows that.
  const bool has_new_leader = std::exchange(elections_, source_.elections()) != source_.elections();
  if (was_waiting && (has_new_leader || has_dropped_all)) TakeSoon();
  if (has_sealed && !is_busy()) CopyOutgrownAgain();
}

void MomentTaker::CopyOutgrownAgain() {
  for (const auto& [name, partition] : source_.partitions()) {
    if (!partition->is_compacted || !partition->cursor.is_fetched() || !HasOutgrownFirstCopy(partition->tail)) continue;
    copier_.CopyAgain(*partition, NoticeSeverity::kInfo, "the backup of a compacted partition has grown fourfold");
    RecordIntake::Seek(*partition);
  }
}

}  // namespace slipstream
