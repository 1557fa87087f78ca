// A model of a Kafka cluster: a controller that never fails, and brokers that lead, follow, and respond to all that a
// link asks. The brokers know at once what the controller has decided.
#pragma once

#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "session/client/connection.h"
#include "session/wire/messages/fetch.h"
#include "tests/sim/kafka/model_log.h"
#include "tests/sim/link/model_controller.h"
#include "tests/sim/link/transit.h"
#include "tests/sim/trace.h"

namespace slipstream::link_sim {

using kafka_sim::kOffsetsTopic;
using kafka_sim::ModelLog;

inline constexpr BrokerId kLink{100};        // the only broker that is not the model's
inline constexpr BrokerId kSourceBroker{1};  // the source has no other

// What all parts of a simulation use. All of it outlives them.
struct World {
  asio::io_context& io;
  Random& random;
  sim::Trace& trace;
  SimNetwork& network;
};

struct BrokerMachine {
  std::optional<std::string> rack;
  SimNetwork::Host* host = nullptr;  // nullptr: it is down
  Uuid incarnation;
  int64_t epoch = -1;                       // of this run's registration; -1: none yet
  int64_t clean_epoch = -1;                 // with which the last run stopped cleanly
  std::map<TopicPartition, ModelLog> logs;  // they start at offset 0, and lose nothing when the broker dies
  std::vector<int64_t> producer_ids;        // the rest of its block; the next one is last

  bool is_up() const { return host != nullptr; }
};

class ModelCluster {
 public:
  // `follower_pause_max`: between two fetches from the link.
  ModelCluster(World& world, std::string name, Ms session_timeout, Ms follower_pause_max);

  // Called when a follower has appended a batch of the link.
  std::function<void(const TopicPartition&, ByteSpan batch)> on_copied = [](const TopicPartition&, ByteSpan) {};

  BrokerId AddBroker(const std::optional<std::string>& rack);  // and starts it
  void StartBroker(BrokerId id);
  void StopBroker(BrokerId id, bool cleanly);
  // Appends at the leader, at its log end. Returns false if there is none that is up.
  bool Append(const TopicPartition& partition, std::vector<std::byte> batch);
  int64_t TakeProducerId(BrokerId broker);  // REQUIRES: it is registered
  asio::awaitable<void> End();              // stops all

  const std::string& name() const { return name_; }
  Endpoint controller_endpoint() const { return {name_, kPort}; }
  Endpoint EndpointOf(BrokerId broker) const;
  ModelController& controller() { return controller_; }
  const ModelController& controller() const { return controller_; }
  const std::map<BrokerId, BrokerMachine>& brokers() const { return brokers_; }
  bool IsUp(BrokerId broker) const { return brokers_.contains(broker) && brokers_.at(broker).is_up(); }
  const ModelLog& LogOf(BrokerId broker, const TopicPartition& partition) const;  // an empty one if it has none
  std::map<std::string, kafka_sim::GroupOffsets>& groups() { return state_.groups; }

 private:
  // Responds for a broker, or for the controller (model_requests.cc).
  class Node;

  RequestHandler& AddNode(BrokerId id);
  asio::awaitable<void> Run();
  void SendHeartbeat(BrokerId id);
  void Replicate(const TopicPartition& name);
  void AddToIsr(const TopicPartition& name, BrokerId follower, int64_t epoch);
  asio::awaitable<void> FollowLink(BrokerId id, SimNetwork::Host& host);
  FetchRequest FetchFromLink(BrokerId id) const;
  // Returns false if the follower should pause before it fetches again.
  bool TakeFromLink(BrokerId id, const FetchRequest& request, const FetchResponse& response);
  // Returns once there are new records in any log, or at `end`.
  asio::awaitable<void> AwaitRecords(std::chrono::steady_clock::time_point end);
  void WakeFetches();

  World& world_;
  const std::string name_;
  const Ms follower_pause_max_;
  ClusterState state_;
  ModelController controller_;
  SimNetwork::Host& controller_host_;
  std::map<BrokerId, BrokerMachine> brokers_;
  std::vector<std::unique_ptr<RequestHandler>> nodes_;
  std::list<asio::steady_timer> waiting_;
  TaskGroup tasks_;
};

}  // namespace slipstream::link_sim
