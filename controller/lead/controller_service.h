// The controller of a small cluster: notices brokers that start and die, keeps the cluster's state in a file, and sends
// the brokers the decisions of `controller/`.
#pragma once

#include <absl/functional/function_ref.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "broker/topic_settings.h"
#include "controller/broker_sessions.h"
#include "controller/controller.h"
#include "controller/lead/broker_channel.h"
#include "controller/lead/controller_state.h"
#include "controller/lead/state_change_log.h"
#include "controller/topic_rules.h"
#include "log/base/async_event.h"
#include "log/base/clock.h"
#include "log/base/turn.h"
#include "log/io/file_io.h"
#include "session/client/client_config.h"
#include "session/wire/messages/alter_configs.h"
#include "session/wire/messages/alter_partition.h"
#include "session/wire/messages/alter_partition_reassignments.h"
#include "session/wire/messages/broker_heartbeat.h"
#include "session/wire/messages/broker_registration.h"
#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/delete_topics.h"
#include "session/wire/messages/elect_leaders.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/list_partition_reassignments.h"

namespace slipstream {

class PortWatch;

struct ControllerServiceConfig {
  std::filesystem::path log_dir;                     // has the file with the cluster's state
  std::chrono::milliseconds session_timeout{3'000};  // broker.session.timeout.ms
  NewTopicDefaults topic_defaults;
  bool delete_topic_enable = true;  // false: clients may not delete topics
  int32_t num_partitions = 1;       // of a new topic, if the client does not say how many
  ClientConfig client;              // to the brokers
  Clock* clock = &SystemClock();    // outlives the service
  // Stores the state while this thread serves others; outlives the service. nullptr: storing blocks the thread.
  IoQueue* queue = nullptr;
  uint64_t reserve_bytes_min = ControllerState::kReserveBytesMin;  // of disk space, for the state
};

// Used on one thread.
class ControllerService {
 public:
  static constexpr const char* kStateFile = ControllerState::kFile;

  // Reads the state of an earlier run. kDataLoss names the file. `io` and `files` outlive this.
  static absl::StatusOr<std::unique_ptr<ControllerService>> Open(asio::io_context& io, FileIo& files,
                                                                 ControllerServiceConfig config,
                                                                 std::function<void(const std::string&)> notice);

  // Calls Handle once all earlier events have ended. With a queue, nobody else may call Handle. Returns false if Close
  // came first: `response` is then unchanged.
  template <class Request>
  asio::awaitable<bool> HandleInTurn(const Request& request, typename Request::Response& response) {
    const auto handle = [&] {
      Handle(request, response);
      if constexpr (requires { request.broker_epoch; }) NoteResponse(request.broker_id, request.broker_epoch);
      if constexpr (requires { response.broker_epoch; }) NoteResponse(request.broker_id, response.broker_epoch);
    };
    co_return co_await RunInTurn(handle);
  }

  // From brokers.
  void Handle(const BrokerRegistrationRequest& request, BrokerRegistrationResponse& response);
  void Handle(const BrokerHeartbeatRequest& request, BrokerHeartbeatResponse& response);
  void Handle(const AlterPartitionRequest& request, AlterPartitionResponse& response);
  // From clients; in controller_topics.cc.
  void Handle(const CreateTopicsRequest& request, CreateTopicsResponse& response);
  void Handle(const DeleteTopicsRequest& request, DeleteTopicsResponse& response);
  void Handle(const CreatePartitionsRequest& request, CreatePartitionsResponse& response);
  void Handle(const AlterConfigsRequest& request, AlterConfigsResponse& response);
  void Handle(const IncrementalAlterConfigsRequest& request, IncrementalAlterConfigsResponse& response);
  void Handle(const ElectLeadersRequest& request, ElectLeadersResponse& response);
  void Handle(const AlterPartitionReassignmentsRequest& request, AlterPartitionReassignmentsResponse& response);
  void Handle(const ListPartitionReassignmentsRequest& request, ListPartitionReassignmentsResponse& response);

