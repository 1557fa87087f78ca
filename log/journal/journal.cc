// Journal: adding entries, and writing them.
#include "log/journal/journal.h"

#include <unistd.h>

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <exception>
#include <utility>

#include "log/base/async_event.h"
#include "log/base/rounding.h"
#include "log/base/status.h"
#include "log/base/trouble.h"

namespace slipstream {

// The coroutines of one thread that wait for one write. Only the first of them goes to a disk thread.
struct Journal::Waiters {
  explicit Waiters(const asio::any_io_executor& executor) : ended(executor) {}

  AsyncEvent ended;
  std::optional<absl::Status> result;
};

std::shared_ptr<Journal> Journal::Create(FileIo& io, std::filesystem::path log_dir,
                                         std::shared_ptr<DirectoryHealth> health, std::shared_ptr<WriteBackPacer> pacer,
                                         Clock& clock, const JournalOptions& options) {
  const auto destroy = [](Journal* journal) {
    if (!journal->IsInherited()) delete journal;
  };
  return {new Journal(io, std::move(log_dir), std::move(health), std::move(pacer), clock, options), destroy};
}

Journal::Journal(FileIo& io, std::filesystem::path log_dir, std::shared_ptr<DirectoryHealth> health,
                 std::shared_ptr<WriteBackPacer> pacer, Clock& clock, const JournalOptions& options)
    : io_(io),
      log_dir_(std::move(log_dir)),
      health_(std::move(health)),
      pacer_(std::move(pacer)),
      clock_(clock),
      options_(options),
      process_(::getpid()) {}

std::optional<uint64_t> Journal::Add(const std::shared_ptr<JournalHistory>& history, JournalEntry entry, Offset end,
                                     const std::shared_ptr<File>& segment) {
  const std::lock_guard guard(mutex_);
  if (!is_ready()) return std::nullopt;
  const size_t bytes = open_bytes_ + EncodedBytes(entry);
  const uint64_t write_end = open_position_ + RoundUp(bytes, JournalLayout::kBlockBytes);
  if (bytes > layout_.write_bytes_max || write_end > mark_.position + layout_.ring_bytes) return std::nullopt;

  if (history->state_ == JournalHistory::State::kPassed) {
    if (histories_.size() == JournalMark::kForgottenMax) return std::nullopt;  // so that Forget always has room
    histories_.push_back(history);
    history->state_ = JournalHistory::State::kCounts;
    history->id_ = ++last_history_;
  }
  SLIP_CHECK(history->state_ == JournalHistory::State::kCounts);
  if (history->unsynced_ != segment) {  // a log gets a new descriptor only when it syncs its files
    history->unsynced_ = segment;
    history->oldest_unsynced_ = open_position_;
  }
  history->newest_ = open_position_;
  history->end_ = end;

  entry.history = history->id_;
  EncodeEntry(entry, open_buffer_->span().subspan(std::exchange(open_bytes_, bytes)));
  return open_position_;
}

std::shared_ptr<Journal::Waiters> Journal::FindWaiters(const IoQueue& queue, uint64_t position) {
  const std::lock_guard guard(mutex_);
  const auto found = std::ranges::find_if(
      waiters_, [&](const WaitersOfWrite& each) { return each.queue == &queue && each.position == position; });
  return found == waiters_.end() ? nullptr : found->waiters.lock();
}

asio::awaitable<absl::Status> Journal::Commit(IoQueue& queue, uint64_t position) {
  if (const std::shared_ptr<Waiters> others = FindWaiters(queue, position)) {
    while (!others->result) co_await others->ended.Wait();
    co_return *others->result;
  }

  const auto waiters = std::make_shared<Waiters>(co_await asio::this_coro::executor);
  {
    const std::lock_guard guard(mutex_);
    std::erase_if(waiters_, [](const WaitersOfWrite& each) { return each.waiters.expired(); });
    waiters_.push_back({&queue, position, waiters});
  }

  absl::Status written = absl::InternalError("");  // after an exception; without a message it needs no memory
  std::exception_ptr thrown;
  try {
    co_await LetOthersRun();  // the other logs of this request or response add their entries
    const std::function<absl::Status()> write = [this, position] { return WriteUpTo(position); };
    written = co_await queue.DoBlocking(write);
  } catch (...) {
    thrown = std::current_exception();
  }

  waiters->result = written;
  waiters->ended.NotifyAll();
  if (thrown) std::rethrow_exception(thrown);
  co_return written;
}

// One write runs at a time. The next one begins as soon as it ends, with all entries that have come by then.
absl::Status Journal::WriteUpTo(uint64_t position) {
  std::unique_lock lock(mutex_);
  while (durable_end_ <= position) {
    if (is_writing_) {
      write_ended_.wait(lock);
    } else if (health_->offline()) {
      return health_->cause();
    } else {
      WriteOpenBuffer(lock);
    }
  }
  return absl::OkStatus();
}

void Journal::WriteOpenBuffer(std::unique_lock<std::mutex>& lock) {
  const JournalWrite write{.position = open_position_,
                           .mark_number = mark_.number,
                           .bytes = static_cast<uint32_t>(std::exchange(open_bytes_, JournalWrite::kHeaderBytes))};
  open_position_ = layout_.PositionAfter(write.position, write.bytes);
  std::swap(open_buffer_, other_buffer_);
  const std::span<std::byte> buffer = other_buffer_->span();
  is_writing_ = true;

  lock.unlock();
  const bool is_durable = WriteBlocks(SealWrite(write, generation_, buffer), layout_.PlaceOfWrite(write.position)).ok();
  lock.lock();

  is_writing_ = false;
  if (is_durable) durable_end_ = open_position_;
  write_ended_.notify_all();
  if (IsFilling()) has_work_.notify_one();
}

absl::Status Journal::WriteBlocks(ByteSpan blocks, FilePosition at) {
  absl::Status written;
  try {
    written = file_->WriteDurablyAt(blocks, at);
    if (!written.ok()) written = Restate(written, absl::StatusCode::kUnavailable);
  } catch (const std::bad_alloc&) {  // only the message of an error needs memory
    written = absl::UnavailableError("");
  }
  if (!written.ok()) health_->TakeOffline(written);
  return written;
}

void Journal::Release(JournalHistory& history, Offset end) {
  std::shared_ptr<File> synced;  // closed without the lock
  const std::lock_guard guard(mutex_);
  if (end >= history.end_) synced = std::move(history.unsynced_);
}

// An entry that is not written yet needs no waiting: marks name its history until one has passed it.
absl::Status Journal::Forget(std::span<const std::shared_ptr<JournalHistory>> histories) {
  for (const std::shared_ptr<JournalHistory>& history : histories) SLIP_RETURN_IF_ERROR(SyncFileOf(*history));

  std::unique_lock lock(mutex_);
  for (const std::shared_ptr<JournalHistory>& history : histories)
    if (history->state_ == JournalHistory::State::kCounts) history->state_ = JournalHistory::State::kForgetting;
  lock.unlock();

  const std::lock_guard one_mark(mark_mutex_);
  lock.lock();
  const bool is_done = std::ranges::none_of(  // by the mark of another caller
      histories, [](const auto& history) { return history->state_ == JournalHistory::State::kForgetting; });
  lock.unlock();
  return is_done ? absl::OkStatus() : WriteMark();
}

}  // namespace slipstream
