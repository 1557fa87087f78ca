#include "kraft/kraft_member.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

#include "kraft/authorizer_check.h"
#include "log/status.h"
#include "session/backoff.h"
#include "session/wire/messages/unregister_broker.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLookAgain{200};
constexpr std::chrono::seconds kShutdownMax{30};  // for leaders to be elected elsewhere
constexpr int kQuickMoves = 20;                   // of coordinators, before the pauses between them grow
constexpr std::chrono::seconds kMovePauseMax{60};

std::optional<StandardAuthorizer> MakeAuthorizer(const KraftMemberConfig& config, const ClusterImage& image) {
  if (!config.authorizer) return std::nullopt;
  return StandardAuthorizer(*config.authorizer, image);
}

}  // namespace

KraftMember::KraftMember(asio::io_context& io, KraftMemberConfig config, LogManager& logs, TopicCatalog& catalog,
                         std::function<void(const std::string&)> notice)
    : io_(io),
      config_(std::move(config)),
      logs_(logs),
      catalog_(catalog),
      notice_(std::move(notice)),
      metadata_connection_(io, config_.controllers, config_.controller_client),
      isr_connection_(io, config_.controllers, config_.controller_client),
      moves_connection_(io, config_.controllers, config_.controller_client),
      directories_connection_(io, config_.controllers, config_.controller_client),
      metadata_(io, metadata_connection_, config_.broker, logs.directory_ids().front(), notice_),
      isr_channel_(isr_connection_, config_.broker, epoch_),
      image_(config_.broker),
      topic_config_(notice_),
      directories_(config_.broker, logs.directory_ids()),
      authorizer_(MakeAuthorizer(config_, image_)),
      transactions_(io, config_.replicas.client, image_, config_.inter_broker_listener, config_.broker),
      requests_(io, config_, catalog, image_, epoch_, authorizer_ ? &*authorizer_ : nullptr, notice_),
      changed_(io.get_executor()) {
  catalog_.ReleaseAll();                                // the metadata log says what this broker leads
  logs_.SetBrokerEpoch(logs_.previous_broker_epoch());  // valid until the first change, which needs a registration
}

KraftMember::~KraftMember() = default;

void KraftMember::Close() {
  closed_ = true;
  lease_.reset();
  metadata_.Close();
  isr_connection_.Close();
  moves_connection_.Close();
  directories_connection_.Close();
  requests_.Close();
  transactions_.Close();
  if (replicas_ != nullptr) replicas_->Close();
  changed_.NotifyAll();
}

absl::Status KraftMember::failure() const {
  if (!failure_.ok() || lease_ == nullptr) return failure_;
  return lease_->state().failure;
}

int64_t KraftMember::EpochOf(BrokerId broker) const {
  if (broker == config_.broker && lease_ != nullptr) return lease_->state().epoch;
  const auto found = image_.brokers().find(broker);
  return found == image_.brokers().end() ? -1 : found->second.epoch;
}

bool KraftMember::HasPartition(const std::string& topic, const Uuid& topic_id, int32_t partition) const {
  return (topic_id.IsZero() ? image_.Find({topic, partition}) : image_.Find(topic_id, partition)) != nullptr;
}

TopicConfig KraftMember::ConfigOf(const std::string& topic) {
  const TopicConfig defaults =
      topic_config_.Read("settings of the cluster's brokers", image_.TopicDefaults(), config_.topic_defaults);
  return topic_config_.Read(absl::StrCat("topic ", topic), image_.OwnSettingsOf(topic), defaults);
}