  // Declares a broker dead when it has sent no heartbeat for `session_timeout`, or when its port begins to refuse
  // connections. Runs until Close.
  asio::awaitable<void> WatchBrokers();
  // Returns once the brokers have responded to all requests, at most after `session_timeout`: a broker that needs
  // longer counts as dead. `wait_max` shortens that time.
  asio::awaitable<void> WaitForResponses(std::chrono::milliseconds wait_max = std::chrono::milliseconds::max());
  // Returns once none of these topics is being deleted any more, at most after the time that the request gives, or 15
  // s. Their names are free only then, and clients delete a topic and create it again at once.
  asio::awaitable<void> WaitForDeletions(const CreateTopicsRequest& request);
  void Close();
  // Waits until the events that have arrived so far have ended. With a queue, call it between Close and destruction.
  asio::awaitable<void> WaitForEvents();

  const ControllerContext& context() const { return controller_.context(); }

 private:
  ControllerService(asio::io_context& io, FileIo& files, ControllerServiceConfig config,
                    std::function<void(const std::string&)> notice, std::unique_ptr<ControllerState> state);
  // Runs `event` after all earlier ones, and lets it pause for the disk. Returns false if Close came first. Without a
  // queue it always runs, and at once.
  asio::awaitable<bool> RunInTurn(absl::FunctionRef<void()> event);
  // Lets the broker's session begin again: no heartbeat could pass its request while that waited for the disk.
  void NoteResponse(BrokerId broker, int64_t epoch);
  void ExpireSessions(Clock::TimePoint now);
  void WatchPort(BrokerId broker, const LiveBroker& live);
  void DeclareDead(BrokerId broker, const std::string& why);
  // Writes the controller's state to its file if it has changed, then queues the requests for the brokers. If it cannot
  // be written, the requests wait until a later call succeeds, and the error tells a client that its change is pending.
  ApiError StoreAndSend(Controller::Requests requests);
  ApiError StoreAndSend(std::vector<Controller::Requests> requests);  // of several changes, in their order
  // Tries again to store earlier changes. Until that succeeds, a client must not hear that what it asks for is there.
  ApiError StoreWhatWaits();
  // Returns why a client's request must be refused before it changes anything: a change cannot be taken back.
  ApiError PrepareChanges();
  // Returns why this process must not be the broker now.
  KafkaError CheckRegistration(const BrokerRegistrationRequest& request);
  bool IsCurrent(BrokerId broker, int64_t epoch) const;  // false: of an older registration, or declared dead
  void CloseChannel(BrokerId broker);
  asio::awaitable<void> ReportInTurn(BrokerId broker, int64_t epoch, const ReplicaOutcome& outcome);
  void OnOutcome(const ReplicaOutcome& outcome);
  void OnUnwritable(const BrokerHeartbeatRequest& request);
  // Returns nullopt for an unknown id, and for a topic that is not stored yet: no broker has heard of it.
  std::optional<std::string> FindTopicName(const Uuid& id) const;
  PartitionPlan Plan(const CreatableTopic& topic) const;
  PartitionPlan Plan(const CreatePartitionsTopic& topic) const;
  template <class Request>
  void ConfigureAll(const Request& request, typename Request::Response& response);
  // These change the state; the caller calls StoreAndSend.
  template <class Resource>
  ApiError Configure(const Resource& resource, bool validate_only, std::vector<Controller::Requests>& to_send);
  template <class Resource>
  ApiError ConfigureBrokers(const Resource& resource, bool validate_only, std::vector<Controller::Requests>& to_send);
  ApiError Elect(ElectionType type, const TopicPartition& partition);

  asio::io_context& io_;
  const ControllerServiceConfig config_;
  const std::function<void(const std::string&)> notice_;
  const std::unique_ptr<ControllerState> state_;
  StateChangeLog state_changes_;
  Controller controller_;
  std::map<BrokerId, std::shared_ptr<BrokerChannel>> channels_;
  std::map<BrokerId, std::shared_ptr<PortWatch>> ports_;  // of the same registrations
  std::set<BrokerId> refusing_;                           // those of them that WatchBrokers has yet to declare dead
  BrokerSessions sessions_;
  std::set<BrokerId> ahead_;                  // have seen a newer state than the stored one; reported already
  std::vector<Controller::Requests> unsent_;  // until the state is stored
  std::set<TopicPartition> unstored_;         // may have changed since the state was stored
  bool store_failed_ = false;
  bool logging_failed_ = false;
  Clock::TimePoint store_again_at_;
  int64_t last_broker_epoch_ = 0;
  Turn turn_;  // held by the event that runs, or has paused
  InterruptibleSleep pause_;
  bool closed_ = false;
};

}  // namespace slipstream
