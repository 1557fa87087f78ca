// What runs behind slipstream::Follower: a control thread with a TopicFollower and the logs it writes.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "embed/callback_thread.h"
#include "fetcher/tier/local_remote_storage.h"
#include "fetcher/topic_follower.h"
#include "settings/follow_limits.h"
#include "settings/follow_settings.h"
#include "slipstream/follower.h"

namespace slipstream {

// Any thread may call the public functions, also from the listener; only Close returns kFailedPrecondition there. Those
// that wait return kCancelled after Close.
class Follower::Engine {
 public:
  using Listener = std::function<void(const Event& event)>;  // may be empty

  Engine(FollowSettings settings, Listener listener);
  ~Engine() { Close().IgnoreError(); }
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  absl::Status Start();  // once
  absl::Status WaitUntilCaughtUp(std::chrono::milliseconds timeout);
  std::vector<PartitionSnapshot> Snapshots();
  absl::Status Read(const TopicPartition& partition, Offset offset, size_t bytes_max, Records& records);
  void Stop();
  absl::Status Close();

 private:
  void Run();  // the control thread
  absl::Status Follow();
  absl::StatusOr<std::string> FindCluster();
  void OnEnded(const absl::Status& result);
  void Tell(const Event& event);

  // Runs `work` on the control thread soon. False: that has ended; `work` may also be destroyed without a call.
  bool Post(std::function<void()> work);
  // Runs it there and waits for its end.
  absl::Status Call(absl::FunctionRef<void()> work);
  // Runs `look` on the thread that owns the partition's log, and waits for its end. What `look` writes to must be its
  // own: after an error it may still run.
  absl::Status LookAt(const TopicPartition& partition, const std::function<void(PartitionLog& log)>& look);

  std::string DescribeWhatIsBehind() const;
  bool AllNamedAreFollowed() const;

  FollowSettings settings_;
  const Listener listener_;
  LocalRemoteStorage remote_storage_;
  FollowLimits limits_;
  std::promise<absl::Status> started_;

  std::mutex io_mutex_;
  std::unique_ptr<asio::io_context> io_;  // changed under the mutex; nullptr once the control thread has ended

  // The control thread's.
  std::unique_ptr<LogManager> logs_;  // outlives the follower, whose threads use them
  std::unique_ptr<TopicFollower> follower_;
  bool has_started_ = false, ended_ = false, closing_ = false;
  absl::Status result_;  // of the run, then of all; for others once the thread has been joined

  CallbackThread callbacks_;
  std::mutex close_mutex_;
  std::thread thread_;  // joined under close_mutex_
};

}  // namespace slipstream
