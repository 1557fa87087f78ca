#include "controller/lead/controller_service.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "controller/lead/controller_messages.h"
#include "log/base/status.h"
#include "log/io/disk_call.h"
#include "session/client/port_watch.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kSessionCheckIntervalMax{100};
constexpr std::chrono::milliseconds kResponseCheckInterval{10};
constexpr std::chrono::milliseconds kDeletionWaitMax{15'000};  // Kafka's clients wait for 30 s or longer
constexpr std::chrono::milliseconds kStoreAgainAfter{1'000};

}  // namespace

absl::StatusOr<std::unique_ptr<ControllerService>> ControllerService::Open(
    asio::io_context& io, FileIo& files, ControllerServiceConfig config,
    std::function<void(const std::string&)> notice) {
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<ControllerState> state,
                        ControllerState::Open(files, config.log_dir, config.reserve_bytes_min));
  return std::unique_ptr<ControllerService>(
      new ControllerService(io, files, std::move(config), std::move(notice), std::move(state)));
}

ControllerService::ControllerService(asio::io_context& io, FileIo& files, ControllerServiceConfig config,
                                     std::function<void(const std::string&)> notice,
                                     std::unique_ptr<ControllerState> state)
    : io_(io),
      config_(std::move(config)),
      notice_(std::move(notice)),
      state_(std::move(state)),
      state_changes_(files, config_.log_dir),
      controller_(state_->Load(),
                  {notice_, [this](const std::string& line) { state_changes_.Add(config_.clock->WallTime(), line); }}),
      sessions_(config_.session_timeout),
      last_broker_epoch_(int64_t{controller_.context().controller_epoch} << 32),
      pause_(io.get_executor(), *config_.clock) {}

void ControllerService::Close() {
  closed_ = true;
  pause_.Interrupt();
  for (const auto& [broker, channel] : channels_) channel->Close();
  for (const auto& [broker, port] : ports_) port->Close();
}

asio::awaitable<bool> ControllerService::RunInTurn(absl::FunctionRef<void()> event) {
  if (config_.queue == nullptr) {
    event();
    co_return true;
  }

  if (closed_) co_return false;  // so that WaitForEvents is the last to take the turn
  co_await turn_.Take();
  const TurnRelease release(turn_);
  if (closed_) co_return false;

  const auto work = [&event] {
    event();
    return absl::OkStatus();
  };
  (void)co_await config_.queue->DoPausable(work);
  co_return true;
}

asio::awaitable<void> ControllerService::WaitForEvents() {
  co_await turn_.Take();
  turn_.Release();
}

void ControllerService::NoteResponse(BrokerId broker, int64_t epoch) {
  if (config_.queue != nullptr && IsCurrent(broker, epoch)) sessions_.Hear(broker, config_.clock->Now());
}

ApiError ControllerService::StoreAndSend(Controller::Requests requests) {
  std::vector<Controller::Requests> one;
  one.push_back(std::move(requests));
  return StoreAndSend(std::move(one));
}

ApiError ControllerService::StoreAndSend(std::vector<Controller::Requests> requests) {
  if (requests.empty() && !store_failed_) return {};  // nothing has changed

  unstored_.merge(controller_.TakeChanged());
  absl::Status logged;
  const absl::Status stored = CallDisk([&] {
    logged = state_changes_.Write();
    return state_->Store(context(), unstored_);
  });
  if (!std::exchange(logging_failed_, !logged.ok()) && !logged.ok())
    notice_(absl::StrCat("a state change could not be written to ", StateChangeLog::kFile, ": ", logged.message()));

  std::ranges::move(requests, std::back_inserter(unsent_));
  // The brokers must not act on a state that is not stored: a restarted controller would not know of it.
  if (!stored.ok()) {
    store_again_at_ = config_.clock->Now() + kStoreAgainAfter;
    if (!std::exchange(store_failed_, true))
      notice_(absl::StrCat("the cluster's state cannot be stored, so no leader is replaced until it can: ",
                           stored.message()));
    return {KafkaError::kKafkaStorageError,
            "the change is pending: it takes effect once the controller can store it, unless the controller restarts "
            "first"};
  }
  unstored_.clear();
  if (std::exchange(store_failed_, false)) notice_("the cluster's state is stored again");
  const StateVersion version = state_->version();
  for (Controller::Requests& of_change : std::exchange(unsent_, {})) {
    for (auto& [broker, to_send] : of_change) {
      if (to_send.update_metadata) {
        to_send.update_metadata->state_run = version.run;
        to_send.update_metadata->state_changes = version.changes;
      }
      if (const auto channel = channels_.find(broker); channel != channels_.end())
        channel->second->Send(std::move(to_send));
    }
  }
  return {};
}

