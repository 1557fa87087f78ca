// TopicPlacement: taking the lead of topics and partitions that the link has not created.
#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "session/admin/broker_connections.h"
#include "tools/link/topics/copy_check.h"
#include "tools/link/topics/topic_placement.h"
#include "tools/mirror/advice.h"

namespace slipstream {

asio::awaitable<MirroredTopics> TopicPlacement::OnlyEmpty(MirroredTopics topics) {
  CopyObstacles found = co_await empty_.FindObstacles(topics);
  for (const auto& [topic, obstacle] : found)
    if (obstacle.state != MirrorState::kFindingPosition) TellOnce(topic, std::string(obstacle.why.message()));
  const ReplicaPlacer placer = Placer();
  for (const auto& [from, to] : topics) {
    if (found.contains(to)) continue;
    // GiveAway first replaces the links among its replicas, and undoes a take-over that was interrupted.
    const ClusterTopic* const topic = image_.FindTopic(to);
    const auto is_on_link = [&placer](const auto& partition) {
      return std::ranges::any_of(partition.second.replicas, [&placer](BrokerId each) { return placer.IsLink(each); });
    };
    const bool is_settled = topic != nullptr && topic->adding.empty() && topic->removing.empty();
    if (!is_settled || linked_.StateOf(to) == LinkState::kBorrowed ||
        std::ranges::any_of(topic->partitions, is_on_link))
      found[to] = {MirrorState::kFindingPosition,
                   absl::UnavailableError("not taken over yet: the target is reassigning the topic")};
  }
  std::erase_if(topics, [&found](const auto& topic) { return found.contains(topic.second); });
  obstacles_.merge(found);
  co_return topics;
}

asio::awaitable<MirroredTopics> TopicPlacement::OnlyReturning(MirroredTopics topics) {
  CopyObstacles found = co_await failback_.FindObstacles(topics);
  std::erase_if(topics, [&found](const auto& topic) { return found.contains(topic.second); });
  for (const auto& [topic, obstacle] : found) {
    const std::string text(obstacle.why.message());
    if (obstacle.state != MirrorState::kFindingPosition && std::exchange(told_[topic], text) != text)
      notice_({.severity = NoticeSeverity::kWarning, .text = text});
  }
  obstacles_.merge(found);
  co_return topics;
}

asio::awaitable<MirroredTopics> TopicPlacement::OnlyCopies(MirroredTopics topics) {
  const CheckedCluster source{source_, source_partitions_}, target{target_.metadata(), target_partitions_};
  const std::map<std::string, absl::Status> results = co_await CheckCopies(tasks_.io(), source, target, image_, topics);
  MirroredTopics copies;
  for (const auto& [from, to] : topics) {
    const absl::Status& checked = results.at(to);
    if (checked.ok()) {
      copies.emplace(from, to);
    } else if (IsRetriable(checked)) {
      obstacles_[to] = {MirrorState::kFindingPosition, checked};
    } else {
      obstacles_[to] = {MirrorState::kDiverged, checked};
      const std::string advice =
          linked_.finished().contains(to)
              ? "an earlier cut-over is complete, so clients may have written to it"
              : "continue copying it with a mirror instead of a link, or " + HowToLinkAgain(to, target_.metadata());
      TellOnce(to, absl::StrCat(
                       "topic ", to,
                       " stays as it is, on the target's own brokers, because it is not a copy of the source's topic: ",
                       checked.message(), "; ", advice));
    }
  }
  co_return copies;
}

asio::awaitable<absl::Status> TopicPlacement::TakeOver(MirroredTopics topics) {
  if (topics.empty()) co_return absl::OkStatus();
  // First: min.insync.replicas must be 1 before this broker is alone in the ISR.
  absl::StatusOr<std::set<std::string>> refused = co_await ReplaceSettings(topics);
  if (!refused.ok()) co_return refused.status();
  const auto stays_there = [&](const auto& topic) {
    const ClusterTopic* const there = image_.FindTopic(topic.second);  // nullptr: deleted a moment ago
    return refused->contains(topic.second) || there == nullptr || FindOtherLinkOf(*there).has_value();
  };
  std::erase_if(topics, stays_there);
  if (topics.empty()) co_return absl::OkStatus();
  const ReplicaPlacer placer = Placer();
  std::map<TopicPartition, std::vector<BrokerId>> wanted;
  for (const auto& [from, to] : topics)
    for (const auto& [number, partition] : image_.FindTopic(to)->partitions)
      wanted[partition.partition] = ReplicasOfCopy(placer, partition.partition, partition.replicas,
                                                   std::max<size_t>(placer.WithoutLinks(partition.replicas).size(), 1));
  refused = co_await Reassign(std::move(wanted));
  if (!refused.ok()) co_return refused.status();
  for (const std::string& topic : *refused)
    obstacles_[topic] = {MirrorState::kFailed, absl::FailedPreconditionError(told_[topic])};
  std::erase_if(topics, stays_there);
  if (config_.failback)  // an empty topic still needs its proof
    for (const auto& [from, to] : topics) notice_({.text = absl::StrCat("took over topic ", to, " at the target")});
  co_return linked_.BecomeTakenOver(LinksTo(topics));
}

absl::Status TopicPlacement::GiveBack(const std::string& topic) {
  if (const ClusterTopic* const there = image_.FindTopic(topic)) {
    given_back_.insert(there->id);
    empty_.NoteRecords(*there);
  }
  return linked_.BecomeGivenBack(topic);
}

void TopicPlacement::PlanClaims(const ReplicaPlacer& placer, const ClusterTopic& topic,
                                std::map<TopicPartition, std::vector<BrokerId>>& wanted) {
  const bool is_ours = IsReplicaIn(topic) || linked_.StateOf(topic.name) == LinkState::kProvingEmpty;
  if (!is_ours || topic.partitions.empty() || FindOtherLinkOf(topic)) return;
  const std::vector<BrokerId>& of_first = topic.partitions.begin()->second.replicas;
  bool claims = false;
  for (const auto& [number, partition] : topic.partitions) {
    if (partition.replicas.front() == self_ || topic.IsReassigned(number)) continue;
    const size_t others = placer.WithoutLinks(of_first.front() == self_ ? of_first : partition.replicas).size();
    wanted[partition.partition] =
        ReplicasOfCopy(placer, partition.partition, partition.replicas, std::max<size_t>(others, 1));
    claims = true;
  }
  if (claims && linked_.StateOf(topic.name) == LinkState::kCopy)
    TellOnce(topic.name,
             absl::StrCat("somebody has added or reassigned partitions of the copy ", topic.name,
                          ", so the link takes over as their leader; let no tool manage this topic before promote"),
             NoticeSeverity::kWarning);
}

asio::awaitable<absl::Status> TopicPlacement::ClaimLeadership() {
  const ReplicaPlacer placer = Placer();
  std::map<TopicPartition, std::vector<BrokerId>> wanted;
  std::vector<TopicPartition> claimed;
  for (const auto& [name, link] : linked_.topics()) {
    const ClusterTopic* const topic = image_.FindTopic(name);
    if (topic == nullptr || linked_.IsPromoted(name)) continue;
    if (!linked_.has_cut_over_begun()) PlanClaims(placer, *topic, wanted);
    for (const auto& [number, partition] : topic->partitions)
      if (partition.leader != self_ && absl::c_linear_search(partition.isr, self_))
        claimed.push_back(partition.partition);
  }
  if (const auto refused = co_await Reassign(std::move(wanted)); !refused.ok()) co_return refused.status();
  const auto refused = co_await target_.ElectLeaders(ElectionType::kPreferred, std::move(claimed));
  co_return refused.status();
}

}  // namespace slipstream
