#include "tools/mirror/records/target_room.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kDivideEvery{20};
// Parts of the memory limit. The rest is for confirmed records whose responses are still in memory.
constexpr double kNetworkPart = 0.625, kUnconfirmedPart = 0.875;
constexpr double kCopiesFromPart = 0.75;
constexpr double kResumePart = 0.75, kSuppliedPart = 0.25;  // of a budget
constexpr int64_t kResponsePartBytesMin = 256 << 10;
// A partition that had no backlog shows its new records only by delivering them. They may exceed the budget by this
// part of the buffer.
constexpr double kBeyondBudgetPart = 0.25;
// Partitions resume in step with the confirmed bytes, so the work per byte has a bound however many are paused.
constexpr size_t kResumedPerEvent = 2, kResumedAtOnceMax = 1024;
constexpr int64_t kBytesPerResumed = 32 << 10;
constexpr std::chrono::milliseconds kLateDelayMin{250}, kLateDelayAvoidingPauses{1'500};
constexpr std::chrono::seconds kLimitingDelayMin{1};
constexpr int kLateDelayFactor = 4;
constexpr int64_t kBusyBytesMin = 1 << 20;

int64_t PartOfBytes(double part, int64_t bytes) { return static_cast<int64_t>(part * static_cast<double>(bytes)); }

}  // namespace

// Records that fill the buffer keep responses of twice its size in memory, and further ones are arriving.
int64_t TargetRoom::buffer_bytes() const { return std::min(limits_.buffer_bytes, limits_.memory_bytes / 4); }

void TargetRoom::SetMemoryLimit(int64_t bytes) {
  limits_.memory_bytes = bytes;
  divided_at_ = {};
}

void TargetRoom::Count(const Share& share, int64_t bytes, TimePoint now) {
  total_bytes_ += bytes;
  if (share.account_ == nullptr) {
    unplaced_bytes_ += bytes;
    return;
  }
  share.account_->budget.Add(bytes, now);
  if (share.account_->is_late) late_bytes_ += bytes;
}

void TargetRoom::Place(Share& share, BrokerId broker, TimePoint now) {
  Account* const before = share.account_;
  if (broker == (before == nullptr ? BrokerId{-1} : before->broker)) return;
  const bool was_paused = share.is_paused();
  OnWithdrawn(share);
  Count(share, -share.bytes_, now);
  share.account_ =
      broker < BrokerId{0} ? nullptr : &accounts_.try_emplace(broker, broker, buffer_bytes()).first->second;
  if (share.account_ != nullptr) ++share.account_->shares;
  Count(share, share.bytes_, now);
  if (was_paused) owner_.Resume(share);
  if (before == nullptr) return;
  if (share.bytes_ > 0) ResumeSome(*before, kResumedPerEvent);
  if (--before->shares == 0) accounts_.erase(BrokerId(before->broker));
}

void TargetRoom::Remove(Share& share, TimePoint now) {
  OnWithdrawn(share);
  SetBytes(share, 0, now);
  Place(share, BrokerId{-1}, now);
}

void TargetRoom::SetBytes(Share& share, int64_t unconfirmed_bytes, TimePoint now) {
  const int64_t added = unconfirmed_bytes - std::exchange(share.bytes_, unconfirmed_bytes);
  if (added == 0) return;
  Count(share, added, now);
  if (added > 0 || share.account_ == nullptr) return;
  const bool is_empty = share.account_->budget.used_bytes() == 0;  // so no confirmation follows
  ResumeSome(*share.account_,
             is_empty ? kResumedAtOnceMax : kResumedPerEvent + static_cast<size_t>(-added / kBytesPerResumed));
}

void TargetRoom::OnConfirmed(const Share& share, int64_t bytes, TimePoint now) {
  if (share.account_ != nullptr) share.account_->budget.OnConfirmed(bytes, now);
  Divide(now);
}