ApiError ControllerService::StoreWhatWaits() {
  return store_failed_ ? StoreAndSend(Controller::Requests{}) : ApiError{};
}

bool ControllerService::IsCurrent(BrokerId broker, int64_t epoch) const {
  const auto known = context().brokers.find(broker);
  return known != context().brokers.end() && known->second.epoch == epoch;
}

void ControllerService::CloseChannel(BrokerId broker) {
  for (Controller::Requests& of_change : unsent_) of_change.erase(broker);  // they name its old registration
  if (const auto channel = channels_.extract(broker)) channel.mapped()->Close();
  if (const auto port = ports_.extract(broker)) port.mapped()->Close();
  refusing_.erase(broker);
}

// A port that was never open may be behind a firewall.
void ControllerService::WatchPort(BrokerId broker, const LiveBroker& live) {
  if (config_.client.network != nullptr) return;  // it has no ports
  ports_[broker] = PortWatch::Open(io_, live.endpoint, [this, broker](PortRefusal refusal) {
    if (!refusal.was_open) return;
    refusing_.insert(broker);
    pause_.Interrupt();
  });
}

asio::awaitable<void> ControllerService::ReportInTurn(BrokerId broker, int64_t epoch, const ReplicaOutcome& outcome) {
  const auto report = [&] {
    if (IsCurrent(broker, epoch)) OnOutcome(outcome);  // an earlier event may have closed the channel
  };
  co_await RunInTurn(report);
}

void ControllerService::OnOutcome(const ReplicaOutcome& outcome) {
  std::vector<Controller::Requests> to_send;
  for (const Replica& replica : outcome.deleted) to_send.push_back(controller_.OnReplicaDeleted(replica, true));
  for (const Replica& replica : outcome.failed) {
    notice_(absl::StrCat("broker ", replica.broker.value, " cannot use its log of ", replica.partition.ToString(),
                         ": other brokers lead the partition"));
    to_send.push_back(controller_.OnReplicaFailed(replica));
  }
  for (const Replica& replica : outcome.not_deleted) to_send.push_back(controller_.OnReplicaDeleted(replica, false));
  if (std::optional<Controller::Requests> elected = controller_.OnLogsReported(outcome.logs))
    to_send.push_back(*std::move(elected));
  StoreAndSend(std::move(to_send));
}

KafkaError ControllerService::CheckRegistration(const BrokerRegistrationRequest& request) {
  const BrokerId broker = request.broker_id;
  if (request.listeners.empty() || broker < BrokerId{0}) return KafkaError::kInvalidRequest;
  if (!state_->Includes({request.state_run, request.state_changes})) {
    if (ahead_.insert(broker).second)
      notice_(absl::StrCat("broker ", broker.value, " is refused: it has seen a newer state of the cluster than ",
                           (config_.log_dir / kStateFile).native(), " has; put the newest copy of that file back"));
    return KafkaError::kInvalidRegistration;
  }
  return CheckComeback(request, {request.listeners.front().host, request.listeners.front().port}, context());
}

