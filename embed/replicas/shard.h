// One of the leader_threads of slipstream::Replicas: a thread with its share of the partitions, and a server for their
// followers. The shards of a broker have the log dirs in common, and little else.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/broker.h"
#include "broker/replicas/configured_topics.h"
#include "embed/control_thread.h"
#include "embed/replicas/append_inbox.h"
#include "embed/replicas/conversions.h"
#include "embed/replicas/embedder_channel.h"
#include "embed/replicas/led_appends.h"
#include "embed/replicas/led_requests.h"
#include "embed/replicas/replica_reads.h"
#include "embed/replicas/settings.h"

namespace slipstream {

// What the shards of a broker have in common. Any thread may use it.
struct ShardGroup {
  std::function<void(const FollowNotice&)> notice;
  std::function<void(const absl::Status& why)> fail_all;  // calls ReplicaShard::Fail of each
  std::function<void(size_t shard, const std::set<TopicPartition>&)> on_unwritable, on_blocked;
  EmbedderChannel::Ask ask_for_isr;
  TransactionChecks::Ask ask_for_transaction;
  std::shared_ptr<LogsTurn::Shared> logs_turn = std::make_shared<LogsTurn::Shared>();
  std::atomic<int64_t> broker_epoch{-1};
  std::atomic<int> users_of_logs{0};  // the last one closes them
  std::atomic<bool> failed{false};    // an exception has ended a shard
  // Set in the LogsTurn: Delete has taken a log that the controller may count on.
  std::atomic<bool> has_lost_log{false};
  std::atomic<bool> has_had_role{false};   // Become has made this broker a leader or a follower
  std::optional<ConfiguredTopics> topics;  // the first shard makes it when it opens
};

class ReplicaShard final : private ClusterMembership {
 public:
  using Status = Replicas::Status;

  // `group` and `calls` outlive this.
  ReplicaShard(size_t index, ReplicasSettings settings, ShardGroup& group, EmbedderCalls& calls);
  ~ReplicaShard() override { Close().IgnoreError(); }

  // For other threads.
  // `first`: the shard that has opened the log dirs; nullptr: this one does. REQUIRES: no shard serves yet.
  absl::Status Open(const ReplicaShard* first);
  size_t index() const { return index_; }
  const std::string& address() const { return address_; }
  int64_t clean_stop_epoch() const { return group_.has_lost_log ? -1 : clean_stop_epoch_; }
  const std::vector<Uuid>& log_dir_ids() const { return log_dir_ids_; }  // of the first shard
  Uuid IdInUse(const std::string& topic) const { return settings_.replicas.fences->IdInUse(topic); }
  // Runs `work(result)`, a coroutine that returns a Status, on the shard's thread. Then calls `report(status, result)`
  // there; or on any thread, if the shard is closed first.
  template <class Result, class Work, class Report>
  void Start(Result result, Work work, Report report);
  // Runs `work()` likewise, and waits for it. `work` returns a Status, or is a coroutine that does.
  Status Await(std::function<asio::awaitable<Status>()> work);
  Status Call(const std::function<Status()>& work);
  // As a Start of `work(i)` for each i below `count`, in this order, but with one hand-over. Calls `report(i, status)`
  // once for each, also if there is no memory to start it.
  template <class Work, class Report>
  void StartEach(size_t count, const Work& work, const Report& report);
  void Append(AppendCalls& calls) { inbox_.Add(calls); }  // takes them, and has each `done` called
  void AppendRecord(const Replicas::RecordRequest& request, RecordPack::Done& done, bool reports_at_once) {
    inbox_.AddRecord(request, done, reports_at_once);
  }
  void Post(std::function<void()> work);  // has no effect after Close
  void AnswerCheck(uint64_t id, KafkaError error);
  void Fail(const absl::Status& why);  // ends the shard, as an exception on its thread does
  absl::Status Close();                // one thread at a time

