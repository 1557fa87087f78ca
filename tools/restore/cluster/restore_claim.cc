#include "tools/restore/cluster/restore_claim.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "log/base/trouble.h"
#include "session/wire/messages/describe_groups.h"
#include "session/wire/messages/join_group.h"
#include "session/wire/messages/leave_group.h"

namespace slipstream {
namespace {

constexpr char kClaimProtocolType[] = "slipstream-restore";
constexpr int32_t kClaimSessionMs = 30'000;  // the holder sends no heartbeats
constexpr std::chrono::seconds kClaimIsStaleAfter{3}, kClaimPatience{15};
constexpr std::chrono::milliseconds kClaimPollPause{5};

}  // namespace

asio::awaitable<absl::Status> RestoreClaim::Take() {
  const auto give_up_at = std::chrono::steady_clock::now() + kClaimPatience;
  const RestoreTarget::Step take = [&]() -> asio::awaitable<absl::Status> {
    absl::Status taken = co_await TryToTake();
    if (taken.ok()) co_return taken;
    co_await Release();
    if (std::chrono::steady_clock::now() < give_up_at) co_return taken;
    co_return Restate(taken, absl::StatusCode::kAborted);
  };
  co_return co_await target_.Persist(take);
}

// The coordinator lists a member as soon as its JoinGroup arrives, and responds only after the rebalance delay.
asio::awaitable<absl::Status> RestoreClaim::TryToTake() {
  joiner_ = std::make_unique<Admin>(tasks_.io(), client_, target_.metadata(), "target");
  tasks_.Spawn(Join());
  for (;;) {
    const std::optional<absl::Status> joined = joined_;
    if (joined && !joined->ok()) co_return *joined;
    if (joined || !member_id_.empty()) {
      SLIP_CO_ASSIGN_OR_RETURN(const Members members, co_await ReadMembers());
      if (members.size() == 1 && members.front() == member_id_) co_return absl::OkStatus();
      const auto other = std::ranges::find_if(members, [this](const std::string& id) { return id != member_id_; });
      if (other != members.end()) co_await RemoveIfStale(*other);
      if (joined || other != members.end())
        co_return absl::UnavailableError(absl::StrCat("another restore is a member of group ", kRestoreClaimGroup));
    }
    co_await pause_.For(kClaimPollPause);
  }
}

asio::awaitable<void> RestoreClaim::Join() { joined_ = co_await SendJoins(); }

asio::awaitable<absl::Status> RestoreClaim::SendJoins() {
  JoinGroupRequest request;
  request.group_id = kRestoreClaimGroup;
  request.session_timeout_ms = request.rebalance_timeout_ms = kClaimSessionMs;
  request.protocol_type = kClaimProtocolType;
  // The coordinator refuses a member that has no protocol in common with the others.
  request.protocols.emplace_back().name = absl::StrCat("claim-", Uuid::Random().ToString());
  for (;;) {
    JoinGroupResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallVia(joiner_->CoordinatorOf(request.group_id), request, response));
    const KafkaError error = response.error_code;
    if (error == KafkaError::kNone || error == KafkaError::kMemberIdRequired) member_id_ = response.member_id;
    if (error == KafkaError::kNone || error == KafkaError::kInconsistentGroupProtocol ||
        error == KafkaError::kUnknownMemberId)
      co_return absl::OkStatus();  // the list of members tells who has the claim
    if (error != KafkaError::kMemberIdRequired || !request.member_id.empty() || member_id_.empty())
      co_return joiner_->GroupRefusal(request.group_id, "JoinGroup", error);
    request.member_id = member_id_;
  }
}

asio::awaitable<absl::StatusOr<RestoreClaim::Members>> RestoreClaim::ReadMembers() {
  const std::string name = kRestoreClaimGroup;
  DescribeGroupsRequest request;
  request.groups.push_back(name);
  DescribeGroupsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(target_.admin().CoordinatorOf(name), request, response));
  Members members;
  for (const DescribedGroup& group : response.groups) {
    if (group.error_code == KafkaError::kGroupIdNotFound) continue;
    SLIP_CO_RETURN_IF_ERROR(target_.admin().GroupRefusal(name, "DescribeGroups", group.error_code));
    for (const DescribedGroupMember& member : group.members) members.push_back(member.member_id);
  }
  co_return members;
}

asio::awaitable<absl::StatusOr<bool>> RestoreClaim::IsStillHeld() {
  Members members;
  const RestoreTarget::Step read = [&]() -> asio::awaitable<absl::Status> {
    SLIP_CO_ASSIGN_OR_RETURN(members, co_await ReadMembers());
    co_return absl::OkStatus();
  };
  SLIP_CO_RETURN_IF_ERROR(co_await target_.Persist(read));
  co_return std::ranges::count(members, member_id_) > 0;
}

asio::awaitable<void> RestoreClaim::RemoveIfStale(std::string member) {
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(other_member_, member) != member) other_member_since_ = now;
  if (now - other_member_since_ >= kClaimIsStaleAfter) co_await Remove(std::move(member));
}

asio::awaitable<void> RestoreClaim::Remove(std::string member) {
  LeaveGroupRequest request;
  request.group_id = kRestoreClaimGroup;
  request.member_id = member;
  request.members.emplace_back().member_id = std::move(member);
  LeaveGroupResponse response;
  // After an error the member stays, and the next restore removes it.
  (co_await CallVia(target_.admin().CoordinatorOf(request.group_id), request, response)).IgnoreError();
}

asio::awaitable<void> RestoreClaim::Release() {
  if (joiner_ == nullptr) co_return;
  if (!member_id_.empty()) co_await Remove(member_id_);
  joiner_->Close();
  co_await tasks_.WaitForAll();
  joiner_.reset();
  member_id_.clear();
  joined_.reset();
}

asio::awaitable<absl::Status> BeginWithClaim(asio::io_context& io, const ClientConfig& client, RestoreTarget& target,
                                             const StoreFirstCheckpointsOf& store) {
  ProducerStamp producer;
  const RestoreTarget::Step get_id = [&]() -> asio::awaitable<absl::Status> {
    const absl::StatusOr<ProducerStamp> given = co_await target.admin().NewProducerId(BrokerId());
    if (given.ok()) producer = *given;
    co_return absl::IsAborted(given.status()) ? Restate(given.status(), absl::StatusCode::kUnavailable)
                                              : given.status();
  };
  SLIP_CO_RETURN_IF_ERROR(co_await target.Persist(get_id));
  if (target.refuses_checkpoints()) co_return co_await store(producer);

  RestoreClaim claim(io, client, target);
  const absl::Status claimed = co_await claim.Take();
  if (!claimed.ok())
    target.Warn(absl::StrCat("do not start a second restore of these topics, because this restore cannot lock them: ",
                             claimed.message(), "; allow this client to READ group ", kRestoreClaimGroup));
  absl::Status result = co_await store(producer);
  if (result.ok() && claimed.ok()) {
    const absl::StatusOr<bool> is_held = co_await claim.IsStillHeld();
    if (!is_held.value_or(false))
      result = absl::AbortedError(
          "this restore lost its lock on the topics before it wrote a record; run it again, unless another restore is "
          "running");
  }
  co_await claim.Release();
  co_return result;
}

}  // namespace slipstream
