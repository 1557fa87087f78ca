// Keeps idle partitions of a fetch session out of its fetches, until something changes in them.
#pragma once

#include "broker/hosted_partition.h"
#include "broker/partition/delayed_operation.h"
#include "session/leader_fetch_session.h"

namespace slipstream {

// The client that reads through a fetch session: who it is, when it last fetched, and its fetch that waits now.
class SessionReader final : public SessionAttachment {
 public:
  // Returns the session's reader, created if need be, and notes a request of `follower` (-1: a consumer).
  static SessionReader& Of(LeaderFetchSession& session, BrokerId follower, Clock::TimePoint now);

  // While this lives, the fetch is told when a partition of the session changes. Ends an earlier fetch that still
  // waits.
  class Waiting {
   public:
    Waiting(SessionReader& reader, DelayedOperation& fetch);
    ~Waiting();
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;

   private:
    SessionReader& reader_;
    DelayedOperation& fetch_;
  };

 private:
  friend class SessionWatch;
  BrokerId follower_;
  Clock::TimePoint fetched_at_;
  DelayedOperation* waiting_ = nullptr;
};

// Watches one partition for a session, both while it is idle and while it is fetched.
class SessionWatch final : public SessionAttachment, public PartitionWatcher {
 public:
  // Returns the session's watch of `partition`, a new one if need be. REQUIRES: SessionReader::Of was called.
  static SessionWatch& Ensure(LeaderFetchSession& session, SessionPartitions::iterator place,
                              HostedPartition& partition);

  // Returns the partition that the session watches at this place; nullptr: none, or it is gone.
  static HostedPartition* PartitionOf(const SessionPartition& place) {
    const SessionWatch* const watch = At(place);
    return watch == nullptr ? nullptr : &watch->partition_;
  }
  // Returns the partition's newest round at the time of the session's last response; 0: none is known. A follower sends
  // the next request of its session only after that response, so that request answers the round.
  static uint64_t RoundOfLastResponse(const SessionPartition& place) {
    const SessionWatch* const watch = At(place);
    return watch == nullptr ? 0 : watch->round_of_response_;
  }
  // Call it when the session is about to respond, for each partition that does not rest.
  static void OnResponse(const SessionPartition& place) {
    if (SessionWatch* const watch = At(place)) watch->round_of_response_ = watch->partition_.replicas.round();
  }

  SessionWatch(LeaderFetchSession& session, SessionPartitions::iterator place, HostedPartition& partition)
      : session_(session), place_(place), partition_(partition) {}
  ~SessionWatch() override;  // wakes the session's waiting fetch, which then reads again

  void OnChange(const PartitionChange& change) override;
  void set_withheld(bool withheld) { withheld_ = withheld; }  // by the replication quota

 private:
  static SessionWatch* At(const SessionPartition& place) {
    auto* const watch = static_cast<SessionWatch*>(place.watch.get());
    return watch != nullptr && watch->is_linked() ? watch : nullptr;
  }
  SessionReader& reader() const { return static_cast<SessionReader&>(*session_.reader); }

  LeaderFetchSession& session_;
  SessionPartitions::iterator place_;
  HostedPartition& partition_;  // may be gone; then nobody calls OnChange
  uint64_t round_of_response_ = 0;
  bool withheld_ = false;
};

}  // namespace slipstream
