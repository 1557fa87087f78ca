// Implements controller::Member: MemberCore, with one thread for reports, one for the work on the replicas, and one
// that stores the version seen. None of them waits for another.
#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controller/embedded/member_core.h"
#include "controller/member/seen_state.h"
#include "embed/callback_thread.h"
#include "embed/replicas/cluster/view_source.h"
#include "embed/replicas/engine.h"
#include "slipstream/member.h"

namespace slipstream {

// Any thread may call the public functions. Most mean what those of Member do.
class MemberEngine final : public ViewSource {
 public:
  using Member = controller::Member;
  using Status = Replicas::Status;

  explicit MemberEngine(const Member::Options& options)
      : send_(options.send), on_change_(options.on_change), has_own_event_loop_(options.replicas.own_event_loop) {}
  ~MemberEngine() { (void)Close(); }

  Status Open(const Member::Options& options);  // once
  void Start();                                 // once, after Open
  Status Close();

  Replicas& replicas() { return *replicas_; }
  Replicas::Engine& engine() { return *replicas_->engine_; }
  bool IsInCallback();
  embedded::MemberPhase phase() const;
  Status Apply(absl::string_view bytes);
  void ReportNow();
  Status Leave(std::chrono::milliseconds timeout);

 private:
  using SteadyClock = std::chrono::steady_clock;

  Replicas::Options WithCallbacks(Replicas::Options options);
  absl::Status OpenSeenState(const Replicas::Options& options);
  // Calls `change(core)` under the lock, and wakes the threads. After an exception the member ends.
  void ChangeCore(const auto& change);
  void RunUntilEnd(void (MemberEngine::*loop)());
  void End(absl::string_view why);     // so that the controller declares this broker dead
  void Warn(const std::string& text);  // unless it was said in the last minute
  void WatchController();              // REQUIRES: the mutex is held

  void SendReports();
  void SendReport();
  void StoreSeenVersions();
  void DriveReplicas();

  // In member_engine_work.cc.
  embedded::WorkOutcome Do(const embedded::MemberWork& work);
  void SetBrokers(const std::map<BrokerId, embedded::BrokerEntry>& brokers);
  std::vector<KafkaError> Stop(const std::vector<StoppedReplica>& stopped);
  // Returns the topics whose settings are refused.
  std::set<std::string> Configure(const std::map<std::string, embedded::TopicEntry>& topics);
  std::vector<KafkaError> Become(const std::vector<AssignedPartition>& states,
                                 const std::set<std::string>& refused_topics);
  std::map<TopicPartition, ReplicaLog> DescribeLogs(const std::vector<TopicPartition>& partitions);
  std::optional<embedded::Inventory> FindLogs();
  bool CarryOutAdoption(const embedded::MemberWork& work);

  const decltype(Member::Options::send) send_;
  const decltype(Member::Options::on_change) on_change_;
  const bool has_own_event_loop_;

  // Under the mutex.
  std::condition_variable changed_;
  std::unique_ptr<embedded::MemberCore> core_;  // nullptr: before Open has ended
  StateVersion to_store_;
  std::map<std::string, SteadyClock::time_point> warned_;
  SteadyClock::time_point replied_at_;  // of the last reply with states
  const SteadyClock::time_point opened_at_ = SteadyClock::now();
  bool is_without_controller_ = false;
  bool is_report_wanted_ = false;
  bool is_report_posted_ = false;  // to the embedder's event loop
  bool has_ended_ = false;

  std::unique_ptr<Replicas> replicas_;
  std::mutex seen_mutex_;  // of the next one; taken before `mutex`
  std::unique_ptr<SeenState> seen_;
  CallbackThread reporter_, driver_, storer_;
};

}  // namespace slipstream