  // For `work`.
  Status Serve();  // once
  // Passes the data of each Envelope request to `handle`. Unless that fails, any thread must call `respond` once,
  // within seconds. In shard_envelopes.cc.
  using EnvelopeHandler =
      std::function<absl::Status(ByteSpan data, std::function<void(std::vector<std::byte>)> respond)>;
  void ServeEnvelopes(EnvelopeHandler handle);
  LedRequests& led() { return *led_; }
  ReplicaReads& reads() { return *reads_; }
  Status ExplainClosing(Status status) const;  // replaces an error that the closing of this shard has caused
  asio::awaitable<Status> Apply(MetadataDelta delta, DeltaResult& result);
  asio::awaitable<Status> SetBrokerEpoch(int64_t epoch);
  void SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs);
  asio::awaitable<Status> Configure(const std::string& topic);  // applies what ShardGroup::topics has now
  void GiveWayWhenCutOff(std::function<bool(const TopicPartition&)> has_successor) {
    replicas_->GiveWayWhenCutOff(std::move(has_successor));
  }
  void SetControllerReachable(std::function<bool()> is_reachable) { controller_.SetReachable(std::move(is_reachable)); }
  // Calls `tell` at once, and after each change.
  void WatchHealth(const std::function<void(const ReplicaHealth&)>& tell) {
    replicas_->OnHealth([this, tell] { tell(replicas_->health()); });
    tell(replicas_->health());
  }
  ReplicationThrottles& throttles() { return broker_->throttles(); }
  // shard_reports.cc. The first returns those of all shards; the others add those of this one.
  asio::awaitable<Status> ListLogs(std::vector<TopicPartition>& partitions);
  // As ListLogs, with the newest epochs that states have named. kUnavailable: a log dir is offline.
  asio::awaitable<Status> ListFences(std::map<TopicPartition, ReplicaFence>& fences);
  asio::awaitable<Status> AddReplicas(std::vector<Replicas::Replica>& all);
  void AddCounters(Replicas::Counters& all);

 private:
  Status Closed() const;  // why nothing can be done any more
  // Call it when the coroutine of a Start has ended. Returns the status to report.
  Status EndCall(const std::exception_ptr& thrown, Status status);
  void RefuseAppends(AppendCalls& calls) const;
  absl::Status OpenBroker(const ReplicaShard* first);
  absl::Status OpenAll(const ReplicaShard* first);
  void CloseAll(const absl::Status& why);
  absl::Status CloseLogs();
  asio::awaitable<bool> StopAll();
  bool StopAfterFailure(const absl::Status& failure);
  void Abandon();
  asio::awaitable<void> BeforeApply(const MetadataDelta& delta);
  asio::awaitable<Status> SaveConfiguredTopics();
  int64_t EpochOf(BrokerId broker) const;  // -1: unknown
  void Notice(NoticeSeverity severity, std::string text) const {
    group_.notice({.severity = severity, .text = std::move(text)});
  }
  Replicas::Replica Describe(const ReplicaManager::Replica& replica,
                             const std::map<TopicPartition, LogOffsets>& followed);
  asio::awaitable<absl::Status> ServeEnvelope(const EnvelopeHandler& handle, ClientRequest& from);
  void ReportStart();
  asio::awaitable<Status> ReportOfflineLogDir(LogManager::OfflineDirectory offline);
  void ReportLeadersWithoutAddress();

  // ClusterMembership. The embedder serves its clients itself.
  void ChangeRequests(RequestTable& requests) override;
  std::optional<GroupHost> FindGroupHost() const override { return std::nullopt; }
  ReplicaManager* replicas() override { return replicas_.get(); }
  bool IsCurrent(BrokerId broker, int64_t epoch) const override { return epoch < 0 || epoch >= EpochOf(broker); }
  void OnMaintained() override;

  const size_t index_;
  ReplicasSettings settings_;
  ShardGroup& group_;
  EmbedderCalls& calls_;
  std::string address_;            // set by Open
  int64_t clean_stop_epoch_ = -1;  // likewise
  std::vector<Uuid> log_dir_ids_;  // likewise
  ControlThread control_;
  EmbedderChannel controller_;
  AppendInbox inbox_;

