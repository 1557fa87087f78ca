#include "tests/sim/link/scenes.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "log/base/clock.h"
#include "log/base/status.h"
#include "tests/sim/kafka/virtual_time.h"
#include "tests/sim/link/model_cluster.h"
#include "tools/kraft/cluster_image.h"
#include "tools/kraft/metadata_log.h"

namespace slipstream::link_sim {
namespace {

// A scene begins with the active brokers 1 to 4, and is about the last partition of one topic. A step is a command and
// what it comes to: an error, or the replicas, the ISR, the leader and the leader epoch. "+" and "-" say that a
// reassignment still adds or removes replicas. "leaving" names brokers in a controlled shutdown.
struct Scene {
  const char* name;
  std::vector<std::pair<const char*, const char*>> steps;
};

const std::vector<Scene>& AllScenes() {
  static const std::vector<Scene> scenes = {
      {"a new topic may have fenced replicas, but needs an active one",
       {{"fence 1", "no topic"},
        {"create 1", "INVALID_REPLICA_ASSIGNMENT"},
        {"create 2,9", "INVALID_REPLICA_ASSIGNMENT"},
        {"create 2,2", "INVALID_REPLICA_ASSIGNMENT"},
        {"create 1,2,3", "1,2,3 isr 2,3 leader 2 epoch 0"},
        {"create 2,3", "TOPIC_ALREADY_EXISTS"},
        {"unfence 1", "1,2,3 isr 2,3 leader 2 epoch 0"}}},
      {"a new partition has as many replicas as the first one has now",
       {{"create 1,2", "1,2 isr 1,2 leader 1 epoch 0"},
        {"grow 1", "INVALID_REPLICA_ASSIGNMENT"},
        {"grow 1,2,3", "INVALID_REPLICA_ASSIGNMENT"},
        {"fence 3", "1,2 isr 1,2 leader 1 epoch 0"},
        {"fence 4", "1,2 isr 1,2 leader 1 epoch 0"},
        {"grow 3,4", "INVALID_REPLICA_ASSIGNMENT"},
        {"reassign 1,3", "1,3,2+- isr 1,2 leader 1 epoch 0"},
        {"grow 3,2", "INVALID_REPLICA_ASSIGNMENT"},
        {"grow 3,2,4", "3,2,4 isr 2 leader 2 epoch 0"}}},
      {"only the leader changes the ISR, and only to active replicas",
       {{"create 1,2,3", "1,2,3 isr 1,2,3 leader 1 epoch 0"},
        {"isr 1", "1,2,3 isr 1 leader 1 epoch 0"},
        {"isr-from-old-state 1,2", "INVALID_UPDATE_VERSION"},
        {"isr 2", "INVALID_REQUEST"},
        {"isr 1,4", "INVALID_REQUEST"},
        {"fence 3", "1,2,3 isr 1 leader 1 epoch 0"},
        {"isr 1,3", "INELIGIBLE_REPLICA"},
        {"isr 1,2", "1,2,3 isr 1,2 leader 1 epoch 0"},
        {"fence 2", "1,2,3 isr 1 leader 1 epoch 0"}}},
      {"the first replica in the ISR follows a fenced leader",
       {{"create 1,3,2", "1,3,2 isr 1,2,3 leader 1 epoch 0"},
        {"fence 1", "1,3,2 isr 2,3 leader 3 epoch 1"},
        {"unfence 1", "1,3,2 isr 2,3 leader 3 epoch 1"},
        {"elect", "PREFERRED_LEADER_NOT_AVAILABLE"},
        {"isr 3,2,1", "1,3,2 isr 1,2,3 leader 3 epoch 1"},
        {"elect", "1,3,2 isr 1,2,3 leader 1 epoch 2"},
        {"elect", "ELECTION_NOT_NEEDED"}}},
      {"a partition waits for the last member of its ISR, however that has stopped",
       {{"create 1,2", "1,2 isr 1,2 leader 1 epoch 0"},
        {"isr 1", "1,2 isr 1 leader 1 epoch 0"},
        {"shut-down 1", "1,2 isr none leader -1 epoch 1 leaving 1"},
        {"shut-down 1", "1,2 isr none leader -1 epoch 1 leaving 1"},
        {"restart 1", "1,2 isr none leader -1 epoch 1"},
        {"unfence 1", "1,2 isr 1 leader 1 epoch 2"},
        {"fence 1", "1,2 isr none leader -1 epoch 3"},
        {"restart-after-crash 1", "1,2 isr none leader -1 epoch 3"},
        {"unfence 1", "1,2 isr 1 leader 1 epoch 4"}}},
      {"with min.insync.replicas=2 a former member of the ISR may lead",
       {{"create 1,2,3", "1,2,3 isr 1,2,3 leader 1 epoch 0"},
        {"min-isr 2", "1,2,3 isr 1,2,3 leader 1 epoch 0"},
        {"isr 1,3", "1,2,3 isr 1,3 leader 1 epoch 0"},
        {"isr 1", "1,2,3 isr 1 leader 1 epoch 0"},
        {"fence 1", "1,2,3 isr 3 leader 3 epoch 1"}}},
      {"an unclean election takes the first active replica",
       {{"create 1,2,3", "1,2,3 isr 1,2,3 leader 1 epoch 0"},
        {"isr 1", "1,2,3 isr 1 leader 1 epoch 0"},
        {"elect-unclean", "ELECTION_NOT_NEEDED"},
        {"fence 2", "1,2,3 isr 1 leader 1 epoch 0"},
        {"fence 1", "1,2,3 isr none leader -1 epoch 1"},
        {"elect-unclean", "1,2,3 isr 3 leader 3 epoch 2"}}},
      {"a broker that leads nothing stops without a controlled shutdown",
       {{"create 1,2", "1,2 isr 1,2 leader 1 epoch 0"},
        {"shut-down 2", "1,2 isr 1 leader 1 epoch 0"},
        {"unregister 2", "1,2 isr 1 leader 1 epoch 0"},
        {"reassign 2,1", "INVALID_REPLICA_ASSIGNMENT"}}},
      {"a reassignment to fewer replicas waits for all that remain",
       {{"create 1,2,3,4", "1,2,3,4 isr 1,2,3,4 leader 1 epoch 0"},
        {"fence 4", "1,2,3,4 isr 1,2,3 leader 1 epoch 0"},
        {"reassign 2,3,4", "2,3,4,1- isr 1,2,3 leader 1 epoch 0"},
        {"unfence 4", "2,3,4,1- isr 1,2,3 leader 1 epoch 0"},
        {"isr 1,2,3,4", "NEW_LEADER_ELECTED"},
        {"elect", "ELECTION_NOT_NEEDED"},
        {"reassign 2,4", "2,4 isr 2,4 leader 2 epoch 2"}}},
      {"a fenced replica can be left out, and added again",
       {{"create 1,2,3,4", "1,2,3,4 isr 1,2,3,4 leader 1 epoch 0"},
        {"fence 4", "1,2,3,4 isr 1,2,3 leader 1 epoch 0"},
        {"reassign 2,3,4", "2,3,4,1- isr 1,2,3 leader 1 epoch 0"},
        {"reassign 3,2", "3,2 isr 2,3 leader 3 epoch 1"},
        {"reassign 3,2,4", "3,2,4+ isr 2,3 leader 3 epoch 1"},
        {"unfence 4", "3,2,4+ isr 2,3 leader 3 epoch 1"},
        {"isr 3,2,4", "3,2,4 isr 2,3,4 leader 3 epoch 1"}}},
      {"a reassignment to as many replicas waits for all of them too",
       {{"create 1,2,3", "1,2,3 isr 1,2,3 leader 1 epoch 0"},
        {"fence 3", "1,2,3 isr 1,2 leader 1 epoch 0"},
        {"reassign 2,3,4", "2,3,4,1+- isr 1,2 leader 1 epoch 0"},
        {"isr 1,2,4", "2,3,4,1+- isr 1,2,4 leader 1 epoch 0"},
        {"reassign 2,4", "2,4 isr 2,4 leader 2 epoch 1"}}},
      {"a replica that is to be removed can lose the lead first",
       {{"create 1,2,3", "1,2,3 isr 1,2,3 leader 1 epoch 0"},
        {"fence 3", "1,2,3 isr 1,2 leader 1 epoch 0"},
        {"reassign 2,3", "2,3,1- isr 1,2 leader 1 epoch 0"},
        {"elect", "2,3,1- isr 1,2 leader 2 epoch 1"},
        {"fence 1", "2,3,1- isr 2 leader 2 epoch 1"},
        {"unregister 1", "2,3,1- isr 2 leader 2 epoch 1"},
        {"unfence 3", "2,3,1- isr 2 leader 2 epoch 1"},
        {"isr 2,3", "2,3 isr 2,3 leader 2 epoch 2"}}},
      {"a reassignment that waits can be replaced, or cancelled",
       {{"create 1,2", "1,2 isr 1,2 leader 1 epoch 0"},
        {"fence 3", "1,2 isr 1,2 leader 1 epoch 0"},
        {"reassign 2,3", "2,3,1+- isr 1,2 leader 1 epoch 0"},
        {"reassign 2", "2 isr 2 leader 2 epoch 1"},
        {"cancel", "NO_REASSIGNMENT_IN_PROGRESS"},
        {"reassign 2,3", "2,3+ isr 2 leader 2 epoch 1"},
        {"cancel", "2 isr 2 leader 2 epoch 2"}}},
      {"a reassignment that removes nobody still removes those of the last one",
       {{"create 1,2,3", "1,2,3 isr 1,2,3 leader 1 epoch 0"},
        {"isr 1", "1,2,3 isr 1 leader 1 epoch 0"},
        {"reassign 2,3", "2,3,1- isr 1 leader 1 epoch 0"},
        {"reassign 1,2,3", "1,2,3- isr 1 leader 1 epoch 0"},
        {"fence 1", "1,2,3- isr none leader -1 epoch 1"},
        {"unfence 1", "1,2,3- isr 1 leader 1 epoch 2"},
        {"isr 1,2,3", "NEW_LEADER_ELECTED"},
        {"reassign 2,3", "2,3 isr 2,3 leader 2 epoch 3"}}},
  };
  return scenes;
}

constexpr int32_t kBrokersOfScene = 4, kIdsOfScene = 10;
constexpr const char* kFeaturesOfKafka[] = {
    "metadata.version", "kraft.version",  "transaction.version", "group.version", "eligible.leader.replicas.version",
    "share.version",    "streams.version"};
constexpr char kMarkerTopic[] = "marker";
constexpr Ms kRegisterAgain{100}, kSceneSessionTimeout{6'000};

class ScenePlayer {
 public:
  ScenePlayer(asio::io_context& io, const Endpoint& controller, const ClientConfig& client)
      : io_(io),
        tasks_(io),
        controller_(io, {controller}, client),
        log_connection_(io, {controller}, client),
        log_(tasks_, log_connection_, BrokerId{999}, Uuid::Random(), [](const std::string&) {}),
        image_(BrokerId{999}) {}

  asio::awaitable<void> PlayAll(std::vector<std::string>& differences) {
    for (const Scene& scene : AllScenes()) {
      const absl::Status played = co_await Play(scene);
      if (!played.ok()) differences.push_back(absl::StrCat(scene.name, ": ", played.message()));
    }
    controller_.Close();
    tasks_.Cancel();
  }

 private:
  using Result = asio::awaitable<absl::StatusOr<KafkaError>>;
  struct Actor {
    int64_t epoch = -1;
    bool is_active = false;
  };

  asio::awaitable<absl::Status> Play(const Scene& scene) {
    base_ += kIdsOfScene;
    topic_ = absl::StrCat("scene-", base_);
    actors_.clear();
    for (int32_t number = 1; number <= kBrokersOfScene; ++number) {
      const BrokerId id{base_ + number};
      SLIP_CO_RETURN_IF_ERROR((co_await Register(id, /*has_stopped_cleanly=*/false)).status());
      SLIP_CO_RETURN_IF_ERROR((co_await SendHeartbeat(id, "unfence")).status());
    }
    const Brokers first(1, actors_.begin()->first);
    if (marks_ == 0) SLIP_CO_RETURN_IF_ERROR((co_await Create(kMarkerTopic, first)).status());
    for (const auto& step : scene.steps) {
      SLIP_CO_RETURN_IF_ERROR(co_await KeepSessions());
      SLIP_CO_ASSIGN_OR_RETURN(const KafkaError error, co_await Do(step.first));
      SLIP_CO_RETURN_IF_ERROR(co_await CatchUp());
      const std::string result = error == KafkaError::kNone ? Describe() : KafkaErrorName(error);
      if (result != step.second)
        co_return absl::InternalError(absl::StrCat("'", step.first, "' gives '", result, "', not '", step.second, "'"));
    }
    co_return absl::OkStatus();
  }

  Result Do(const char* command) {
    const std::pair<std::string, std::string> words = absl::StrSplit(command, ' ');
    const std::string& verb = words.first;
    Brokers brokers;
    for (const absl::string_view number : absl::StrSplit(words.second, ',', absl::SkipEmpty())) {
      SLIP_CHECK(absl::SimpleAtoi(number, &brokers.emplace_back().value));
      brokers.back().value += base_;
    }
    if (verb == "create") return Create(topic_, brokers);
    if (verb == "grow") return Grow(brokers);
    if (verb == "min-isr") return Set(topic_, "min.insync.replicas", words.second);
    if (verb == "isr" || verb == "isr-from-old-state") return AlterIsr(brokers, verb == "isr" ? 0 : 1);
    if (verb == "reassign" || verb == "cancel") return Reassign(brokers);
    if (verb == "elect") return Elect(ElectionType::kPreferred);
    if (verb == "elect-unclean") return Elect(ElectionType::kUnclean);
    if (verb == "restart" || verb == "restart-after-crash") return Register(brokers.at(0), verb == "restart");
    if (verb == "unregister") return Unregister(brokers.at(0));
    SLIP_CHECK(verb == "fence" || verb == "unfence" || verb == "shut-down");
    return SendHeartbeat(brokers.at(0), verb);
  }

  std::string Name(Brokers brokers, bool sorted) const {
    for (BrokerId& broker : brokers) broker.value -= broker == kNoLeader ? 0 : base_;
    if (sorted) std::ranges::sort(brokers);
    return NameBrokers(brokers);
  }

  const AssignedPartition& Last() const { return image_.FindTopic(topic_)->partitions.rbegin()->second; }

  std::string Describe() const {
    const ClusterTopic* const topic = image_.FindTopic(topic_);
    if (topic == nullptr) return "no topic";
    const int32_t number = Last().partition.partition;
    Brokers leaving;
    for (const auto& [id, actor] : actors_)
      if (image_.brokers().at(id).leaving) leaving.push_back(id);
    return absl::StrCat(Name(Last().replicas, false), topic->adding.contains(number) ? "+" : "",
                        topic->removing.contains(number) ? "-" : "", " isr ", Name(Last().isr, true), " leader ",
                        Name({Last().leader}, false), " epoch ", Last().leader_epoch.value,
                        leaving.empty() ? "" : " leaving " + Name(leaving, true));
  }

  // Reads the metadata log up to a record that is newer than the last step.
  asio::awaitable<absl::Status> CatchUp() {
    const std::string mark = absl::StrCat(++marks_);
    SLIP_CO_ASSIGN_OR_RETURN(const KafkaError error, co_await Set(kMarkerTopic, "retention.ms", mark));
    if (error != KafkaError::kNone) co_return absl::InternalError(KafkaErrorName(error));
    while (image_.OwnSettingsOf(kMarkerTopic)["retention.ms"] != mark) {
      SLIP_CO_ASSIGN_OR_RETURN(CommittedMetadata next, co_await log_.Next());
      for (MetadataRecord& record : next.records) image_.Apply(std::move(record));
    }
    co_return absl::OkStatus();
  }

  asio::awaitable<absl::Status> KeepSessions() {
    for (const auto& actor : actors_)
      if (actor.second.is_active) SLIP_CO_RETURN_IF_ERROR((co_await SendHeartbeat(actor.first, "unfence")).status());
    co_return absl::OkStatus();
  }

  // Waits for the end of the last run's session.
  Result Register(BrokerId id, bool has_stopped_cleanly) {
    SLIP_CO_RETURN_IF_ERROR((co_await controller_.Open()).status());
    BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = controller_.cluster_id();
    request.incarnation_id = Uuid::Random();
    request.listeners.push_back({.name = "UNUSED", .host = "127.0.0.1", .port = 1});  // so no broker connects to it
    for (const char* feature : kFeaturesOfKafka) request.features.push_back({feature, 0, 100});
    request.log_dirs.push_back({1, static_cast<uint64_t>(id.value)});  // with another one it could not lead again
    request.previous_broker_epoch = has_stopped_cleanly ? actors_[id].epoch : -1;
    BrokerRegistrationResponse response;
    for (;;) {
      SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
      if (response.error_code != KafkaError::kDuplicateBrokerRegistration) break;
      co_await Sleep(io_, kRegisterAgain);
      SLIP_CO_RETURN_IF_ERROR(co_await KeepSessions());
    }
    actors_[id].epoch = response.broker_epoch;
    co_return response.error_code;
  }

  Result SendHeartbeat(BrokerId id, std::string wish) {
    BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = actors_.at(id).epoch;
    request.current_metadata_offset = 1'000'000;  // a controlled shutdown waits until all brokers know of it
    request.want_fence = wish == "fence";
    request.want_shut_down = wish == "shut-down";
    actors_.at(id).is_active = wish == "unfence";
    BrokerHeartbeatResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.error_code;
  }

  Result Unregister(BrokerId id) {
    actors_.erase(id);
    const UnregisterBrokerRequest request{id};
    UnregisterBrokerResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.error_code;
  }

  Result Create(std::string topic, Brokers replicas) {
    CreateTopicsRequest request;
    request.topics.push_back({topic, -1, -1, {}, {}});
    request.topics.back().assignments.push_back({0, replicas});
    CreateTopicsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.topics.at(0).error_code;
  }

  Result Grow(Brokers replicas) {
    CreatePartitionsRequest request;
    request.timeout_ms = 60'000;
    request.topics.push_back({topic_, Last().partition.partition + 2, {}});
    request.topics.back().assignments.emplace().push_back({replicas});
    CreatePartitionsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.results.at(0).error_code;
  }

  Result Set(std::string topic, std::string name, std::string value) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({ConfigResourceType::kTopic, topic, {}});
    request.resources.back().configs.push_back({name, ConfigOperation::kSet, value});
    IncrementalAlterConfigsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.responses.at(0).error_code;
  }

  // `age`: by how many partition epochs the leader is behind.
  Result AlterIsr(Brokers isr, int32_t age) {
    AlterPartitionRequest request;
    request.broker_id = Last().leader;
    request.broker_epoch = actors_.at(Last().leader).epoch;
    request.topics.push_back({Last().topic_id, {}});
    AlterPartitionChange& change = request.topics.back().partitions.emplace_back();
    change.partition_index = Last().partition.partition;
    change.leader_epoch = Last().leader_epoch;
    change.partition_epoch = Last().partition_epoch - age;
    for (const BrokerId member : isr) change.new_isr_with_epochs.push_back({member, actors_.at(member).epoch});
    AlterPartitionResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.topics.empty() ? response.error_code : response.topics.front().partitions.at(0).error_code;
  }

  // Without replicas it cancels.
  Result Reassign(Brokers replicas) {
    AlterPartitionReassignmentsRequest request;
    request.topics.push_back({topic_, {}});
    request.topics.back().partitions.push_back({Last().partition.partition, std::nullopt});
    if (!replicas.empty()) request.topics.back().partitions.back().replicas = replicas;
    AlterPartitionReassignmentsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.responses.at(0).partitions.at(0).error_code;
  }

  Result Elect(ElectionType type) {
    ElectLeadersRequest request;
    request.election_type = type;
    request.topic_partitions.emplace().push_back({topic_, {}});
    request.topic_partitions->back().partitions.push_back(Last().partition.partition);
    ElectLeadersResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
    co_return response.replica_election_results.at(0).partition_result.at(0).error_code;
  }

  asio::io_context& io_;
  TaskGroup tasks_;
  ControllerConnection controller_, log_connection_;
  MetadataLog log_;
  ClusterImage image_;
  int32_t base_ = 100;  // of the ids of this scene's brokers
  std::string topic_;
  std::map<BrokerId, Actor> actors_;
  int marks_ = 0;
};

asio::awaitable<void> PlayAndEnd(ScenePlayer& player, ModelCluster& cluster, std::vector<std::string>& differences) {
  co_await player.PlayAll(differences);
  co_await cluster.End();
}

}  // namespace

std::vector<std::string> PlayScenesWithModel() {
  const VirtualTime time(1);
  asio::io_context io(1);
  Random random(1);
  sim::Trace trace(SystemClock(), /*echo=*/false);
  LinkTransit transit(io, random, NetworkFaults());
  SimNetwork network(io, transit);
  World world{io, random, trace, network};
  ModelCluster cluster(world, "target", kSceneSessionTimeout, Ms(0));
  ClientConfig client;
  client.network = &network.AddHost();
  ScenePlayer player(io, cluster.controller_endpoint(), client);
  std::vector<std::string> differences;
  asio::co_spawn(io, PlayAndEnd(player, cluster, differences), RethrowException{});
  io.run();
  return differences;
}

std::vector<std::string> PlayScenesWithKafka(uint16_t port) {
  asio::io_context io(1);
  ScenePlayer player(io, {"127.0.0.1", port}, ClientConfig());
  std::vector<std::string> differences;
  asio::co_spawn(io, player.PlayAll(differences), RethrowException{});
  io.run();
  return differences;
}

}  // namespace slipstream::link_sim
