#include "mirror/membership.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

#include "log/status.h"
#include "log/trouble.h"
#include "session/wire/messages/heartbeat.h"
#include "session/wire/messages/leave_group.h"
#include "session/wire/messages/sync_group.h"

namespace slipstream {
namespace {

constexpr char kProtocolType[] = "slipstream-mirror";
// Members of earlier releases know only the older one, in which nobody says what he selects.
constexpr char kProtocol[] = "selections-1", kOlderProtocol[] = "partitions-1";
constexpr std::chrono::milliseconds kSessionTimeout{10'000}, kRebalanceTimeout{10'000}, kHeartbeatInterval{2'000};
constexpr std::chrono::milliseconds kRetryPause{500};
constexpr std::chrono::seconds kLeaveTimeout{1};
constexpr KafkaError kInvalidSessionTimeout{26};

}  // namespace

std::vector<int8_t> EncodeShare(const std::vector<TopicPartition>& partitions) {
  std::string text;
  for (const TopicPartition& partition : partitions) absl::StrAppend(&text, partition.ToString(), "\n");
  return {text.begin(), text.end()};
}

absl::StatusOr<std::vector<TopicPartition>> DecodeShare(const std::vector<int8_t>& bytes) {
  std::vector<TopicPartition> partitions;
  const std::string text(bytes.begin(), bytes.end());
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    SLIP_ASSIGN_OR_RETURN(TopicPartition partition, ParsePartitionDirectoryName(line));
    partitions.push_back(std::move(partition));
  }
  return partitions;
}

std::vector<std::vector<TopicPartition>> ShareOut(const std::vector<std::vector<TopicPartition>>& wanted) {
  std::map<TopicPartition, std::vector<size_t>> members;  // that want it
  for (size_t i = 0; i < wanted.size(); ++i)
    for (const TopicPartition& partition : wanted[i]) members[partition].push_back(i);
  std::vector<std::vector<TopicPartition>> shares(wanted.size());
  for (const auto& [partition, some] : members)
    shares[*std::ranges::min_element(some, {}, [&](size_t i) { return shares[i].size(); })].push_back(partition);
  return shares;
}

Membership::Membership(TaskGroup& owner, ClientConfig client, const ClusterMetadata& target,
                       const std::function<void(const FollowNotice&)>& notice, Events& events,
                       const TopicRenaming& names)
    : tasks_(owner),
      admin_(owner.io(), std::move(client), target, "target"),
      notice_(notice),
      events_(events),
      names_(names),
      pause_(tasks_) {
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
  while (!tasks_.cancelled()) {
    joining_ = true;
    absl::Status joined = co_await FindCoordinator();
    if (joined.ok() && !tasks_.cancelled()) joined = co_await Join();
    joining_ = false;
    if (tasks_.cancelled()) break;
    if (may_go_alone && (absl::IsPermissionDenied(joined) || absl::IsUnimplemented(joined)))
      co_return co_await CopyAlone(joined);
    const bool lasts = std::chrono::steady_clock::now() - last_joined > kSessionTimeout;
    if (!IsRetriable(joined) || lasts) failure.Note(joined);
    if (!joined.ok()) {
      co_await pause_.For(kRetryPause);
      continue;
    }
    co_await StayAlive();
    last_joined = std::chrono::steady_clock::now();
    if (tasks_.cancelled()) break;
    has_share_ = false;
    co_await events_.EndCopying();
    events_.OnAssigned({});  // others may copy them once this mirror joins again
  }
  co_await Leave();
  admin_.Close();
}

asio::awaitable<void> Membership::CopyAlone(const absl::Status& why) {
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
    has_share_ = true;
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

asio::awaitable<absl::Status> Membership::Join() {
  share_again_ = false;
  JoinGroupRequest request;
  request.group_id = group_id_;
  request.session_timeout_ms = static_cast<int32_t>(kSessionTimeout.count());
  request.rebalance_timeout_ms = static_cast<int32_t>(kRebalanceTimeout.count());
  request.protocol_type = kProtocolType;
  const std::string selection = events_.Selection();
  const std::vector<int8_t> metadata(selection.begin(), selection.end());
  const std::string with_names = absl::StrCat(kProtocol, "-names-", names_.Fingerprint());
  request.protocols = {
      {.name = with_names, .metadata = metadata}, {.name = kProtocol, .metadata = metadata}, {.name = kOlderProtocol}};
  // The coordinator refuses a member that has no protocol in common with the others. Earlier releases have no rules.
  if (names_.has_rules()) request.protocols.resize(1);
  for (;;) {
    request.member_id = member_id_;
    JoinGroupResponse response;
    const absl::Status called = co_await coordinator_->Call(request, response);
    if (!called.ok()) co_return called;
    if (response.error_code == KafkaError::kNone) {
      member_id_ = response.member_id;
      generation_ = response.generation_id;
      refused_since_ = std::nullopt;
      if (response.protocol_name != with_names && std::exchange(may_have_other_prefixes_, false))
        notice_(
            {.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat("other members of group ", group_id_, " are of an earlier release, or have another ",
                                  "prefix for topics. With another prefix each copy gets only some partitions")});
      co_return co_await GetAssignment(response);
    }
    if (response.error_code == KafkaError::kUnknownMemberId) {
      member_id_.clear();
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
}

asio::awaitable<absl::Status> Membership::GetAssignment(const JoinGroupResponse& joined) {
  SyncGroupRequest request;
  request.group_id = group_id_;
  request.generation_id = generation_;
  request.member_id = member_id_;
  request.protocol_type = kProtocolType;
  request.protocol_name = joined.protocol_name;
  is_only_member_ = joined.leader == member_id_ && joined.members.size() == 1;
  others_.clear();
  if (joined.leader == member_id_) {
    std::vector<std::vector<TopicPartition>> wanted;
    for (const JoinedMember& member : joined.members) {
      const std::string selection(member.metadata.begin(), member.metadata.end());
      wanted.push_back(events_.PartitionsOf(selection));
      if (selection != events_.Selection()) others_[selection] = wanted.back().size();
    }
    const std::vector<std::vector<TopicPartition>> shares = ShareOut(wanted);
    for (size_t i = 0; i < shares.size(); ++i)
      request.assignments.push_back({joined.members[i].member_id, EncodeShare(shares[i])});
  }
  SyncGroupResponse response;
  const auto sent_at = std::chrono::steady_clock::now();
  const absl::Status called = co_await coordinator_->Call(request, response);
  if (!called.ok()) co_return called;
  if (response.error_code != KafkaError::kNone) {
    // Mostly the group rebalances again, which is no trouble.
    co_return Restate(admin_.GroupRefusal(group_id_, "SyncGroup", response.error_code), absl::StatusCode::kUnavailable);
  }
  absl::StatusOr<std::vector<TopicPartition>> partitions = DecodeShare(response.assignment);
  if (!partitions.ok()) co_return partitions.status();
  heard_at_ = sent_at;
  has_share_ = true;
  events_.OnAssigned(*std::move(partitions));
  co_return absl::OkStatus();
}

asio::awaitable<void> Membership::StayAlive() {
  while (!tasks_.cancelled()) {
    if (!share_again_) co_await pause_.For(kHeartbeatInterval);
    if (tasks_.cancelled()) co_return;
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
    if (called.ok() && response.error_code != KafkaError::kNotCoordinator) co_return;  // it rebalances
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
