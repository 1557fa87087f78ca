#include "tools/mirror/membership.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "log/base/status.h"
#include "log/base/trouble.h"
#include "session/wire/messages/heartbeat.h"
#include "session/wire/messages/leave_group.h"
#include "tools/mirror/sharing/share_out.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kHeartbeatInterval{2'000};
constexpr std::chrono::seconds kLoadRebalanceInterval{60};
constexpr int64_t kChangedLoadFraction = 4;
constexpr std::chrono::milliseconds kRetryPause{500};
constexpr std::chrono::seconds kLeaveTimeout{1};

absl::Status AddRemedyForJoin(const absl::Status& joined) {
  if (!absl::IsPermissionDenied(joined)) return joined;
  return absl::PermissionDeniedError(
      absl::StrCat(joined.message(), "; allow the mirror's user to READ that group in the target"));
}

}  // namespace

Membership::Membership(TaskGroup& owner, ClientConfig client, const ClusterMetadata& target,
                       const std::function<void(const FollowNotice&)>& notice, Events& events,
                       const TopicRenaming& names)
    : tasks_(owner),
      admin_(owner.io(), std::move(client), target, "target"),
      notice_(notice),
      events_(events),
      names_(names),
      pause_(tasks_),
      session_pause_(tasks_),
      given_up_(owner.io().get_executor()) {
  tasks_.OnCancel([this] {
    if (joining_) admin_.Close();  // or it would wait for the others to join
  });
}

asio::awaitable<void> Membership::Run(std::string group_id, bool may_go_alone) {
  group_id_ = std::move(group_id);
  may_have_other_prefixes_ = !may_go_alone;  // else the prefix is a part of the group's id
  FailureNotice failure(notice_,
                        absl::StrCat("this mirror gets no partitions, because it cannot join group ", group_id_));
  auto last_joined = std::chrono::steady_clock::now();
  tasks_.Spawn(WatchSession());
  while (!tasks_.cancelled()) {
    const absl::Status joined = co_await Rebalance();
    if (tasks_.cancelled()) break;
    if (may_go_alone && (absl::IsPermissionDenied(joined) || absl::IsUnimplemented(joined)))
      co_return co_await CopyAlone(joined);
    join_failure_ = Annotate(joined, absl::StrCat("cannot join group ", group_id_));
    const bool lasts = std::chrono::steady_clock::now() - last_joined > kSessionTimeout;
    if (!IsRetriable(joined) || lasts) failure.Note(AddRemedyForJoin(joined));
    if (!joined.ok()) {
      co_await pause_.For(kRetryPause);
      continue;
    }
    if (phase_ == Phase::kSettled) co_await StayAlive();
    last_joined = std::chrono::steady_clock::now();
    if (tasks_.cancelled()) break;
    if (!granted_) co_await GiveUpAll();  // others may copy them once this mirror joins again
    if (phase_ == Phase::kSettled) phase_ = Phase::kRebalancing;
  }
  co_await Leave();
  admin_.Close();
}

asio::awaitable<void> Membership::CopyAlone(const absl::Status& why) {
  co_await GiveUpAll();
  is_alone_ = is_only_member_ = true;
  notice_({.severity = absl::IsPermissionDenied(why) ? NoticeSeverity::kWarning : NoticeSeverity::kInfo,
           .text = absl::StrCat(
               "this mirror copies everything itself, so do not start a second mirror with the same configuration: ",
               why.message(),
               absl::IsPermissionDenied(why)
                   ? absl::StrCat("; to let several mirrors share the work, allow their user to READ group ", group_id_,
                                  " there")
                   : "")});
  while (!tasks_.cancelled()) {
    share_again_ = false;
    phase_ = Phase::kSettled;
    events_.OnAssigned(events_.PartitionsOf(""));
    while (!tasks_.cancelled() && !share_again_) co_await pause_.For(kSessionTimeout);
  }
  admin_.Close();
}

void Membership::ShareAgain() {
  share_again_ = true;
  pause_.Interrupt();
}

void Membership::LookAtOthers() {
  if (std::ranges::any_of(others_,
                          [this](const auto& each) { return events_.PartitionsOf(each.first).size() != each.second; }))
    ShareAgain();
}

