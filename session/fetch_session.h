// The client's side of an incremental fetch session (KIP-227): remembers what the leader knows about each partition, so
// that a request names only the changes. FS-01..FS-13. Pure: no clock, no socket.
//
//   session.Set(partition, data);            // or Remove
//   session.Build(request, use_topic_ids);   // costs time per changed partition, not per partition
//   ... send it ...                          // or call OnSendError
//   if (session.OnResponse(response) == FetchSession::Verdict::kUse) ... Resolve each entry ...
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"
#include "log/base/uuid.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

// What a fetch request says about one partition.
struct FetchPartitionData {
  Uuid topic_id;  // zero: unknown; the whole session then uses topic names (FS-05)
  Offset fetch_offset;
  Offset log_start_offset;
  int32_t partition_max_bytes = 0;
  LeaderEpoch current_leader_epoch;
  LeaderEpoch last_fetched_epoch;  // -1: none
  Offset compacted_offset = {};
  bool operator==(const FetchPartitionData&) const = default;
};

class FetchSession {
 public:
  // Adds the partition, or changes its data, from the next request on. If the leader grants no session, a partition
  // whose data changes moves after the others: the leader serves them in the order of the request, and so each gets
  // its turn.
  void Set(const TopicPartition& partition, const FetchPartitionData& data);
  void Remove(const TopicPartition& partition);
  bool Wants(const TopicPartition& partition) const { return partitions_.contains(partition); }

  // True if there is nothing to fetch and nothing to tell the leader (FT-23).
  bool Idle() const { return partitions_.empty() && forgotten_.empty(); }
  bool WantsNone() const { return partitions_.empty(); }
  size_t forgotten() const { return forgotten_.size(); }  // removals that the next request will send
  bool Forgets(const TopicPartition& partition) const { return forgotten_.contains(partition); }  // see forgotten()
  // Fills session id, epoch, topics and forgotten topics of `request`. From then on the session counts the request as
  // sent: send it, or call OnSendError. `use_topic_ids`: the broker has Fetch 13; ids are used if every partition has
  // one. A switch between ids and names starts a new session, since the leader would refuse it (FS-05).
  void Build(FetchRequest& request, bool use_topic_ids);
  bool built_with_topic_ids() const { return with_topic_ids_; }

  enum class Verdict {
    kUse,   // use the response's partitions
    kDrop,  // ignore the response and pause; the next request is a full one
  };
  // Checks the response to the last request (FS-09..FS-11, FS-13). kDrop for an error, another session, a partition
  // that was not asked for, or one that is named twice.
  Verdict OnResponse(const FetchResponse& response);
  void OnSendError() { StartOver(); }  // FS-12
  // Makes the next request a full one, whose response names every partition again. Holds even if the response to an
  // earlier request arrives in between.
  void StartOver() { start_over_ = true; }
  // Returns what the last request asked for the partition that a response entry is about; Set may have changed it
  // since. nullptr: the partition was not asked for, or was removed since: ignore the entry (FT-30).
  struct Asked {
    TopicPartition partition;
    FetchPartitionData data;
  };
  const Asked* Resolve(const FetchableTopicResponse& topic, int32_t partition) const;

  int32_t session_id() const { return session_id_; }
  int32_t session_epoch() const { return start_over_ ? 0 : session_epoch_; }  // of the next request; 0: full, -1: none

 private:
  struct Partition {
    Asked asked;                            // its name, and what the leader knows
    FetchPartitionData data;                // what the next request says
    bool told = false;                      // some request has named it since it was added: a response may do so too
    bool known = false;                     // the leader has it in the session: a removal must be sent
    bool dirty = false;                     // listed in changed_
    size_t changed_at = 0;                  // invariant: if dirty, changed_[changed_at] points to this partition
    uint64_t answered = 0;                  // number of the last response that named it
    std::list<Partition*>::iterator place;  // its entry in order_
  };
  using IdKey = std::pair<Uuid, int32_t>;

  void Forget(const TopicPartition& partition, Uuid topic_id);
  bool TakeBack(const TopicPartition& partition, Uuid topic_id);  // cancels a removal; true: there was one
  void MarkChanged(Partition& partition);
  void AppendTo(FetchRequest& request, Partition& partition);
  void BuildFull(FetchRequest& request);
  void BuildIncremental(FetchRequest& request);
  bool Matches(const FetchResponse& response);
  bool Forgot(const FetchableTopicResponse& topic, int32_t partition) const;
  Partition* Find(const FetchableTopicResponse& topic, int32_t partition) const;

  absl::flat_hash_map<TopicPartition, std::unique_ptr<Partition>> partitions_;
  absl::flat_hash_map<IdKey, Partition*> by_id_;   // exactly the partitions that have a topic id
  std::list<Partition*> order_;                    // every partition once, in the order of a full request: see Set
  std::vector<Partition*> changed_;                // since the last build; their `dirty` is set. nullptr: removed
  std::multimap<TopicPartition, Uuid> forgotten_;  // removed here, but still in the leader's session
  absl::flat_hash_set<IdKey> forgotten_ids_;       // those of them that have a topic id
  std::vector<FetchTopic> spare_topics_;           // of earlier requests: their memory is reused
  std::vector<ForgottenTopic> spare_forgotten_topics_;
  int32_t without_id_ = 0;       // number of partitions whose topic id is unknown
  int32_t session_id_ = 0;       // chosen by the leader; 0: there is no session
  int32_t session_epoch_ = 0;    // 0: the next request is a full one
  bool start_over_ = false;      // the next Build sets session_epoch_ to 0
  bool with_topic_ids_ = false;  // of the last build
  bool full_ = true;             // the last build was a full request
  size_t full_size_ = 0;         // number of partitions in it
  uint64_t answers_ = 0;         // number of responses so far
};

}  // namespace slipstream
