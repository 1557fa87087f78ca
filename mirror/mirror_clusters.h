// The source and the target of a mirror: finds them, and keeps their metadata fresh.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "fetcher/follow/login_watch.h"
#include "mirror/mirror_config.h"
#include "session/admin/admin.h"

namespace slipstream {

using MirrorNotices = std::function<void(const FollowNotice&)>;

// Used on one thread. Find, Refresh and calls of the admins that go to any broker must not overlap.
class MirrorClusters {
 public:
  // `notice` outlives this. `want_refresh` makes the owner call Refresh soon.
  MirrorClusters(asio::io_context& io, const MirrorConfig& config, const MirrorNotices& notice,
                 std::function<void()> want_refresh);

  asio::awaitable<absl::Status> Find();
  // Reads the metadata of both, even if one fails.
  asio::awaitable<absl::Status> Refresh();
  asio::awaitable<absl::Status> RefreshTarget();
  void WantRefresh() const { want_refresh_(); }
  // Returns true if for 3 seconds only another cluster has responded at the addresses of one of them.
  bool is_replaced() const;
  // Reports a failure that lasts once, and then its end.
  void Report(const absl::Status& refreshed);
  const absl::Status& trouble() const { return trouble_; }  // as reported
  void Close();

  const ClusterMetadata& source() const { return source_.metadata(); }
  const ClusterMetadata& target() const { return target_.metadata(); }
  Admin& source_admin() { return source_admin_; }
  Admin& target_admin() { return target_admin_; }
  std::optional<Uuid> TopicIdAtTarget(const TopicPartition& partition) const;  // nullopt: it is not there

 private:
  asio::awaitable<void> Bootstrap(ClusterClient& cluster, absl::Status& found);
  void ReportRetry(const absl::Status& why);

  asio::io_context& io_;
  const MirrorNotices& notice_;
  const std::function<void()> want_refresh_;
  LoginWatch source_login_, target_login_;
  ClusterClient source_, target_;
  Admin source_admin_, target_admin_;
  absl::Status trouble_;
  std::optional<std::chrono::steady_clock::time_point> replaced_since_;
};

}  // namespace slipstream
