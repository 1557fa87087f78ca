#include "broker/groups/group_coordinator.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

namespace slipstream {
namespace {

constexpr KafkaError kInvalidSessionTimeout{26};

// With more groups, those without members are forgotten; their offsets are not. Their names may be long.
constexpr size_t kGroupsBeforeSweep = 1'000;
constexpr char kGroupType[] = "classic";
constexpr int16_t kSkipsAssignmentFrom = 9;  // version of JoinGroup

const char* StateName(ConsumerGroup::State state) {
  switch (state) {
    case ConsumerGroup::State::kEmpty: return "Empty";
    case ConsumerGroup::State::kPreparingRebalance: return "PreparingRebalance";
    case ConsumerGroup::State::kCompletingRebalance: return "CompletingRebalance";
    case ConsumerGroup::State::kStable: return "Stable";
  }
  return "Unknown";
}

}  // namespace

GroupCoordinator::GroupCoordinator(FileIo& io, std::filesystem::path log_dir, DelayedOperations& delayed,
                                   std::function<void(const std::string&)> notice, HasPartition has_partition)
    : io_(io),
      log_dir_(std::move(log_dir)),
      delayed_(delayed),
      notice_(std::move(notice)),
      has_partition_(std::move(has_partition)),
      groups_before_sweep_(kGroupsBeforeSweep),
      has_offsets_file_(io_.Exists(log_dir_ / GroupOffsets::kFile)) {}

GroupCoordinator::Group* GroupCoordinator::Find(const std::string& name) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return nullptr;
  Group& group = *found->second;
  RemoveSilent(group);
  return &group;
}

bool GroupCoordinator::RemoveSilent(Group& group) {
  const ConsumerGroup::State before = group.members.state();
  if (!group.members.RemoveSilent(delayed_.clock().Now())) return false;
  GoOnWithout(group, before);
  return true;
}

void GroupCoordinator::GoOnWithout(Group& group, ConsumerGroup::State before) {
  if (before != ConsumerGroup::State::kPreparingRebalance) BeginRebalance(group, /*is_first=*/false);
  if (group.members.state() == ConsumerGroup::State::kPreparingRebalance && !group.is_first_rebalance &&
      group.members.AllHaveJoined())
    EndRebalance(group);
}

GroupCoordinator::Group& GroupCoordinator::GetOrCreate(const std::string& name) {
  if (Group* const group = Find(name)) return *group;
  if (groups_.size() >= groups_before_sweep_) {
    for (const auto& [other, group] : groups_) RemoveSilent(*group);
    absl::erase_if(groups_, [](const auto& entry) {
      return entry.second->waiting.empty() && entry.second->members.members().empty();
    });
    groups_before_sweep_ = std::max(kGroupsBeforeSweep, 2 * groups_.size());
  }
  return *groups_.emplace(name, std::make_unique<Group>(memory_)).first->second;
}

void GroupCoordinator::BeginRebalance(Group& group, bool is_first) {
  group.rebalance_ends =
      delayed_.clock().Now() + (is_first ? timeouts_.initial_rebalance_delay : group.members.rebalance_timeout());
  group.is_first_rebalance = is_first;
  Wake(group);
}

void GroupCoordinator::Wake(Group& group) {
  for (DelayedOperation* const waiting : group.waiting) waiting->Complete(Completion::kDone);
}

void GroupCoordinator::EndRebalance(Group& group) {
  group.members.EndRebalance();
  Wake(group);
}

asio::awaitable<Completion> GroupCoordinator::Wait(Group& group, const std::string& member_id,
                                                   Clock::TimePoint deadline, WaitingClient& client) {
  DelayedOperation response([](const PartitionChange&) { return false; });
  group.waiting.push_back(&response);
  if (GroupMember* const member = group.members.Find(member_id)) member->waits = true;
  const Clock::TimePoint next_silent = group.members.NextSilent();
  const Completion completion = co_await delayed_.Wait(response, std::min(deadline, next_silent), client);
  std::erase(group.waiting, &response);
  if (GroupMember* const member = group.members.Find(member_id)) {
    member->waits = false;
    member->last_heartbeat = delayed_.clock().Now();
  }
  if (completion != Completion::kDeadline || next_silent >= deadline) co_return completion;
  RemoveSilent(group);
  co_return Completion::kDone;
}

