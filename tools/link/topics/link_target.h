// The link as a client of its own cluster: what exists once another broker of the target has responded.
#pragma once

#include <functional>
#include <optional>

#include "log/base/check.h"
#include "log/base/task_group.h"
#include "session/client/cluster_client.h"
#include "tools/kraft/kraft_member.h"
#include "tools/link/promote/promoted_notes.h"
#include "tools/link/topics/topic_placement.h"

namespace slipstream {

// Used on the thread of the catalog.
class LinkTarget {
 public:
  // All outlive this. `on_notes` is called when `linked` has got the target's notes of promoted topics.
  LinkTarget(TaskGroup& tasks, const LinkConfig& config, const KraftMember& member, const ClusterMetadata& source,
             LinkedTopics& linked, const std::function<void(const FollowNotice&)>& notice,
             std::function<void()> on_notes);

  // Asks the other live brokers for metadata. After an error it may be called again.
  asio::awaitable<absl::Status> Find();

  // REQUIRES, for all of these: Find has succeeded.
  void TurnToAnother() { Found().client_->TurnToAnother(); }
  asio::awaitable<absl::Status> Refresh() { return Found().client_->Refresh(); }
  const ClusterMetadata& metadata() { return Found().client_->metadata(); }
  TopicPlacement& placement() { return *Found().placement_; }
  NoteKeeper& notes() { return *Found().notes_; }

 private:
  LinkTarget& Found() {
    SLIP_CHECK(notes_.has_value());
    return *this;
  }

  TaskGroup tasks_;
  const LinkConfig& config_;
  const KraftMember& member_;
  const ClusterMetadata& source_;
  LinkedTopics& linked_;
  const std::function<void(const FollowNotice&)>& notice_;
  const std::function<void()> on_notes_;
  std::optional<ClusterClient> client_;
  std::optional<TopicPlacement> placement_;
  std::optional<NoteKeeper> notes_;
};

}  // namespace slipstream
