#include "fetcher/client/tombstone_watch.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "log/base/status.h"
#include "log/deletion_settings.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kUpdateMarks{5'000}, kFirstUpdateOfMarks{1'000};
constexpr std::chrono::milliseconds kLastDescribeMax{2'000}, kLastWriteOfMarksMax{1'000};
constexpr std::chrono::milliseconds kBetweenLooksMax{7'000};
constexpr std::chrono::minutes kDescribeCleaning{5};
constexpr std::chrono::milliseconds kAwaitMarkMax{5'000}, kLookAtMark{5}, kUpdateMarksAgain{500};
// For a copy that has moved to another process. Later, its time could replace a mark that this process has stored.
constexpr std::chrono::milliseconds kStoreNewCopyMax{30'000};
constexpr std::chrono::milliseconds kAwaitFirstTimeMax{10'000};

}  // namespace

TombstoneWatch::TombstoneWatch(asio::io_context& io, const ClusterMetadata& source, Options options)
    : options_(std::move(options)),
      source_(io, options_.client, source, "source"),
      reporter_(io, options_.notice),
      pause_(io.get_executor()),
      end_pause_(io.get_executor()) {}

void TombstoneWatch::OnNewCopy(const TopicPartition& partition) {
  partitions_[partition] = {.now = {.whole_at = SystemClock().WallTime()}, .is_read = true, .is_new = true};
  UpdateSoon();
}

void TombstoneWatch::OnTakenOver(const TopicPartition& partition, Timestamp last_record_at) {
  if (last_record_at > SystemClock().WallTime()) return;
  Timestamp& whole_at = partitions_[partition].now.whole_at;
  whole_at = std::max(whole_at, last_record_at);
}

bool TombstoneWatch::AwaitsFirstTime(const TopicPartition& partition) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end() || !found->second.is_new || is_refused_ || phase_ != Phase::kRunning) return false;
  if (topics_.contains(partition.topic) && CleaningOf(partition, found->second) == nullptr) return false;
  return std::abs(SystemClock().WallTime().value - found->second.now.whole_at.value) < kAwaitFirstTimeMax.count();
}

void TombstoneWatch::UpdateSoon() {
  is_update_wanted_ = true;
  pause_.Interrupt();
}

void TombstoneWatch::OnHole(const TopicPartition& partition, int64_t open_producer) {
  Watched& watched = partitions_[partition];
  if (watched.now.is_in_doubt) return;
  const bool is_first = std::exchange(watched.hole_at, SystemClock().WallTime()) < Timestamp{0};
  watched.open_producer = std::max(watched.open_producer, open_producer);
  // A first copy meets holes in each response, which can wait for the next update.
  const Cleaning* const cleaning = CleaningOf(partition, watched);
  if (is_first && (cleaning == nullptr ||
                   MayHaveMissedTombstones(watched.now.whole_at, watched.hole_at, cleaning->delete_retention)))
    UpdateSoon();
}

bool TombstoneWatch::MayLackMark(const TopicPartition& partition) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end() || found->second.has_waited_too_long || phase_ == Phase::kClosed) return false;
  const Watched& watched = found->second;
  if (watched.now.is_in_doubt) return !watched.stored.is_in_doubt;
  if (watched.hole_at < Timestamp{0}) return false;
  const Cleaning* const cleaning = CleaningOf(partition, watched);
  return cleaning == nullptr ||
         MayHaveMissedTombstones(watched.now.whole_at, watched.hole_at, cleaning->delete_retention);
}

// Only a link waits here. Other commands can lose the mark if they are killed just after they have met the hole.
asio::awaitable<void> TombstoneWatch::AwaitMark(TopicPartition partition) {
  if (!MayLackMark(partition)) co_return;
  UpdateSoon();
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  InterruptibleSleep pause(executor);
  const Clock::TimePoint deadline = SystemClock().Now() + kAwaitMarkMax;
  while (MayLackMark(partition)) {
    if (SystemClock().Now() >= deadline) partitions_.at(partition).has_waited_too_long = true;
    co_await pause.For(kLookAtMark);
  }
}

void TombstoneWatch::OnRepaired(const TopicPartition& partition, Timestamp whole_at) {
  Watched& watched = partitions_[partition];
  watched.is_repaired = true;
  watched.now.is_in_doubt = false;
  watched.hole_at = {};
  watched.now.whole_at = std::max(watched.now.whole_at, whole_at);
  watched.seen_whole_at = std::max(watched.seen_whole_at, whole_at);  // in case the mark is not read yet
  UpdateSoon();
}

bool TombstoneWatch::IsInDoubt(const TopicPartition& partition) const {
  const auto found = partitions_.find(partition);
  return found != partitions_.end() && found->second.now.is_in_doubt;
}

std::vector<TopicPartition> TombstoneWatch::ListInDoubt() const {
  std::vector<TopicPartition> in_doubt;
  for (const auto& [partition, watched] : partitions_)
    if (watched.now.is_in_doubt) in_doubt.push_back(partition);
  return in_doubt;
}