void TargetRoom::OnFetched(Share& share, bool has_records, bool has_backlog, TimePoint now) {
  if (share.account_ == nullptr) return;
  Account& account = *share.account_;
  const bool was_paused = share.is_paused();
  if (!has_backlog) {
    OnWithdrawn(share);
    if (was_paused) owner_.Resume(share);  // else its lag would stay 0
  } else if (has_records || share.turn_ == Share::Turn::kNoBacklog) {
    // It has had its turn, or is new. Those that are paused come first.
    BecomeTurn(share, account.paused.empty() ? Share::Turn::kFetched : Share::Turn::kPaused);
  }
  if (share.is_paused()) owner_.Pause(share);
  if (!has_records && !has_backlog) return;
  Divide(now);
  if (IsOverBudget(account)) return PauseAll(account);
  if (has_records || (share.is_paused() && !was_paused)) ResumeSome(account, kResumedPerEvent);
}

void TargetRoom::BecomeTurn(Share& share, Share::Turn turn) {
  const auto list_of = [&share](Share::Turn of) -> std::list<Share*>& {
    return of == Share::Turn::kPaused ? share.account_->paused : share.account_->fetched;
  };
  const Share::Turn before = std::exchange(share.turn_, turn);
  if (turn == Share::Turn::kNoBacklog) {
    if (before != turn) list_of(before).erase(share.place_);
  } else if (before == Share::Turn::kNoBacklog) {
    share.place_ = list_of(turn).insert(list_of(turn).end(), &share);
  } else {
    list_of(turn).splice(list_of(turn).end(), list_of(before), share.place_);
  }
}

void TargetRoom::PauseAll(Account& account) {
  for (Share* const share : account.fetched) {
    share->turn_ = Share::Turn::kPaused;
    owner_.Pause(*share);
  }
  account.paused.splice(account.paused.begin(), account.fetched);  // they have not had their turn
}

void TargetRoom::ResumeSome(Account& account, size_t count) {
  if (IsOverBudget(account, kResumePart)) return;
  // A broker with enough to do gets no more partitions than fill its budget with one response each.
  if (IsOverBudget(account, kSuppliedPart) && !account.paused.empty()) {
    const int64_t each = std::max<int64_t>(WantedBytes(*account.paused.front()), kResponsePartBytesMin);
    const auto fitting = static_cast<size_t>((account.budget_bytes - account.budget.used_bytes()) / each + 1);
    count = std::min(count, fitting - std::min(fitting, account.fetched.size()));
  }
  for (; count > 0 && !account.paused.empty(); --count) {
    Share& share = *account.paused.front();
    BecomeTurn(share, Share::Turn::kFetched);
    owner_.Resume(share);
  }
}

void TargetRoom::Tick(TimePoint now) {
  Divide(now);
  for (auto& [broker, account] : accounts_) {
    if (IsOverBudget(account)) PauseAll(account);
    // The partitions that resumed last may bring no records, such as while their leader at the source is down.
    ResumeSome(account, account.budget.used_bytes() < kBusyBytesMin ? kResumedAtOnceMax : kResumedPerEvent);
  }
}

void TargetRoom::Divide(TimePoint now) {
  if (now - divided_at_ < kDivideEvery) return;
  divided_at_ = now;
  std::vector<BudgetNeed> needs;
  needs.reserve(accounts_.size());
  auto least_delay = std::chrono::nanoseconds::max();
  for (auto& [broker, account] : accounts_) {
    account.budget.SetRoundTrip(owner_.RoundTripTo(broker));
    needs.push_back(account.budget.Need(now));
    needs.back().has_backlog = !account.fetched.empty() || !account.paused.empty();
    least_delay = std::min(least_delay, account.budget.Delay(now));
  }
  const Budgets budgets = DivideBudgets(needs, buffer_bytes(), PartOfBytes(kNetworkPart, limits_.memory_bytes));
  total_budget_ = budgets.total_bytes;
  late_bytes_ = 0;
  const auto late_delay = avoids_pauses_ ? kLateDelayAvoidingPauses : kLateDelayMin;
  auto bytes = budgets.bytes.begin();
  for (auto& [broker, account] : accounts_) {
    account.budget_bytes = accounts_.size() == 1 ? total_budget_ : *bytes++;
    account.is_late = pauses() && account.budget.Delay(now) > late_delay + kLateDelayFactor * least_delay;
    if (account.is_late) late_bytes_ += account.budget.used_bytes();
  }
}

