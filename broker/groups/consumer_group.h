// The members of a consumer group, and the rebalances in which they agree on who reads what: all join, then the leader
// hands out the partitions. Pure: times are passed in.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "log/base/clock.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/join_group.h"
#include "session/wire/messages/sync_group.h"

namespace slipstream {

struct GroupMember {
  std::string client_id, host;
  std::optional<std::string> instance_id;  // group.instance.id: survives a restart of the client
  std::chrono::milliseconds session_timeout{0}, rebalance_timeout{0};
  std::vector<JoinGroupProtocol> protocols;  // the preferred one first, each once
  int32_t generation = 0;                    // that the member has joined last; 0: none
  std::vector<int8_t> metadata;              // for the protocol of that generation
  std::vector<int8_t> assignment;
  Clock::TimePoint last_heartbeat;
  bool has_joined = false;  // the rebalance that runs now
  bool waits = false;       // one of its requests waits for a response, so it cannot send heartbeats
};

// What the members of all groups have sent: protocols, and what their leaders hand out. Kafka stores it too, each group
// as one record of at most 1 MiB.
struct GroupMemory {
  static constexpr size_t kBytesMax = 64 << 20;
  bool HasRoomFor(size_t more) const { return bytes + more <= kBytesMax; }
  size_t bytes = 0;
};

class ConsumerGroup {
 public:
  enum class State {
    kEmpty,
    kPreparingRebalance,   // members join
    kCompletingRebalance,  // they wait for what the leader hands out
    kStable,
  };

  explicit ConsumerGroup(GroupMemory& memory) : memory_(memory) {}  // `memory` outlives this
  ~ConsumerGroup() { memory_.bytes -= bytes_; }
  ConsumerGroup(const ConsumerGroup&) = delete;
  ConsumerGroup& operator=(const ConsumerGroup&) = delete;

  // Lets a member join; begins a rebalance if that changes anything. A new member gets a `member_id`. A static member
  // that was restarted in a stable group gets one too, and keeps what was assigned to it: the others notice nothing.
  // kMemberIdRequired: it must join again with that id. Old clients (`at_once`) and static members join at once.
  // kGroupMaxSizeReached: there is no memory for its protocols.
  KafkaError Join(const JoinGroupRequest& request, bool at_once, std::string& member_id, Clock::TimePoint now,
                  const std::string& client_id = "");
  bool AllHaveJoined() const;
  // Ends the joining: those who have joined are the members of the next generation.
  void EndRebalance();
  // Takes what the leader hands out. Returns false if there is no memory for it.
  bool Assign(const std::vector<SyncGroupAssignment>& assignments);
  // Removes a member, and begins a rebalance for the others. Returns false if it is none.
  bool Remove(const std::string& member_id);
  // Removes members that have been silent for longer than their session timeout. Returns false if there was none.
  bool RemoveSilent(Clock::TimePoint now);
  // Returns when the next member will have been silent for too long, unless it is heard before.
  Clock::TimePoint NextSilent() const;

  // Returns the error for a request of a member in this generation, and notes that the member is alive.
  KafkaError CheckMember(const std::string& member_id, const std::optional<std::string>& instance_id,
                         int32_t generation, Clock::TimePoint now);
  GroupMember* Find(const std::string& member_id);  // nullptr: there is none
  // Returns the id of the member with this instance id; empty: there is none.
  std::string FindInstance(const std::optional<std::string>& instance_id) const;
  std::chrono::milliseconds rebalance_timeout() const;  // the longest of all members
  // Returns the topics that the members have subscribed to; nullopt: a subscription cannot be read. REQUIRES: the
  // protocol type is "consumer".
  std::optional<std::set<std::string>> SubscribedTopics() const;

  State state() const { return state_; }
  int32_t generation() const { return generation_; }
  const std::string& leader() const { return leader_; }
  const std::string& protocol_type() const { return protocol_type_; }
  const std::string& protocol() const { return protocol_; }  // that all members know
  const std::map<std::string, GroupMember>& members() const { return members_; }

 private:
  void BeginRebalance();
  const std::string& NextProtocol();  // REQUIRES: there is a leader
  // Returns the first protocol of this member that all others know too; nullptr: none.
  const JoinGroupProtocol* CommonProtocol(const std::vector<JoinGroupProtocol>& preferred,
                                          const std::string& except_member);
  // Both keep `known_protocols_`, `instances_` and the memory right. All changes of a member's protocols and instance
  // id stand between them.
  void Enter(const std::string& member_id, const GroupMember& member);
  void Exit(const GroupMember& member);
  void SetBytes(size_t bytes);

  State state_ = State::kEmpty;
  int32_t generation_ = 0;
  std::string leader_, protocol_type_, protocol_;
  std::map<std::string, GroupMember> members_;
  std::map<std::string, size_t> known_protocols_;  // how many members know each
  std::map<std::string, std::string> instances_;   // member ids by instance id
  GroupMemory& memory_;
  size_t bytes_ = 0;                       // this group's part of it
  size_t assigned_bytes_ = 0;              // of them, of assignments
  std::set<std::string> pending_members_;  // ids of clients that will join again with them
};

}  // namespace slipstream