  // The thread's, in the order of their creation.
  std::unique_ptr<IoQueue> queue_;
  std::unique_ptr<Broker> broker_;
  RequestTable* requests_ = nullptr;  // of broker_
  std::unique_ptr<ReplicaManager> replicas_;
  const PartitionFetchers* fetchers_ = nullptr;  // of replicas_
  std::unique_ptr<TransactionChecks> checks_;
  std::unique_ptr<LedRequests> led_;
  std::unique_ptr<LedAppends> appends_;
  std::unique_ptr<ReplicaReads> reads_;
  std::unique_ptr<AsyncEvent> calls_ended_;
  size_t running_calls_ = 0;
  Replicas::Counters counters_;                // those of appends_ and reads_
  std::vector<std::string> start_lines_;       // what the broker says while it opens
  std::set<std::filesystem::path> offline_;    // log dirs that were reported
  std::set<BrokerId> without_address_;         // leaders that were reported
  std::map<BrokerId, int64_t> broker_epochs_;  // of the others
  size_t running_saves_ = 0;                   // of SaveConfiguredTopics
  bool is_open_ = false, closing_ = false;
  bool has_ended_wait_ = false;  // see ConfiguredTopics::TopicsThatHaveWaited
  absl::Status closed_;          // the result of Close; for others once the thread has ended

  bool has_thread_ = false;  // of the thread that calls Open and Close
};

template <class Result, class Work, class Report>
void ReplicaShard::Start(Result result, Work work, Report report) {
  // Reports once its last owner has gone, so also if the thread ends first.
  struct Pending {
    ~Pending() { report(status ? *std::move(status) : shard.Closed(), result); }
    ReplicaShard& shard;
    Result result;
    Work work;
    Report report;
    std::optional<Status> status = {};
  };
  auto* const made = new Pending{*this, std::move(result), std::move(work), std::move(report)};
  try {
    Post([this, pending = std::shared_ptr<Pending>(made)]() mutable {
      if (closing_ || group_.failed) return;  // after a failure elsewhere this shard is about to close
      asio::awaitable<Status> running = pending->work(pending->result);
      ++running_calls_;
      asio::co_spawn(control_.io(), std::move(running),
                     [this, pending = std::move(pending)](const std::exception_ptr& thrown, Status status) {
                       pending->status = EndCall(thrown, std::move(status));
                       if (thrown) std::rethrow_exception(thrown);
                     });
    });
  } catch (const std::bad_alloc&) {
    return;  // Pending has reported; an exception would make the caller free what `report` uses
  }
}

template <class Work, class Report>
void ReplicaShard::StartEach(size_t count, const Work& work, const Report& report) {
  // Reports once its last owner has gone, so also if the thread ends first.
  struct Pending {
    ~Pending() {
      for (size_t i = 0; i < statuses.size(); ++i) report(i, statuses[i] ? *std::move(statuses[i]) : shard.Closed());
    }
    ReplicaShard& shard;
    Work work;
    Report report;
    std::vector<std::optional<Status>> statuses;
  };
  bool will_report = false;
  try {
    auto* const made = new Pending{*this, work, report, std::vector<std::optional<Status>>(count)};
    will_report = true;
    Post([this, pending = std::shared_ptr<Pending>(made)] {
      if (closing_ || group_.failed) return;
      for (size_t i = 0; i < pending->statuses.size(); ++i) {
        asio::awaitable<Status> running = pending->work(i);
        ++running_calls_;
        asio::co_spawn(control_.io(), std::move(running),
                       [this, pending, i](const std::exception_ptr& thrown, Status status) {
                         pending->statuses[i] = EndCall(thrown, std::move(status));
                         if (thrown) std::rethrow_exception(thrown);
                       });
      }
    });
  } catch (const std::bad_alloc&) {
    if (will_report) return;
    for (size_t i = 0; i < count; ++i)
      report(i, MakeStatus(Replicas::Code::kFailed, KafkaError::kUnknownServerError, "out of memory"));
  }
}

}  // namespace slipstream
