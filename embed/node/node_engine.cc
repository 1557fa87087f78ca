// NodeEngine: from Open to Close.
#include "embed/node/node_engine.h"

#include <absl/strings/str_cat.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <thread>
#include <utility>

#include "embed/replicas/leader_ports.h"
#include "log/base/status.h"
#include "session/security/tls_context.h"

namespace slipstream::node {
namespace {

constexpr std::chrono::milliseconds kDrainTimeMax{2'000}, kLeaveTimeMax{10'000}, kPollInterval{2};
constexpr std::chrono::milliseconds kNodeSessionMin{100}, kNodeSessionMax = std::chrono::hours(24);

absl::Status CheckNodeOptions(const Node::Options& options) {
  const auto refuse = [](absl::string_view why) { return absl::InvalidArgumentError(why); };
  const Node::Tls& tls = options.tls;
  if (options.id < 0) return refuse("id is below 0");
  if (options.directory.empty()) return refuse("directory is empty");
  if (SystemFileIo().Exists(options.directory / "meta.properties"))  // this node would begin without those records
    return refuse(absl::StrCat(options.directory.native(), " is a log dir; to give it to a node, make it the folder '",
                               kLogFolder, "' in a new directory"));
  if (tls.ca.empty() != tls.certificate.empty() || tls.ca.empty() != tls.key.empty())
    return refuse("tls needs all of ca, certificate and key");
  if (!options.etcd.urls.empty() && !options.controller.empty())
    return refuse("etcd and controller both say where the controller's state is; set one of them");
  if (options.session_timeout < kNodeSessionMin || options.session_timeout > kNodeSessionMax)
    return refuse("session_timeout must be 100 ms to 24 hours");
  return absl::OkStatus();
}

// Such a node could follow, and would be elected, but no other node would accept it as a leader.
absl::Status CheckOwnCertificate(const SecurityConfig& security, const std::string& address) {
  if (!security.uses_tls() || !security.tls.verify_host_name) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const Endpoint own, ParseEndpoint(address));
  SLIP_ASSIGN_OR_RETURN(const TlsContext context, TlsContextFor(security.tls, TlsRole::kClient));
  X509* const certificate = SSL_CTX_get0_certificate(context.get());
  if (certificate == nullptr || X509_check_ip_asc(certificate, own.host.c_str(), 0) == 1 ||
      X509_check_host(certificate, own.host.data(), own.host.size(), 0, nullptr) == 1)
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("this node's certificate does not name ", own.host,
                   ", where the others reach it: add that to its subjectAltName, or listen on a name that it has"));
}

controller::Member::Options ToMemberOptions(const Node::Options& options) {
  controller::Member::Options member{.replicas = {.broker_id = options.id,
                                                  .cluster_id = options.cluster_id,
                                                  .log_dirs = {options.directory / kLogFolder},
                                                  .listen = options.listen,
                                                  .properties = options.properties,
                                                  .on_event = options.on_event},
                                     .client_address = options.client_address,
                                     .rack = options.rack};
  member.on_change = options.on_change;
  member.replicas.on_readable = options.on_readable;
  member.replicas.on_transaction_check = options.on_transaction_check;
  if (options.tls.ca.empty()) return member;

  std::map<std::string, std::string>& properties = member.replicas.properties;
  properties["security.protocol"] = "SSL";
  properties["ssl.ca.location"] = options.tls.ca;
  properties["ssl.certificate.location"] = options.tls.certificate;
  properties["ssl.key.location"] = options.tls.key;
  return member;
}

}  // namespace

// Returns nullptr if another node's directory has the state.
absl::StatusOr<std::unique_ptr<ControllerStore>> NodeEngine::ChooseStore(const Node::Options& options) {
  const std::filesystem::path folder = std::filesystem::absolute(options.directory / kControllerFolder);
  if (!options.etcd.urls.empty()) {
    SLIP_ASSIGN_OR_RETURN(const std::vector<Cluster::Piece> pieces, ReadPieceFiles(folder));
    if (pieces.empty()) return MakeEtcdStore(options.etcd, options.cluster_id);
    return absl::FailedPreconditionError(
        absl::StrCat(folder.native(),
                     " has a controller's state, but the options name etcd. Call MoveToEtcd; or, if "
                     "the cluster's state is in etcd already, remove that folder"));
  }

  is_alone_ = options.controller.empty();
  essential_node_ = options.id;
  if (is_alone_) return MakeDirectoryStore(folder);

  const absl::StatusOr<Peer> controller = ParsePeer(options.controller);
  if (!controller.ok()) return Annotate(controller.status(), "controller");
  essential_node_ = controller->id.value;
  whereabouts_.SetController(*controller);
  return controller->id == self_ ? MakeDirectoryStore(folder) : nullptr;
}

