// The leader's fetch sessions: which ones are kept, and what a request and its response mean within a session.
// FS-20..FS-30. Pure: time and the seed of the session ids are arguments. Used on one thread.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <random>
#include <vector>

#include "session/leader_fetch_session.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

struct FetchSessionCacheConfig {
  int32_t slots_max =
      1000;  // max.incremental.fetch.session.cache.slots; with fewer than `shards` there are no sessions
  int32_t shards = 8;
  std::chrono::milliseconds retention{120'000};
};

// One fetch request and its session, from Open to Answer. In between, another connection may send a request of the same
// session: after each wait check Superseded() before you use partitions().
class FetchContext {
 public:
  KafkaError error() const { return error_; }  // not kNone: there are no partitions; call Answer at once
  bool Superseded() const { return session_ != nullptr && session_->epoch() != answer_epoch_; }
  // The partitions to read. In a session these are not all: see LeaderFetchSession::Rest.
  SessionPartitions& partitions() { return session_ != nullptr ? session_->partitions() : partitions_; }
  LeaderFetchSession* session() const { return session_.get(); }  // nullptr: a full request
  bool opens_session() const { return opens_session_; }           // if the cache has room
  bool empty() const { return session_ == nullptr && partitions_.empty(); }

 private:
  friend class FetchSessionCache;

  KafkaError error_ = KafkaError::kNone;
  SessionPartitions partitions_;                 // of a full request
  std::shared_ptr<LeaderFetchSession> session_;  // of an incremental request; stays valid when the cache drops it
  int32_t answer_epoch_ = 0;                     // equals the session's epoch until a later request arrives
  bool opens_session_ = false;
  bool by_topic_id_ = false;
  bool privileged_ = false;
};

class FetchSessionCache {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  FetchSessionCache(FetchSessionCacheConfig config, uint64_t seed);

  // Finds or prepares the session of a request and applies the request to it (FS-24, FS-25, FS-29).
  FetchContext Open(const FetchRequest& request, int16_t version, TimePoint now);
  // Fills session id, error and partitions of the response. `data` is what reading each of context.partitions() gave,
  // in the same order; it is moved from. Returns the indexes of the partitions that the response names, in its order.
  // REQUIRES: one entry per partition, unless the context has an error or is superseded.
  std::vector<size_t> Answer(FetchContext& context, std::vector<PartitionData>& data, TimePoint now,
                             FetchResponse& response);

  size_t session_count() const;

 private:
  // One session. Whether it may be evicted depends on the state at its last use (FS-22).
  struct Slot {
    std::shared_ptr<LeaderFetchSession> session;
    bool privileged = false;
    TimePoint created, last_used;
    size_t size = 0;
    bool evictable_by_privileged = false;
    bool evictable_by_all = false;
  };
  using Shard = absl::flat_hash_map<int32_t, Slot>;

  Shard* ShardOf(int32_t session_id);  // nullptr: this cache never gives out such an id
  Slot* Find(int32_t session_id);
  void Remove(int32_t session_id);
  void Touch(Slot& slot, TimePoint now) const;
  // Evicts a session if that is needed and allowed (FS-21). Returns false if there is no room for a new one.
  bool MakeRoom(Shard& shard, bool privileged, size_t size, TimePoint now);
  // Returns the new session's id; 0: no room.
  int32_t TryCreate(FetchContext& context, TimePoint now);
  int32_t NewSessionId(const Shard& shard, int32_t shard_index);

  FetchSessionCacheConfig config_;
  std::vector<Shard> shards_;
  size_t slots_per_shard_;
  uint32_t next_shard_ = 0;
  std::mt19937_64 random_;
};

}  // namespace slipstream
