#include "tests/sim/link/process.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/post.hpp>

#include <utility>

#include "log/base/status.h"
#include "session/remote_leader_endpoint.h"

namespace slipstream::link_sim {
namespace {

constexpr char kLinkLogDir[] = "/simulated/link";
constexpr Ms kLinkRequestTimeout{4'000};
constexpr Ms kStayAfterPromote{5'000};
constexpr Ms kLookForEnd{50};

class LinkFetchers final : public sim::LaneFetchers {
 public:
  LinkFetchers(asio::io_context& io, const ReplicaManagerConfig& config, FetchEvents& events)
      : LaneFetchers(io, FetcherConfigOf(config), events), context_(io), client_(config.client) {}

 private:
  std::unique_ptr<IoQueue> MakeQueue(BrokerId) override { return std::make_unique<BlockingIoQueue>(); }
  std::unique_ptr<LeaderEndpoint> MakeLeader(BrokerId leader, const Endpoint& endpoint) override {
    return std::make_unique<RemoteLeaderEndpoint>(context_, leader, endpoint, kLink, client_);
  }

  asio::io_context& context_;
  const ClientConfig client_;
};

}  // namespace

LinkProcess::LinkProcess(World& world, const LinkOptions& options, const ModelCluster& source,
                         const ModelCluster& target, std::unique_ptr<SimulatedDisk> disk, Notice notice)
    : world_(world),
      host_(world.network.AddHost()),
      disk_(std::move(disk)),
      notice_(std::move(notice)),
      tasks_(world.io) {
  host_.has_died = [this] { return disk_->crashed(); };
  result_ = Open(options, source, target);
  if (result_.ok()) {
    host_.Listen(target.EndpointOf(kLink).host, broker_->service());
    return;
  }
  world_.trace.Report("RUNS", absl::StrCat("the link does not start: ", result_.message()));
  host_.Kill();
}

void LinkProcess::Print(const std::string& line) const {
  if (is_alive()) notice_(line);
}

absl::Status LinkProcess::Open(const LinkOptions& options, const ModelCluster& source, const ModelCluster& target) {
  const auto print = [this](const std::string& line) { Print(line); };
  BrokerConfig broker{.id = kLink, .is_member = true, .logs = {}, .compaction = {}};
  broker.logs.log_dirs = {kLinkLogDir};
  broker.logs.num_recovery_threads = broker.logs.num_sync_threads = 1;
  broker.logs.node_id = kLink.value;
  broker.logs.identity_is_final = false;
  SLIP_ASSIGN_OR_RETURN(broker_, Broker::Open(world_.io, *disk_, queue_, broker, print));

  ClientConfig client;
  client.network = &host_;
  client.request_timeout = client.socket_connection_setup_timeout = kLinkRequestTimeout;
  KraftMemberConfig member;
  member.broker = kLink;
  member.mode = MemberMode::kMember;
  member.controllers = {target.controller_endpoint()};
  member.controller_client = client;
  member.listeners = {{.name = kListener, .host = target.EndpointOf(kLink).host, .port = kPort}};
  if (options.target.racks > 0) member.rack = "rack0";
  member.heartbeat_interval = options.target.session_timeout / 3;
  member.auto_create_topics = member.transfers_leaders = false;
  member.is_link = member.lost_log_dirs.all = true;
  member.replicas.broker = kLink;
  member.replicas.client = client;
  member.replicas.leads_alone = [this](const std::string& topic) { return link_->IsCopying(topic); };
  member.replicas.make_fetchers = [this](FetchEvents& events) {
    auto fetchers = std::make_unique<LinkFetchers>(world_.io, member_->config().replicas, events);
    fetchers_ = fetchers.get();
    return fetchers;
  };
  member_ = std::make_unique<KraftMember>(world_.io, member, broker_->logs(), broker_->catalog(), print);
  member_->OnFailed([this] { broker_->EndRun(); });

  LinkConfig config;
  config.source = {{source.EndpointOf(kSourceBroker)}, client};
  config.target = {member.controllers, client};
  SLIP_RETURN_IF_ERROR(linked_.Open(*disk_, broker_->logs().online_directories()));
  std::vector<std::string> topics;  // after a cut-over, the pattern would let it copy new topics
  for (const auto& [name, topic] : linked_.finished()) topics.push_back(name);
  if (!is_complete()) topics = {"t[0-9]+"};
  config.topics = *TopicPatterns::Parse(topics);
  if (options.source.has_group) config.groups = *TopicPatterns::Parse({"readers"});
  config.replication_factor = options.target.replication_factor;
  config.intervals.refresh = Ms(2'000);
  cluster_.emplace(*member_, kLink, linked_);
  parts_.emplace(LinkParts{world_.io, kLink, *member_, broker_->catalog(), broker_->logs(), queue_, linked_});
  link_.emplace(*parts_, config, print);
  broker_->Join(*cluster_);
  return absl::OkStatus();
}

asio::awaitable<void> LinkProcess::Run() {
  if (link_) {
    const absl::Status served = co_await TakePart();
    link_->Stop();
    tasks_.Cancel();
    co_await tasks_.WaitForAll();
    const bool leaves_for_good = has_promoted_ || is_complete();
    co_await member_->Leave(leaves_for_good);
    co_await broker_->Stop();
    // A link without copies ends if a cluster does not respond.
    if (!served.ok() || (!result_.ok() && !absl::IsCancelled(result_) && !linked_.topics().empty()))
      if (is_alive()) world_.trace.Report("RUNS", absl::StrCat("the link ends: ", served.message(), result_.message()));
    Print(absl::StrCat("ends: ", result_.ToString()));
    has_left_for_good_ = is_alive() && leaves_for_good;
    const bool was_alive = is_alive();
    // The next run must not begin with a log dir that is still open.
    while (host_.is_serving() || (fetchers_ != nullptr && !fetchers_->ended())) co_await Sleep(world_.io, kLookForEnd);
    if (fetchers_ != nullptr) fetchers_->Clear();
    if (const absl::Status closed = broker_->Close(); !closed.ok() && was_alive && is_alive())
      world_.trace.Report("RUNS", absl::StrCat("the link does not close its logs: ", closed.message()));
    host_.Kill();
  }
  has_ended_ = true;
}

asio::awaitable<absl::Status> LinkProcess::TakePart() {
  const absl::Status joined = co_await member_->Join();
  if (is_stopped_) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(joined);
  has_joined_ = true;
  tasks_.Spawn(RunLink());
  SLIP_CO_RETURN_IF_ERROR(co_await broker_->Run());
  co_return member_->failure();
}

asio::awaitable<void> LinkProcess::RunLink() {
  is_linking_ = true;
  result_ = co_await link_->Run();
  is_linking_ = false;
  while (is_promoting_) co_await Sleep(world_.io, kLookForEnd);
  broker_->EndRun();
}

void LinkProcess::Stop() {
  if (!link_) return;
  is_stopped_ = true;
  broker_->EndRun();
  if (!has_joined_) member_->Close();
}

void LinkProcess::Kill() {
  host_.Kill();
  disk_->CrashAfter(0);
  if (!link_) return;
  asio::post(world_.io, [this] {  // the caller may be in the middle of its code
    Stop();
    link_->Stop();
    member_->Close();
  });
}

asio::awaitable<absl::Status> LinkProcess::Promote(CutOverOrder order, bool dry_run, CutOver::Tell tell) {
  if (has_promoted_) {
    const std::optional<std::string> completed = linked_.DescribeCompleted(order.topics);
    if (completed) tell(*completed);
    co_return completed ? absl::OkStatus() : absl::FailedPreconditionError("the cut-over is done");
  }
  CutOver cut_over(*parts_, *link_, std::move(order), [this, &tell](const std::string& line) {
    if (is_alive()) tell(line);
  });
  is_promoting_ = true;
  absl::Status result;
  if (dry_run)
    result = co_await cut_over.Plan();
  else
    result = co_await cut_over.Run();
  is_promoting_ = false;
  has_promoted_ = result.ok() && !dry_run && cut_over.ends_link();
  if (has_promoted_) tasks_.Spawn(EndAfterPromote());
  co_return is_alive() ? result : absl::UnavailableError("the link has ended before it had done the command");
}

asio::awaitable<void> LinkProcess::EndAfterPromote() {
  InterruptibleSleep pause(tasks_);
  co_await pause.For(kStayAfterPromote);
  link_->Stop();
}

}  // namespace slipstream::link_sim
