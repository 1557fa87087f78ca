#include "tools/mirror/records/waiting_batches.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "tools/mirror/records/joined_batches.h"

namespace slipstream {
namespace {

constexpr size_t kWrittenAheadBytes = 4 << 20;  // lets eight workers write for one partition

size_t WaitingBytesOf(const OutgoingRecords& records) {
  constexpr size_t kLikelyRatio = 6;
  const Rewrite* const rewrite = records.rewrite.get();
  if (rewrite == nullptr) return records.batch.size();
  const bool is_unpacked = rewrite->limits.without_compression && rewrite->batches.front().compression_code() != 0;
  return rewrite->bytes * (is_unpacked ? kLikelyRatio : 1);
}

}  // namespace

void WaitingBatches::Add(OutgoingRecords records) {
  if (empty()) workers_.choice.CountWaiting(true);
  bytes_ += WaitingBytesOf(records);
  later_.push_back(std::move(records));
  MoveUp();
}

void WaitingBatches::MoveUp() {
  while (!later_.empty() && first_bytes_ < kWrittenAheadBytes) {
    const auto next = later_.begin();
    first_.splice(first_.end(), later_, next);
    first_bytes_ += WaitingBytesOf(*next);
    if (next->rewrite != nullptr) StartJob(next, 1, [pending = *next] { return RewriteBatches(pending); });
  }
}

std::optional<OutgoingRecords> WaitingBatches::Next(size_t joined_bytes_max) {
  if (empty() || is_joining_ || first_.front().rewrite != nullptr) return std::nullopt;
  // The next round trip carries up to kUnderWayMax batches without joining them.
  const bool at_any_cost =
      first_.size() + later_.size() > kUnderWayMax && workers_.choice.joins(std::chrono::steady_clock::now());
  if (const size_t count = CountJoinable(first_, joined_bytes_max, at_any_cost); count > 1) {
    std::vector<OutgoingRecords> batches(first_.begin(), std::next(first_.begin(), static_cast<ptrdiff_t>(count)));
    const auto is_compressed = [](const auto& each) { return RecordBatchView(each.batch).compression_code() != 0; };
    if (std::ranges::any_of(batches, is_compressed)) {
      is_joining_ = true;
      StartJob(first_.begin(), count,
               [joined = std::move(batches), joined_bytes_max] { return JoinWaiting(joined, joined_bytes_max); });
      return std::nullopt;
    }
    Replace(first_.begin(), count, JoinWaiting(batches, joined_bytes_max));
  }
  OutgoingRecords next = std::move(first_.front());
  first_.pop_front();
  bytes_ -= next.batch.size();
  first_bytes_ -= next.batch.size();
  MoveUp();
  if (empty()) workers_.choice.CountWaiting(false);
  return next;
}

// `write` keeps the responses until the job is back on the thread that counts their memory.
void WaitingBatches::StartJob(Batches::iterator begin, size_t count, std::function<Written()> write) {
  if (jobs_ == nullptr) jobs_ = std::make_shared<WaitingBatches*>(this);
  const std::weak_ptr<WaitingBatches*> owner = jobs_;
  const auto written = std::make_shared<Written>();
  auto work = [owner, written, call = std::move(write)] {
    if (!owner.expired()) *written = call();
  };
  workers_.Run(std::move(work), [owner, written, begin, count] {
    if (owner.expired()) return;
    WaitingBatches& self = **owner.lock();
    if (!written->ok()) return self.on_written_(written->status());
    if (begin->rewrite == nullptr) self.is_joining_ = false;
    self.Replace(begin, count, std::move(**written));
    self.MoveUp();
    if (self.empty()) self.workers_.choice.CountWaiting(false);
    self.on_written_(absl::OkStatus());
  });
}

void WaitingBatches::Replace(Batches::iterator begin, size_t count, std::vector<OutgoingRecords> written) {
  const size_t later_bytes = bytes_ - first_bytes_;
  for (; count > 0; --count, begin = first_.erase(begin)) first_bytes_ -= WaitingBytesOf(*begin);
  for (const OutgoingRecords& each : written) first_bytes_ += each.batch.size();
  first_.insert(begin, std::make_move_iterator(written.begin()), std::make_move_iterator(written.end()));
  bytes_ = first_bytes_ + later_bytes;
}

void WaitingBatches::Clear() {
  if (!empty()) workers_.choice.CountWaiting(false);
  first_.clear();
  later_.clear();
  bytes_ = first_bytes_ = 0;
  is_joining_ = false;
  jobs_ = nullptr;
}

}  // namespace slipstream
