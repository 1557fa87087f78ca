#include "mirror/membership.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "log/status.h"
#include "log/trouble.h"
#include "mirror/sharing/share_out.h"
#include "session/wire/messages/heartbeat.h"
#include "session/wire/messages/leave_group.h"

namespace slipstream {
namespace {

constexpr char kProtocolType[] = "slipstream-mirror";
constexpr char kStickyProtocol[] = "sticky-1";
// Of earlier releases. In the second one the members do not say what they select.
constexpr char kSelectionsProtocol[] = "selections-1", kOldestProtocol[] = "partitions-1";
constexpr char kWithNames[] = "-names-";
constexpr std::chrono::milliseconds kSessionTimeout{10'000}, kRebalanceTimeout{15'000}, kHeartbeatInterval{2'000};
constexpr std::chrono::seconds kLoadRebalanceInterval{60};
constexpr int64_t kChangedLoadFraction = 4;
constexpr std::chrono::milliseconds kRetryPause{500};
constexpr std::chrono::seconds kLeaveTimeout{1};
constexpr KafkaError kInvalidSessionTimeout{26};

bool IsSticky(const JoinGroupResponse& joined) {
  return absl::StartsWith(joined.protocol_name.value_or(""), kStickyProtocol);
}

bool EndsMembership(KafkaError error) {
  return error == KafkaError::kUnknownMemberId || error == KafkaError::kIllegalGeneration;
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
    const bool lasts = std::chrono::steady_clock::now() - last_joined > kSessionTimeout;
    if (!IsRetriable(joined) || lasts) failure.Note(joined);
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
  notice_(
      {.severity = absl::IsPermissionDenied(why) ? NoticeSeverity::kWarning : NoticeSeverity::kInfo,
       .text = absl::StrCat(
           "this mirror copies everything itself, so start no second one with its file: ", why.message(),
           absl::IsPermissionDenied(why)
               ? absl::StrCat("; to let several share the work, allow their user to READ group ", group_id_, " there")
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

bool Membership::is_heard() const {
  return is_alone_ || std::chrono::steady_clock::now() - heard_at_ < kSessionTimeout;
}

absl::Status Membership::Disagreement() const {
  return absl::FailedPreconditionError(absl::StrCat("the members of group ", group_id_,
                                                    " have other rules for the names of topics, or are no mirrors; ",
                                                    "give all the same rules in the same order"));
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

asio::awaitable<absl::Status> Membership::Rebalance() {
  joining_ = true;
  const absl::StatusOr<JoinGroupResponse> joined = co_await Join();
  absl::StatusOr<std::vector<int8_t>> assignment = absl::CancelledError("stopped");
  if (joined.ok()) assignment = co_await Sync(*joined);
  joining_ = false;
  SLIP_CO_RETURN_IF_ERROR(joined.status());
  SLIP_CO_RETURN_IF_ERROR(assignment.status());
  while (phase_ == Phase::kGivingUp) co_await given_up_.Wait();
  if (IsSticky(*joined)) {
    SLIP_CO_ASSIGN_OR_RETURN(ShareGrant grant, DecodeGrant(*assignment));
    co_await TakeGrant(std::move(grant));
    co_return absl::OkStatus();
  }
  SLIP_CO_ASSIGN_OR_RETURN(std::vector<TopicPartition> partitions, DecodeShare(*assignment));
  phase_ = Phase::kSettled;
  session_pause_.Interrupt();
  events_.OnAssigned(std::move(partitions));
  co_return absl::OkStatus();
}

JoinGroupRequest Membership::NextJoinRequest(bool is_closed) {
  share_again_ = false;
  JoinGroupRequest request;
  request.group_id = group_id_;
  request.member_id = member_id_;
  request.session_timeout_ms = static_cast<int32_t>(kSessionTimeout.count());
  request.rebalance_timeout_ms = static_cast<int32_t>(kRebalanceTimeout.count());
  request.protocol_type = kProtocolType;
  ShareClaim claim{.round = round_, .is_closed = is_closed, .selection = events_.Selection(), .share = {}};
  if (granted_) {
    claim.share = events_.HeldShare();
    claim.share.insert(granted_->promised.begin(), granted_->promised.end());
  }
  const std::vector<int8_t> sticky = EncodeClaim(claim), selection(claim.selection.begin(), claim.selection.end());
  const auto offer = [&](const std::string& suffix) {
    request.protocols.push_back({.name = kStickyProtocol + suffix, .metadata = sticky});
    if (!is_closed) request.protocols.push_back({.name = kSelectionsProtocol + suffix, .metadata = selection});
  };
  offer(absl::StrCat(kWithNames, names_.Fingerprint()));
  // The coordinator refuses a member that has no protocol in common with the others.
  if (names_.has_rules()) return request;
  offer("");
  if (!is_closed) request.protocols.push_back({.name = kOldestProtocol});
  return request;
}

asio::awaitable<absl::StatusOr<JoinGroupResponse>> Membership::Join() {
  SLIP_CO_RETURN_IF_ERROR(co_await FindCoordinator());
  while (!tasks_.cancelled()) {
    while (phase_ == Phase::kGivingUp) co_await given_up_.Wait();  // others get what the request does not claim
    const bool was_sticky = granted_.has_value();
    const bool is_closed = was_sticky && !std::exchange(granted_->may_open, false);
    const JoinGroupRequest request = NextJoinRequest(is_closed);
    JoinGroupResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await coordinator_->Call(request, response));
    if (response.error_code == KafkaError::kNone) {
      member_id_ = response.member_id;
      generation_ = response.generation_id;
      refused_since_ = std::nullopt;
      if (!absl::StrContains(response.protocol_name.value_or(""), kWithNames) &&
          std::exchange(may_have_other_prefixes_, false))
        notice_(
            {.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("other members of group ", group_id_, " are of an earlier release, or have another ",
                                  "prefix for topics. With another prefix each copy gets only some partitions")});
      if (IsSticky(response) || !was_sticky) co_return response;
      // An earlier release has come in while members hold partitions. This generation must get no assignment.
      ++round_;
      co_await GiveUpAll();
    } else if (response.error_code == KafkaError::kUnknownMemberId) {
      member_id_.clear();
      co_await GiveUpAll();
    } else if (response.error_code == KafkaError::kInconsistentGroupProtocol && is_closed) {
      co_await GiveUpAll();  // a member of an earlier release has joined
    } else if (response.error_code == KafkaError::kInconsistentGroupProtocol) {
      if (!refused_since_) refused_since_ = std::chrono::steady_clock::now();
      co_return Disagreement();
    } else if (response.error_code == kInvalidSessionTimeout) {
      co_return absl::UnimplementedError("the target's group.min.session.timeout.ms is above 10 s");
    } else if (response.error_code == KafkaError::kMemberIdRequired) {
      member_id_ = response.member_id;
    } else {
      co_return admin_.GroupRefusal(group_id_, "JoinGroup", response.error_code);
    }
  }
  co_return absl::CancelledError("stopped");
}

asio::awaitable<absl::StatusOr<std::vector<int8_t>>> Membership::Sync(const JoinGroupResponse& joined) {
  SyncGroupRequest request;
  request.group_id = group_id_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  request.protocol_type = kProtocolType;
  request.protocol_name = joined.protocol_name;
  is_only_member_ = joined.leader == member_id_ && joined.members.size() == 1;
  others_.clear();
  if (joined.leader == member_id_ && IsSticky(joined)) {
    SLIP_CO_ASSIGN_OR_RETURN(request.assignments, AssignSticky(joined.members));
  } else if (joined.leader == member_id_) {
    request.assignments = AssignInTurn(joined.members);
  }
  SyncGroupResponse response;
  const auto sent_at = std::chrono::steady_clock::now();
  SLIP_CO_RETURN_IF_ERROR(co_await coordinator_->Call(request, response));
  if (EndsMembership(response.error_code)) co_await GiveUpAll();
  if (response.error_code != KafkaError::kNone) {
    // Mostly the group rebalances again, which is no trouble.
    co_return Restate(admin_.GroupRefusal(group_id_, "SyncGroup", response.error_code), absl::StatusCode::kUnavailable);
  }
  heard_at_ = sent_at;
  co_return std::move(response.assignment);
}

std::vector<TopicPartition> Membership::WantedBy(const std::string& selection) {
  std::vector<TopicPartition> wanted = events_.PartitionsOf(selection);
  if (selection != events_.Selection()) others_[selection] = wanted.size();
  return wanted;
}

absl::StatusOr<std::vector<SyncGroupAssignment>> Membership::AssignSticky(const std::vector<JoinedMember>& members) {
  std::map<std::string, std::vector<ShareKey>> wanted;  // by selection
  std::vector<ShareMember> claims;
  claims.reserve(members.size());
  ShareGrant grant;
  for (const JoinedMember& member : members) {
    SLIP_ASSIGN_OR_RETURN(ShareClaim claim, DecodeClaim(member.metadata));
    const auto [keys, is_new] = wanted.try_emplace(claim.selection);
    if (is_new) std::ranges::transform(WantedBy(claim.selection), std::back_inserter(keys->second), ShareKeyOf);
    grant.was_closed = grant.was_closed || claim.is_closed;
    claims.push_back({keys->second, std::move(claim.share)});
  }
  std::vector<Share> shares = ShareOut(claims);
  grant.is_final = !grant.was_closed && std::ranges::all_of(shares, [](const Share& share) {
    return std::ranges::all_of(share, [](const auto& entry) { return entry.second.is_held; });
  });
  std::vector<SyncGroupAssignment> assignments;
  assignments.reserve(members.size());
  for (size_t i = 0; i < members.size(); ++i) {
    grant.share = std::move(shares[i]);
    assignments.push_back({members[i].member_id, EncodeGrant(grant)});
  }
  return assignments;
}

std::vector<SyncGroupAssignment> Membership::AssignInTurn(const std::vector<JoinedMember>& members) {
  std::vector<std::vector<TopicPartition>> wanted;
  wanted.reserve(members.size());
  for (const JoinedMember& member : members)
    wanted.push_back(WantedBy(std::string(member.metadata.begin(), member.metadata.end())));
  const std::vector<std::vector<TopicPartition>> shares = ShareInTurn(wanted);
  std::vector<SyncGroupAssignment> assignments;
  assignments.reserve(members.size());
  for (size_t i = 0; i < members.size(); ++i) assignments.push_back({members[i].member_id, EncodeShare(shares[i])});
  return assignments;
}

asio::awaitable<void> Membership::TakeGrant(ShareGrant grant) {
  ++round_;
  Granted granted;
  granted.at = std::chrono::steady_clock::now();
  granted.may_open = grant.was_closed;
  for (const auto& [key, partition] : grant.share) {
    granted.load += partition.load;
    if (!partition.is_held) granted.promised.emplace(key, partition);
  }
  granted_ = std::move(granted);
  phase_ = Phase::kRebalancing;
  session_pause_.Interrupt();
  co_await events_.ChangeShare(grant.share);
  if (grant.is_final && phase_ == Phase::kRebalancing) phase_ = Phase::kSettled;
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
