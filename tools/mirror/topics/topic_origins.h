// Recognises a replication loop of mirrors, also over a third cluster: east -> west -> south -> east.
//
// Each mirror stores in the target through which clusters a topic's records came, and when it last did so. That is a
// TopicNote.
//
// These times come from the clocks of different machines, so they are never compared with our own: a mirror runs if its
// time changes while we look.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "fetcher/follow_notice.h"
#include "log/base/task_group.h"
#include "session/admin/admin.h"
#include "tools/copies/copied_settings.h"
#include "tools/copies/notes/topic_note.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/topics/topic_sync.h"

namespace slipstream {

// Whether a topic's records would enter a replication loop.
enum class ReplicationLoop : uint8_t {
  kNone,
  kUnclear,  // a mirror from the target to the source has copied the topic, and may still run
  kClosed,
};

// Used on one thread.
class TopicOrigins {
 public:
  // All outlive this.
  TopicOrigins(TaskGroup& owner, const MirrorConfig& config, const ClusterMetadata& source,
               const ClusterMetadata& target, const std::function<void(const FollowNotice&)>& notice);

  // Looks up where the records of the source's topics come from; the first time it waits up to 10 seconds for that.
  // Where a cluster does not allow it, a loop over a third cluster is not recognised, and a notice says so.
  asio::awaitable<void> Look();
  // Reads what earlier runs have noted in the target; the first time it waits up to 10 seconds for that. Without it
  // nothing is known of them.
  asio::awaitable<void> LookAtTarget();
  void LookAtTargetAgain() { knows_target_ = false; }  // at the next call of LookAtTarget
  bool is_target_unavailable() const {
    return is_target_unavailable_ && !knows_target_;
  }                                                       // its notes, at the last look
  void ForgetTarget(const std::string& topic_at_target);  // which was deleted
  // Returns true if a mirror has noted in the target that this topic comes from the source.
  bool IsNotedCopy(const std::string& topic_at_target) const {
    return NoteOf(topic_at_target).origins.contains(source_.cluster_id);
  }
  // Returns true if a mirror has noted in the source that records of this topic came from the target.
  bool CameFromTarget(const std::string& topic) const {
    const auto note = at_source_.find(topic);
    return note != at_source_.end() && note->second.origins.contains(target_.cluster_id);
  }
  // Returns true if another process may mirror from the target to the source, or the source's notes were never
  // available. The notes of the topics that this file's opposite flow copies count as its own.
  bool MayHaveOppositeProcess() const { return may_have_opposite_; }
  TopicOwners NotedOwners() const { return OwnersIn(at_target_, source_, target_); }
  const NotesByTopic& at_target() const { return at_target_; }
  // From now on it reads only notes that are listed. Asking for others would make a new cluster create a topic.
  void ChangeNothing() { changes_nothing_ = true; }
  // The settings that the mirrors have given to the topic, as far as they decide about deletion.
  const CopiedSettings& GivenSettings(const std::string& topic_at_target) const {
    return NoteOf(topic_at_target).given;
  }
  // For the next Store. Also notes what the topic may have deleted by the limits that this raises.
  void NoteGivenSettings(const std::string& topic_at_target, CopiedSettings given);
  void NoteCreated(const std::string& topic_at_target, Redundancy redundancy) {
    newly_created_[topic_at_target] = redundancy;
  }
  FormerRetention FormerRetentionOf(const std::string& topic_at_target) const { return NoteOf(topic_at_target).former; }

  // Stores the origins of the target's topics, for mirrors that copy from there; the first time it waits up to 10
  // seconds for that. Call it before the first record is copied, but only for topics that are copied.
  asio::awaitable<void> Store(const MirroredTopics& topics);
  // Notes that this mirror has ended, so that one in the other direction can begin at once.
  asio::awaitable<void> StoreEnd(const MirroredTopics& topics);
  // Notes what the copies lack of topics that the source has deleted: offsets, by the target's topics. The next Store
  // of such a topic takes that back.
  asio::awaitable<void> StoreLacked(std::map<std::string, int64_t> lacked);
  // Says whether the target is among the clusters that the topic's records came through. Unless the topic IsLeftOut,
  // only a mirror counts that is running: a failback is no replication loop.
  ReplicationLoop LoopOf(const std::string& topic) const {
    const auto loop = loops_.find(topic);
    return loop == loops_.end() ? ReplicationLoop::kNone : loop->second;
  }
  // Returns true if its records came from the target, and would arrive there in yet another topic.
  bool IsLeftOut(const std::string& topic) const { return left_out_.contains(topic); }

 private:
  const TopicNote& NoteOf(const std::string& topic_at_target) const;  // an empty one if it has none
  // Returns true if a topic that came from the target would be copied into the one that it came from.
  bool GoesBack(const std::string& topic, const TopicNote& note) const;
  asio::awaitable<absl::Status> StoreStopped();
  // `has_ended`: this mirror has.
  asio::awaitable<absl::Status> Commit(const MirroredTopics& topics, bool has_ended);
  ReplicationLoop Watch(const std::string& topic, const TopicNote& note, std::chrono::sys_seconds last_sign);
  // The first time it tries again for up to 10 seconds while the cluster is not ready. Both outlive the call.
  asio::awaitable<absl::Status> Try(const Retries::Step& attempt, bool& tried_before);
  void Report(const absl::Status& result);

  TaskGroup tasks_;
  const MirrorConfig& config_;
  const ClusterMetadata& source_;
  const ClusterMetadata& target_;
  const std::function<void(const FollowNotice&)>& notice_;
  Admin source_groups_, target_groups_;
  NoteStore target_notes_{target_groups_};
  NotesByTopic at_source_, at_target_;
  std::map<std::string, ReplicationLoop> loops_;  // by the source's topics
  std::set<std::string> left_out_;                // likewise
  struct Sign {
    std::chrono::sys_seconds last;  // of a mirror in the other direction
    std::chrono::steady_clock::time_point seen_at;
    bool has_changed = false;
  };
  std::map<std::string, Sign> signs_;    // by the source's topics
  NotesByTopic stored_;                  // by the target's topics
  std::set<std::string> newly_given_;    // topics whose given settings this run has changed, and not stored yet
  std::set<std::string> newly_stopped_;  // topics whose opposite mirror this run has waited for
  std::map<std::string, Redundancy> newly_created_;  // not stored yet
  std::chrono::steady_clock::time_point store_at_;   // next, if nothing changes
  bool has_looked_ = false, has_looked_at_target_ = false, has_stored_ = false, knows_target_ = false;
  bool is_target_unavailable_ = false, reported_ = false, changes_nothing_ = false;
  bool may_have_opposite_ = true;
};

}  // namespace slipstream
