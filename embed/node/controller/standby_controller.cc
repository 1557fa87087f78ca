#include "embed/node/controller/standby_controller.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "embed/node/controller/orders.h"
#include "log/base/block_signals.h"
#include "log/base/status.h"

namespace slipstream::node {
namespace {

constexpr std::chrono::milliseconds kElectionInterval{250}, kTurnMax{100};
constexpr std::chrono::milliseconds kAbstention{1'000};   // after resigning, so that another node takes the lock
constexpr std::chrono::milliseconds kFarewellMax{1'000};  // for the last replies before a stop

absl::Status ToStoreError(const Status& status) {
  return status.ok() ? absl::OkStatus() : absl::FailedPreconditionError(status.message);
}

}  // namespace

StandbyController::StandbyController(Peer self, Cluster::Options options, std::unique_ptr<ControllerStore> store,
                                     Whereabouts& whereabouts, Notice notice)
    : self_(std::move(self)),
      options_(std::move(options)),
      store_(std::move(store)),
      whereabouts_(whereabouts),
      notice_(std::move(notice)),
      thread_([this] { Run(); }) {}

void StandbyController::Serve(Request request, Respond respond) {
  std::unique_lock lock(mutex_);
  if (!is_active_) {
    lock.unlock();
    return respond(NotDone(absl::StrCat("node ", self_.id.value, " is not the controller")));
  }
  inbox_.requests.emplace_back(std::move(request), std::move(respond));
  inbox_.has_news = true;
  changed_.notify_one();
}

void StandbyController::OnRefusal(BrokerId node, PortRefusal refusal) {
  const std::lock_guard guard(mutex_);
  inbox_.refusals.try_emplace(node, refusal);
  inbox_.has_news = true;
  changed_.notify_one();
}

void StandbyController::LookAgain() {
  const std::lock_guard guard(mutex_);
  inbox_.has_news = true;
  changed_.notify_one();
}

void StandbyController::Stop() {
  {
    const std::lock_guard guard(mutex_);
    is_stopping_ = true;
    changed_.notify_one();
  }
  if (thread_.joinable()) thread_.join();
}

StandbyController::Inbox StandbyController::TakeInbox(std::chrono::milliseconds wait_max) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, wait_max,
                    [this, was_stopping = is_stopping_] { return inbox_.has_news || is_stopping_ != was_stopping; });
  return std::exchange(inbox_, {});
}

void StandbyController::Pause(std::chrono::milliseconds time) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, time, [this] { return is_stopping_; });
  inbox_.refusals.clear();  // they are old by now
}

bool StandbyController::IsStopping() {
  const std::lock_guard guard(mutex_);
  return is_stopping_;
}

void StandbyController::SetActive(bool is_active) {
  std::unique_lock lock(mutex_);
  is_active_ = is_active;
  const auto unserved = std::exchange(inbox_.requests, {});
  lock.unlock();
  for (const auto& [request, respond] : unserved) respond(NotDone("the controller has resigned"));
}

// Says once that the store fails, and once that it works again.
void StandbyController::ReportStore(const absl::Status& status) {
  const bool had_problem = !whereabouts_.store_problem().empty();
  whereabouts_.SetStoreProblem(std::string(status.message()));
  if (!status.ok() && !had_problem)
    notice_(NoticeSeverity::kWarning, absl::StrCat("the controller's store cannot be used: ", status.message()));
  if (status.ok() && had_problem) notice_(NoticeSeverity::kInfo, "the controller's store works again");
}

void StandbyController::Run() {
  BlockSignals();
  while (!IsStopping()) {
    const absl::StatusOr<Peer> holder = store_->Elect(self_);
    if (absl::IsAborted(holder.status())) continue;
    if (holder.ok()) whereabouts_.SetController(*holder);

    if (!holder.ok() || !store_->has_lock()) {
      ReportStore(holder.status());
      // Only once for each outage: behind a firewall that refuses, two live nodes would depose each other for ever.
      for (const auto& [node, refusal] : TakeInbox(kElectionInterval).refusals)
        if (refusal.was_open && refusal.is_first) store_->Depose(node);
      continue;
    }

    const absl::Status ended = Control();
    SetActive(false);
    store_->Unlock();
    if (absl::IsAborted(ended))
      notice_(NoticeSeverity::kWarning, absl::StrCat("this node is no longer the controller: ", ended.message()));
    else if (!ended.ok())
      ReportStore(ended);
    Pause(kAbstention);
  }
}

