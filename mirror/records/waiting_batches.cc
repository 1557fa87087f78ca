#include "mirror/records/waiting_batches.h"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <iterator>
#include <system_error>
#include <utility>

#include "log/on_pool.h"
#include "mirror/records/joined_batches.h"

namespace slipstream {

void JoinWorkers::Join(std::vector<OutgoingRecords> batches, size_t joined_bytes_max, Done done) {
  try {
    if (!pool_ && threads_ > 0) pool_.emplace(threads_);
  } catch (const std::system_error&) {
    threads_ = 0;
  }
  jobs_.Spawn(RunJob(std::move(batches), joined_bytes_max, std::move(done)));
}

// `batches` keeps the responses until the job is back on the thread that counts their memory.
asio::awaitable<void> JoinWorkers::RunJob(std::vector<OutgoingRecords> batches, size_t joined_bytes_max, Done done) {
  std::vector<OutgoingRecords> joined;
  const std::function<absl::Status()> join = [&] {
    joined = JoinWaiting(batches, joined_bytes_max);
    return absl::OkStatus();
  };
  if (pool_) {
    (co_await OnPool(pool_->get(), join)).IgnoreError();
  } else {
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    co_await asio::post(executor, asio::use_awaitable);  // `done` must not run within Join
    join().IgnoreError();
  }
  done(std::move(joined));
}

void WaitingBatches::Add(OutgoingRecords records) {
  if (batches_.empty()) workers_.choice.CountWaiting(true);
  bytes_ += records.batch.size();
  batches_.push_back(std::move(records));
}

std::optional<OutgoingRecords> WaitingBatches::Next(size_t joined_bytes_max) {
  if (batches_.empty() || job_ != nullptr) return std::nullopt;
  // The next round trip carries up to kUnderWayMax batches without joining them.
  const bool at_any_cost = batches_.size() > kUnderWayMax && workers_.choice.joins(std::chrono::steady_clock::now());
  if (const size_t count = CountJoinable(batches_, joined_bytes_max, at_any_cost); count > 1) {
    std::vector<OutgoingRecords> first(batches_.begin(), batches_.begin() + static_cast<ptrdiff_t>(count));
    const auto is_compressed = [](const auto& each) { return RecordBatchView(each.batch).compression_code() != 0; };
    if (std::ranges::any_of(first, is_compressed)) {
      job_ = std::make_shared<WaitingBatches*>(this);
      workers_.Join(std::move(first), joined_bytes_max, [job = std::weak_ptr(job_), count](auto joined) {
        if (job.expired()) return;
        WaitingBatches& self = **job.lock();
        self.job_ = nullptr;
        self.Replace(count, std::move(joined));
        self.on_joined_();
      });
      return std::nullopt;
    }
    Replace(count, JoinWaiting(first, joined_bytes_max));
  }
  OutgoingRecords next = std::move(batches_.front());
  batches_.pop_front();
  bytes_ -= next.batch.size();
  if (batches_.empty()) workers_.choice.CountWaiting(false);
  return next;
}

void WaitingBatches::Replace(size_t count, std::vector<OutgoingRecords> joined) {
  for (; count > 0; --count, batches_.pop_front()) bytes_ -= batches_.front().batch.size();
  for (const OutgoingRecords& each : joined) bytes_ += each.batch.size();
  batches_.insert(batches_.begin(), std::make_move_iterator(joined.begin()), std::make_move_iterator(joined.end()));
}

void WaitingBatches::Clear() {
  if (!batches_.empty()) workers_.choice.CountWaiting(false);
  batches_.clear();
  bytes_ = 0;
  job_ = nullptr;
}

}  // namespace slipstream