void ControllerService::Handle(const BrokerRegistrationRequest& request, BrokerRegistrationResponse& response) {
  response.error_code = CheckRegistration(request);
  if (response.error_code != KafkaError::kNone) return;
  const BrokerId broker = request.broker_id;
  CloseChannel(broker);
  const Controller::BrokerStart start{ComebackOf(request, context()), request.incarnation_id, request.min_isr,
                                      request.log_dirs, !request.state_run.IsZero()};
  if (HasOldRoles(broker, start.comeback, context()))
    StoreAndSend(controller_.OnBrokerFailed(broker));  // it has restarted
  if (!StoreWhatWaits().ok() || closed_) {             // it could not be given its partitions
    response.error_code = KafkaError::kCoordinatorLoadInProgress;
    return;
  }
  const LiveBroker live{{request.listeners.front().host, request.listeners.front().port}, ++last_broker_epoch_};
  const auto report = [this, broker, epoch = live.epoch](const ReplicaOutcome& outcome) {
    return ReportInTurn(broker, epoch, outcome);
  };
  channels_[broker] = BrokerChannel::Open(io_, *config_.clock, broker, live.endpoint, config_.client, report);
  WatchPort(broker, live);
  sessions_.Hear(broker, config_.clock->Now());
  ahead_.erase(broker);
  response.broker_epoch = live.epoch;
  notice_(absl::StrCat("broker ", broker.value, " is alive on ", live.endpoint.ToString()));
  if (start.comeback == Comeback::kUnclean && !context().ReplicasOn(broker).empty())
    notice_(absl::StrCat("broker ", broker.value, " may have lost records: its log dir is not from a clean shutdown"));
  StoreAndSend(controller_.OnBrokerStarted(broker, live, start));
}

void ControllerService::Handle(const BrokerHeartbeatRequest& request, BrokerHeartbeatResponse& response) {
  if (!IsCurrent(request.broker_id, request.broker_epoch)) {
    response.error_code = KafkaError::kStaleBrokerEpoch;
    return;
  }
  sessions_.Hear(request.broker_id, config_.clock->Now());
  if (controller_.OnHeartbeat(request.broker_id)) StoreAndSend(Controller::Requests{});
  OnUnwritable(request);
  if (auto requests = controller_.OnHealthReported(request.broker_id, HealthIn(request)))
    StoreAndSend(*std::move(requests));
  response.is_caught_up = true;
  response.is_fenced = false;
  if (!request.want_shut_down) return;
  StoreAndSend(controller_.OnBrokerStopping(request.broker_id));
  response.should_shut_down = true;
}

void ControllerService::OnUnwritable(const BrokerHeartbeatRequest& request) {
  if (request.unwritable.empty()) return controller_.NoteUnwritable(request.broker_id, {});
  std::vector<Replica> replicas;
  for (const UnwritableReplica& replica : request.unwritable)
    if (const std::optional<std::string> name = FindTopicName(replica.topic_id))
      replicas.push_back({{*name, replica.partition_index}, request.broker_id});

  std::set<TopicPartition> partitions;
  for (const Replica& replica : replicas) partitions.insert(replica.partition);
  controller_.NoteUnwritable(request.broker_id, std::move(partitions));

  std::optional<Controller::Requests> requests = controller_.OnCannotWrite(replicas);
  if (!requests) return;
  notice_(
      absl::StrCat("broker ", request.broker_id.value, " cannot write some logs: it leaves their ISRs until it can"));
  StoreAndSend(*std::move(requests));
}

std::optional<std::string> ControllerService::FindTopicName(const Uuid& id) const {
  const std::string* const name = state_->FindTopicName(id);
  if (name == nullptr) return std::nullopt;

  const auto current = context().topic_ids.find(*name);  // its deletion may wait to be stored
  return current != context().topic_ids.end() && current->second == id ? std::optional(*name) : std::nullopt;
}