absl::Status StandbyController::Control() {
  SLIP_ASSIGN_OR_RETURN(const std::vector<Bytes> pieces, store_->ReadAll());
  std::unique_ptr<Cluster> cluster;
  SLIP_RETURN_IF_ERROR(ToStoreError(Cluster::Load(options_, pieces, cluster)));
  ReplyBoxes boxes;
  SetActive(true);
  SLIP_RETURN_IF_ERROR(StoreAndReply(*cluster, boxes));
  ReportStore(absl::OkStatus());
  notice_(NoticeSeverity::kInfo, "this node is the controller");

  heard_others_at_ = Now();
  const auto turn = std::clamp(options_.session_timeout / 10, std::chrono::milliseconds(1), kTurnMax);
  for (Time stop_at = Time::max(); Now() < stop_at;) {
    if (IsStopping()) {
      if (cluster->IsApplied(cluster->version())) break;
      stop_at = std::min(stop_at, Now() + kFarewellMax);
    }
    SLIP_RETURN_IF_ERROR(store_->KeepLock());

    std::vector<Decided> decided = Decide(TakeInbox(turn), *cluster, boxes);
    const absl::Status stored =
        ShouldGiveWay(*cluster) ? absl::AbortedError("no other node reaches it") : StoreAndReply(*cluster, boxes);
    for (auto& [response, respond] : decided) {
      if (!stored.ok()) response = {Outcome::kUnknown, Failure(Code::kUnavailable, std::string(stored.message()))};
      response.number = cluster->version();
      respond(std::move(response));
    }
    SLIP_RETURN_IF_ERROR(stored);
  }
  return absl::OkStatus();
}

// Refusals come first: a report beside one may be from the node's next process.
std::vector<StandbyController::Decided> StandbyController::Decide(Inbox inbox, Cluster& cluster, ReplyBoxes& boxes) {
  for (const auto& [node, refusal] : inbox.refusals) (void)cluster.OnPortRefuses(node.value, refusal.was_open);

  std::vector<Decided> decided;
  for (auto& [request, respond] : inbox.requests) {
    if (const auto* const report = std::get_if<SendReport>(&request)) {
      if (report->node != self_.id.value) {
        heard_others_at_ = Now();
        has_given_way_ = false;
      }
      respond(Final(cluster.OnReport(report->peer, report->report)));
    } else if (const auto* const waiting = std::get_if<AwaitReplies>(&request)) {
      boxes.Await(waiting->peer, std::move(respond), Now());
    } else {
      decided.push_back({CarryOut(std::get<Order>(request), cluster), std::move(respond)});
    }
  }
  return decided;
}

absl::Status StandbyController::StoreAndReply(Cluster& cluster, ReplyBoxes& boxes) {
  std::vector<Cluster::Piece> pieces;
  SLIP_RETURN_IF_ERROR(ToStoreError(cluster.TakeChange(Now(), pieces)));
  for (const Cluster::Piece& piece : pieces) SLIP_RETURN_IF_ERROR(store_->Append(piece));

  std::vector<Cluster::Reply> replies;
  SLIP_RETURN_IF_ERROR(ToStoreError(cluster.OnStored(Now(), replies)));
  for (Cluster::Reply& reply : replies) boxes.Add(std::move(reply), Now());
  boxes.Deliver(Now());
  for (std::string& line : cluster.TakeNotices()) notice_(NoticeSeverity::kInfo, std::move(line));
  return absl::OkStatus();
}

// A controller that reaches the store but no other node would declare them all dead. It gives way only once, since they
// may really be dead.
bool StandbyController::ShouldGiveWay(const Cluster& cluster) {
  if (!store_->is_shared() || has_given_way_ || Now() < heard_others_at_ + options_.session_timeout * 2 / 3)
    return false;
  const auto is_other = [this](const Cluster::Broker& node) {
    return node.is_alive && !node.is_leaving && node.id != self_.id.value;
  };
  has_given_way_ = std::ranges::any_of(cluster.brokers(), is_other);
  heard_others_at_ = Now();
  return has_given_way_;
}

}  // namespace slipstream::node
