#include "tools/verify/records/comparing_threads.h"

#include <algorithm>
#include <numeric>
#include <system_error>
#include <utility>

#include "log/base/machine_limits.h"
#include "log/base/thread_load.h"

namespace slipstream {
namespace {

size_t ComparingThreadsMax(int32_t setting) {
  constexpr int64_t kFitIntoFullMemory = 16;  // each has its own responses
  if (setting != kThreadsAsNeeded) return ThreadsAtMost(setting);
  return std::min(ThreadsAtMost(setting), static_cast<size_t>(FitToMemory(kFitIntoFullMemory)));
}

}  // namespace

ComparingThreads::ComparingThreads(size_t partitions, int32_t setting, Help help)
    : partitions_(partitions), setting_(setting), help_(std::move(help)), threads_max_(ComparingThreadsMax(setting)) {}

ComparingThreads::~ComparingThreads() { JoinThreads(); }

ComparingThreads::Share ComparingThreads::Start() {
  Share own(partitions_);
  std::iota(own.begin(), own.end(), size_t{0});
  const std::lock_guard guard(mutex_);
  for (size_t threads = std::min(ThreadsAtStart(setting_), partitions_); threads > 1; --threads) {
    const auto given = own.end() - static_cast<ptrdiff_t>(own.size() / threads);
    if (!StartThread(Share(given, own.end()))) break;
    own.erase(given, own.end());
  }
  return own;
}

bool ComparingThreads::StartThread(const Share& share) {
  try {
    further_.emplace_back([this, share] {
      try {
        help_(*this, share);
      } catch (const std::system_error&) {  // no descriptors for its io_context
        Stop();
      } catch (...) {
        Stop();
        const std::lock_guard guard(mutex_);
        thrown_ = std::current_exception();
      }
    });
    return true;
  } catch (const std::system_error&) {
    threads_max_ = 1;
    return false;
  }
}

std::optional<ComparingThreads::Share> ComparingThreads::Next() {
  std::unique_lock lock(mutex_);
  ++idle_;
  changed_.notify_all();
  changed_.wait(lock, [this] { return is_stopping_ || !offered_.empty() || idle_ > further_.size(); });
  if (is_stopping_ || offered_.empty()) return std::nullopt;
  --idle_;
  Share share = std::move(offered_.back());
  offered_.pop_back();
  return share;
}

void ComparingThreads::Offer(Share& share, size_t next, bool is_overloaded) {
  const std::lock_guard guard(mutex_);
  const bool has_idle = idle_ > offered_.size();
  const bool may_start = is_overloaded && further_.size() + 1 < threads_max_;
  if (is_stopping_ || next >= share.size() || !(has_idle || may_start)) return;
  const auto given = share.begin() + static_cast<ptrdiff_t>(next + (share.size() - next) / 2);
  if (has_idle) {
    offered_.emplace_back(given, share.end());
    changed_.notify_all();
  } else if (!StartThread(Share(given, share.end()))) {
    return;
  }
  share.erase(given, share.end());
}

void ComparingThreads::Add(size_t partition, PartitionFindings findings) {
  const std::lock_guard guard(mutex_);
  if (findings.has_further_keys) with_further_keys_.insert(findings.partition().topic);
  waiting_.emplace(partition, std::move(findings));
  for (; !waiting_.empty() && waiting_.begin()->first == reported_; ++reported_) {
    waiting_.begin()->second.Report();
    waiting_.erase(waiting_.begin());
  }
}

bool ComparingThreads::Stop() {
  const std::lock_guard guard(mutex_);
  if (further_.empty()) return false;
  is_stopping_ = true;
  changed_.notify_all();
  return true;
}

bool ComparingThreads::is_stopping() const {
  const std::lock_guard guard(mutex_);
  return is_stopping_;
}

size_t ComparingThreads::count() const {
  const std::lock_guard guard(mutex_);
  return further_.size() + 1;
}

void ComparingThreads::JoinThreads() {
  Stop();  // further_ grows no more
  for (std::thread& thread : further_) thread.join();
  further_.clear();
}

ComparingThreads::Share ComparingThreads::Join() {
  JoinThreads();
  if (thrown_) std::rethrow_exception(thrown_);
  threads_max_ = 1;
  idle_ = 0;
  is_stopping_ = false;
  Share left;
  for (size_t partition = reported_; partition < partitions_; ++partition)
    if (!waiting_.contains(partition)) left.push_back(partition);
  return left;
}

std::set<std::string> ComparingThreads::ReportTheRest() {
  for (auto& [partition, findings] : std::exchange(waiting_, {})) findings.Report();
  return with_further_keys_;
}

}  // namespace slipstream