Status NodeEngine::Open(const Node::Options& options) {
  if (const absl::Status checked = CheckNodeOptions(options); !checked.ok()) return ToStatus(checked);
  self_ = BrokerId{options.id};
  cluster_id_ = options.cluster_id;
  absl::StatusOr<std::unique_ptr<ControllerStore>> store = ChooseStore(options);
  if (!store.ok()) return ToStatus(store.status());

  controller::Member::Options member = ToMemberOptions(options);
  member.send = [this](Bytes report) { link_->Send(std::move(report)); };
  member_ = std::make_unique<MemberEngine>(member);
  if (Status opened = member_->Open(member); !opened.ok()) return opened;  // it locks the directory
  view_.emplace(*member_);
  const std::string address = replicas().address();
  if (!is_alone_ && HasWildcardHost(address))
    return Failure(Code::kInvalidArgument, absl::StrCat("other nodes cannot reach ", address,
                                                        ": listen on this node's name or address, or set the property "
                                                        "advertised.host.name"));
  if (!is_alone_)
    if (const absl::Status named = CheckOwnCertificate(member_->engine().client_config().security, address);
        !named.ok())
      return ToStatus(named);

  const node::Serve serve = std::bind_front(&NodeEngine::Serve, this);
  const Peers::Config peers{self_, options.cluster_id, member_->engine().client_config(), serve};
  tables_.emplace(replicas(), member_->engine().tables(), std::filesystem::absolute(options.directory / kTablesFolder),
                  options.table_backend, [this](const std::string& text) { Notice(NoticeSeverity::kWarning, text); });
  leader_.emplace(thread_.io(), self_, replicas(), *tables_, whereabouts_);
  caller_.emplace(thread_.io(), peers, whereabouts_);
  appender_.emplace(thread_, *caller_, figures_);

  ControllerLink::Listeners listeners{.on_contact = [this] { tables_->Follow(whereabouts_.routes()); },
                                      .on_failure = [] {},
                                      .on_refusal = [](BrokerId, PortRefusal) {}};
  if (*store != nullptr) {
    controller_.emplace(Peer{self_, *ParseEndpoint(address)},
                        Cluster::Options{options.cluster_id, options.session_timeout}, *std::move(store), whereabouts_,
                        std::bind_front(&NodeEngine::Notice, this));
    listeners.on_failure = [this] { controller_->LookAgain(); };
    listeners.on_refusal = std::bind_front(&StandbyController::OnRefusal, &*controller_);
  }
  link_.emplace(peers, *member_, whereabouts_, std::move(listeners));

  is_running_ = true;
  ReplicaShard& shard = member_->engine().first();
  const Status serving = shard.Call([&] {
    shard.ServeEnvelopes([serve](ByteSpan data, std::function<void(Bytes)> done) {
      return ServeEnvelope(data, serve, std::move(done));
    });
    return Status();
  });
  link_->Start();
  member_->Start();
  return serving;
}

// The controller serves this node's Leave, and the link carries it. The thread ends last, because requests of other
// nodes come until the port is closed.
Status NodeEngine::Close() {
  if (member_ == nullptr) return {};
  if (thread_.IsCurrent() || (is_running_ && member_->IsInCallback()))
    return Failure(Code::kRefused, "a callback may not call Close");
  const std::lock_guard guard(close_mutex_);
  figures_.waiting.Close();

  if (is_running_) {
    WaitUntil(Now() + kDrainTimeMax, [this] { return figures_.waiting.bytes() == 0; });
    if (link_->contact().controller >= 0)
      if (const Status left = member_->Leave(kLeaveTimeMax); !left.ok()) Notice(NoticeSeverity::kWarning, left.message);
    is_running_ = false;
    thread_.Post([this] { caller_->Close(); });
  }
  if (controller_) controller_->Stop();
  if (link_) link_->Close();
  if (tables_) tables_->Close();
  Status closed = member_->Close();

  while (figures_.waiting.bytes() > 0) std::this_thread::sleep_for(kPollInterval);  // a call may be about to post
  thread_.Finish();
  return closed;
}

void NodeEngine::Serve(Request request, Respond respond) {
  const bool is_for_leader = std::holds_alternative<Write>(request) || std::holds_alternative<Lookup>(request) ||
                             std::holds_alternative<ReadLog>(request);
  if (!is_for_leader) {
    if (controller_) return controller_->Serve(std::move(request), std::move(respond));
    return respond(
        NotDone(absl::StrCat("node ", self_.value, " is not the controller: its options name node ", essential_node_)));
  }

  if (thread_.IsCurrent()) return leader_->Serve(std::move(request), std::move(respond));
  thread_.Post([this, request = std::move(request), respond = std::move(respond)]() mutable {
    leader_->Serve(std::move(request), std::move(respond));
  });
}

bool NodeEngine::WaitUntil(Time deadline, const std::function<bool()>& condition) const {
  for (; !condition(); std::this_thread::sleep_for(kPollInterval))
    if (Now() >= deadline || !is_running_) return false;
  return true;
}

void NodeEngine::Notice(NoticeSeverity severity, std::string text) {
  member_->engine().Notice({.severity = severity, .text = std::move(text)});
}

}  // namespace slipstream::node
