// Watches the metadata of a link's source: which topics it has, and which it has lost or hides.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "fetcher/source/leaderless_watch.h"
#include "fetcher/source/missing_topics.h"
#include "log/task_group.h"
#include "mirror/failure_notice.h"
#include "mirror/mirror_config.h"
#include "session/cluster_client.h"

namespace slipstream {

// Used on one thread, one call at a time.
class LinkSource {
 public:
  // All outlive this. `on_news`: it is time for a Refresh.
  LinkSource(TaskGroup& tasks, const MirrorConfig& config, const std::function<void(const FollowNotice&)>& notice,
             std::function<void()> on_news);

  // Waits for the first metadata. Unless `persists`, a source that does not respond is an error.
  asio::awaitable<absl::Status> Find(bool persists);
  asio::awaitable<absl::Status> Refresh() { return client_.Refresh(); }
  void NoteFailure(const absl::Status& why) { failure_.Note(why); }
  void Report(const std::function<bool(const TopicPartition&)>& is_read);

  const ClusterMetadata& metadata() const { return client_.metadata(); }
  MissingTopics& missing() { return missing_; }

 private:
  TaskGroup tasks_;
  const MirrorConfig& config_;
  const std::function<void(const FollowNotice&)>& notice_;
  ClusterClient client_;
  MissingTopics missing_;
  LeaderlessWatch leaderless_;
  FailureNotice failure_;
  bool patterns_are_checked_ = false;
};

}  // namespace slipstream