asio::awaitable<absl::Status> KraftMember::Join() {
  SLIP_CO_RETURN_IF_ERROR(co_await FindCluster());
  ReplicaManagerConfig replicas = config_.replicas;
  replicas.broker = config_.broker;
  replicas.fetcher.replica_epoch = &epoch_;
  replicas.config_of = [this](const std::string& topic) { return ConfigOf(topic); };
  replicas.registration_epoch = [this](BrokerId broker) { return EpochOf(broker); };
  replicas.is_alive = replicas.may_join_isr = [this](BrokerId broker) { return image_.IsAlive(broker); };
  replicas_ = std::make_unique<ReplicaManager>(io_, replicas, logs_, catalog_, isr_channel_, notice_);
  consumer_reads_.emplace(io_, *replicas_, [this](const Uuid& id) {
    const ClusterTopic* const topic = image_.FindTopic(id);
    return topic == nullptr ? "" : topic->name;
  });
  StartLease();
  // Another broker may have this id. Its partitions are not ours, and the log dirs must not keep the id.
  while (!closed_ && failure().ok() && epoch_ < 0) co_await changed_.Wait();
  if (closed_) co_return absl::CancelledError("closed");
  SLIP_CO_RETURN_IF_ERROR(failure());
  SLIP_CO_RETURN_IF_ERROR(logs_.WriteIdentity());
  asio::co_spawn(io_, replicas_->ShrinkIsrs(), RethrowException{});
  asio::co_spawn(io_, FollowMetadata(), RethrowException{});
  asio::co_spawn(io_, TellDirectories(), RethrowException{});
  if (config_.mode != MemberMode::kPassive && config_.moves_coordinators)
    asio::co_spawn(io_, KeepCoordinatorsElsewhere(), RethrowException{});
  while (!closed_ && failure().ok()) {
    const bool is_active = config_.mode == MemberMode::kPassive || !lease_->state().is_fenced;
    if (SeesOwnRegistration() && is_active) co_return absl::OkStatus();
    co_await changed_.Wait();
  }
  co_return closed_ ? absl::CancelledError("closed") : failure();
}

// Waits for a controller to learn the cluster's id.
asio::awaitable<absl::Status> KraftMember::FindCluster() {
  InterruptibleSleep pause(io_.get_executor());
  bool told = false;
  while (!closed_) {
    absl::Status found = (co_await metadata_connection_.Open()).status();
    const bool checks_rights = config_.authorizer || config_.mode == MemberMode::kPassive;
    if (found.ok() && !checks_rights) found = co_await CheckNoAuthorizer(metadata_connection_);
    if (found.ok()) co_return logs_.BelongToCluster(metadata_connection_.cluster_id());
    if (!absl::IsUnavailable(found) && !absl::IsDeadlineExceeded(found)) co_return found;
    if (!std::exchange(told, true))
      notice_(absl::StrCat("no controller responds: ", found.message(), "; trying again"));
    co_await pause.For(kLookAgain);
  }
  co_return absl::CancelledError("closed");
}

void KraftMember::StartLease() {
  BrokerLeaseConfig lease{.broker = config_.broker,
                          .listeners = config_.listeners,
                          .rack = config_.rack,
                          .log_dirs = logs_.directory_ids(),
                          .offline_log_dirs = [this] { return logs_.offline_directory_ids(); },
                          .previous_epoch = logs_.previous_broker_epoch(),
                          .controllers = config_.controllers,
                          .client = config_.controller_client,
                          .cluster_id = metadata_connection_.cluster_id(),
                          .heartbeat_interval = config_.heartbeat_interval,
                          .registration_timeout = config_.registration_timeout};
  // Called on the thread of the lease, which ends before this.
  const auto on_change = [this] {
    asio::post(io_, [this] {
      if (closed_) return;
      UpdateWish();
      changed_.NotifyAll();
    });
  };
  const auto notice = [this](const std::string& text) { asio::post(io_, [this, text] { notice_(text); }); };
  lease_ = std::make_unique<BrokerLease>(std::move(lease), on_change, notice);
}

// Before that it would say that no topic exists, and know no ACLs.
absl::Status KraftMember::MayRespond() const {
  if (has_seen_registration_) return absl::OkStatus();
  return absl::UnavailableError("the cluster's metadata is not read yet: the client has to try again");
}

