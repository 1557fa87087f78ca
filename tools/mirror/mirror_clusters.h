// The source and the target of a mirror: finds them, and refreshes the target's metadata whenever the source's is
// refreshed.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "fetcher/source/subscription.h"
#include "session/admin/admin.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

using MirrorNotices = std::function<void(const FollowNotice&)>;

// Used on one thread. Calls of the admins that go to any broker belong into the subscription's events.
class MirrorClusters {
 public:
  // `notice` outlives this. Cancelling `owner` ends all requests.
  MirrorClusters(TaskGroup& owner, const MirrorConfig& config, const MirrorNotices& notice);

  asio::awaitable<absl::Status> Find();
  // Reads the target's metadata, even if the source's has failed. Returns the first error of the two.
  asio::awaitable<absl::Status> Refresh(const SourceUpdate& source);
  asio::awaitable<absl::Status> RefreshTarget();
  void WantRefresh() const { source_->RefreshSoon(); }
  // Returns true if for 3 seconds only another cluster has responded at the addresses of one of them.
  bool is_replaced() const;
  // Reports a failure that lasts once, and then its end.
  void Report(const absl::Status& refreshed);
  const absl::Status& trouble() const { return trouble_; }  // as reported

  Subscription& subscription() { return *source_; }
  const Subscription& subscription() const { return *source_; }
  const ClusterMetadata& source() const { return source_->metadata(); }
  const ClusterMetadata& target() const { return target_.metadata(); }
  Admin& source_admin() { return source_admin_; }
  Admin& target_admin() { return target_admin_; }
  std::optional<Uuid> TopicIdAtTarget(const TopicPartition& partition) const;  // nullopt: it is not there

 private:
  asio::awaitable<void> FindSource(absl::Status& found);
  void ReportRetry(const absl::Status& why);

  TaskGroup tasks_;
  const MirrorNotices& notice_;
  const std::unique_ptr<Subscription> source_;
  LoginWatch target_login_;
  ClusterClient target_;
  Admin source_admin_, target_admin_;
  absl::Status trouble_;
  std::optional<std::chrono::steady_clock::time_point> replaced_since_;
};

}  // namespace slipstream