void Membership::LookAtLoad(int64_t load) {
  if (!granted_ || is_only_member_ || !has_share()) return;
  const int64_t change_min = std::max(kLoadGapMin, std::max(load, granted_->load) / kChangedLoadFraction);
  if (std::abs(load - granted_->load) >= change_min &&
      std::chrono::steady_clock::now() - granted_->at >= kLoadRebalanceInterval)
    ShareAgain();
}

bool Membership::EndsMembership(KafkaError error) {
  return error == KafkaError::kUnknownMemberId || error == KafkaError::kIllegalGeneration;
}

bool Membership::is_heard() const {
  return is_alone_ || std::chrono::steady_clock::now() - heard_at_ < kSessionTimeout;
}

absl::Status Membership::Disagreement() const {
  return absl::FailedPreconditionError(absl::StrCat("the members of group ", group_id_,
                                                    " have other rules for renaming topics, or are not mirrors; ",
                                                    "give all mirrors the same rules in the same order"));
}

absl::Status Membership::CheckAgreement() const {
  const bool lasts = refused_since_ && std::chrono::steady_clock::now() - *refused_since_ > kSessionTimeout * 3 / 2;
  return lasts ? Disagreement() : absl::OkStatus();
}

asio::awaitable<absl::Status> Membership::FindCoordinator() {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> coordinator, co_await admin_.CoordinatorOf(group_id_));
  coordinator_ = coordinator;
  coordinator_->NotAfter(std::chrono::steady_clock::time_point::max());  // a heartbeat has set its own end
  co_return absl::OkStatus();
}

asio::awaitable<void> Membership::GiveUpAll() {
  while (phase_ == Phase::kGivingUp) co_await given_up_.Wait();
  if (phase_ == Phase::kEmpty) co_return;
  phase_ = Phase::kGivingUp;
  granted_ = std::nullopt;
  co_await events_.EndCopying();
  events_.OnAssigned({});
  phase_ = Phase::kEmpty;
  given_up_.NotifyAll();
}

asio::awaitable<void> Membership::WatchSession() {
  while (!tasks_.cancelled() && !is_alone_) {
    if (!holds_share())
      co_await session_pause_.For(kSessionTimeout);
    else if (is_heard())
      co_await session_pause_.For(heard_at_ + kSessionTimeout - std::chrono::steady_clock::now());
    else
      co_await GiveUpAll();
  }
}

asio::awaitable<void> Membership::StayAlive() {
  while (!tasks_.cancelled()) {
    if (!share_again_) co_await pause_.For(kHeartbeatInterval);
    if (tasks_.cancelled() || !holds_share()) co_return;
    if (share_again_) {
      if (!is_only_member_) co_return;
      // Nobody waits for a share: a new member ends this with the next heartbeat. So what is copied already goes on.
      share_again_ = false;
      events_.OnAssigned(events_.PartitionsOf(events_.Selection()));
    }
    HeartbeatRequest request;
    request.group_id = group_id_;
    request.generation_id = generation_;
    request.member_id = member_id_;
    HeartbeatResponse response;
    const auto sent_at = std::chrono::steady_clock::now();
    coordinator_->NotAfter(heard_at_ + kSessionTimeout);  // then the others take over
    absl::Status called = co_await coordinator_->Call(request, response);
    if (called.ok() && response.error_code == KafkaError::kNone) {
      heard_at_ = sent_at;
      continue;
    }
    if (tasks_.cancelled()) co_return;
    // This renews the session, but not the time for joining: the rebalance may have begun at the last heartbeat.
    if (called.ok() && response.error_code == KafkaError::kRebalanceInProgress)
      heard_at_ = std::min(sent_at, heard_at_ + (kRebalanceTimeout - kSessionTimeout));
    if (called.ok() && EndsMembership(response.error_code)) co_await GiveUpAll();
    if (called.ok() && response.error_code != KafkaError::kNotCoordinator) co_return;
    admin_.ForgetCoordinator(group_id_);
    called = co_await FindCoordinator();
    if (!is_heard()) co_return;  // the others have taken over
  }
}

asio::awaitable<void> Membership::Leave() {
  if (coordinator_ == nullptr || coordinator_->closed() || member_id_.empty()) co_return;
  coordinator_->NotAfter(std::chrono::steady_clock::now() + kLeaveTimeout);
  LeaveGroupRequest request;
  request.group_id = group_id_;
  request.members = {{.member_id = member_id_}};
  LeaveGroupResponse response;
  (void)co_await coordinator_->Call(request, response);  // otherwise the others wait for the session timeout
}

}  // namespace slipstream
