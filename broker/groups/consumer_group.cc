#include "broker/groups/consumer_group.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "log/base/bytes.h"
#include "log/base/uuid.h"

namespace slipstream {
namespace {

constexpr size_t kPendingMembersMax = 10'000;  // clients that never came back are then forgotten

size_t BytesOf(const std::vector<JoinGroupProtocol>& protocols) {
  size_t bytes = 0;
  for (const JoinGroupProtocol& protocol : protocols)
    bytes += sizeof(JoinGroupProtocol) + protocol.name.size() + protocol.metadata.size();
  return bytes;
}

// Returns the protocols, each name once. If a client sends a name twice, the first one counts.
std::vector<JoinGroupProtocol> WithoutRepeated(const std::vector<JoinGroupProtocol>& protocols) {
  std::vector<JoinGroupProtocol> once;
  absl::flat_hash_set<absl::string_view> seen;
  std::ranges::copy_if(protocols, std::back_inserter(once),
                       [&seen](const JoinGroupProtocol& protocol) { return seen.insert(protocol.name).second; });
  return once;
}

// Begins with the client's name, as in Kafka: assignors sort members by their ids, and users look for them in tools.
std::string NewMemberId(const std::string& name) {
  constexpr size_t kNameBytesMax = 128;  // a group keeps the ids of clients that never come back
  return absl::StrCat(name.size() <= kNameBytesMax ? name : "member", "-", Uuid::Random().ToString());
}

// Adds the topics of a consumer's subscription. Returns false if it cannot be read. All its versions begin alike.
bool AddSubscribedTopics(const std::vector<int8_t>& subscription, std::set<std::string>& topics) {
  ByteCursor cursor(std::as_bytes(std::span(subscription)));
  cursor.Int16();  // the version
  for (int32_t left = cursor.Int32(); left > 0 && !cursor.failed(); --left) topics.emplace(cursor.Text(cursor.Int16()));
  return !cursor.failed();
}

}  // namespace

std::optional<std::set<std::string>> ConsumerGroup::SubscribedTopics() const {
  std::set<std::string> topics;
  for (const auto& [id, member] : members_)
    for (const JoinGroupProtocol& protocol : member.protocols)
      if (!AddSubscribedTopics(protocol.metadata, topics)) return std::nullopt;
  return topics;
}

void ConsumerGroup::Enter(const std::string& member_id, const GroupMember& member) {
  for (const JoinGroupProtocol& protocol : member.protocols) ++known_protocols_[protocol.name];
  if (member.instance_id) instances_[*member.instance_id] = member_id;
  SetBytes(bytes_ + BytesOf(member.protocols));
}

void ConsumerGroup::Exit(const GroupMember& member) {
  for (const JoinGroupProtocol& protocol : member.protocols) {
    const auto known = known_protocols_.find(protocol.name);
    if (--known->second == 0) known_protocols_.erase(known);
  }
  if (member.instance_id) instances_.erase(*member.instance_id);
  SetBytes(bytes_ - BytesOf(member.protocols));
}

void ConsumerGroup::SetBytes(size_t bytes) {
  memory_.bytes += bytes - bytes_;
  bytes_ = bytes;
}

KafkaError ConsumerGroup::Join(const JoinGroupRequest& request, bool at_once, std::string& member_id,
                               Clock::TimePoint now, const std::string& client_id) {
  const std::vector<JoinGroupProtocol> protocols = WithoutRepeated(request.protocols);
  const std::string replaced = FindInstance(request.group_instance_id);
  if (protocols.empty()) return KafkaError::kInconsistentGroupProtocol;
  if (!members_.empty() && request.protocol_type != protocol_type_) return KafkaError::kInconsistentGroupProtocol;
  if (CommonProtocol(protocols, replaced.empty() ? member_id : replaced) == nullptr)
    return KafkaError::kInconsistentGroupProtocol;
  if (!memory_.HasRoomFor(BytesOf(protocols))) return KafkaError::kGroupMaxSizeReached;
  if (member_id.empty()) {
    member_id = NewMemberId(request.group_instance_id.value_or(client_id));
    if (!request.group_instance_id && !at_once) {
      if (pending_members_.size() >= kPendingMembersMax) pending_members_.clear();
      pending_members_.insert(member_id);
      return KafkaError::kMemberIdRequired;
    }
    if (!replaced.empty()) {
      members_[member_id] = std::move(members_.extract(replaced).mapped());
      members_[member_id].waits = false;  // a request of its last run may still be open
      if (leader_ == replaced) leader_ = member_id;
    }
  } else if (!replaced.empty() && replaced != member_id) {
    return KafkaError::kFencedInstanceId;
  } else if (pending_members_.erase(member_id) == 0 && !members_.contains(member_id)) {
    return KafkaError::kUnknownMemberId;
  }
  const bool is_restart = request.member_id.empty() && !replaced.empty();
  const bool is_new = !members_.contains(member_id);
  GroupMember& member = members_[member_id];
  // The group's leader joins again when it wants a new assignment. Other members do so after they missed a response.
  const bool changes_nothing = !is_restart && !is_new && member.protocols == protocols && member_id != leader_;
  if (!is_new) Exit(member);
  member.instance_id = request.group_instance_id;
  member.session_timeout = std::chrono::milliseconds(request.session_timeout_ms);
  member.rebalance_timeout = std::chrono::milliseconds(request.rebalance_timeout_ms);
  member.protocols = protocols;
  member.last_heartbeat = now;
  Enter(member_id, member);
  protocol_type_ = request.protocol_type;
  if (is_restart && state_ == State::kStable && NextProtocol() == protocol_) {
    member.metadata = std::ranges::find(protocols, protocol_, &JoinGroupProtocol::name)->metadata;
    return KafkaError::kNone;
  }
  if (state_ != State::kPreparingRebalance && !(changes_nothing && state_ != State::kEmpty)) BeginRebalance();
  member.has_joined = true;
  return KafkaError::kNone;
}

void ConsumerGroup::BeginRebalance() {
  state_ = State::kPreparingRebalance;
  for (auto& [id, member] : members_) member.has_joined = false;
}

bool ConsumerGroup::AllHaveJoined() const {
  return std::ranges::all_of(members_, [](const auto& member) { return member.second.has_joined; });
}

void ConsumerGroup::EndRebalance() {
  std::erase_if(members_, [this](const auto& member) {
    if (!member.second.has_joined) Exit(member.second);
    return !member.second.has_joined;
  });
  SetBytes(bytes_ - std::exchange(assigned_bytes_, 0));
  ++generation_;
  if (members_.empty()) {
    state_ = State::kEmpty;
    leader_.clear();
    return;
  }
  if (!members_.contains(leader_)) leader_ = members_.begin()->first;
  protocol_ = NextProtocol();
  for (auto& [id, member] : members_) {
    member.assignment.clear();
    member.generation = generation_;
    member.metadata = std::ranges::find(member.protocols, protocol_, &JoinGroupProtocol::name)->metadata;
  }
  state_ = State::kCompletingRebalance;
}

bool ConsumerGroup::Assign(const std::vector<SyncGroupAssignment>& assignments) {
  size_t bytes = 0;
  for (const SyncGroupAssignment& part : assignments) bytes += part.assignment.size();
  if (!memory_.HasRoomFor(bytes)) return false;
  assigned_bytes_ = bytes;
  SetBytes(bytes_ + bytes);
  for (const SyncGroupAssignment& part : assignments)
    if (GroupMember* const member = Find(part.member_id)) member->assignment = part.assignment;
  state_ = State::kStable;
  return true;
}

bool ConsumerGroup::Remove(const std::string& member_id) {
  const auto found = members_.find(member_id);
  if (found == members_.end()) return false;
  Exit(found->second);
  members_.erase(found);
  if (members_.empty()) {
    SetBytes(bytes_ - std::exchange(assigned_bytes_, 0));
    state_ = State::kEmpty;
    ++generation_;
    leader_.clear();
  } else if (state_ != State::kPreparingRebalance) {
    BeginRebalance();
  }
  return true;
}

bool ConsumerGroup::RemoveSilent(Clock::TimePoint now) {
  std::vector<std::string> silent;
  for (const auto& [id, member] : members_)
    if (!member.waits && now - member.last_heartbeat > member.session_timeout) silent.push_back(id);
  for (const std::string& id : silent) Remove(id);
  return !silent.empty();
}

Clock::TimePoint ConsumerGroup::NextSilent() const {
  Clock::TimePoint next = Clock::TimePoint::max();
  for (const auto& [id, member] : members_)
    if (!member.waits)
      next = std::min(next, member.last_heartbeat + member.session_timeout + std::chrono::milliseconds(1));
  return next;
}

KafkaError ConsumerGroup::CheckMember(const std::string& member_id, const std::optional<std::string>& instance_id,
                                      int32_t generation, Clock::TimePoint now) {
  const std::string of_instance = FindInstance(instance_id);
  if (instance_id && !of_instance.empty() && of_instance != member_id) return KafkaError::kFencedInstanceId;
  GroupMember* const member = Find(member_id);
  if (member == nullptr) return KafkaError::kUnknownMemberId;
  member->last_heartbeat = now;
  return generation == generation_ ? KafkaError::kNone : KafkaError::kIllegalGeneration;
}

GroupMember* ConsumerGroup::Find(const std::string& member_id) {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &found->second;
}

std::string ConsumerGroup::FindInstance(const std::optional<std::string>& instance_id) const {
  if (!instance_id) return "";
  const auto found = instances_.find(*instance_id);
  return found == instances_.end() ? "" : found->second;
}

std::chrono::milliseconds ConsumerGroup::rebalance_timeout() const {
  std::chrono::milliseconds longest{0};
  for (const auto& [id, member] : members_) longest = std::max(longest, member.rebalance_timeout);
  return longest;
}

const std::string& ConsumerGroup::NextProtocol() {
  // There is one: Join refuses members that would leave none.
  return CommonProtocol(members_[leader_].protocols, leader_)->name;
}

const JoinGroupProtocol* ConsumerGroup::CommonProtocol(const std::vector<JoinGroupProtocol>& preferred,
                                                       const std::string& except_member) {
  const GroupMember* const except = Find(except_member);
  absl::flat_hash_set<absl::string_view> of_except;
  if (except != nullptr)
    for (const JoinGroupProtocol& protocol : except->protocols) of_except.insert(protocol.name);
  const size_t others = members_.size() - (except != nullptr ? 1 : 0);
  const auto others_know = [&](const JoinGroupProtocol& protocol) {
    const auto known = known_protocols_.find(protocol.name);
    const size_t members = known == known_protocols_.end() ? 0 : known->second;
    return members - (of_except.contains(protocol.name) ? 1 : 0) == others;
  };
  const auto common = std::ranges::find_if(preferred, others_know);
  return common == preferred.end() ? nullptr : &*common;
}

}  // namespace slipstream
