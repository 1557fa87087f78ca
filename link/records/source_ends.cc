#include "link/records/source_ends.h"

#include <optional>
#include <utility>
#include <vector>

namespace slipstream {
namespace {

constexpr std::chrono::seconds kAskLeaders{5};

}  // namespace

// Checks that each leader responds. A fetch shows that too late: it fails only after request.timeout.ms, and a
// partition without new records is in no response.
void SourceEnds::AskLeaders() {
  const auto now = std::chrono::steady_clock::now();
  if (now < ask_leaders_at_) return;
  ask_leaders_at_ = now + kAskLeaders;
  std::set<BrokerId> asked;
  for (const auto& [name, partition] : partitions_.all()) {
    const std::optional<PartitionLeader> leader = source_.LeaderOf(name);
    if (!leader || partition->copy.needs_help() || silent_leaders_.contains(leader->leader)) continue;
    if (asked.insert(leader->leader).second) tasks_.Spawn(AskLeader(leader->leader, name));
  }
}

asio::awaitable<void> SourceEnds::AskLeader(BrokerId broker, TopicPartition about) {
  silent_leaders_.insert(broker);
  const absl::StatusOr<Offset> end = co_await source_partitions_.EndOf(std::move(about));
  silent_leaders_.erase(broker);
  if (!end.ok()) co_return;
  for (const auto& [name, partition] : partitions_.all()) {
    const std::optional<PartitionLeader> leader = source_.LeaderOf(name);
    const bool is_fetched = !partition->copy.cursor.is_fetched() || partition->source_responds();
    if (leader && leader->leader == broker && is_fetched) partition->heard_at = std::chrono::system_clock::now();
  }
}

asio::awaitable<absl::Status> SourceEnds::AskForEnds(const ChosenCopies& copies) {
  const PartitionReader::Offsets ends = co_await source_partitions_.EndsOf(partitions_.Of(copies));
  absl::Status result;
  for (const auto& [name, end] : ends) {
    result.Update(end.status());
    if (end.ok() && partitions_.all().contains(name)) partitions_.all().at(name)->NoteSourceEnd(*end);
  }
  co_return result;
}

asio::awaitable<absl::StatusOr<bool>> SourceEnds::HasEverything(const ChosenCopies& copies,
                                                                bool producers_have_stopped) {
  const std::vector<TopicPartition> names = partitions_.Of(copies);
  for (const TopicPartition& name : names) {
    absl::StatusOr<Offset> end = Offset{0};
    if (producers_have_stopped)
      end = co_await source_partitions_.ReplicatedEndOf(name);
    else
      end = co_await source_partitions_.EndOf(name);
    if (!end.ok()) co_return end.status();
    if (!partitions_.all().contains(name)) continue;
    LinkedPartition& partition = *partitions_.all().at(name);
    partition.NoteSourceEnd(*end);
    // The caller reports those that need help.
    const bool is_compared = !partition.last_batch || partition.copy.needs_help();
    if (partition.copy.copied_to < *end || !is_compared) co_return false;
  }
  co_return true;
}

}  // namespace slipstream
