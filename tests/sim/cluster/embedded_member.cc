#include "tests/sim/cluster/embedded_member.h"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <utility>

#include "broker/requests/delete_records_handler.h"
#include "embed/replicas/conversions.h"
#include "log/base/status.h"
#include "tests/sim/cluster/process.h"

namespace slipstream::cluster {

EmbeddedMember::EmbeddedMember(World& world, int32_t node, asio::io_context& io, Broker& broker, int64_t& broker_epoch)
    : world_(world),
      node_(node),
      io_(io),
      broker_(broker),
      broker_epoch_(broker_epoch),
      heartbeat_{.node = node,
                 .process = world.network.ProcessOn(node),
                 .clean_stop_epoch = broker.logs().previous_broker_epoch(),
                 .receive = [this](const Image& image) { Receive(image); }},
      naps_(world.scheduler),
      has_work_(io.get_executor()) {}

absl::Status EmbeddedMember::Open(const LogConfig& defaults, const MakePartitionFetchers& make_fetchers) {
  LogManager& logs = broker_.logs();
  logs.SetBrokerEpoch(heartbeat_.clean_stop_epoch);
  defaults_ = {.log = defaults, .min_isr = world_.options.min_isr};
  ReplicaManagerConfig config{.broker = BrokerId{node_},
                              .min_isr = world_.options.min_isr,
                              .replica_lag_max = world_.options.replica_lag_max,
                              .config_of = [this](const std::string& topic) { return topics_->ConfigOf(topic); },
                              .propose_again = std::chrono::seconds(1),
                              .make_fetchers = make_fetchers,
                              .registration_epoch = [this](BrokerId broker) { return EpochOf(broker); },
                              .takes_all_states = true};
  SLIP_ASSIGN_OR_RETURN(config.fences, ReplicaFences::Open(logs));

  const auto notice = [this](const FollowNotice& event) { world_.trace.Tell("node ", node_, ": ", event.text); };
  topics_.emplace(config.broker, defaults_, logs, *config.fences, notice);
  IsrDecider& decider = *this;
  replicas_ = std::make_unique<ReplicaManager>(io_, config, logs, broker_.catalog(), decider, notice);
  broker_.Join(*this);

  // A broker without a log cannot know that the topic has settings, so it gets them before the first state.
  const auto has_id = [&](const TopicPartition& name) { return logs.Find(name)->topic_id().has_value(); };
  if (std::ranges::any_of(logs.partitions(), has_id))
    configures_at_ = world_.scheduler.now() + world_.random.WaitUpTo(world_.options.configure_delay_max);

  asio::co_spawn(io_, replicas_->ShrinkIsrs(), RethrowException{});
  asio::co_spawn(io_, SendHeartbeats(), RethrowException{});
  asio::co_spawn(io_, ApplyImages(), RethrowException{});
  return absl::OkStatus();
}

asio::awaitable<void> EmbeddedMember::Leave() {
  heartbeat_.is_leaving = true;
  SendHeartbeat();
  co_await replicas_->StopAll();
  Close();
}

void EmbeddedMember::Close() {
  if (std::exchange(is_closed_, true)) return;
  replicas_->Close();
  naps_.End();
  has_work_.NotifyAll();
}

// As Replicas::DeleteRecordsConfirmed.
void EmbeddedMember::ChangeRequests(RequestTable& requests) {
  requests.Serve<DeleteRecordsRequest>([this](const auto& request, auto& response, ClientRequest& from) {
    return HandleDeleteRecords(request, broker_.catalog(), broker_.service().delayed(), from.client, response,
                               DeletionWait::kIsr);
  });
}

// The decisions come as new states.
asio::awaitable<absl::StatusOr<std::vector<IsrDecision>>> EmbeddedMember::AlterIsrs(
    std::vector<IsrProposal> proposals) {
  std::vector<IsrDecision> decisions;
  for (const IsrProposal& proposal : proposals) {
    world_.network.Send(node_, kClient,
                        [this, change = ToIsrChange(proposal)] { world_.embedder->OnIsrChange(change); });
    decisions.push_back({.error = KafkaError::kRequestTimedOut});
  }
  co_return decisions;
}

asio::awaitable<std::vector<KafkaError>> EmbeddedMember::TakePart(TransactionalProducer,
                                                                  std::vector<TopicPartition> partitions, bool) {
  co_return std::vector<KafkaError>(partitions.size(), KafkaError::kNone);
}

asio::awaitable<void> EmbeddedMember::SendHeartbeats() {
  while (!is_closed_) {
    SendHeartbeat();
    if (AreSettingsDue()) has_work_.NotifyAll();
    co_await naps_.For(world_.options.heartbeat_every);
  }
}

void EmbeddedMember::SendHeartbeat() {
  world_.network.Send(node_, kClient, [this, heartbeat = heartbeat_] { world_.embedder->OnHeartbeat(heartbeat); });
}

void EmbeddedMember::Receive(const Image& image) {
  if (is_closed_ || image.version <= newest_.version) return;
  newest_ = image;
  heartbeat_.version = image.version;
  has_work_.NotifyAll();
}

asio::awaitable<void> EmbeddedMember::ApplyImages() {
  Image image;
  while (!is_closed_ && !heartbeat_.is_leaving) {
    if (AreSettingsDue()) {
      co_await Configure();
    } else if (image.version < newest_.version) {
      image = newest_;
      SetEpochs(image.epochs);
      MetadataDelta delta = TakeDelta(image);
      co_await Apply(std::move(delta));
      ReportLogs(image);
    } else {
      co_await has_work_.Wait();
    }
  }
}

void EmbeddedMember::SetEpochs(const controller::BrokerEpochs& epochs) {
  if (std::exchange(epochs_, epochs) == epochs) return;
  broker_epoch_ = epochs.at(node_);
  broker_.logs().SetBrokerEpoch(broker_epoch_);
  replicas_->OnBrokersChanged();
}

int64_t EmbeddedMember::EpochOf(BrokerId broker) const {
  const auto known = epochs_.find(broker.value);
  return known == epochs_.end() ? -1 : known->second;
}

bool EmbeddedMember::AreSettingsDue() const {
  return newest_.version > 0 && settings_ != newest_.settings && world_.scheduler.now() >= configures_at_;
}

asio::awaitable<void> EmbeddedMember::Configure() {
  world_.trace.Tell("node ", node_, " configures ", kTopic);
  settings_ = newest_.settings;
  const std::string topic = kTopic;
  const Uuid topic_id = world_.random.Chance({1, 2}) ? ToUuid(EmbedderController::kTopicId) : Uuid{};
  topics_->Configure(topic, ApplyTopicSettings(*settings_, defaults_).value(), topic_id);
  topics_->Save();
  co_await replicas_->Configure(topic);
}

MetadataDelta EmbeddedMember::TakeDelta(const Image& image) {
  MetadataDelta delta;
  for (int32_t node = 1; node <= world_.options.nodes; ++node)
    delta.brokers[BrokerId{node}] = {absl::StrCat("node", node), static_cast<uint16_t>(node)};

  for (const Replicas::State& state : image.states) {
    int32_t& applied = partition_epochs_.try_emplace(state.partition.index, -1).first->second;
    if (std::exchange(applied, state.partition_epoch) == state.partition_epoch) continue;
    const AssignedPartition assigned = ToAssigned(state).value();
    if (image.removed.contains({state.partition.index, node_})) {
      delta.stopped.push_back({.partition = assigned.partition,
                               .leader_epoch = assigned.leader_epoch,
                               .delete_records = true,
                               .topic_id = assigned.topic_id,
                               .partition_epoch = assigned.partition_epoch,
                               .is_moved = true});
    } else {
      delta.changed.push_back(assigned);
    }
  }
  return delta;
}

asio::awaitable<void> EmbeddedMember::Apply(MetadataDelta delta) {
  topics_->BeforeApply(delta);
  topics_->Save();
  const DeltaResult result = co_await replicas_->Apply(delta);
  if (result.error != KafkaError::kNone || is_closed_) co_return;
  topics_->AfterApply(delta, result);
  topics_->Save();

  for (size_t i = 0; i < delta.changed.size(); ++i)
    if (result.changed[i] != KafkaError::kNone && delta.changed[i].HasReplica(BrokerId{node_}))
      world_.trace.Tell("node ", node_, " refuses the state of ", delta.changed[i].partition.ToString(), ": ",
                        KafkaErrorName(result.changed[i]));
}

void EmbeddedMember::ReportLogs(const Image& applied) {
  if (is_closed_ || heartbeat_.is_leaving) return;
  heartbeat_.logs.clear();
  for (const Replicas::State& state : applied.states) {
    const bool is_wanted = state.leader == node_ ? controller::NeedsLeaderLog(state) : controller::NeedsLogs(state);
    if (!is_wanted || std::ranges::count(state.replicas, node_) == 0) continue;
    if (const PartitionLog* const log = broker_.logs().Find(ToTopicPartition(state.partition)))
      heartbeat_.logs.push_back({state.leader_epoch, ToStored(*log)});
  }
  if (!heartbeat_.logs.empty()) SendHeartbeat();
}

}  // namespace slipstream::cluster
