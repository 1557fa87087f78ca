#include "broker.h"

#include <thread>
#include <utility>

namespace key_value {
namespace {

constexpr auto kControllerSilence = 3s;  // half of the session_timeout

const char* NameOfPhase(Member::Phase phase) {
  switch (phase) {
    case Member::Phase::kJoining: return "joining";
    case Member::Phase::kActive: return "active";
    case Member::Phase::kLeaving: return "leaving";
    case Member::Phase::kLeft: return "left";
    case Member::Phase::kRefused: return "refuses the controller";
    case Member::Phase::kReplaced: return "replaced";
    default: return "waiting";
  }
}

}  // namespace

Broker::Broker(int32_t id, std::vector<Address> nodes, const std::filesystem::path& directory, Table::Backend backend)
    : nodes_(std::move(nodes)) {
  const Address& own = nodes_.at(static_cast<size_t>(id - 1));
  Member::Options options;
  options.replicas.broker_id = id;
  options.replicas.cluster_id = kClusterId;
  options.replicas.log_dirs = {directory / "log"};
  options.replicas.listen = Address{own.host, own.port + 1}.ToString();
  options.replicas.properties = {{"security.protocol", "PLAINTEXT"}};  // no TLS: only for a network that you trust
  options.replicas.on_notice = Log;
  options.client_address = own.ToString();
  options.send = [this](const Member::Bytes& report) {
    const std::lock_guard guard(mutex_);
    if (controller_ != nullptr) controller_->Send({kReport, AsString(report)}, 0ms);
  };

  Replicas::Status opened = Member::Open(options, member_);
  if (opened.ok())
    opened = Table::Open(member_->replicas(), {kPartition, directory / "table", std::move(backend)}, table_);
  if (!opened.ok()) Exit(EXIT_FAILURE, opened.message);
  values_ = std::make_unique<Values>(member_->replicas(), *table_);
}

void Broker::FollowController() {
  for (bool has_warned = false;; std::this_thread::sleep_for(100ms)) {
    bool was_found = false;
    for (const Address& node : nodes_) was_found |= ExchangeWith(node);
    if (!was_found && !has_warned) Log("no node is a controller that this broker can use; looking for one");
    has_warned = !was_found;

    if (member_->phase() == Member::Phase::kReplaced) Exit(EXIT_FAILURE, "a newer process has the id of this node");
  }
}

bool Broker::ExchangeWith(const Address& node) {
  const std::shared_ptr<Connection> connection = Connection::Open(node);
  if (connection == nullptr) return false;
  {
    const std::lock_guard guard(mutex_);
    controller_ = connection;
  }
  member_->ReportNow();

  bool was_controller = false;
  while (const std::optional<Message> reply = connection->Receive(kControllerSilence)) {
    if (reply->front() != kReply || !member_->Apply(std::as_bytes(std::span(reply->back()))).ok()) break;
    if (!std::exchange(was_controller, true)) Log("the controller is " + node.ToString());
  }
  connection->End();
  return was_controller;
}

Replicas::Status Broker::Stop() {
  if (const Replicas::Status left = member_->Leave(10s); !left.ok()) Log(left.message);
  (void)table_->Close();
  return member_->Close();
}

Message Broker::Describe() {
  std::string line = NameOfPhase(member_->phase());
  for (const Replicas::Replica& replica : member_->replicas().replicas()) {
    if (replica.role == Replicas::Replica::Role::kLeader) line += ", leader";
    if (replica.role == Replicas::Replica::Role::kFollower) line += ", follower";
    if (!replica.trouble.empty()) line.append(", ").append(replica.trouble);
  }
  for (const Replicas::Stored& log : member_->replicas().stored())
    line += ", log ends at " + std::to_string(log.log_end);

  const Table::Progress table = table_->progress();
  line += table.status.ok() ? ", table at " + std::to_string(table.next_offset) : ", " + table.status.message;
  return {kDone, line + "\n"};
}

}  // namespace key_value