void ControllerService::Handle(const AlterPartitionRequest& request, AlterPartitionResponse& response) {
  if (!IsCurrent(request.broker_id, request.broker_epoch)) {
    response.error_code = KafkaError::kStaleBrokerEpoch;
    return;
  }
  std::vector<AlteredPartition*> decided;
  response.topics.reserve(request.topics.size());  // `decided` points into it
  for (const AlterPartitionTopic& topic : request.topics) {
    const std::optional<std::string> name = FindTopicName(topic.topic_id);
    AlteredTopic& altered = response.topics.emplace_back();
    altered.topic_id = topic.topic_id;
    altered.partitions.reserve(topic.partitions.size());
    for (const AlterPartitionChange& change : topic.partitions) {
      AlteredPartition& answer = altered.partitions.emplace_back();
      answer.partition_index = change.partition_index;
      if (!name) {
        answer.error_code = KafkaError::kUnknownTopicId;
        continue;
      }
      std::vector<BrokerId> isr;  // their broker epochs are not needed: each restart begins a leader epoch (RS-08)
      for (const AlterPartitionIsrMember& member : change.new_isr_with_epochs) isr.push_back(member.broker_id);
      const Controller::IsrDecision decision = controller_.AlterIsr(
          {{*name, change.partition_index}, request.broker_id}, change.leader_epoch, change.partition_epoch, isr);
      answer.error_code = decision.error;
      answer.leader_id = decision.now.leader;
      answer.leader_epoch = decision.now.leader_epoch;
      answer.isr = decision.now.isr;
      answer.partition_epoch = decision.now.partition_epoch;
      decided.push_back(&answer);
    }
  }
  if (StoreAndSend(controller_.TakeRequests()).ok()) return;
  for (AlteredPartition* const answer : decided) answer->error_code = KafkaError::kNotController;
}

asio::awaitable<void> ControllerService::WatchBrokers() {
  // Below half of the timeout, or each check would look like the end of a pause.
  const auto interval = std::clamp(config_.session_timeout / 4, std::chrono::milliseconds(1), kSessionCheckIntervalMax);
  while (!closed_) {
    co_await pause_.For(interval);
    // Taken before the wait for the turn: every heartbeat that has arrived by now is handled before the check.
    const auto now = config_.clock->Now();
    const auto check = [&] {
      if (store_failed_ && now >= store_again_at_) StoreAndSend(Controller::Requests{});
      ExpireSessions(now);
    };
    co_await RunInTurn(check);
  }
}

void ControllerService::ExpireSessions(Clock::TimePoint now) {
  const BrokerSessions::Expired expired = sessions_.Check(now, context());
  if (expired.ends_waiting) StoreAndSend(controller_.StopWaiting());
  for (const BrokerId broker : expired.silent) DeclareDead(broker, sessions_.ExplainEnd(broker, context()));
  while (!refusing_.empty()) {
    const BrokerId broker = *refusing_.begin();
    DeclareDead(broker, BrokerSessions::ExplainRefusal(broker, context()));
  }
}

void ControllerService::DeclareDead(BrokerId broker, const std::string& why) {
  notice_(why);
  CloseChannel(broker);
  StoreAndSend(controller_.OnBrokerFailed(broker));
}

asio::awaitable<void> ControllerService::WaitForDeletions(const CreateTopicsRequest& request) {
  const auto end = config_.clock->Now() + std::min(std::chrono::milliseconds(request.timeout_ms), kDeletionWaitMax);
  const auto is_being_deleted = [this](const CreatableTopic& topic) {
    return context().being_deleted.contains(topic.name);
  };
  InterruptibleSleep pause(io_.get_executor(), *config_.clock);
  while (!closed_ && std::ranges::any_of(request.topics, is_being_deleted) && config_.clock->Now() < end)
    co_await pause.For(kResponseCheckInterval);
}

asio::awaitable<void> ControllerService::WaitForResponses(std::chrono::milliseconds wait_max) {
  const auto end = config_.clock->Now() + std::min(config_.session_timeout, wait_max);
  const auto is_idle = [](const auto& channel) { return channel.second->is_idle(); };
  InterruptibleSleep pause(io_.get_executor(), *config_.clock);
  while (!closed_ && !std::ranges::all_of(channels_, is_idle) && config_.clock->Now() < end)
    co_await pause.For(kResponseCheckInterval);
}

}  // namespace slipstream