bool KraftMember::SeesOwnRegistration() const {
  const auto self = image_.brokers().find(config_.broker);
  return self != image_.brokers().end() && lease_ != nullptr && self->second.epoch == lease_->state().epoch;
}

// Asks to be unfenced only once the record of this broker's own registration is applied, and so all earlier assignments
// too. The controller may elect replicas from then on, so it must know first which of them have lost their log dir.
void KraftMember::UpdateWish() {
  if (lease_ == nullptr) return;
  const int64_t epoch = lease_->state().epoch;
  if (epoch_.exchange(epoch) != epoch) logs_.SetBrokerEpoch(epoch);
  if (leaving_ || config_.mode == MemberMode::kPassive) return;
  const bool has_told = looked_at_directories_ == epoch && directories_.empty();
  const bool may_lead = SeesOwnRegistration() && (has_told || !lease_->state().is_fenced);
  lease_->SetWantedState(may_lead && !HandsBack() ? BrokerLease::WantedState::kActive
                                                  : BrokerLease::WantedState::kFenced);
}

// A fenced broker loses all its leaderships at once, to other members of the ISR. Once unfenced it is a follower. A
// partition without another member in the ISR would have no leader, so it has to wait.
bool KraftMember::HandsBack() const {
  if (config_.mode != MemberMode::kStandby || replicas_ == nullptr) return false;
  bool leads = false;
  for (const auto& [name, replica] : replicas_->replicas()) {
    const AssignedPartition* const partition = image_.Find(replica.state.topic_id, name.partition);
    if (partition == nullptr || partition->leader != config_.broker || partition->replicas.size() == 1) continue;
    leads = true;
    const auto can_lead = [this](BrokerId other) { return other != config_.broker && image_.IsAlive(other); };
    if (std::ranges::none_of(partition->isr, can_lead)) return false;
  }
  return leads;
}

asio::awaitable<void> KraftMember::FollowMetadata() {
  while (!closed_) {
    absl::StatusOr<CommittedMetadata> next = co_await metadata_.Next();
    if (closed_) break;
    if (!next.ok()) {
      failure_ = next.status();
      changed_.NotifyAll();
      break;
    }
    const Offset last = next->last_offset;
    const bool has_changed = co_await Apply(*std::move(next));
    if (closed_) break;
    if (!image_.acls().empty() && !config_.authorizer && config_.mode != MemberMode::kPassive) {
      failure_ = absl::FailedPreconditionError(
          "the cluster has ACLs, and this broker would not check them: set authorizer.class.name and super.users as "
          "for the other brokers, or use --mode passive");
      changed_.NotifyAll();
      break;
    }
    has_seen_registration_ = has_seen_registration_ || SeesOwnRegistration();
    if (lease_ != nullptr) lease_->SetMetadataOffset(last);
    if (has_changed) {
      UpdateWish();
      cluster_changed_();
    }
    changed_.NotifyAll();
  }
}

asio::awaitable<bool> KraftMember::Apply(CommittedMetadata metadata) {
  ClusterChanges changes;
  if (metadata.is_whole) {
    const ClusterImage before = std::exchange(image_, ClusterImage(config_.broker));
    for (MetadataRecord& record : metadata.records) image_.Apply(std::move(record));
    changes = image_.TakeChangesSince(before);
    if (!std::exchange(stray_logs_set_aside_, true)) SetStrayLogsAside();
  } else {
    for (MetadataRecord& record : metadata.records) image_.Apply(std::move(record));
    changes = image_.TakeChanges();
  }
  if (changes.brokers) {  // first: a fetch from now on is one of a restarted broker's new process
    replicas_->OnBrokersChanged();
    std::vector<Endpoint> others;
    for (const auto& [id, endpoint] : OtherBrokers()) others.push_back(endpoint);
    requests_.SetBrokers(std::move(others));
  }
  MetadataDelta delta = DeltaFor(config_.broker, image_, changes, config_.inter_broker_listener);
  for (AssignedPartition& changed : delta.changed)
    if (changed.leader == config_.broker && directories_.IsLost(changed)) changed.leader = BrokerId{-1};
  if (!delta.brokers.empty() || !delta.stopped.empty() || !delta.changed.empty())
    (void)co_await replicas_->Apply(std::move(delta));
  LookAtDirectories(changes);
  if (changes.settings.contains("")) changes.settings = {""};  // those of all topics
  for (const std::string& topic : changes.settings) co_await replicas_->Configure(topic);
  co_return changes.brokers || !changes.partitions.empty() || !changes.removed.empty();
}

