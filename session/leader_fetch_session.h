// The leader's side of one fetch session (KIP-227): the client's last request for each partition, and what the client
// knows about it. FS-25..FS-28. Plain data: no clock, no socket.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "session/fetch_session_epoch.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

// What the reader of the logs keeps with a session, or with one of its partitions. Destroyed with it.
class SessionAttachment {
 public:
  virtual ~SessionAttachment() = default;
};

struct SessionPartition {
  std::string topic;  // empty: the topic id had no name when it was last looked up (FS-26)
  Uuid topic_id;      // zero: the client uses names
  FetchPartition asked;
  Offset told_high_watermark{}, told_log_start_offset{};  // -1: the next response must name the partition
  bool rests = false;                                     // see LeaderFetchSession::Rest
  std::unique_ptr<SessionAttachment> watch{};
  Offset told_tombstone_bound{};

  // Returns true if an incremental response must name the partition (FS-27).
  bool MustTell(const PartitionData& data) const;
  // Remembers what a response has said. After an error or a diverging epoch the partition is named once more: the
  // follower has not taken the high watermark.
  void Remember(const PartitionData& data);
};

// Identifies a partition of a session (FS-26): by topic id if there is one, else by name.
struct SessionPartitionKey {
  Uuid topic_id;
  std::string topic;
  int32_t partition = 0;
  bool operator==(const SessionPartitionKey&) const = default;
  template <typename H>
  friend H AbslHashValue(H h, const SessionPartitionKey& key) {
    return H::combine(std::move(h), key.topic_id, key.topic, key.partition);
  }
};

using SessionPartitions = std::list<SessionPartition>;  // in the order they are read

class LeaderFetchSession {
 public:
  // `partitions`: the ones of the full request that opened the session. REQUIRES: no duplicates; see PartitionsOf.
  LeaderFetchSession(int32_t id, bool uses_topic_ids, SessionPartitions partitions);

  // Applies an incremental request (FS-25): first adds and changes partitions, then removes the forgotten ones. A
  // partition that is in both lists is removed. Then expects the next request's epoch.
  void Apply(const FetchRequest& request);
  void MoveToEnd(SessionPartitions::iterator partition);
  // Leaves a partition out of partitions() until Wake is called or a request names it. So a fetch costs as much as
  // there are partitions with news, not as many as the session has. REQUIRES: the next response need not name it, and
  // Wake is called once that changes.
  void Rest(SessionPartitions::iterator partition);
  void Wake(SessionPartitions::iterator partition);  // no effect if it does not rest

  int32_t id() const { return id_; }
  int32_t epoch() const { return epoch_; }  // of the next request
  bool uses_topic_ids() const { return uses_topic_ids_; }
  SessionPartitions& partitions() { return partitions_; }  // those to read
  size_t size() const { return by_key_.size(); }           // with those that rest

  std::unique_ptr<SessionAttachment> reader;  // destroyed after those of the partitions

 private:
  int32_t id_;
  int32_t epoch_ = 1;
  bool uses_topic_ids_;
  SessionPartitions partitions_, resting_;
  absl::flat_hash_map<SessionPartitionKey, SessionPartitions::iterator> by_key_;
};

// Returns the partitions of a full request, in its order. If one is named twice, the last entry counts.
SessionPartitions PartitionsOf(const FetchRequest& request);

}  // namespace slipstream
