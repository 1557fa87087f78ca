#include "session/client/cluster_client.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <exception>
#include <utility>

#include "log/base/debug_log.h"
#include "log/base/kernel_random.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "session/client/backoff.h"
#include "session/client/client_warnings.h"
#include "session/client/wrong_port.h"

namespace slipstream {
namespace {

// For connecting to another broker while the present connection still works. TLS and a login take several round trips.
constexpr std::chrono::seconds kTurnTimeoutMin{1};
constexpr int kTurnRoundTrips = 12;

// At the start. Brokers that have lost their controller together agree with each other.
constexpr size_t kBrokersComparedMax = 16;

// For a first connection to each broker. One that needs longer is treated as down.
constexpr std::chrono::seconds kIntroductionTimeout{3};

// Older metadata counts after this time without any other: the cluster may have been restored to an earlier state.
constexpr std::chrono::seconds kOlderMetadataPatience{30};

// A normal start takes less time.
constexpr std::chrono::seconds kReportTroubleAfter{1};

// Returns true if a retry cannot help: the peer does not speak our protocol, or refuses who we are.
bool IsHopeless(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsUnimplemented(status) || absl::IsUnauthenticated(status);
}

MetadataRequest AskFor(const auto& topics) {
  MetadataRequest request;
  request.topics.emplace();
  for (const std::string& topic : topics) request.topics->push_back({.name = topic});
  return request;
}

// Returns what the response says. kFailedPrecondition: the broker is not of the cluster `known_id`, unless that is "".
absl::StatusOr<ClusterMetadata> Read(const MetadataResponse& response, const Endpoint& broker,
                                     const std::string& known_id) {
  if (response.error_code == KafkaError::kRebootstrapRequired)
    return absl::UnavailableError(
        absl::StrCat("broker ", broker.ToString(), " asked the client to reconnect to the bootstrap servers"));
  // This broker has not caught up with its controller yet.
  if (response.brokers.empty())
    return absl::UnavailableError(
        absl::StrCat("broker ", broker.ToString(), " returned metadata with no brokers; it may still be starting"));
  ClusterMetadata metadata = ClusterMetadata::From(response);
  if (metadata.cluster_id.empty()) metadata.cluster_id = known_id;
  if (!known_id.empty() && metadata.cluster_id != known_id)
    return OtherClusterError(broker, metadata.cluster_id, known_id);
  return metadata;
}

// Returns kUnavailable if `sent` has an older leader epoch than `known` (KIP-320). It may name a broker that has missed
// the end of its leadership, and whose log ends early. A broker that `known` calls the leader is not behind.
absl::Status CheckLeaderEpochs(const ClusterMetadata& known, const MetadataResponse& sent, const Endpoint& sender) {
  absl::Status older;
  if (known.brokers.size() == 1 && sent.brokers.size() == 1 && known.brokers.contains(sent.brokers.front().node_id))
    return older;  // no other broker can be ahead
  for (const MetadataResponseTopic& topic : sent.topics) {
    const auto same = topic.name ? known.topics.find(*topic.name) : known.topics.end();
    if (topic.topic_id.IsZero() || same == known.topics.end() || same->second.topic_id != topic.topic_id) continue;
    for (const MetadataResponsePartition& partition : topic.partitions) {
      const auto led = same->second.partitions.find(partition.partition_index);
      if (led == same->second.partitions.end() || partition.leader_epoch < LeaderEpoch{0} ||
          partition.leader_epoch >= led->second.leader_epoch)
        continue;
      const auto leader = known.brokers.find(led->second.leader);
      if (leader != known.brokers.end() && leader->second == sender) return absl::OkStatus();
      if (older.ok())
        older = absl::UnavailableError(absl::StrCat("broker ", sender.ToString(), " has stale metadata: leader epoch ",
                                                    partition.leader_epoch.value, " of ", same->first, "-", led->first,
                                                    ", expected ", led->second.leader_epoch.value));
    }
  }
  return older;
}

// Says what has changed. The first leaders are left out, because a cluster may have a million partitions.
void DebugMetadata(const ClusterMetadata& before, const ClusterMetadata& now, const Endpoint& sender) {
  SLIP_DEBUG("metadata", "from ", sender.ToString(), ": cluster ", now.cluster_id, ", brokers: ", now.brokers.size(),
             ", topics: ", now.topics.size());
  if (now.brokers != before.brokers)
    for (const auto& [id, endpoint] : now.brokers)
      SLIP_DEBUG("metadata", "broker ", id.value, " advertises ", endpoint.ToString());

  for (const auto& [name, topic] : now.topics) {
    for (const auto& [index, led] : topic.partitions) {
      const std::optional<PartitionLeader> old = before.LeaderOf({name, index});
      if (old && (old->leader != led.leader || old->leader_epoch != led.leader_epoch))
        SLIP_DEBUG("leader", name, "-", index, ": broker ", led.leader.value, " leads in epoch ",
                   led.leader_epoch.value, ", after broker ", old->leader.value);
    }
  }
}

std::chrono::steady_clock::time_point EndOfTurn(const Connection& present) {
  return std::chrono::steady_clock::now() +
         std::max<std::chrono::nanoseconds>(kTurnTimeoutMin, kTurnRoundTrips * present.round_trip());
}

// Returns metadata without topics.
asio::awaitable<absl::StatusOr<ClusterMetadata>> AskForBrokers(Connection& broker, std::string cluster_id) {
  const MetadataRequest request = AskFor(std::vector<std::string>());
  MetadataResponse response;
  const absl::Status called = co_await broker.Call(request, response);
  if (!called.ok()) co_return called;
  co_return Read(response, broker.endpoint(), cluster_id);
}

// A broker that has lost its controller is fenced. The others then stop listing it, while it keeps its old list.
bool LacksBrokerOf(const ClusterMetadata& metadata, const ClusterMetadata& other) {
  return std::ranges::any_of(other.brokers,
                             [&](const auto& broker) { return !metadata.brokers.contains(broker.first); });
}

// Returns a connection to another broker if that one shows that `known` is stale; else nullptr. `present` has sent
// `known`. The new connections are in `open` while this runs.
asio::awaitable<std::shared_ptr<Connection>> FindFresherBroker(asio::io_context& io, const ClientConfig& config,
                                                               const Connection& present, const ClusterMetadata& known,
                                                               std::vector<std::shared_ptr<Connection>>& open) {
  for (const auto& [id, endpoint] : known.brokers)
    if (known.brokers.size() > 1 && endpoint != present.endpoint() && open.size() < kBrokersComparedMax)
      open.push_back(Connection::Create(io.get_executor(), endpoint, config));
  std::shared_ptr<Connection> fresher;
  ClusterMetadata freshest{.brokers = known.brokers};
  const auto ask = [&](const std::shared_ptr<Connection>& other) -> asio::awaitable<absl::Status> {
    other->NotAfter(EndOfTurn(present));
    SLIP_CO_RETURN_IF_ERROR(co_await other->Open());
    SLIP_CO_ASSIGN_OR_RETURN(ClusterMetadata found, co_await AskForBrokers(*other, known.cluster_id));
    if (LacksBrokerOf(found, freshest) && (fresher == nullptr || !LacksBrokerOf(freshest, found))) {
      fresher = other;
      freshest = std::move(found);
    }
    co_return absl::OkStatus();
  };
  (co_await AskAtOnce(io, open, ask)).IgnoreError();  // a dead broker shows nothing
  for (const std::shared_ptr<Connection>& other : std::exchange(open, {}))
    if (other != fresher) other->Close();
  co_return fresher;
}

}  // namespace

ClusterClient::ClusterClient(asio::io_context& io, std::vector<Endpoint> bootstrap, ClientConfig config)
    : io_(io),
      config_(std::move(config)),
      bootstrap_(std::move(bootstrap)),
      sleep_(io.get_executor()),
      trouble_timer_(io) {}

std::vector<Endpoint> ClusterClient::Candidates() const {
  std::vector<Endpoint> candidates;
  const auto add = [&](const std::vector<Endpoint>& endpoints) {
    for (const Endpoint& endpoint : endpoints)
      if (std::ranges::find(candidates, endpoint) == candidates.end()) candidates.push_back(endpoint);
  };
  if (bootstrap_first_) add(bootstrap_);
  add(learned_);
  add(bootstrap_);
  std::stable_partition(candidates.begin(), candidates.end(),
                        [this](const Endpoint& endpoint) { return endpoint != failed_last_; });
  return candidates;
}

asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> ClusterClient::AnyBroker() {
  if (closed_) co_return absl::CancelledError("cluster client closed");
  const bool turn = std::exchange(turn_, false);
  if (connection_ != nullptr && !connection_->IsStale()) {
    if (turn) co_await OpenAnother();
    if (closed_) co_return absl::CancelledError("cluster client closed");
    co_return connection_;
  }
  absl::Status last;
  bootstrap_first_ = bootstrap_first_ || MetadataIsOverdue();
  const std::vector<Endpoint> candidates = Candidates();
  for (size_t i = 0; i < candidates.size(); ++i) {
    if (i > 0 && !bootstrap_first_ && MetadataIsOverdue()) break;  // the list of silent brokers is too long
    // Stored before it is open, so that Close ends the opening too.
    connection_ = Connection::Create(io_.get_executor(), candidates[i], config_);
    connection_->NotAfter(EndOfShare(candidates.size() - i));
    const absl::Status opened = co_await connection_->Open();
    if (closed_) co_return absl::CancelledError("cluster client closed");
    connection_->NotAfter(give_up_at_);
    if (opened.ok()) co_return connection_;
    const absl::Status why = Explain(*connection_, opened);
    NoteFailure(candidates[i], why);
    // Prefers the error of a broker that may still come up to that of an address that is no broker.
    if (last.ok() || IsHopeless(last)) last = why;
  }
  bootstrap_first_ = true;
  co_return last;
}

bool ClusterClient::MetadataIsOverdue() const {
  return failing_since_ != kNever &&
         std::chrono::steady_clock::now() - failing_since_ > config_.metadata_recovery_rebootstrap_trigger;
}

// Explains a closed connection. A broker that we know closes connections when it stops; an unknown one may want TLS or
// SASL.
absl::Status ClusterClient::Explain(const Connection& connection, absl::Status why) const {
  if (!metadata_.brokers.empty() || !connection.closed_unserved()) return why;
  return {why.code(),
          absl::StrCat("broker ", connection.endpoint().ToString(),
                       " closed the connection before sending metadata: ", WhatItMayWant(config_.security))};
}

void ClusterClient::NoteFailure(const Endpoint& endpoint, const absl::Status& why) {
  SLIP_DEBUG("metadata", "none from ", endpoint.ToString(), ": ", why.message());
  last_failure_ = why;
  if (failing_since_ == kNever) failing_since_ = std::chrono::steady_clock::now();
  if (IsHopeless(why) && std::ranges::find(hopeless_, endpoint) == hopeless_.end()) hopeless_.push_back(endpoint);
}

bool ClusterClient::AllAreHopeless() const {
  return std::ranges::all_of(Candidates(), [this](const Endpoint& endpoint) {
    return std::ranges::find(hopeless_, endpoint) != hopeless_.end();
  });
}

// Returns how long the next candidate may take. While bootstrapping, the candidates share the time that is left, so
// that silent ones do not keep the last ones from being tried.
std::chrono::steady_clock::time_point ClusterClient::EndOfShare(size_t candidates_left) const {
  if (give_up_at_ == kNever) return kNever;
  const auto now = std::chrono::steady_clock::now();
  return now + (give_up_at_ - now) / static_cast<int64_t>(candidates_left);
}

asio::awaitable<absl::Status> ClusterClient::Refresh() {
  for (size_t others = learned_.size();; --others) {  // to ask after a broker with stale metadata
    SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> broker, co_await AnyBroker());
    MetadataRequest request;
    if (topics_) request = AskFor(*topics_);
    request.allow_auto_topic_creation = creates_topics_;
    MetadataResponse response;
    absl::Status status = co_await broker->Call(request, response);
    bool is_stale = false;
    if (status.ok()) {
      const bool takes_any = others == 0 && std::chrono::steady_clock::now() - kOlderMetadataPatience > failing_since_;
      if (!takes_any) status = CheckLeaderEpochs(metadata_, response, broker->endpoint());
      is_stale = !status.ok();
      const bool is_first = metadata_.brokers.empty();
      if (!is_stale) status = Take(response, broker->endpoint());
      if (status.ok() && is_first) co_await CheckAdvertisedAddresses(broker->endpoint());
      if (status.ok()) co_return closed_ ? absl::CancelledError("cluster client closed") : status;
    } else {
      status = Explain(*broker, status);
    }
    NoteFailure(broker->endpoint(), status);
    failed_last_ = broker->endpoint();
    broker->Close();
    if (!is_stale || others == 0) co_return status;
    std::ranges::stable_partition(learned_, [this](const Endpoint& other) { return other != failed_last_; });
    bootstrap_first_ = false;
  }
}

