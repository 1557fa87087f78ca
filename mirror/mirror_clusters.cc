#include "mirror/mirror_clusters.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "log/status.h"
#include "log/task_group.h"

namespace slipstream {

MirrorClusters::MirrorClusters(asio::io_context& io, const MirrorConfig& config, const MirrorNotices& notice,
                               std::function<void()> want_refresh)
    : io_(io),
      notice_(notice),
      want_refresh_(std::move(want_refresh)),
      source_login_(io, config.source.client.security, notice),
      target_login_(io, config.target.client.security, notice),
      source_(io, config.source.bootstrap, config.source.client),
      target_(io, config.target.bootstrap, config.target.client),
      source_admin_(io, config.source.client, source_, "source"),
      target_admin_(io, config.target.client, target_, "target") {}

asio::awaitable<void> MirrorClusters::Bootstrap(ClusterClient& cluster, absl::Status& found) {
  const bool is_source = &cluster == &source_;
  // One trouble at a time is enough to read, and the source's error is the one that Find returns.
  const ClusterClient::TroubleSink report = [this, is_source](const absl::Status& why) {
    if (is_source || !source_.metadata().brokers.empty()) ReportRetry(why);
  };
  found = co_await cluster.Bootstrap(report);
  if (is_source && !found.ok() && !IsRetriable(found)) target_.Close();  // the run ends
}

asio::awaitable<absl::Status> MirrorClusters::Find() {
  absl::Status source_found, target_found;
  TaskGroup both(io_);
  both.Spawn(Bootstrap(source_, source_found));
  both.Spawn(Bootstrap(target_, target_found));
  co_await both.WaitForAll();
  SLIP_CO_RETURN_IF_ERROR(Annotate(source_found, "source"));
  SLIP_CO_RETURN_IF_ERROR(Annotate(target_found, "target"));
  const std::string& id = source_.metadata().cluster_id;
  if (!id.empty() && id == target_.metadata().cluster_id)
    co_return absl::InvalidArgumentError(
        absl::StrCat("source and target are the same cluster, ", id, ": records would be copied in a circle"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> MirrorClusters::Refresh() {
  absl::Status refreshed = Annotate(co_await source_.Refresh(), "source");
  refreshed.Update(co_await RefreshTarget());
  if (!absl::IsFailedPrecondition(refreshed))
    replaced_since_ = std::nullopt;
  else if (!replaced_since_)
    replaced_since_ = std::chrono::steady_clock::now();
  co_return refreshed;
}

asio::awaitable<absl::Status> MirrorClusters::RefreshTarget() {
  co_return Annotate(co_await target_.Refresh(), "target");
}

// Another cluster may have got the address of one broker only. The next refresh then asks the others.
bool MirrorClusters::is_replaced() const {
  return replaced_since_ && std::chrono::steady_clock::now() - *replaced_since_ >= std::chrono::seconds(3);
}

std::optional<Uuid> MirrorClusters::TopicIdAtTarget(const TopicPartition& partition) const {
  if (!target().LeaderOf(partition)) return std::nullopt;
  return target().topics.at(partition.topic).topic_id;
}

void MirrorClusters::ReportRetry(const absl::Status& why) {
  notice_({.kind = NoticeKind::kLeader,
           .severity = NoticeSeverity::kWarning,
           .text = absl::StrCat(why.message(), "; trying again")});
}

void MirrorClusters::Report(const absl::Status& refreshed) {
  const absl::Status before = std::exchange(trouble_, refreshed);
  if (trouble_.message() == before.message()) return;
  if (!refreshed.ok()) return ReportRetry(refreshed);
  notice_({.kind = NoticeKind::kLeader, .text = "source and target respond again", .ends_trouble = true});
}

void MirrorClusters::Close() {
  source_.Close();
  target_.Close();
  source_admin_.Close();
  target_admin_.Close();
}

}  // namespace slipstream
