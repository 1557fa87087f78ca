// ReplicaShard: what the embedder's controller and its operator decide.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "embed/replicas/shard.h"

namespace slipstream {

asio::awaitable<Replicas::Status> ReplicaShard::Apply(MetadataDelta delta, DeltaResult& result) {
  // Followers truncate by epochs, so two leaders in one epoch would fork the log unnoticed.
  std::vector<size_t> forking;
  for (size_t i = delta.changed.size(); i-- > 0;) {
    const AssignedPartition& state = delta.changed[i];
    const auto known = replicas_->replicas().find(state.partition);
    if (known == replicas_->replicas().end()) continue;
    const AssignedPartition& before = known->second.state;
    if (state.leader_epoch != before.leader_epoch || state.topic_id != before.topic_id ||
        state.leader == before.leader || std::min(state.leader, before.leader) < BrokerId{0})
      continue;
    forking.insert(forking.begin(), i);
    delta.changed.erase(delta.changed.begin() + static_cast<ptrdiff_t>(i));
  }
  for (const StoppedReplica& stop : delta.stopped)
    if (stop.delete_records) co_await NoteDeletion(stop);
  result = co_await replicas_->Apply(std::move(delta));
  if (result.error != KafkaError::kNone) co_return Closed();  // meanwhile
  for (const size_t i : forking)
    result.changed.insert(result.changed.begin() + static_cast<ptrdiff_t>(i), KafkaError::kInvalidRequest);
  co_return Status();
}

asio::awaitable<void> ReplicaShard::NoteDeletion(StoppedReplica stop) {
  const TopicPartition& partition = stop.partition;
  if (stop.topic_id.IsZero()) {
    const LogsTurn::Held turn = co_await settings_.replicas.logs_turn.Take();
    if (broker_->logs().Find(partition) == nullptr || replicas_->HasLeft(partition)) co_return;
    group_.has_lost_log = true;
    broker_->logs().SetBrokerEpoch(-1);
    co_return;
  }
  const auto known = replicas_->replicas().find(partition);
  if (known == replicas_->replicas().end() || known->second.state.topic_id != stop.topic_id ||
      !topics_.contains(partition.topic))
    co_return;
  const std::lock_guard guard(group_.owners_mutex);
  group_.settings_owners.try_emplace(partition.topic, ShardGroup::SettingsOwner{stop.topic_id});
}

const TopicConfig& ReplicaShard::ConfigOf(const std::string& topic) {
  const auto configured = topics_.find(topic);
  if (configured == topics_.end()) return settings_.topics;
  const std::lock_guard guard(group_.owners_mutex);
  const auto owner = group_.settings_owners.find(topic);
  if (owner == group_.settings_owners.end()) return configured->second;
  const Uuid in_use = settings_.replicas.fences->IdInUse(topic);
  if (in_use.IsZero() || in_use == owner->second.topic_id) return configured->second;
  if (!std::exchange(owner->second.is_reported, true))
    Notice(
        NoticeSeverity::kWarning,
        absl::StrCat("topic ", topic, " was created again, and has the default settings; call Configure for others"));
  return settings_.topics;
}

int64_t ReplicaShard::EpochOf(BrokerId broker) const {
  if (broker == settings_.replicas.broker) return group_.broker_epoch;
  const auto known = broker_epochs_.find(broker);
  return known == broker_epochs_.end() ? -1 : known->second;
}

asio::awaitable<Replicas::Status> ReplicaShard::SetBrokerEpoch(int64_t epoch) {
  const LogsTurn::Held turn = co_await settings_.replicas.logs_turn.Take();
  if (const int64_t known = group_.broker_epoch; epoch < known)
    co_return MakeStatus(Replicas::Code::kStale, KafkaError::kStaleBrokerEpoch,
                         absl::StrCat("this broker has epoch ", known, " already"));
  group_.broker_epoch = epoch;
  broker_->logs().SetBrokerEpoch(group_.has_lost_log ? -1 : epoch);
  co_return Status();
}

void ReplicaShard::SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs) {
  bool has_changed = false;
  for (const auto& [id, epoch] : epochs) {
    if (BrokerId{id} == settings_.replicas.broker || epoch <= EpochOf(BrokerId{id})) continue;
    broker_epochs_[BrokerId{id}] = epoch;
    has_changed = true;
  }
  if (has_changed) replicas_->OnBrokersChanged();
}

asio::awaitable<Replicas::Status> ReplicaShard::Configure(const std::string& topic, const TopicConfig& config) {
  topics_[topic] = config;
  {
    const std::lock_guard guard(group_.owners_mutex);
    group_.settings_owners.erase(topic);
  }
  co_await replicas_->Configure(topic);
  co_return Status();
}

void ReplicaShard::Throttle(int64_t bytes_per_second, ThrottledReplicas replicas) {
  broker_->service().Throttle(bytes_per_second, std::move(replicas));
}

}  // namespace slipstream