bool TargetRoom::IsFull(int64_t held_bytes) const {
  // These partitions have left the fetch, so their bytes must not hold up the others.
  const int64_t apart_bytes = pauses() ? late_bytes_ + unplaced_bytes_ : 0;
  return held_bytes >= limits_.memory_bytes || total_bytes_ >= PartOfBytes(kUnconfirmedPart, limits_.memory_bytes) ||
         total_bytes_ - apart_bytes >= total_budget_;
}

bool TargetRoom::WantsCopy(const Share& share, int64_t held_bytes) const {
  const bool is_late = share.account_ != nullptr && share.account_->is_late;
  return (is_late && held_bytes - total_bytes_ > buffer_bytes() / 2) ||
         held_bytes > PartOfBytes(kCopiesFromPart, limits_.memory_bytes);
}

bool TargetRoom::Takes(const Share& share) const {
  const Account* const account = share.account_;
  return account == nullptr || !IsOverBudget(*account) ||
         account->budget.used_bytes() - account->budget_bytes < PartOfBytes(kBeyondBudgetPart, buffer_bytes());
}

// Near brokers that are about as fast as each other wait together, which costs less than pauses. Far ones would then
// get their records in turns, and their connections would start slowly each time.
bool TargetRoom::IsOverBudget(const Account& account, double part) const {
  const bool is_held = account.is_late || (account.budget.is_far() && !avoids_pauses_);
  return pauses() && is_held && account.budget.used_bytes() >= PartOfBytes(part, account.budget_bytes);
}

bool TargetRoom::has_broker_over_budget() const {
  return std::ranges::any_of(accounts_, [this](const auto& each) { return IsOverBudget(each.second, kResumePart); });
}

bool TargetRoom::is_busy() const { return total_bytes_ >= std::min(kBusyBytesMin, buffer_bytes()); }

BrokerId TargetRoom::FindLimitingBroker(int64_t held_bytes, TimePoint now) const {
  const bool is_filling = 2 * total_bytes_ >= total_budget_ || IsFull(held_bytes);
  BrokerId slowest;
  std::chrono::nanoseconds longest{-1};
  for (const auto& [broker, account] : accounts_) {
    const std::chrono::nanoseconds delay = account.budget.Delay(now);
    const bool has_queue = is_filling || !account.paused.empty() || delay >= kLimitingDelayMin;
    if (account.budget.used_bytes() == 0 || !has_queue || delay <= longest) continue;
    slowest = broker;
    longest = delay;
  }
  return slowest;
}

// A partition has only five batches on their way, so a distant network needs a little of many partitions.
int32_t TargetRoom::WantedBytes(const Share& share) const {
  const Account* const account = share.account_;
  if (account == nullptr || !(account->budget.is_far() || account->is_late)) return 0;
  const int64_t partitions = std::ssize(account->fetched) + std::ssize(account->paused);
  const int64_t share_bytes = account->budget_bytes / std::max<int64_t>(partitions, 1);
  // A far partition fetches half of its share at a time, so the next records arrive while the previous ones are sent.
  const int64_t bytes = account->budget.is_far() ? share_bytes / 2 : share_bytes;
  return static_cast<int32_t>(std::clamp<int64_t>(bytes, kResponsePartBytesMin, std::numeric_limits<int32_t>::max()));
}

bool TargetRoom::HasShortTurns(const Share& share) const {
  return share.account_ != nullptr && share.account_->is_late && !share.account_->budget.is_far();
}

}  // namespace slipstream