asio::awaitable<void> TombstoneWatch::AwaitUpdate() {
  const uint64_t update = updates_begun_ + 1;
  UpdateSoon();
  InterruptibleSleep pause(co_await asio::this_coro::executor);
  const Clock::TimePoint deadline = SystemClock().Now() + kAwaitMarkMax;
  while (phase_ == Phase::kRunning && updates_ended_ < update && SystemClock().Now() < deadline)
    co_await pause.For(kLookAtMark);
}

asio::awaitable<void> TombstoneWatch::Run() {
  if (phase_ == Phase::kNew) phase_ = Phase::kRunning;
  looked_at_ = SystemClock().WallTime();
  int failures = 0;  // in a row
  for (auto pause = kFirstUpdateOfMarks; phase_ == Phase::kRunning;) {
    if (!is_update_wanted_) co_await pause_.For(pause);
    if (phase_ != Phase::kRunning) break;
    is_update_wanted_ = false;
    ++updates_begun_;
    LookAtCopies();
    const absl::Status updated = co_await Update();
    ++updates_ended_;
    is_refused_ = !updated.ok() && !IsRetriable(updated);
    failures = updated.ok() ? 0 : failures + 1;
    pause = updated.ok() ? kUpdateMarks : std::min(kUpdateMarks, kUpdateMarksAgain * failures);
  }
  if (phase_ == Phase::kFinishing) {
    const absl::Status updated = co_await Update();
    updated.IgnoreError();  // a time that is not stored counts as long ago
  }
  for (auto& [partition, watched] : partitions_) Judge(partition, watched, topics_[partition.topic]);
  reporter_.Flush();
  Close();
}

asio::awaitable<void> TombstoneWatch::Finish() {
  if (phase_ == Phase::kRunning) {
    phase_ = Phase::kFinishing;
    LookAtCopies();
    pause_.Interrupt();
    co_await end_pause_.For(kLastDescribeMax);
    source_.Close();  // a silent source must leave time for the write
    if (phase_ == Phase::kFinishing) co_await end_pause_.For(kLastWriteOfMarksMax);
  }
  Close();
}

void TombstoneWatch::Close() {
  phase_ = Phase::kClosed;
  source_.Close();
  options_.store->Close();
  pause_.Interrupt();
  end_pause_.Interrupt();
}

// Forgets partitions that are not copied here any more: another process may change their marks.
void TombstoneWatch::LookAtCopies() {
  const Timestamp now = SystemClock().WallTime();
  // After the process was suspended, a lag of 0 is from before that.
  const bool are_fresh = now.value - std::exchange(looked_at_, now).value <= kBetweenLooksMax.count();
  std::map<TopicPartition, Watched> others = std::exchange(partitions_, {});
  for (const Copy& copy : options_.list_copies()) {
    // The copies mostly come in order, which spares the searches.
    const bool is_first = !others.empty() && others.begin()->first == copy.partition;
    auto known = is_first ? others.extract(others.begin()) : others.extract(copy.partition);
    Watched& watched =
        known.empty() ? partitions_[copy.partition] : partitions_.insert(partitions_.end(), std::move(known))->second;
    if (copy.is_whole && are_fresh) watched.seen_whole_at = now;
  }
  for (const auto& [partition, watched] : others)
    if (watched.hole_at >= Timestamp{0} || watched.now.is_in_doubt != watched.stored.is_in_doubt ||
        (watched.is_new && now.value - watched.now.whole_at.value < kStoreNewCopyMax.count()))
      partitions_.emplace(partition, watched);
}

const TombstoneWatch::Cleaning* TombstoneWatch::CleaningOf(const TopicPartition& partition,
                                                           const Watched& watched) const {
  const auto topic = topics_.find(partition.topic);
  if (topic == topics_.end()) return nullptr;
  // A topic with a hole was compacted, even if it is not now.
  const bool needs_mark = topic->second.is_compacted || watched.hole_at >= Timestamp{0} || watched.now.is_in_doubt ||
                          watched.stored.is_in_doubt;
  return needs_mark ? &topic->second : nullptr;
}