asio::awaitable<absl::StatusOr<ClusterMetadata>> ClusterClient::LookUp(const std::set<std::string>& topics) {
  MetadataRequest request = AskFor(topics);
  request.allow_auto_topic_creation = false;
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> broker, co_await AnyBroker());
  MetadataResponse response;
  const absl::Status called = co_await broker->Call(request, response);
  if (!called.ok()) co_return called;
  co_return Read(response, broker->endpoint(), metadata_.cluster_id);
}

absl::Status ClusterClient::Take(const MetadataResponse& response, const Endpoint& broker) {
  absl::StatusOr<ClusterMetadata> metadata = Read(response, broker, metadata_.cluster_id);
  if (response.error_code == KafkaError::kRebootstrapRequired)
    learned_.clear();  // the others would respond the same (KIP-1102)
  if (absl::IsFailedPrecondition(metadata.status())) bootstrap_first_ = true;
  if (!metadata.ok()) return metadata.status();
  if (IsDebugOn()) DebugMetadata(metadata_, *metadata, broker);
  metadata_ = *std::move(metadata);
  learned_.clear();
  for (const auto& [id, endpoint] : metadata_.brokers) learned_.push_back(endpoint);
  bootstrap_first_ = false;
  failing_since_ = kNever;
  return absl::OkStatus();
}

