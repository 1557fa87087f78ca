#include "tools/link/topics/link_forecast.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/async_event.h"
#include "log/base/status.h"
#include "session/client/cluster_client.h"
#include "tools/link/topics/copy_check.h"
#include "tools/link/topics/empty_topics.h"

namespace slipstream {
namespace {

// A topic is linked before it is created, so the link's file alone may name a topic that somebody else has created.
bool IsResumedCopy(const ClusterTopic& topic, const LinkedTopics& linked, BrokerId self) {
  if (linked.Find(topic.name) == nullptr) return false;
  const auto is_on_link = [self](const auto& partition) { return partition.second.HasReplica(self); };
  return linked.WasTakenOver(topic.name) || std::ranges::any_of(topic.partitions, is_on_link);
}

asio::awaitable<CopyObstacles> ForecastFailback(TaskGroup& tasks, FailbackChoice& choice, CheckedCluster source,
                                                CheckedCluster target, const ClusterImage& image,
                                                MirroredTopics topics) {
  CopyObstacles obstacles = co_await choice.FindObstacles(topics);
  const auto is_undecided = [](const auto& each) { return each.second.state == MirrorState::kFindingPosition; };
  if (std::ranges::any_of(obstacles, is_undecided)) {  // only a second look shows whether somebody writes
    InterruptibleSleep pause(tasks);
    co_await pause.For(kQuietBeforeTakeOver);
    obstacles = co_await choice.FindObstacles(topics);
  }

  std::erase_if(topics, [&obstacles](const auto& topic) { return obstacles.contains(topic.second); });
  const auto results = co_await CheckCopies(tasks.io(), source, target, image, topics);
  for (const auto& [topic, checked] : results) {
    if (IsRetriable(checked))
      obstacles[topic] = {MirrorState::kFindingPosition, Annotate(checked, "not taken over yet")};
    else if (!checked.ok())
      obstacles[topic] = {
          MirrorState::kDiverged,
          Annotate(checked,
                   absl::StrCat("topic ", topic, " stays as it is, because it is not a copy of the source's topic"))};
  }
  co_return obstacles;
}

}  // namespace

asio::awaitable<absl::StatusOr<CopyObstacles>> ForecastLinkObstacles(asio::io_context& io, const LinkConfig& config,
                                                                     const KraftMemberConfig& member,
                                                                     const LinkedTopics& linked,
                                                                     const ClusterImage& image,
                                                                     const std::vector<std::string>& topics) {
  MirroredTopics taken;
  for (const std::string& topic : topics) {
    const ClusterTopic* const there = image.FindTopic(config.names.Of(topic));
    if (there != nullptr && !IsResumedCopy(*there, linked, member.broker)) taken.emplace(topic, there->name);
  }
  if (taken.empty()) co_return CopyObstacles();

  std::vector<Endpoint> brokers;
  for (const auto& [id, endpoint] : LiveBrokers(image, member.inter_broker_listener, member.broker))
    brokers.push_back(endpoint);
  if (brokers.empty()) co_return absl::UnavailableError("no broker of the target is alive");
  ClusterClient target(io, std::move(brokers), member.replicas.client);
  ClusterClient source(io, config.source.bootstrap, config.source.client);
  SLIP_CO_RETURN_IF_ERROR(co_await target.Refresh());
  SLIP_CO_RETURN_IF_ERROR(co_await source.Refresh());
  std::erase_if(taken, [&source](const auto& topic) { return !source.metadata().topics.contains(topic.first); });

  TaskGroup tasks(io);
  Admin admin(tasks, member.replicas.client, target.metadata(), "target");
  PartitionReader reader(tasks, member.replicas.client, target.metadata(), "target");
  EmptyTopics empty(tasks, config, image, source.metadata(), admin, reader, /*is_dry_run=*/true);
  PartitionReader source_reader(tasks, config.source.client, source.metadata(), "source");
  FailbackChoice choice(tasks, config, source.metadata(), target.metadata(), reader);
  const CheckedCluster from{source.metadata(), source_reader}, to{target.metadata(), reader};

  CopyObstacles obstacles;
  if (config.failback)
    obstacles = co_await ForecastFailback(tasks, choice, from, to, image, std::move(taken));
  else
    obstacles = co_await empty.FindObstacles(std::move(taken));
  tasks.Cancel();
  co_await tasks.WaitForAll();
  co_return obstacles;
}

}  // namespace slipstream
