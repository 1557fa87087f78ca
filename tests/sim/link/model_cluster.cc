// What the brokers of a ModelCluster do by themselves.
#include "tests/sim/link/model_cluster.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

namespace slipstream::link_sim {
namespace {

constexpr Ms kModelTick{100};  // of heartbeats, and of the replication between the model's brokers
constexpr Ms kFollowerBackoff{200};
constexpr int32_t kFollowerWaitMs = 1500;
constexpr int32_t kFollowerBytes = 600;  // of a partition, so that a follower needs several fetches to catch up
constexpr int64_t kIdsLeftOfBlock = 3;   // clients have taken the others
constexpr std::pair<const char*, const char*> kTopicDefaults[] = {
    {"cleanup.policy", "delete"},       {"delete.retention.ms", "86400000"},
    {"min.insync.replicas", "1"},       {"retention.bytes", "-1"},
    {"retention.ms", "604800000"},      {"segment.bytes", "1073741824"},
    {"segment.ms", "604800000"},        {"unclean.leader.election.enable", "false"},
    {"remote.storage.enable", "false"}, {"message.timestamp.type", "CreateTime"}};

}  // namespace

ModelCluster::ModelCluster(World& world, std::string name, Ms session_timeout, Ms follower_pause_max)
    : world_(world),
      name_(std::move(name)),
      follower_pause_max_(follower_pause_max),
      state_{.cluster_id = name_, .defaults = {std::begin(kTopicDefaults), std::end(kTopicDefaults)}},
      controller_(state_, session_timeout),
      controller_host_(world.network.AddHost()),
      tasks_(world.io) {
  controller_.on_record = [this] { WakeFetches(); };
  controller_host_.Listen(name_, AddNode(BrokerId()));
  tasks_.Spawn(Run());
}

Endpoint ModelCluster::EndpointOf(BrokerId broker) const { return {absl::StrCat(name_, broker.value), kPort}; }

const ModelLog& ModelCluster::LogOf(BrokerId broker, const TopicPartition& partition) const {
  static const ModelLog empty;
  const std::map<TopicPartition, ModelLog>& logs = brokers_.at(broker).logs;
  return logs.contains(partition) ? logs.at(partition) : empty;
}

BrokerId ModelCluster::AddBroker(const std::optional<std::string>& rack) {
  const BrokerId id{static_cast<int32_t>(brokers_.size()) + 1};
  brokers_[id].rack = rack;
  StartBroker(id);
  return id;
}

void ModelCluster::StartBroker(BrokerId id) {
  BrokerMachine& broker = brokers_.at(id);
  if (broker.is_up()) return;
  world_.trace.Tell(name_, " broker ", id.value, " starts");
  broker.host = &world_.network.AddHost();
  broker.host->Listen(EndpointOf(id).host, AddNode(id));
  broker.incarnation = Uuid::Random();
  SendHeartbeat(id);
  tasks_.Spawn(FollowLink(id, *broker.host));
}

void ModelCluster::StopBroker(BrokerId id, bool cleanly) {
  BrokerMachine& broker = brokers_.at(id);
  if (!broker.is_up()) return;
  world_.trace.Tell(name_, " broker ", id.value, cleanly ? " stops" : " is killed");
  std::exchange(broker.host, nullptr)->Kill();
  broker.producer_ids.clear();
  const int64_t epoch = std::exchange(broker.epoch, -1);
  broker.clean_epoch = cleanly ? epoch : -1;
  if (broker.clean_epoch < 0) return;
  const BrokerHeartbeatRequest last{.broker_id = id, .broker_epoch = epoch, .want_shut_down = true};
  while (!controller_.Ask(last).should_shut_down) continue;
}

void ModelCluster::SendHeartbeat(BrokerId id) {
  BrokerMachine& broker = brokers_.at(id);
  if (broker.epoch < 0) {
    BrokerRegistrationRequest request;
    request.broker_id = id;
    request.incarnation_id = broker.incarnation;
    request.listeners = {{.name = kListener, .host = EndpointOf(id).host, .port = kPort}};
    request.rack = broker.rack;
    request.previous_broker_epoch = broker.clean_epoch;
    broker.epoch = controller_.Ask(request).broker_epoch;
  }
  if (broker.epoch < 0) return;
  controller_.Ask(
      BrokerHeartbeatRequest{.broker_id = id, .broker_epoch = broker.epoch, .current_metadata_offset = broker.epoch});
}

int64_t ModelCluster::TakeProducerId(BrokerId id) {
  BrokerMachine& broker = brokers_.at(id);
  if (broker.producer_ids.empty()) {
    const int64_t first = controller_.Ask(AllocateProducerIdsRequest{id, broker.epoch}).producer_id_start;
    for (int64_t i = kIdsLeftOfBlock; i >= 0; --i) broker.producer_ids.push_back(first + i);
  }
  const int64_t taken = broker.producer_ids.back();
  broker.producer_ids.pop_back();
  return taken;
}

bool ModelCluster::Append(const TopicPartition& partition, std::vector<std::byte> batch) {
  const PartitionState& state = *controller_.Find(partition);
  if (!IsUp(state.leader)) return false;
  ModelLog& log = brokers_.at(state.leader).logs[partition];
  StampBaseOffset(batch, log.end());
  StampLeaderEpoch(batch, state.leader_epoch);
  log.Add(std::move(batch));
  WakeFetches();
  return true;
}

asio::awaitable<void> ModelCluster::Run() {
  InterruptibleSleep pause(tasks_);
  while (co_await pause.For(kModelTick)) {
    controller_.FenceSilentBrokers();
    for (const auto& [id, broker] : brokers_)
      if (broker.is_up()) SendHeartbeat(id);
    for (const auto& [name, topic] : controller_.topics())
      for (int32_t number = 0; number < std::ssize(topic.partitions); ++number) Replicate({name, number});
  }
}

// A follower needs some ticks, so that those of a partition join its ISR in any order.
void ModelCluster::Replicate(const TopicPartition& name) {
  const PartitionState& state = *controller_.Find(name);
  for (auto& [id, broker] : brokers_) {
    if (!Has(state.replicas, id)) {
      if (broker.is_up()) broker.logs.erase(name);
      continue;
    }
    if (id == state.leader || !IsUp(state.leader) || !broker.is_up() || broker.epoch < 0) continue;
    const bool is_in_isr = Has(state.isr, id);
    if (!is_in_isr && !world_.random.Chance({1, 3})) continue;
    const ModelLog& led = LogOf(state.leader, name);
    if (ModelLog& own = broker.logs[name]; own.end() != led.end() || own.last_batch_epoch() != led.last_batch_epoch())
      own = led;
    if (!is_in_isr) AddToIsr(name, id, broker.epoch);
  }
}

void ModelCluster::AddToIsr(const TopicPartition& name, BrokerId follower, int64_t epoch) {
  const PartitionState& state = *controller_.Find(name);
  AlterPartitionChange change;
  change.partition_index = name.partition;
  change.leader_epoch = state.leader_epoch;
  change.partition_epoch = state.partition_epoch;
  for (const BrokerId member : state.isr) change.new_isr_with_epochs.push_back({member, -1});
  change.new_isr_with_epochs.push_back({follower, epoch});
  controller_.Ask(AlterPartitionRequest{.broker_id = state.leader,
                                        .broker_epoch = brokers_.at(state.leader).epoch,
                                        .topics = {{controller_.topics().at(name.topic).id, {change}}}});
}

FetchRequest ModelCluster::FetchFromLink(BrokerId id) const {
  FetchRequest request;
  request.replica_id = id;
  request.replica_state = {id, brokers_.at(id).epoch};
  request.max_wait_ms = kFollowerWaitMs;
  request.min_bytes = 1;
  for (const auto& [name, topic] : controller_.topics()) {
    FetchTopic fetched{name, topic.id, {}};
    for (int32_t number = 0; number < std::ssize(topic.partitions); ++number) {
      const PartitionState& state = topic.partitions[static_cast<size_t>(number)];
      if (state.leader != kLink || !Has(state.replicas, id) || brokers_.at(id).epoch < 0) continue;
      const ModelLog& log = LogOf(id, {name, number});
      fetched.partitions.push_back({.partition = number,
                                    .current_leader_epoch = state.leader_epoch,
                                    .fetch_offset = log.end(),
                                    .last_fetched_epoch = log.last_batch_epoch(),
                                    .log_start_offset = Offset{0},
                                    .partition_max_bytes = kFollowerBytes});
    }
    if (!fetched.partitions.empty()) request.topics.push_back(std::move(fetched));
  }
  return request;
}

bool ModelCluster::TakeFromLink(BrokerId id, const FetchRequest& request, const FetchResponse& response) {
  bool is_clean = response.error_code == KafkaError::kNone;
  for (const FetchableTopicResponse& topic : response.responses) {
    const FetchTopic& asked = *std::ranges::find(request.topics, topic.topic_id, &FetchTopic::topic_id);
    for (const PartitionData& data : topic.partitions) {
      const TopicPartition name{asked.topic, data.partition_index};
      const FetchPartition& from = *std::ranges::find(asked.partitions, name.partition, &FetchPartition::partition);
      is_clean = is_clean && data.error_code == KafkaError::kNone;
      if (data.error_code != KafkaError::kNone || controller_.Find(name)->leader_epoch != from.current_leader_epoch)
        continue;
      ModelLog& log = brokers_.at(id).logs[name];
      if (const auto& [epoch, end] = data.diverging_epoch; end >= Offset{0}) {
        log.TruncateTo(std::min(end, log.EndOfEpoch(epoch).end_offset));
        world_.trace.Tell(name_, " broker ", id.value, " truncates ", name.ToString(), " to ", log.end().value);
      }
      for (BatchWalker walker(data.records.bytes); walker.Next();) {
        const ByteSpan batch = walker.batch().bytes();
        if (walker.batch().base_offset() != log.end()) {
          world_.trace.Report("COPY", absl::StrCat(name.ToString(), ": a follower at offset ", log.end().value,
                                                   " gets a batch of offset ", walker.batch().base_offset().value));
          return false;
        }
        log.Add({batch.begin(), batch.end()});
        on_copied(name, batch);
      }
    }
  }
  return is_clean;
}

asio::awaitable<void> ModelCluster::FollowLink(BrokerId id, SimNetwork::Host& host) {
  ClientConfig client;
  client.network = &host;
  client.request_timeout = client.socket_connection_setup_timeout = Ms(2 * kFollowerWaitMs);
  std::shared_ptr<Connection> connection;
  while (!host.is_dead()) {
    const FetchRequest request = FetchFromLink(id);
    absl::Status fetched = request.topics.empty() ? absl::NotFoundError("") : absl::OkStatus();
    if (fetched.ok() && (connection == nullptr || !connection->IsUsable())) {
      connection = Connection::Create(world_.io.get_executor(), EndpointOf(kLink), client);
      fetched = co_await connection->Open();
    }
    FetchResponse response;
    if (fetched.ok()) fetched = co_await connection->Call(request, response);
    if (!fetched.ok() || host.is_dead() || !TakeFromLink(id, request, response))
      co_await Sleep(world_.io, kFollowerBackoff);
    else if (follower_pause_max_ > Ms(0))
      co_await Sleep(world_.io, world_.random.WaitUpTo(follower_pause_max_));
  }
  if (connection != nullptr) connection->Close();
}

asio::awaitable<void> ModelCluster::AwaitRecords(std::chrono::steady_clock::time_point end) {
  const auto timer = waiting_.emplace(waiting_.end(), world_.io, end);
  (void)co_await timer->async_wait(kAwait);
  waiting_.erase(timer);
}

void ModelCluster::WakeFetches() {
  for (asio::steady_timer& timer : waiting_) timer.cancel();
}

asio::awaitable<void> ModelCluster::End() {
  for (const auto& [id, broker] : brokers_) StopBroker(id, /*cleanly=*/false);
  controller_host_.Kill();
  tasks_.Cancel();
  co_await tasks_.WaitForAll();
}

}  // namespace slipstream::link_sim