asio::awaitable<void> GroupCoordinator::Handle(const JoinGroupRequest& request, const RequestHeader& header,
                                               WaitingClient& client, JoinGroupResponse& response) {
  response.member_id = request.member_id;
  if (request.group_id.empty()) {
    response.error_code = KafkaError::kInvalidGroupId;
    co_return;
  }
  const std::chrono::milliseconds session_timeout(request.session_timeout_ms);
  if (session_timeout < timeouts_.session_timeout_min || session_timeout > timeouts_.session_timeout_max) {
    response.error_code = kInvalidSessionTimeout;
    co_return;
  }
  Group& group = GetOrCreate(request.group_id);
  ConsumerGroup& members = group.members;
  const ConsumerGroup::State before = members.state();
  const std::string leader_before = members.leader();
  response.error_code = members.Join(request, /*at_once=*/header.version < 4, response.member_id,
                                     delayed_.clock().Now(), header.client_id.value_or(""));
  if (response.error_code != KafkaError::kNone) co_return;
  const std::string member_id = response.member_id;
  const bool keeps_assignment = members.state() == ConsumerGroup::State::kStable;
  members.Find(member_id)->client_id = header.client_id.value_or("");
  members.Find(member_id)->host = absl::StrCat("/", client.identity().host);  // as Kafka shows it
  if (members.state() == ConsumerGroup::State::kPreparingRebalance) {
    if (before != ConsumerGroup::State::kPreparingRebalance)
      BeginRebalance(group, /*is_first=*/before == ConsumerGroup::State::kEmpty);
    const int32_t generation = members.generation();
    if (!group.is_first_rebalance && members.AllHaveJoined()) {
      EndRebalance(group);
    } else {
      Completion completion = Completion::kDone;
      while (completion == Completion::kDone && members.generation() == generation)
        completion = co_await Wait(group, member_id, group.rebalance_ends, client);
      if (completion == Completion::kDeadline && members.generation() == generation) EndRebalance(group);
      if (completion == Completion::kClientLeft || completion == Completion::kStopped) {
        response.error_code = KafkaError::kCoordinatorNotAvailable;
        co_return;
      }
    }
  }
  // Others may have joined again meanwhile, which is for the next generation: what counts here is how the members
  // joined this one.
  const GroupMember* const joined = members.Find(member_id);
  if (joined == nullptr || joined->generation != members.generation()) {
    response.error_code = KafkaError::kUnknownMemberId;
    co_return;
  }
  response.generation_id = members.generation();
  response.protocol_type = members.protocol_type();
  response.protocol_name = members.protocol();
  response.leader = members.leader();
  if (member_id != members.leader()) co_return;
  // A restarted leader does not assign anything. Older clients learn that only by another leader's name.
  response.skip_assignment = keeps_assignment && header.version >= kSkipsAssignmentFrom;
  if (keeps_assignment && !response.skip_assignment) {
    response.leader = leader_before;
    co_return;
  }
  for (const auto& [id, member] : members.members())
    if (member.generation == members.generation())
      response.members.push_back({id, member.instance_id, member.metadata});
}

asio::awaitable<void> GroupCoordinator::Handle(const SyncGroupRequest& request, WaitingClient& client,
                                               SyncGroupResponse& response) {
  Group* const found = Find(request.group_id);
  if (found == nullptr) {
    response.error_code = KafkaError::kUnknownMemberId;
    co_return;
  }
  Group& group = *found;
  ConsumerGroup& members = group.members;
  response.error_code =
      members.CheckMember(request.member_id, request.group_instance_id, request.generation_id, delayed_.clock().Now());
  if (response.error_code != KafkaError::kNone) co_return;
  if (members.state() == ConsumerGroup::State::kCompletingRebalance && request.member_id == members.leader()) {
    if (!members.Assign(request.assignments)) {
      response.error_code = KafkaError::kUnknownServerError;  // as from Kafka, if the group is too large to be stored
      co_return;
    }
    Wake(group);
  }
  const Clock::TimePoint deadline = delayed_.clock().Now() + members.rebalance_timeout();
  Completion completion = Completion::kDone;
  while (completion == Completion::kDone && members.state() == ConsumerGroup::State::kCompletingRebalance &&
         members.generation() == request.generation_id)
    completion = co_await Wait(group, request.member_id, deadline, client);
  const GroupMember* const member = members.Find(request.member_id);
  if (member == nullptr || members.generation() != request.generation_id ||
      members.state() != ConsumerGroup::State::kStable) {
    response.error_code = KafkaError::kRebalanceInProgress;
    co_return;
  }
  response.protocol_type = members.protocol_type();
  response.protocol_name = members.protocol();
  response.assignment = member->assignment;
}

