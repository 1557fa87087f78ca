#include "link/topics/link_source.h"

#include <chrono>
#include <utility>

#include "log/status.h"
#include "mirror/topics/topic_sync.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kFindSourceAgain{1};

}  // namespace

LinkSource::LinkSource(TaskGroup& tasks, const MirrorConfig& config,
                       const std::function<void(const FollowNotice&)>& notice, std::function<void()> on_news)
    : tasks_(tasks),
      config_(config),
      notice_(notice),
      client_(tasks.io(), config.source.bootstrap, config.source.client),
      missing_(tasks, config.source.client, client_.metadata(), "source", std::move(on_news)),
      failure_(notice, "the source does not respond, nothing new is copied") {
  tasks_.CloseOnCancel(client_);
}

asio::awaitable<absl::Status> LinkSource::Find(bool persists) {
  InterruptibleSleep pause(tasks_);
  const ClusterClient::TroubleSink trouble = [this](const absl::Status& why) { failure_.Note(why); };
  absl::Status found = co_await client_.Bootstrap(trouble);
  while (!found.ok() && !tasks_.cancelled()) {
    if (!persists || absl::IsUnauthenticated(found)) break;
    failure_.Note(found);
    if (co_await pause.For(kFindSourceAgain)) found = co_await client_.Refresh();
  }
  if (found.ok()) tasks_.Spawn(missing_.Run());
  co_return Annotate(found, "source");
}

void LinkSource::Report(const std::function<bool(const TopicPartition&)>& is_read) {
  if (const auto notice = leaderless_.Look(metadata(), std::chrono::steady_clock::now(), is_read)) notice_(*notice);
  if (!std::exchange(patterns_are_checked_, true)) ReportMisses(metadata(), config_, notice_).IgnoreError();
}

}  // namespace slipstream