// Keeps the present connection until another broker responds, because the other one may be dead.
asio::awaitable<void> ClusterClient::OpenAnother() {
  turned_from_ = connection_;
  // In turns, because several brokers may be stale. A bootstrap server that the metadata lacks may be fenced, so it
  // comes last.
  if (const auto present = std::ranges::find(learned_, turned_from_->endpoint()); present != learned_.end())
    std::rotate(learned_.begin(), present, learned_.end());
  const std::vector<Endpoint> candidates = Candidates();
  for (const Endpoint& endpoint : candidates) {
    if (endpoint == turned_from_->endpoint()) continue;
    connection_ = Connection::Create(io_.get_executor(), endpoint, config_);
    connection_->NotAfter(EndOfTurn(*turned_from_));
    const absl::Status opened = co_await connection_->Open();
    bool is_fenced = false;
    if (opened.ok() && std::ranges::find(learned_, endpoint) == learned_.end()) {
      const absl::StatusOr<ClusterMetadata> found = co_await AskForBrokers(*connection_, metadata_.cluster_id);
      is_fenced = !found.ok() || (LacksBrokerOf(metadata_, *found) && !LacksBrokerOf(*found, metadata_));
    }
    if (closed_) co_return;
    connection_->NotAfter(kNever);
    if (is_fenced) connection_->Close();
    if (!opened.ok() || is_fenced) continue;
    std::exchange(turned_from_, nullptr)->Close();
    co_return;
  }
  connection_ = std::exchange(turned_from_, nullptr);
}

