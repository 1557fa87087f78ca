#include "tools/link/promote/promoted_watch.h"

#include <absl/strings/str_cat.h>

#include <utility>
#include <vector>

#include "tools/link/topics/noted_origins.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kLookAtPromoted{5};

}  // namespace

const TopicMetadata* FindSourceOfPromoted(const PromotedTopic& topic, const ClusterMetadata& source,
                                          const MirrorConfig& config) {
  const auto found = source.topics.find(topic.link.source_topic);
  const bool counts = found != source.topics.end() && topic.link.source_cluster == source.cluster_id &&
                      !config.exclude.Matches(topic.link.source_topic).value_or(false);
  return counts ? &found->second : nullptr;
}

std::string PromotedWatch::Written::Describe() const {
  return absl::StrCat("the source has received ", offsets,
                      " records since the topic was promoted, which the target lacks: from offset ", from.value, " on");
}

PromotedWatch::PromotedWatch(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source,
                             const LinkedTopics& linked, const std::function<void(const FollowNotice&)>& notice,
                             std::function<std::string()> target_cluster)
    : tasks_(tasks),
      config_(config),
      source_(source),
      linked_(linked),
      notice_(notice),
      target_cluster_(std::move(target_cluster)),
      partitions_(tasks_, config.source.client, source, "source"),
      admin_(tasks_, config.source.client, source, "source"),
      pause_(tasks_) {}

asio::awaitable<void> PromotedWatch::Run() {
  while (!tasks_.cancelled()) {
    co_await Look();
    co_await pause_.For(kLookAtPromoted);
  }
}

const TopicMetadata* PromotedWatch::FindWatched(const PromotedTopic& topic) const {
  return returned_.contains(topic.topic_id) ? nullptr : FindSourceOfPromoted(topic, source_, config_);
}

asio::awaitable<void> PromotedWatch::Look() {
  std::erase_if(written_, [this](const auto& entry) {
    const auto promoted = linked_.promoted().find(entry.first.topic);
    if (promoted == linked_.promoted().end()) return true;
    const TopicMetadata* const topic = FindWatched(promoted->second);
    return topic == nullptr || !topic->partitions.contains(entry.first.partition);
  });
  std::vector<TopicPartition> names;
  for (const auto& [copy, promoted] : linked_.promoted())
    if (const TopicMetadata* const topic = FindWatched(promoted))
      for (const auto& [number, leader] : topic->partitions) names.push_back({promoted.link.source_topic, number});
  if (names.empty()) co_return;
  const PartitionReader::Offsets ends = co_await partitions_.EndsOf(std::move(names));
  struct Seen {
    TopicPartition source;
    int64_t offsets;
    Offset end;
  };
  std::map<TopicPartition, Seen> seen;  // by the target's names
  std::set<std::string> grown;
  for (const auto& [copy, promoted] : linked_.promoted()) {
    const TopicMetadata* const topic = FindWatched(promoted);
    if (topic == nullptr) continue;
    for (const auto& [number, leader] : topic->partitions) {
      const auto end = ends.find({promoted.link.source_topic, number});
      if (end == ends.end() || !end->second.ok()) continue;
      const int64_t offsets = OffsetsAfterPromote(promoted, topic->topic_id, number, *end->second);
      seen[{copy, number}] = {end->first, offsets, *end->second};
      if (offsets > 0) grown.insert(copy);
    }
  }
  const std::set<std::string> returned = co_await FindReturned(std::move(grown));
  for (const auto& [target, one] : seen)
    Note(target, one.source, returned.contains(target.topic) ? 0 : one.offsets, one.end);
}

asio::awaitable<std::set<std::string>> PromotedWatch::FindReturned(std::set<std::string> copies) {
  std::set<std::string> returned;
  std::vector<std::string> names;
  for (const auto& [copy, promoted] : linked_.promoted())
    if (copies.contains(copy)) names.push_back(promoted.link.source_topic);
  if (names.empty()) co_return returned;
  // A link may copy records before it has stored its note.
  const absl::StatusOr<std::set<std::string>> linked = co_await FindCopiesOfLinks(admin_, std::move(names));
  NotedOrigins noted = co_await ReadNotedOrigins(admin_);
  for (const auto& [copy, promoted] : linked_.promoted()) {
    if (!copies.contains(copy)) continue;
    const OriginsOfTopic& origins = noted.by_topic[promoted.link.source_topic];
    // An older note is of an earlier move in the other direction. A clock that lags there causes an alarm, and hides
    // none.
    const auto origin = origins.find(target_cluster_());
    const bool is_noted = origin != origins.end() && origin->second.at >= promoted.at &&
                          (origin->second.topic.empty() || origin->second.topic == copy);
    if (is_noted) returned_.insert(promoted.topic_id);
    // The source of a link may be the copy of a third cluster's topic.
    const bool is_from_elsewhere = !origins.empty() && origin == origins.end();
    if (is_noted || (!is_from_elsewhere && linked.ok() && linked->contains(promoted.link.source_topic)))
      returned.insert(copy);
  }
  co_return returned;
}

std::vector<std::string> PromotedWatch::ListReturned() const {
  std::vector<std::string> copies;
  for (const auto& [copy, promoted] : linked_.promoted())
    if (returned_.contains(promoted.topic_id)) copies.push_back(copy);
  return copies;
}

void PromotedWatch::Note(const TopicPartition& target, const TopicPartition& source, int64_t offsets, Offset end) {
  if (offsets <= 0) {
    written_.erase(target);
    return;
  }
  const auto [entry, is_new] = written_.try_emplace(target, Written{.since = std::chrono::system_clock::now()});
  entry->second.offsets = offsets;
  entry->second.from = end + -offsets;
  if (is_new)
    notice_({.kind = NoticeKind::kPartition,
             .severity = NoticeSeverity::kError,
             .text = absl::StrCat(source.ToString(), ": ", entry->second.Describe(), "; move its producer"),
             .partitions = {source}});
}

}  // namespace slipstream
