#include "tools/cli/follow/description_keeper.h"

#include <set>
#include <utility>

#include "log/base/status.h"
#include "log/dir/partition_metadata.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kFirstDescription{5}, kBetweenDescriptions{60}, kDescriptionTimeMax{10};

}  // namespace

// The follower reports a source in trouble, and the next update makes up for one that has failed.
asio::awaitable<void> DescriptionKeeper::UpdateRegularly() {
  for (std::chrono::seconds pause = kFirstDescription; !closed_; pause = kBetweenDescriptions) {
    co_await sleep_.For(pause);
    if (closed_) break;
    const absl::Status updated = co_await Update();
    updated.IgnoreError();
    cluster_.TurnToAnother();  // stale metadata would lack new topics for ever
  }
}

asio::awaitable<absl::Status> DescriptionKeeper::UpdateOnce() {
  if (closed_) co_return absl::CancelledError("closed");
  time_limit_.expires_after(kDescriptionTimeMax);
  time_limit_.async_wait([this](const boost::system::error_code& error) {
    timed_out_ = !error;
    if (timed_out_) Close();
  });
  absl::Status updated = co_await Update();
  if (absl::IsUnavailable(updated) && !closed_) {
    // A broker that limits connections may still count those that the fetchers have just closed.
    co_await sleep_.For(std::chrono::seconds(1));
    if (!closed_) updated = co_await Update();
  }
  co_return timed_out_ ? absl::DeadlineExceededError("the source did not respond in time") : updated;
}

void DescriptionKeeper::Close() {
  closed_ = true;
  cluster_.Close();
  describer_.Close();
  sleep_.Interrupt();
  time_limit_.cancel();
}

std::vector<std::string> DescriptionKeeper::NoteTopics(SourceDescription& source) {
  std::vector<std::string> topics;
  std::string last;
  for (const TopicPartition& partition : logs_.partitions()) {
    if (std::exchange(last, partition.topic) == partition.topic) continue;
    const auto found = cluster_.metadata().topics.find(partition.topic);
    if (found == cluster_.metadata().topics.end()) continue;
    const Uuid id = found->second.topic_id;
    const auto known = source.topics.find(partition.topic);
    if (known == source.topics.end() || known->second.id != id) {
      // The copy may be of a topic that was deleted. Its log belongs to a fetcher thread, so this reads the file.
      const auto copied = ReadPartitionMetadata(SystemFileIo(), logs_.log_dir(partition) / partition.ToString());
      if (!copied.ok() || copied->value_or(Uuid{}) != id) continue;
      source.topics[partition.topic] = {.id = id};
    }
    source.topics[partition.topic].partitions = static_cast<int32_t>(found->second.partitions.size());
    topics.push_back(partition.topic);
  }
  return topics;
}

asio::awaitable<absl::Status> DescriptionKeeper::Update() {
  SLIP_CO_RETURN_IF_ERROR(co_await cluster_.Refresh());
  const std::vector<std::filesystem::path> log_dirs = logs_.online_directories();
  if (log_dirs.empty() || cluster_.metadata().cluster_id != logs_.cluster_id()) co_return absl::OkStatus();
  const SourceDescription before =
      ReadSourceDescription(SystemFileIo(), log_dirs.front()).value_or(SourceDescription{});
  SourceDescription source = before;
  const std::vector<std::string> topics = NoteTopics(source);
  if (topics.empty()) co_return absl::OkStatus();

  const absl::StatusOr<SourceDescriber::SettingsByTopic> settings = co_await describer_.SettingsOf(topics);
  for (const auto& [topic, of_topic] : settings.value_or(SourceDescriber::SettingsByTopic{}))
    if (of_topic.ok() && source.topics.contains(topic)) source.topics[topic].settings = *of_topic;

  std::vector<std::string> known;
  for (const auto& [group, offsets] : source.groups) known.push_back(group);
  const TopicPatterns all = *TopicPatterns::Parse({".*"});
  const absl::StatusOr<OffsetsByGroup> groups = co_await describer_.Groups(all, std::move(known));
  if (groups.ok()) {
    const std::set<std::string> asked(topics.begin(), topics.end());
    const auto is_asked = [&](const auto& committed) { return asked.contains(committed.first.topic); };
    for (auto& [group, offsets] : source.groups) std::erase_if(offsets, is_asked);
    for (const auto& [group, offsets] : *groups)
      for (const auto& committed : offsets)
        if (is_asked(committed)) source.groups[group].insert(committed);
    std::erase_if(source.groups, [](const auto& group) { return group.second.empty(); });
  }
  // Not through the log dir's own FileIo: an error here must not take the copy offline.
  if (source != before) SLIP_CO_RETURN_IF_ERROR(WriteSourceDescription(SystemFileIo(), log_dirs.front(), source));
  co_return settings.ok() || absl::IsUnimplemented(settings.status()) ? groups.status() : settings.status();
}

}  // namespace slipstream
