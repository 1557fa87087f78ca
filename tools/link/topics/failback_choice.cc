#include "tools/link/topics/failback_choice.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

CopyObstacle LeftAlone(const std::string& topic, absl::string_view why) {
  return {MirrorState::kLeftOut,
          absl::FailedPreconditionError(absl::StrCat("--failback leaves topic ", topic, " alone, because ", why))};
}

CopyObstacle Undecided(absl::string_view why) {
  return {MirrorState::kFindingPosition, absl::UnavailableError(absl::StrCat("not taken over yet: ", why))};
}

}  // namespace

FailbackVerdict JudgeFailback(const FailbackFacts& topic) {
  if (topic.is_linked && !topic.is_from_elsewhere) return FailbackVerdict::kLinked;
  if (topic.is_named) return FailbackVerdict::kTake;
  return topic.is_noted || !topic.has_any_note ? FailbackVerdict::kTakeIfQuiet : FailbackVerdict::kNotNoted;
}

FailbackChoice::FailbackChoice(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source,
                               const ClusterMetadata& target, PartitionReader& target_reader)
    : config_(config),
      target_(target),
      source_(tasks, config.source.client, source, "source"),
      target_reader_(target_reader) {}

asio::awaitable<CopyObstacles> FailbackChoice::FindObstacles(const MirroredTopics& topics) {
  CopyObstacles obstacles;
  if (topics.empty()) co_return obstacles;
  std::vector<std::string> names, watched, moved;
  for (const auto& [from, to] : topics) names.push_back(from);
  const absl::StatusOr<std::set<std::string>> linked = co_await FindCopiesOfLinks(source_, std::move(names));
  NotedOrigins noted = co_await ReadNotedOrigins(source_);
  const bool has_any_note = std::ranges::any_of(
      noted.by_topic, [this](const auto& topic) { return topic.second.contains(target_.cluster_id); });
  const std::vector<std::string> named = config_.topics.Texts();  // only the plain name waives the checks
  for (const auto& [from, to] : topics) {
    const OriginsOfTopic& origins = noted.by_topic[from];
    const auto origin = origins.find(target_.cluster_id);
    const FailbackFacts facts{
        .is_named = absl::c_linear_search(named, from),
        .is_noted = origin != origins.end() && (origin->second.topic.empty() || origin->second.topic == to),
        .is_from_elsewhere = !origins.empty() && origin == origins.end(),
        .has_any_note = has_any_note,
        .is_linked = linked.ok() && linked->contains(from)};
    const FailbackVerdict verdict = JudgeFailback(facts);
    if (IsRetriable(linked.status()))
      obstacles[to] = Undecided(linked.status().message());
    else if (verdict == FailbackVerdict::kLinked)
      obstacles[to] = LeftAlone(to, "a link still copies it into the source; promote it there first, or exclude it");
    else if (!facts.is_named && !facts.is_noted && IsRetriable(noted.incomplete))
      obstacles[to] = Undecided(noted.incomplete.message());
    else if (verdict == FailbackVerdict::kNotNoted)
      obstacles[to] = LeftAlone(to,
                                "the source has no saved state showing that the topic was copied from this target; "
                                "pass its exact name to --topic to take it over");
    else if (verdict == FailbackVerdict::kTakeIfQuiet)
      watched.push_back(to);
    if (verdict == FailbackVerdict::kTakeIfQuiet && facts.is_noted) moved.push_back(to);
  }
  co_await WatchForWrites(std::move(watched), obstacles);
  // Such a topic has moved, so its newer records are missing here, and promote must not excuse it by itself.
  for (const std::string& name : moved)
    if (const auto found = obstacles.find(name);
        found != obstacles.end() && found->second.state == MirrorState::kLeftOut)
      found->second.state = MirrorState::kFailed;
  co_return obstacles;
}

asio::awaitable<void> FailbackChoice::WatchForWrites(std::vector<std::string> topics, CopyObstacles& obstacles) {
  std::vector<TopicPartition> partitions;
  for (const std::string& name : topics)
    if (const auto topic = target_.topics.find(name); topic != target_.topics.end())
      for (const auto& [number, leader] : topic->second.partitions) partitions.push_back({name, number});
  const PartitionReader::Offsets ends = co_await target_reader_.EndsOf(std::move(partitions));
  const auto now = std::chrono::steady_clock::now();
  for (const std::string& name : topics) {
    const auto topic = target_.topics.find(name);
    absl::Status asked = topic == target_.topics.end() ? absl::UnavailableError("it is new") : absl::OkStatus();
    Look look{.ends = {}, .at = now};
    for (auto end = ends.lower_bound({name, 0}); end != ends.end() && end->first.topic == name; ++end) {
      asked.Update(end->second.status());
      look.ends.push_back(end->second.value_or(Offset{-1}));
    }
    if (!asked.ok()) {
      obstacles[name] = Undecided(asked.message());
      continue;
    }
    const Look& first = first_looks_.try_emplace(topic->second.topic_id, look).first->second;
    if (first.ends != look.ends)
      obstacles[name] =
          LeftAlone(name, "producers still write to it at the target; stop its producers and start the link again");
    else if (now - first.at < kQuietBeforeTakeOver)
      obstacles[name] = Undecided("the link is checking whether producers still write to the topic at the target");
  }
}

}  // namespace slipstream
