// Implements slipstream::Replicas: the shards, and the calls that concern all of them.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "embed/replicas/embedder_calls.h"
#include "embed/replicas/many_partitions.h"
#include "embed/replicas/open_tables.h"
#include "embed/replicas/readable_partitions.h"
#include "embed/replicas/settings.h"
#include "embed/replicas/shard.h"
#include "settings/log_level.h"
#include "slipstream/replicas.h"

namespace slipstream {

// Any thread may call the public functions. Most mean what those of Replicas do.
class Replicas::Engine final {
 public:
  Engine(ReplicasSettings settings, const Options& options, std::unique_ptr<EmbedderCalls> calls);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  Status Open();  // once
  Status Close();

  EmbedderCalls& calls() { return *calls_; }
  BrokerId broker() const { return settings_.replicas.broker; }
  const TopicConfig& topic_defaults() const { return settings_.topics; }
  const ClientConfig& client_config() const { return settings_.replicas.client; }  // for other brokers
  bool has_written_min_isr() const { return settings_.has_written_min_isr; }
  void SetWithoutController(bool is_without);  // for the counters of a member
  const std::vector<std::filesystem::path>& log_dirs() const { return settings_.logs.log_dirs; }
  OpenTables& tables() { return tables_; }
  ReplicaShard& first() { return *shards_.front(); }
  ReplicaShard& ShardOf(const Partition& partition);
  template <class Request>
  std::vector<ShardRequests> SplitByShard(const std::vector<Request>& requests);  // leaves out shards without any
  std::string address() const;
  void AnswerCheck(uint64_t id, KafkaError error);
  Status ChooseReadable(const std::vector<Partition>& added, const std::vector<Partition>& removed);

  Status SetBrokers(const std::map<int32_t, std::string>& addresses);
  Status SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs);
  // `to_scrub`: empty, or AssignedPartition::to_scrub of each state.
  std::vector<Status> BecomeAll(const std::vector<State>& states, std::span<const std::vector<BrokerId>> to_scrub = {});
  Status Stop(const StoppedReplica& replica);
  Status Configure(const std::string& topic, const Uuid& topic_id, const TopicSettings& wanted);  // zero: by name
  Status SetQuotas(const Quotas& quotas);
  Status ForgetStates();  // see MetadataDelta::forgets_states
  // See ReplicaManager. The threads of the shards call both functions; the second is IsrDecider::IsReachable.
  Status GiveWayWhenCutOff(const std::function<bool(const TopicPartition&)>& has_successor,
                           const std::function<bool()>& reaches_controller);
  // Calls `tell` with the health of all replicas: before it returns, and after each change. The threads of shards and
  // tables make these calls, one at a time.
  Status WatchHealth(const std::function<void(ReplicaHealth)>& tell);

  std::vector<Stored> StoredPartitions();
  std::vector<Replica> Describe();
  Counters Count();
  std::vector<Partition> Unwritable();
  void Notice(const FollowNotice& notice);

 private:
  // Runs a coroutine on each shard's thread, one after the other. Stops at the first error.
  Status OnEach(const std::function<asio::awaitable<Status>(ReplicaShard&)>& work);
  Status ThrottleTopic(const std::string& topic, const TopicSettings& settings);  // REQUIRES: settings_mutex_ is held
  void ApplyWaitingThrottles(const std::vector<State>& states);
  using ByShard = std::map<size_t, std::set<TopicPartition>>;
  void OnUnwritable(ByShard& lists, size_t shard, const std::set<TopicPartition>& partitions);
  ReplicaHealth MergeHealth(size_t shard, const ReplicaHealth& health);  // REQUIRES: health_mutex_ is held
  ReplicaHealth HealthOfAll() const;                                     // likewise
  void OnTableHealth(OpenTables::Names not_serving, OpenTables::Names overdue);
  void OnHighWatermark(const TopicPartition& partition);

  ReplicasSettings settings_;
  const Options options_;  // without the properties
  const std::unique_ptr<EmbedderCalls> calls_;
  ShardGroup group_;
  std::vector<std::unique_ptr<ReplicaShard>> shards_;  // does not change after the constructor

  std::mutex settings_mutex_;  // all shards get changes in the same order
  // Throttles go by name. These wait until the topic with that id has a role.
  std::map<std::pair<std::string, Uuid>, TopicSettings> waiting_throttles_;
  std::atomic<bool> has_throttles_{false};  // a topic has had some; read without the mutex

  std::set<int32_t> with_wildcard_;  // under settings_mutex_: brokers whose address has got a warning

  ReadablePartitions readable_;

  std::mutex unwritable_mutex_;
  ByShard unwritable_, blocked_;  // under the mutex; the latter: of shards whose thread is blocked
  std::atomic<bool> is_unwritable_posted_{false};

  std::mutex health_mutex_;
  std::map<size_t, ReplicaHealth> health_;                // by shard; under the mutex
  OpenTables::Names without_table_, long_without_table_;  // likewise
  std::function<void(ReplicaHealth)> tell_health_;        // likewise; may be empty
  OpenTables tables_{
      [this](auto not_serving, auto overdue) { OnTableHealth(std::move(not_serving), std::move(overdue)); }};

  std::atomic<uint64_t> controller_outages_{0};
  std::atomic<bool> is_without_controller_{false};

  std::mutex close_mutex_;
  std::optional<DebugListener> debug_;  // with log.level=debug, until Close
};

template <class Request>
std::vector<ShardRequests> Replicas::Engine::SplitByShard(const std::vector<Request>& requests) {
  std::vector<ShardRequests> parts(shards_.size());
  for (size_t place = 0; place < requests.size(); ++place) {
    ReplicaShard& shard = ShardOf(requests[place].partition);
    ShardRequests& part = parts[shard.index()];
    if (std::exchange(part.shard, &shard) == nullptr) part.places.reserve(requests.size() - place);
    part.places.push_back(place);
  }
  std::erase_if(parts, [](const ShardRequests& part) { return part.places.empty(); });
  return parts;
}

}  // namespace slipstream