asio::awaitable<void> KraftMember::KeepCoordinatorsElsewhere() {
  InterruptibleSleep pause(io_.get_executor());
  bool told = false, refusal_told = false;
  int requests = 0;  // rests the longer the more there were: another broker may hand the partitions back each time
  while (!closed_) {
    const CoordinatorMoves moves = MoveCoordinators(image_, config_.broker);
    if (moves.empty()) {
      co_await changed_.Wait();
      continue;
    }
    if (!std::exchange(told, true)) notice_("other brokers get the lead of topics for groups and transactions");
    const absl::Status moved = co_await Request(moves);
    if (closed_) break;
    if (!moved.ok()) {
      moves_connection_.Drop();  // another controller may be active now
      if (!std::exchange(refusal_told, true))
        notice_(absl::StrCat("other brokers do not lead the topics for groups and transactions yet: ", moved.message(),
                             "; trying again"));
    }
    ++requests;
    const int slow = std::max(1, requests - kQuickMoves);
    co_await pause.For(BackoffAfter(slow, kLookAgain, kMovePauseMax, kNoJitter));
  }
}

asio::awaitable<absl::Status> KraftMember::Request(const CoordinatorMoves& moves) {
  const auto refused = [](KafkaError error) { return absl::UnavailableError(KafkaErrorName(error)); };
  if (!moves.reassign.topics.empty()) {
    AlterPartitionReassignmentsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await moves_connection_.Call(moves.reassign, response));
    if (response.error_code != KafkaError::kNone) co_return refused(response.error_code);
    for (const ReassignableTopicResponse& topic : response.responses)
      for (const ReassignablePartitionResponse& partition : topic.partitions)
        if (partition.error_code != KafkaError::kNone) co_return refused(partition.error_code);
  }
  if (!moves.elect.topic_partitions->empty()) {
    ElectLeadersResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await moves_connection_.Call(moves.elect, response));
    if (response.error_code != KafkaError::kNone) co_return refused(response.error_code);
  }
  co_return absl::OkStatus();
}

// Until the record of this broker's registration is applied, the metadata tells of its earlier runs.
void KraftMember::LookAtDirectories(const ClusterChanges& changes) {
  if (!SeesOwnRegistration()) return;
  const RegisteredBroker& self = image_.brokers().at(config_.broker);
  const AssignedPartition* lost = nullptr;  // one of them
  const auto look = [&](const AssignedPartition& partition) {
    if (!partition.HasReplica(config_.broker)) return;
    directories_.Look(partition, logs_.directory_id(partition.partition), self.fenced);
    if (directories_.IsLost(partition)) lost = &partition;
  };
  if (std::exchange(looked_at_directories_, self.epoch) == self.epoch) {
    for (const auto& [name, before] : changes.partitions)
      if (const AssignedPartition* const partition = image_.Find(name.first, name.second)) look(*partition);
    return;
  }
  for (const auto& [id, topic] : image_.topics())
    for (const auto& [number, partition] : topic.partitions) look(partition);
  if (lost == nullptr || config_.mode == MemberMode::kPassive) return;  // a passive broker never leads anyway
  notice_(absl::StrCat("the log dir with directory.id=", lost->directory->ToString(),
                       " is missing, and with it logs of this broker, such as that of ", lost->partition.ToString(),
                       ": if its disk is not mounted, stop this broker and mount it"));
}