asio::awaitable<absl::Status> TombstoneWatch::Update() {
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMarks());
  const absl::Status described = co_await DescribeTopics();
  if (!described.ok() && phase_ == Phase::kRunning) co_return described;
  // No later run learns of a hole or of accepted keys, so the last update goes by Kafka's defaults if it has to.
  for (const auto& [partition, watched] : partitions_) {
    const bool has_news = watched.hole_at >= Timestamp{0} || watched.now.is_in_doubt != watched.stored.is_in_doubt;
    if (phase_ != Phase::kRunning && has_news) topics_.try_emplace(partition.topic);
  }
  KeyMarks changed;
  for (auto& [partition, watched] : partitions_) {
    const Cleaning* const cleaning = CleaningOf(partition, watched);
    if (cleaning == nullptr && topics_.contains(partition.topic)) watched.is_new = false;  // it needs no time
    if (cleaning == nullptr || !watched.is_read) continue;
    Judge(partition, watched, *cleaning);
    if (watched.now != watched.stored &&
        (watched.now.is_in_doubt != watched.stored.is_in_doubt ||
         IsWorthStoring(watched.stored.whole_at, watched.now.whole_at, cleaning->delete_retention)))
      changed[partition] = watched.now;
  }
  if (changed.empty()) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(co_await options_.store->Write(changed));
  for (const auto& [partition, mark] : changed)
    if (const auto watched = partitions_.find(partition); watched != partitions_.end()) {
      watched->second.stored = mark;
      watched->second.is_new = false;
    }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TombstoneWatch::DescribeTopics() {
  const Clock::TimePoint now = SystemClock().Now();
  std::vector<std::string> due;
  for (const auto& [partition, watched] : partitions_) {
    const auto topic = topics_.find(partition.topic);
    const bool is_due = topic == topics_.end() || now >= topic->second.describe_at || watched.hole_at >= Timestamp{0};
    if (is_due && (due.empty() || due.back() != partition.topic)) due.push_back(partition.topic);
  }
  const absl::StatusOr<std::vector<DescribeConfigsResult>> described =
      co_await source_.DescribeSettings(due, kCompactionSettings);
  if (!described.ok() && !absl::IsUnimplemented(described.status())) co_return described.status();
  for (const std::string& topic : due) topics_[topic].describe_at = now + kDescribeCleaning;
  if (!described.ok()) co_return absl::OkStatus();
  for (const DescribeConfigsResult& topic : *described) {
    Cleaning& cleaning = topics_[topic.resource_name];
    for (const DescribeConfigsResourceResult& setting : topic.configs) {
      const std::string value = setting.value.value_or("");
      if (setting.name == kCleanupPolicy) cleaning.is_compacted = IsCompacting(value);
      if (int64_t ms = 0; setting.name == "delete.retention.ms" && absl::SimpleAtoi(value, &ms))
        cleaning.delete_retention = std::chrono::milliseconds(ms);
    }
    if (IsRetriable(topic.error_code)) topics_.erase(topic.resource_name);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TombstoneWatch::ReadMarks() {
  // A topic that is no longer compacted may still have a mark.
  const auto is_unread = [](const auto& entry) { return !entry.second.is_read; };
  if (std::ranges::none_of(partitions_, is_unread)) co_return absl::OkStatus();
  const absl::StatusOr<KeyMarks> marks = co_await options_.store->Read();
  // A later write must not erase marks that are there.
  if (!marks.ok() && !IsWithoutGroups(marks.status())) co_return marks.status();
  for (auto& [partition, watched] : partitions_) {
    if (std::exchange(watched.is_read, true) || !marks.ok() || !marks->contains(partition)) continue;
    watched.stored = marks->at(partition);
    watched.now = {std::max(watched.now.whole_at, watched.stored.whole_at), watched.stored.is_in_doubt};
    if (watched.is_repaired || options_.accepted.Matches(partition.topic).value_or(false))
      watched.now.is_in_doubt = false;
    if (watched.now.is_in_doubt) Warn(partition, -1);
  }
  co_return absl::OkStatus();
}

void TombstoneWatch::Judge(const TopicPartition& partition, Watched& watched, const Cleaning& cleaning) {
  const Timestamp hole_at = std::exchange(watched.hole_at, {});
  const int64_t open_producer = std::exchange(watched.open_producer, -1);
  if (hole_at >= Timestamp{0} && MayHaveMissedTombstones(watched.now.whole_at, hole_at, cleaning.delete_retention) &&
      !std::exchange(watched.now.is_in_doubt, true))
    Warn(partition, open_producer);
  if (watched.seen_whole_at >= Timestamp{0}) watched.now.whole_at = std::exchange(watched.seen_whole_at, {});
}

void TombstoneWatch::Warn(const TopicPartition& partition, int64_t open_producer) {
  std::string what =
      "the copy may have missed tombstones and keep deleted keys, because it was behind for longer than "
      "delete.retention.ms";
  std::string advice =
      options_.may_repair
          ? "the mirror removes those that it has written; remove any others with --repair-keys " + partition.topic
          : "copy the topic again";
  if (partitions_.at(partition).is_read) {
    absl::StrAppend(&advice, ", or accept that with --accept-keys ", partition.topic);
  } else {  // the run ends, and no mark is stored
    what = "the copy was not checked for deleted keys, because the time when it was last caught up cannot be read";
    advice = "if it was behind for longer than delete.retention.ms, " + advice;
  }
  reporter_.Report(
      partition, {NoticeKind::kGap, NoticeSeverity::kWarning, what, advice, TroubleKind::kMissedTombstones},
      open_producer < 0 ? ""
                        : absl::StrCat("the open transaction of producer ", open_producer, " may lack its marker"));
}

}  // namespace slipstream
