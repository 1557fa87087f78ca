// What runs behind slipstream::Replicas: a control thread with the logs, and a server for the followers of other
// brokers.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "broker/broker.h"
#include "embed/callback_thread.h"
#include "embed/control_thread.h"
#include "embed/log_access.h"
#include "embed/replicas/conversions.h"
#include "embed/replicas/embedder_channel.h"
#include "embed/replicas/settings.h"
#include "embed/replicas/waiting_reads.h"
#include "slipstream/replicas.h"

namespace slipstream {

// Any thread may call the public functions. Close returns kFailedPrecondition in a callback.
class Replicas::Engine final : private Cluster, private LogAccess {
 public:
  using Done = std::function<void(const Status& status, int64_t offset)>;  // may be empty

  Engine(ReplicasSettings settings, const Options& options);
  ~Engine() override { Close().IgnoreError(); }
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  absl::Status Open();  // once
  const std::string& address() const { return address_; }
  int64_t clean_stop_epoch() const { return clean_stop_epoch_; }
  Status SetBrokerEpoch(int64_t epoch);
  absl::Status SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs);
  // kCancelled: closed. kInternal: an exception has ended the control thread; the one of this call is thrown.
  absl::StatusOr<DeltaResult> Apply(MetadataDelta delta);
  // Calls `done` on the thread of the callbacks of Append.
  void Append(const TopicPartition& partition, std::span<std::byte> batch, Acks acks, std::chrono::milliseconds timeout,
              Done done);
  // Waits for the result.
  Status Append(const TopicPartition& partition, std::span<std::byte> batch, Acks acks,
                std::chrono::milliseconds timeout, int64_t& offset);
  absl::Status Read(const TopicPartition& partition, Offset offset, size_t bytes_max, Records& records);
  using ReadDone = std::function<void(const Status& status, Records& records)>;  // may be empty
  void Read(const TopicPartition& partition, Offset offset, size_t bytes_min, size_t bytes_max,
            std::chrono::milliseconds wait, ReadDone done);
  absl::Status FindOffset(const TopicPartition& partition, Timestamp timestamp, int64_t& offset);
  absl::Status Configure(const std::string& topic, const TopicSettings& wanted);
  Status DeleteRecords(const TopicPartition& partition, Offset offset);
  std::vector<Stored> StoredPartitions();
  std::vector<Replica> Describe();
  absl::Status Close();

 private:
  // The control thread's.
  absl::Status OpenAll();
  void CloseAll(const absl::Status& why);
  asio::awaitable<bool> StopAll();
  bool StopAfterFailure(const absl::Status& failure);
  void Abandon();
  // Calls `report` on the control thread, or on this one if that has ended.
  void StartAppend(const TopicPartition& partition, std::span<std::byte> batch, Acks acks,
                   std::chrono::milliseconds timeout, Done report);
  asio::awaitable<Status> AppendNow(TopicPartition partition, std::span<std::byte> batch, Acks acks,
                                    std::chrono::milliseconds timeout, int64_t& offset);
  KafkaError CheckThatItLeads(const TopicPartition& partition) const;
  asio::awaitable<Status> DeleteNow(TopicPartition partition, Offset offset);
  asio::awaitable<void> WaitToRead(TopicPartition partition, Offset offset, size_t bytes_min,
                                   std::chrono::milliseconds wait);
  void OnHighWatermark(const TopicPartition& partition);
  int64_t EpochOf(BrokerId broker) const;  // -1: unknown
  void ReportOfflineLogDirs();
  void ReportLeadersWithoutAddress();

  // Cluster. The embedder serves its clients itself.
  void ChangeRequests(RequestTable& requests) override;
  std::optional<GroupHost> FindGroupHost() const override { return std::nullopt; }
  ReplicaManager* replicas() override { return replicas_.get(); }
  bool IsCurrent(BrokerId broker, int64_t epoch) const override { return epoch < 0 || epoch >= EpochOf(broker); }
  void OnMaintained() override;

  void Notice(const FollowNotice& notice);
  void Notice(std::string text) { Notice(FollowNotice{.text = std::move(text)}); }
  Replica Describe(const ReplicaManager::Replica& replica, const std::map<TopicPartition, LogOffsets>& followed);

  // LogAccess.
  ControlThread& control() override { return control_; }
  absl::Status Closed() const override;
  LogManager* open_logs() override { return closing_ ? nullptr : &broker_->logs(); }
  void PassToOwner(const TopicPartition& partition, const LogOwner::Look& look) override;

  ReplicasSettings settings_;
  const std::function<void(const std::string&)> on_notice_;
  const std::function<void(const Event&)> on_event_;
  const std::function<void(const std::vector<Partition>&)> on_readable_;
  std::string address_;                    // set by Open
  int64_t clean_stop_epoch_ = -1;          // likewise
  std::atomic<int64_t> broker_epoch_{-1};  // read by the fetcher threads
  ControlThread control_;
  CallbackThread callbacks_;         // on_isr_changes, on_notice and on_event
  CallbackThread record_callbacks_;  // of appends and reads: of their own, as the others may wait for an append
  EmbedderChannel controller_;

  // The control thread's, in the order of their creation.
  std::unique_ptr<IoQueue> queue_;
  std::unique_ptr<Broker> broker_;
  std::unique_ptr<ReplicaManager> replicas_;
  std::unique_ptr<WaitingReads> waiting_reads_;
  std::set<std::filesystem::path> offline_;    // log dirs that were reported
  std::set<BrokerId> without_address_;         // leaders that were reported
  std::map<std::string, TopicConfig> topics_;  // with settings of their own
  std::map<BrokerId, int64_t> broker_epochs_;  // of the others
  bool is_open_ = false, closing_ = false;

  std::mutex readable_mutex_;
  std::set<Partition> readable_;  // under the mutex: since the last call of on_readable

  absl::Status closed_;              // the result of Close; for others once the thread has ended
  std::atomic<bool> failed_{false};  // an exception has ended the thread
  std::mutex close_mutex_;
  bool has_stopped_ = false;  // under the mutex
};

}  // namespace slipstream