asio::awaitable<void> KraftMember::TellDirectories() {
  InterruptibleSleep pause(io_.get_executor());
  bool told = false;
  while (!closed_) {
    if (directories_.empty()) {
      co_await changed_.Wait();
      continue;
    }
    const absl::Status taken = co_await TellSomeDirectories();
    if (closed_) break;
    if (taken.ok()) {
      UpdateWish();
      continue;
    }
    directories_connection_.Drop();  // another controller may be active now
    if (!std::exchange(told, true))
      notice_(absl::StrCat("the controller does not know yet which log dirs hold the replicas of this broker: ",
                           taken.message(), "; trying again"));
    co_await pause.For(kLookAgain);
  }
}

asio::awaitable<absl::Status> KraftMember::TellSomeDirectories() {
  AssignReplicasToDirsRequest request = directories_.NextRequest();
  request.broker_epoch = epoch_;
  AssignReplicasToDirsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await directories_connection_.Call(request, response));
  if (response.error_code != KafkaError::kNone) co_return absl::UnavailableError(KafkaErrorName(response.error_code));
  directories_.OnTold(request);  // a replica with an error of its own is none of this broker's any more
  co_return absl::OkStatus();
}

// Partitions that were deleted or reassigned while this broker was down. Their records are kept, as Kafka does.
void KraftMember::SetStrayLogsAside() {
  for (const TopicPartition& partition : logs_.partitions()) {
    const ClusterTopic* const topic = image_.FindTopic(partition.topic);
    const AssignedPartition* const assigned = topic == nullptr ? nullptr : image_.Find(topic->id, partition.partition);
    const Uuid id = logs_.Find(partition)->topic_id().value_or(Uuid());
    const bool is_own = assigned != nullptr && assigned->HasReplica(config_.broker) && (id.IsZero() || id == topic->id);
    if (is_own) continue;
    const absl::StatusOr<std::filesystem::path> aside = logs_.SetAside(partition);
    notice_(aside.ok() ? absl::StrCat(partition.ToString(),
                                      " does not belong to this broker any more: its log is kept in ", aside->native())
                       : absl::StrCat(partition.ToString(), " cannot be set aside: ", aside.status().message()));
  }
}

asio::awaitable<void> KraftMember::Leave(bool for_good) {
  leaving_ = true;
  if (lease_ != nullptr && lease_->state().epoch >= 0) {
    lease_->SetWantedState(BrokerLease::WantedState::kShutDown);
    const auto end = std::chrono::steady_clock::now() + kShutdownMax;
    InterruptibleSleep pause(io_.get_executor());
    while (!lease_->state().may_shut_down && failure().ok() && std::chrono::steady_clock::now() < end)
      co_await pause.For(std::chrono::milliseconds(20));
    if (for_good) co_await Unregister();
  }
  Close();
}

asio::awaitable<void> KraftMember::Unregister() {
  for (const auto& [id, topic] : image_.topics()) {
    for (const auto& [number, partition] : topic.partitions) {
      if (!partition.HasReplica(config_.broker)) continue;
      notice_(absl::StrCat("broker ", config_.broker.value, " stays registered: it is still a replica of ",
                           partition.partition.ToString(), "; move that with kafka-reassign-partitions.sh, then use ",
                           "kafka-cluster.sh unregister"));
      co_return;
    }
  }
  lease_.reset();  // a further heartbeat would register this broker again
  ControllerConnection controller(io_, config_.controllers, config_.controller_client);
  UnregisterBrokerResponse response;
  absl::Status unregistered = co_await controller.Call(UnregisterBrokerRequest{.broker_id = config_.broker}, response);
  if (unregistered.ok() && response.error_code != KafkaError::kNone)
    unregistered = absl::FailedPreconditionError(
        absl::StrCat(KafkaErrorName(response.error_code), ": ", response.error_message.value_or("")));
  if (!unregistered.ok())
    notice_(absl::StrCat("the cluster still knows broker ", config_.broker.value,
                         ", which kafka-cluster.sh unregister ", "changes: ", unregistered.message()));
}

}  // namespace slipstream
