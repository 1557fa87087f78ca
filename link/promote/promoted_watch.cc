#include "link/promote/promoted_watch.h"

#include <absl/strings/str_cat.h>

#include <utility>
#include <vector>

#include "mirror/topics/topic_sync.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kLookAtPromoted{5};

}  // namespace

std::string PromotedWatch::Written::Describe() const {
  return absl::StrCat("the source has got ", offsets,
                      " records since the topic was promoted, which the target lacks: from offset ", from.value, " on");
}

PromotedWatch::PromotedWatch(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source,
                             const LinkedTopics& linked, const std::function<void(const FollowNotice&)>& notice)
    : tasks_(tasks),
      config_(config),
      source_(source),
      linked_(linked),
      notice_(notice),
      partitions_(tasks.io(), config.source.client, source, "source"),
      pause_(tasks_) {
  tasks_.CloseOnCancel(partitions_);
}

asio::awaitable<void> PromotedWatch::Run() {
  while (!tasks_.cancelled()) {
    co_await Look();
    co_await pause_.For(kLookAtPromoted);
  }
}

const TopicMetadata* PromotedWatch::FindAtSource(const PromotedTopic& topic) const {
  const auto found = source_.topics.find(topic.link.source_topic);
  const bool is_watched = found != source_.topics.end() && topic.link.source_cluster == source_.cluster_id &&
                          IsWanted(topic.link.source_topic, config_).value_or(true);
  return is_watched ? &found->second : nullptr;
}

asio::awaitable<void> PromotedWatch::Look() {
  std::erase_if(written_, [this](const auto& entry) {
    const auto promoted = linked_.promoted().find(entry.first.topic);
    if (promoted == linked_.promoted().end()) return true;
    const TopicMetadata* const topic = FindAtSource(promoted->second);
    return topic == nullptr || !topic->partitions.contains(entry.first.partition);
  });
  std::vector<TopicPartition> names;
  for (const auto& [copy, promoted] : linked_.promoted())
    if (const TopicMetadata* const topic = FindAtSource(promoted))
      for (const auto& [number, leader] : topic->partitions) names.push_back({promoted.link.source_topic, number});
  if (names.empty()) co_return;
  const PartitionReader::Offsets ends = co_await partitions_.EndsOf(std::move(names));
  for (const auto& [copy, promoted] : linked_.promoted()) {
    const TopicMetadata* const topic = FindAtSource(promoted);
    if (topic == nullptr) continue;
    for (const auto& [number, leader] : topic->partitions) {
      const auto end = ends.find({promoted.link.source_topic, number});
      if (end == ends.end() || !end->second.ok()) continue;
      Note({copy, number}, end->first, OffsetsAfterPromote(promoted, topic->topic_id, number, *end->second),
           *end->second);
    }
  }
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
