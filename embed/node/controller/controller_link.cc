#include "embed/node/controller/controller_link.h"

#include <utility>

namespace slipstream::node {
namespace {

constexpr std::chrono::milliseconds kLinkPauseMin{10}, kLinkPauseMax{100}, kReportAgainAfter{40};

}  // namespace

ControllerLink::ControllerLink(Peers::Config peers, MemberEngine& member, Whereabouts& whereabouts, Listeners listeners)
    : self_(peers.self),
      member_(member),
      whereabouts_(whereabouts),
      listeners_(std::move(listeners)),
      peers_(thread_.io(), std::move(peers)) {}

void ControllerLink::Start() { asio::co_spawn(thread_.io(), FetchReplies(), RethrowException{}); }

void ControllerLink::Close() {
  thread_.Post([this] {
    peers_.Close();
    WatchPorts({});
  });
  thread_.Finish();
}

void ControllerLink::Send(Bytes report) {
  thread_.Post([this, report = std::move(report)]() mutable {
    asio::co_spawn(thread_.io(), Deliver(std::move(report)), RethrowException{});
  });
}

// A report may have news that a failover waits for, so a lost one does not wait for the next heartbeat.
asio::awaitable<void> ControllerLink::Deliver(Bytes report) {
  const uint64_t number = ++reports_;
  if (const std::optional<Peer> controller = whereabouts_.controller()) {
    const std::function<bool()> is_current = [&] { return whereabouts_.controller() == controller; };
    Request request = SendReport{peer_, self_.value, std::move(report)};
    const Response response = co_await peers_.Ask(*controller, std::move(request), Now() + kAttemptTime, is_current);
    if (response.outcome == Outcome::kFinal) co_return;
  }
  co_await SleepUntil(Now() + kReportAgainAfter);
  if (number == reports_) member_.ReportNow();
}

ControllerLink::Contact ControllerLink::contact() const {
  const std::lock_guard guard(mutex_);
  return contact_;
}

asio::awaitable<void> ControllerLink::FetchReplies() {
  std::optional<Peer> reached;
  for (std::chrono::milliseconds pause = kLinkPauseMin; !peers_.is_closed();) {
    const std::optional<Peer> controller = whereabouts_.controller();
    Response response = NotDone("no node is the controller yet");
    if (controller) {
      if (controller != reached) member_.ReportNow();
      const std::function<bool()> is_current = [&] { return whereabouts_.controller() == controller; };
      response = co_await peers_.Ask(*controller, AwaitReplies{peer_}, Now() + kAttemptTime, is_current);
    }
    if (peers_.is_closed()) break;

    const Status status = response.status.ok() ? Apply(response.replies) : response.status;
    reached = response.status.ok() ? controller : std::nullopt;
    if (!status.ok() || !response.replies.empty()) {
      const std::lock_guard guard(mutex_);
      contact_ = {status.ok() ? reached.value_or(Peer()).id.value : -1, status.message};
    }
    if (reached) {
      listeners_.on_contact();
      pause = kLinkPauseMin;
      continue;
    }

    listeners_.on_failure();
    co_await SleepUntil(Now() + pause);
    pause = std::min(2 * pause, kLinkPauseMax);
  }
}

Status ControllerLink::Apply(const std::vector<Bytes>& replies) {
  Status last;
  for (const Bytes& reply : replies) last = member_.Apply(AsText(reply));

  std::unique_lock lock(member_.mutex);
  if (member_.image->version == whereabouts_.routes()->version) return last;
  const auto routes = std::make_shared<const Routes>(*member_.image, self_);
  lock.unlock();

  whereabouts_.SetRoutes(routes);
  WatchPorts(routes->live_nodes);
  return last;
}

void ControllerLink::WatchPorts(const std::map<BrokerId, Endpoint>& nodes) {
  std::erase_if(watches_, [&](const auto& entry) {
    const Endpoint* const wanted = embedded::Find(nodes, entry.first);
    if (wanted != nullptr && *wanted == entry.second->endpoint()) return false;
    entry.second->Close();
    return true;
  });
  for (const auto& [node, endpoint] : nodes) {
    if (node == self_ || watches_.contains(node)) continue;
    watches_[node] = PortWatch::Open(thread_.io(), endpoint,
                                     [this, node](PortRefusal refusal) { listeners_.on_refusal(node, refusal); });
  }
}

}  // namespace slipstream::node