void ClusterClient::ReportTroubleLater(TroubleSink trouble) {
  trouble_timer_.expires_after(kReportTroubleAfter);
  trouble_timer_.async_wait([this, trouble = std::move(trouble)](const boost::system::error_code& error) {
    if (error || closed_) return;
    if (last_failure_.ok() && connection_ != nullptr)
      last_failure_ =
          absl::DeadlineExceededError(absl::StrCat("broker ", connection_->endpoint().ToString(), ": no response yet"));
    trouble(last_failure_);
  });
}

asio::awaitable<absl::Status> ClusterClient::Bootstrap(TroubleSink trouble) {
  const bool is_endless = config_.bootstrap_timeout > std::chrono::years(100);  // the clock could not count it
  const auto deadline = is_endless ? kNever : std::chrono::steady_clock::now() + config_.bootstrap_timeout;
  hopeless_.clear();
  last_failure_ = absl::OkStatus();
  if (trouble) ReportTroubleLater(std::move(trouble));
  for (int attempts = 1;; ++attempts) {
    give_up_at_ = deadline;
    absl::Status found = co_await RefreshInTime();
    if (found.ok() && config_.security.protocol != SecurityProtocol::kPlaintext) found = co_await IntroduceToAll();
    trouble_timer_.cancel();
    give_up_at_ = kNever;
    if (connection_ != nullptr) connection_->NotAfter(kNever);
    if (!found.ok()) co_return found;
    // A short run would never doubt stale metadata that only lacks topics or partitions.
    const std::shared_ptr<Connection> fresher =
        co_await FindFresherBroker(io_, config_, *connection_, metadata_, introductions_);
    if (closed_) co_return absl::CancelledError("cluster client closed");
    if (fresher == nullptr) co_return found;
    fresher->NotAfter(kNever);
    std::exchange(connection_, fresher)->Close();
    found = co_await Refresh();
    if (found.ok() || closed_ || IsHopeless(found)) co_return found;
    // That broker may be stopping. The next one may be the stale one, so the brokers are compared again.
    const auto wait =
        BackoffAfter(attempts, config_.reconnect_backoff, config_.reconnect_backoff_max, KernelRandom()());
    if (std::chrono::steady_clock::now() + wait >= deadline) co_return found;
    co_await sleep_.For(wait);
  }
}

