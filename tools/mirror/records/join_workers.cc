#include "tools/mirror/records/join_workers.h"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "log/base/block_signals.h"
#include "log/base/machine_limits.h"

namespace slipstream {
namespace {

// Joining is a choice, and buys its speed with CPU time. So it counts on four spare cores at most.
size_t ThreadsWorthJoining(size_t threads_max) {
  return std::min({threads_max, size_t{4}, std::max<size_t>(UsableCores(), 2) - 1});
}

}  // namespace

// Any thread may call it. It lives as long as one of its users.
class JoinWorkers::Threads {
 public:
  static std::shared_ptr<Threads> OfProcess() {
    static std::mutex mutex;
    static std::weak_ptr<Threads> shared;
    const std::lock_guard guard(mutex);
    std::shared_ptr<Threads> threads = shared.lock();
    if (threads == nullptr) shared = threads = std::make_shared<Threads>();
    return threads;
  }

  ~Threads() {
    {
      const std::lock_guard guard(mutex_);
      is_closed_ = true;
    }
    has_task_.notify_all();
  }

  // Returns false if there is no thread, and the system refuses one.
  bool Post(const JoinWorkers* user, size_t threads_max, std::function<void()> call) {
    {
      const std::lock_guard guard(mutex_);
      try {
        if (tasks_.size() + running_.size() >= threads_.size() && threads_.size() < threads_max)
          threads_.emplace_back([this] { Work(); });
      } catch (const std::system_error&) {
        if (threads_.empty()) return false;
      }
      tasks_.push_back({user, std::move(call)});
    }
    has_task_.notify_one();
    return true;
  }

  // Afterwards no thread uses anything of `user`.
  void Withdraw(const JoinWorkers* user) {
    std::unique_lock lock(mutex_);
    std::erase_if(tasks_, [user](const Task& task) { return task.user == user; });
    task_ended_.wait(lock, [&] { return !running_.contains(user); });
  }

 private:
  struct Task {
    const JoinWorkers* user;
    std::function<void()> call;
  };

  void Work() {
    BlockSignals();
    std::unique_lock lock(mutex_);
    for (;;) {
      has_task_.wait(lock, [this] { return is_closed_ || !tasks_.empty(); });
      if (is_closed_) return;
      const Task task = std::move(tasks_.front());
      tasks_.pop_front();
      const auto running = running_.insert(task.user);
      lock.unlock();
      task.call();
      lock.lock();
      running_.erase(running);
      task_ended_.notify_all();
    }
  }

  std::mutex mutex_;  // guards everything below
  std::condition_variable has_task_, task_ended_;
  std::deque<Task> tasks_;
  std::multiset<const JoinWorkers*> running_;
  bool is_closed_ = false;
  std::vector<std::jthread> threads_;
};

JoinWorkers::JoinWorkers(asio::io_context& io, size_t threads_max)
    : choice(ThreadsWorthJoining(threads_max)),
      io_(io),
      threads_max_(std::min(threads_max, UsableCores())),
      ended_(io.get_executor()),
      self_(std::make_shared<JoinWorkers*>(this)) {}

JoinWorkers::~JoinWorkers() {
  if (threads_ != nullptr) threads_->Withdraw(this);
}

void JoinWorkers::Run(std::function<void()> work, std::function<void()> done) {
  jobs_.push_back({std::move(work), std::move(done), nullptr, asio::make_work_guard(io_)});
  const auto job = std::prev(jobs_.end());
  const std::weak_ptr<JoinWorkers*> self = self_;
  if (threads_max_ > 0) {
    if (threads_ == nullptr) threads_ = Threads::OfProcess();
    const auto on_worker = [&io = io_, self, job] {
      try {
        job->work();
      } catch (...) {
        job->thrown = std::current_exception();
      }
      asio::post(io, [self, job] {
        if (const auto workers = self.lock()) (*workers)->Finish(job);
      });
    };
    if (threads_->Post(this, threads_max_, on_worker)) return;
    threads_max_ = 0;
  }
  asio::post(io_, [self, job] {  // `done` must not run within Run
    const auto workers = self.lock();
    if (workers == nullptr) return;
    job->work();
    (*workers)->Finish(job);
  });
}

void JoinWorkers::Finish(Jobs::iterator job) {
  Jobs finished;
  finished.splice(finished.end(), jobs_, job);
  if (jobs_.empty()) ended_.NotifyAll();
  if (job->thrown) std::rethrow_exception(job->thrown);
  job->done();
}

asio::awaitable<void> JoinWorkers::WaitForAll() {
  while (!jobs_.empty()) co_await ended_.Wait();
}

}  // namespace slipstream