void GroupCoordinator::Handle(const HeartbeatRequest& request, HeartbeatResponse& response) {
  Group* const group = Find(request.group_id);
  if (group == nullptr) {
    response.error_code = KafkaError::kUnknownMemberId;
    return;
  }
  ConsumerGroup& members = group->members;
  response.error_code =
      members.CheckMember(request.member_id, request.group_instance_id, request.generation_id, delayed_.clock().Now());
  if (response.error_code == KafkaError::kNone && members.state() == ConsumerGroup::State::kPreparingRebalance)
    response.error_code = KafkaError::kRebalanceInProgress;
}

KafkaError GroupCoordinator::Leave(Group& group, const std::string& member_id) {
  const ConsumerGroup::State before = group.members.state();
  if (!group.members.Remove(member_id)) return KafkaError::kUnknownMemberId;
  GoOnWithout(group, before);
  return KafkaError::kNone;
}

void GroupCoordinator::Handle(const LeaveGroupRequest& request, LeaveGroupResponse& response) {
  Group* const group = Find(request.group_id);
  const auto leave = [&](const std::string& member_id) {
    return group == nullptr ? KafkaError::kUnknownMemberId : Leave(*group, member_id);
  };
  if (request.members.empty()) response.error_code = leave(request.member_id);  // up to version 2
  for (const LeavingMember& leaving : request.members) {
    const std::string id = leaving.member_id.empty() && group != nullptr
                               ? group->members.FindInstance(leaving.group_instance_id)
                               : leaving.member_id;
    response.members.push_back({leaving.member_id, leaving.group_instance_id, leave(id)});
  }
}

void GroupCoordinator::Handle(const ListGroupsRequest& request, ListGroupsResponse& response,
                              const ClientRights& rights) {
  const absl::flat_hash_set<absl::string_view> states(request.states_filter.begin(), request.states_filter.end());
  const bool is_type_wanted =
      request.types_filter.empty() || std::ranges::any_of(request.types_filter, [](absl::string_view type) {
        return absl::EqualsIgnoreCase(type, kGroupType);
      });
  if (!is_type_wanted) return;
  const auto add = [&](const std::string& name, const std::string& protocol_type, const char* state) {
    const bool is_wanted =
        (states.empty() || states.contains(state)) && rights.May(RightFor(ApiKey::kListGroups), name);
    if (!is_wanted) return;
    ListedGroup& listed = response.groups.emplace_back();
    listed.group_id = name;
    listed.protocol_type = protocol_type;
    listed.group_state = state;
    listed.group_type = kGroupType;
  };
  for (const auto& [name, group] : groups_) {
    RemoveSilent(*group);
    add(name, group->members.protocol_type(), StateName(group->members.state()));
  }
  if (const GroupOffsets* const stored = offsets())
    for (const std::string& name : stored->groups())
      if (!groups_.contains(name)) add(name, "consumer", StateName(ConsumerGroup::State::kEmpty));
}

void GroupCoordinator::Handle(const DescribeGroupsRequest& request, int16_t version, DescribeGroupsResponse& response) {
  absl::flat_hash_set<absl::string_view> named;  // each once: a group may have thousands of members
  for (const std::string& name : request.groups) {
    if (!named.insert(name).second) continue;
    DescribedGroup& described = response.groups.emplace_back();
    described.group_id = name;
    Group* const found = Find(name);
    if (found == nullptr) {  // it may have offsets
      const GroupOffsets* const stored = offsets();
      const bool has_offsets = stored != nullptr && stored->Has(name);
      described.group_state = has_offsets ? StateName(ConsumerGroup::State::kEmpty) : "Dead";
      described.protocol_type = has_offsets ? "consumer" : "";
      if (!has_offsets && version >= 6) described.error_code = KafkaError::kGroupIdNotFound;
      continue;
    }
    const ConsumerGroup& group = found->members;
    described.group_state = StateName(group.state());
    described.protocol_type = group.protocol_type();
    const bool is_stable = group.state() == ConsumerGroup::State::kStable;
    if (is_stable) described.protocol_data = group.protocol();
    for (const auto& [id, member] : group.members())
      described.members.push_back({id, member.instance_id, member.client_id, member.host,
                                   is_stable ? member.metadata : std::vector<int8_t>(),
                                   is_stable ? member.assignment : std::vector<int8_t>()});
  }
}

}  // namespace slipstream