// Connects to all brokers at once, so that a wrong certificate of one ends the start, and not only the copying of its
// partitions. Ignores brokers that are down.
asio::awaitable<absl::Status> ClusterClient::IntroduceToAll() {
  AsyncEvent ended(io_.get_executor());
  size_t open = 0;
  absl::Status refused;
  for (const Endpoint& endpoint : learned_) {
    const auto connection = Connection::Create(io_.get_executor(), endpoint, config_);
    connection->NotAfter(std::chrono::steady_clock::now() + kIntroductionTimeout);
    introductions_.push_back(connection);
    ++open;
    asio::co_spawn(io_, connection->Open(), [&](const std::exception_ptr& thrown, const absl::Status& opened) {
      if (thrown) std::rethrow_exception(thrown);
      if (absl::IsUnauthenticated(opened)) refused = opened;
      --open;
      ended.NotifyAll();
    });
  }
  while (open > 0) co_await ended.Wait();
  for (const std::shared_ptr<Connection>& connection : std::exchange(introductions_, {})) connection->Close();
  co_return closed_ ? absl::CancelledError("cluster client closed") : refused;
}

// Ends as soon as one broker is reached. A broker that accepts the connection and refuses the login is reached.
asio::awaitable<void> ClusterClient::CheckAdvertisedAddresses(Endpoint reached) {
  if (std::ranges::find(learned_, reached) != learned_.end() || !TakeAddressCheck(reached)) co_return;

  for (size_t i = 0; i < std::min(learned_.size(), kBrokersComparedMax); ++i)
    introductions_.push_back(Connection::Create(io_.get_executor(), learned_[i], config_));
  const Endpoint first = learned_.front();
  const auto deadline = std::chrono::steady_clock::now() + kIntroductionTimeout;
  bool is_reachable = false;
  const auto open = [&](const std::shared_ptr<Connection>& broker) -> asio::awaitable<absl::Status> {
    broker->NotAfter(deadline);
    const absl::Status opened = co_await broker->Open();
    if (opened.ok() || broker->round_trip().count() > 0) {
      is_reachable = true;
      for (const std::shared_ptr<Connection>& each : introductions_) each->Close();
    }
    co_return absl::OkStatus();
  };
  (co_await AskAtOnce(io_, introductions_, open)).IgnoreError();
  introductions_.clear();

  if (!is_reachable && !closed_) WarnOfAdvertisedAddress(reached, first);
}

asio::awaitable<absl::Status> ClusterClient::RefreshInTime() {
  for (int failures = 1;; ++failures) {
    const absl::Status refreshed = co_await Refresh();
    if (refreshed.ok() || closed_ || AllAreHopeless()) co_return refreshed;
    const auto wait =
        BackoffAfter(failures, config_.reconnect_backoff, config_.reconnect_backoff_max, KernelRandom()());
    if (std::chrono::steady_clock::now() + wait >= give_up_at_) co_return refreshed;
    co_await sleep_.For(wait);
  }
}

void ClusterClient::Close() {
  closed_ = true;
  sleep_.Interrupt();
  trouble_timer_.cancel();
  for (const std::shared_ptr<Connection>& connection : {connection_, turned_from_})
    if (connection != nullptr) connection->Close();
  for (const std::shared_ptr<Connection>& connection : introductions_) connection->Close();
}

}  // namespace slipstream
