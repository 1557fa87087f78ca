#include "tools/link/records/source_ends.h"

#include <map>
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
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  std::set<BrokerId> asked;
  for (const auto& [name, partition] : partitions_.all()) {
    const std::optional<PartitionLeader> leader = source_.LeaderOf(name);
    if (!leader || silent_leaders_.contains(leader->leader)) continue;
    std::vector<TopicPartition>& led = by_leader[leader->leader];
    led.push_back(name);
    if (!partition->copy.needs_help() && partition->copy.is_copied_here() && asked.insert(leader->leader).second)
      std::swap(led.front(), led.back());
  }
  for (const BrokerId broker : asked) tasks_.Spawn(AskLeader(broker, std::move(by_leader[broker])));
}

asio::awaitable<void> SourceEnds::AskLeader(BrokerId broker, std::vector<TopicPartition> led) {
  silent_leaders_.insert(broker);
  const absl::StatusOr<Offset> end = co_await source_partitions_.EndOf(led.front());
  silent_leaders_.erase(broker);
  if (!end.ok()) co_return;
  const auto now = std::chrono::system_clock::now();
  for (const TopicPartition& name : led) {
    const auto found = partitions_.all().find(name);
    const std::optional<PartitionLeader> leader = source_.LeaderOf(name);
    if (found == partitions_.all().end() || !leader || leader->leader != broker) continue;
    LinkedPartition& partition = *found->second;
    if (!partition.copy.cursor.is_fetched() || partition.source_responds()) partition.heard_at = now;
  }
}

asio::awaitable<absl::Status> SourceEnds::AskForEnds(std::vector<TopicPartition> names, bool producers_have_stopped) {
  PartitionReader::Offsets ends;
  if (producers_have_stopped)
    ends = co_await source_partitions_.ReplicatedEndsOf(std::move(names));
  else
    ends = co_await source_partitions_.EndsOf(std::move(names));
  absl::Status result;
  for (const auto& [name, end] : ends) {
    result.Update(end.status());
    if (end.ok() && partitions_.all().contains(name)) partitions_.all().at(name)->NoteSourceEnd(*end);
  }
  co_return result;
}

}  // namespace slipstream
