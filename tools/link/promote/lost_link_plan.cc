// How a LostLink finds its partitions, their new leaders and their producers, and what it tells the user about them.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "log/base/status.h"
#include "session/wire/entry_of.h"
#include "session/wire/messages/list_offsets.h"
#include "tools/link/promote/lost_link.h"
#include "tools/link/topics/source_settings.h"

namespace slipstream {
namespace {

constexpr size_t kToldMax = 20;  // partitions that are named
// Any replica responds to this replica id, with its log end offset.
constexpr BrokerId kDebuggingReplica{-2};

}  // namespace

// Clusters with eligible leader replicas (KIP-966) remove even the last member from the ISR when it dies.
bool LostLink::DependsOnLink(const AssignedPartition& partition) const {
  const auto is_self = [this](BrokerId broker) { return broker == config_.broker; };
  return std::ranges::any_of(partition.replicas, is_self) && !std::ranges::all_of(partition.replicas, is_self) &&
         std::ranges::all_of(partition.isr, is_self);
}

// The controller places partitions of any topic on a link.
bool LostLink::IsCopyOfLink(const AssignedPartition& partition) const {
  return partition.replicas.front() == config_.broker && !OtherReplicas(partition).empty() &&
         LooksLikeCopy(image_.OwnSettingsOf(partition.partition.topic));
}

std::vector<BrokerId> LostLink::OtherReplicas(const AssignedPartition& partition) const {
  std::vector<BrokerId> others = partition.replicas;
  std::erase_if(others, [this](BrokerId each) { return each == config_.broker || !image_.brokers().contains(each); });
  return others;
}

void LostLink::FindOrphans() {
  for (const auto& [id, topic] : image_.topics()) {
    for (const auto& [number, partition] : topic.partitions) {
      if (partition.leader >= BrokerId{0} || !DependsOnLink(partition)) continue;
      NoteHandedOver(topic.name);
      orphans_.push_back({partition.partition, OtherReplicas(partition), Offset{-1}});
    }
  }
  std::ranges::sort(orphans_, {}, &Orphan::partition);
}

void LostLink::AddElected() {
  std::set<TopicPartition> without_leader;
  for (const Orphan& orphan : orphans_) without_leader.insert(orphan.partition);
  for (const auto& [name, lost] : noted_) {
    const AssignedPartition* const partition = image_.Find(name);
    if (partition == nullptr || partition->topic_id != lost.topic_id || without_leader.contains(name)) continue;
    NoteHandedOver(name.topic);
    orphans_.push_back({name, lost.replicas, lost.end, /*is_elected=*/true});
  }
}

void LostLink::AddLedCopies() {
  std::set<TopicPartition> known;
  for (const Orphan& orphan : orphans_) known.insert(orphan.partition);
  for (const auto& [id, topic] : image_.topics()) {
    for (const auto& [number, partition] : topic.partitions) {
      if (known.contains(partition.partition) || !IsCopyOfLink(partition)) continue;
      const std::vector<BrokerId> others = OtherReplicas(partition);
      NoteHandedOver(topic.name);
      noted_[partition.partition] = {id, Offset{-1}, others};
      orphans_.push_back({partition.partition, others, Offset{-1}, /*is_elected=*/true});
    }
  }
}

BrokerId LostLink::LeaderOf(const Orphan& orphan) const {
  const AssignedPartition* const partition = orphan.is_elected ? image_.Find(orphan.partition) : nullptr;
  return partition == nullptr ? orphan.replicas.front() : partition->leader;
}

void LostLink::NoteHandedOver(const std::string& topic) {
  handed_over_[topic] = {.link = {kUnknownSourceCluster, topic, Uuid()},
                         .topic_id = image_.FindTopic(topic)->id,
                         .broker = config_.broker,
                         .ends = {}};
}

asio::awaitable<absl::Status> LostLink::ChooseLeaders() {
  std::map<BrokerId, ListOffsetsRequest> requests;
  for (const Orphan& orphan : orphans_) {
    for (const BrokerId replica : orphan.replicas) {
      if (orphan.is_elected || !image_.IsAlive(replica)) continue;
      ListOffsetsRequest& request = requests[replica];
      request.replica_id = kDebuggingReplica;
      EntryOf(orphan.partition.topic, request.topics)
          .partitions.push_back({orphan.partition.partition, LeaderEpoch{-1}, kLatestTimestamp});
    }
  }
  std::map<TopicPartition, std::map<BrokerId, Offset>> ends;
  std::vector<std::string> unreported;
  for (const auto& [broker, request] : requests) {
    ListOffsetsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallVia(target_.ConnectTo(broker), request, response));
    for (const ListOffsetsTopicResponse& topic : response.topics)
      for (const ListOffsetsPartitionResponse& partition : topic.partitions)
        if (partition.error_code == KafkaError::kNone)
          ends[{topic.name, partition.partition_index}][broker] = partition.offset;
        else
          unreported.push_back(absl::StrCat("broker ", broker.value, " does not report its log of ", topic.name, "-",
                                            partition.partition_index,
                                            ", so it counts as empty: ", KafkaErrorName(partition.error_code)));
  }
  for (size_t i = 0; i < std::min(kToldMax, unreported.size()); ++i) tell_(unreported[i]);
  if (unreported.size() > kToldMax) tell_(absl::StrCat("and ", unreported.size() - kToldMax, " more"));
  for (Orphan& orphan : orphans_) {
    if (orphan.is_elected) continue;
    std::map<BrokerId, Offset>& of_replicas = ends[orphan.partition];
    std::ranges::stable_sort(orphan.replicas, std::greater<>(), [&](BrokerId replica) { return of_replicas[replica]; });
    if (!orphan.replicas.empty()) orphan.end = of_replicas[orphan.replicas.front()];
    const auto absent = std::ranges::find_if(orphan.replicas, [this](BrokerId id) { return !image_.IsAlive(id); });
    if (orphan.end < Offset{0} && absent != orphan.replicas.end())
      co_return absl::FailedPreconditionError(absl::StrCat("no live broker of the target has a log of ",
                                                           orphan.partition.ToString(), ": start broker ",
                                                           absent->value, ", then try again"));
    if (orphan.end < Offset{0})
      co_return absl::FailedPreconditionError(
          absl::StrCat("no broker of the target has a log of ", orphan.partition.ToString(),
                       ": if the link made this topic just before it was lost, delete the topic, then try again"));
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LostLink::FindProducers() {
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  std::map<TopicPartition, const Orphan*> by_name;
  for (const Orphan& orphan : orphans_) {
    if (orphan.end < Offset{0} && LeaderOf(orphan) < BrokerId{0}) continue;  // the failover must not wait for it
    if (LeaderOf(orphan) < BrokerId{0})
      co_return absl::UnavailableError(
          absl::StrCat(orphan.partition.ToString(), " has lost its new leader: start its brokers, then try again"));
    by_name[orphan.partition] = &orphan;
    by_leader[LeaderOf(orphan)].push_back(orphan.partition);
  }
  for (const auto& [broker, partitions] : by_leader) {
    SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await target_.DescribeProducers(broker, partitions));
    for (const DescribeProducersTopicResponse& topic : topics) {
      for (const DescribeProducersPartition& partition : topic.partitions) {
        const TopicPartition name{topic.name, partition.partition_index};
        if (partition.error_code != KafkaError::kNone)
          co_return Refusal("list the producers of", name, partition.error_code, partition.error_message);
        const Orphan* const orphan = by_name.at(name);
        for (const DescribedProducer& producer : partition.active_producers) {
          const Offset start = producer.current_txn_start_offset;
          // Since the election, the target's own producers may have begun transactions.
          const bool has_end = orphan->end >= Offset{0};
          if (orphan->is_elected && has_end && (start < Offset{0} || start >= orphan->end)) continue;
          producers_.push_back({orphan, producer.producer_id, static_cast<int16_t>(producer.producer_epoch),
                                std::max(producer.coordinator_epoch, 0), start >= Offset{0}});
        }
      }
    }
  }
  co_return absl::OkStatus();
}

void LostLink::TellPlan() const {
  const auto elected = static_cast<size_t>(std::ranges::count_if(orphans_, &Orphan::is_elected));
  if (elected > 0)
    tell_(absl::StrCat("an earlier run has begun to promote ", elected, " partitions: this run promotes the rest"));
  if (elected < orphans_.size()) TellOfElection(orphans_.size() - elected);
  if (const auto open = std::ranges::count_if(producers_, &KnownProducer::is_to_abort); open > 0)
    tell_(absl::StrCat(open, " open transactions are aborted; the source may still commit them, ",
                       "and a failback with a mirror then saves their records"));
}

void LostLink::TellOfElection(size_t count) const {
  std::set<std::string> topics;
  for (size_t i = 0; i < count; ++i) topics.insert(orphans_[i].partition.topic);
  tell_(absl::StrCat("broker ", config_.broker.value, " (the link) is lost, and with it the only in-sync replica of ",
                     count, " partitions in ", topics.size(), " topics: they have no leader"));
  tell_("an unclean election makes the replica with the most records the leader; records that no replica has are lost");
  if (!AbsentBrokers(image_, config_.broker).empty()) tell_("records that exist only on offline brokers are lost too");
  for (size_t i = 0; i < std::min(kToldMax, count); ++i)
    tell_(absl::StrCat(orphans_[i].partition.ToString(), ": broker ", orphans_[i].replicas.front().value,
                       " leads, from offset ", orphans_[i].end.value, " on clients write"));
  if (count > kToldMax) tell_(absl::StrCat("and ", count - kToldMax, " more"));
  tell_("it is unknown how many records of the source were still to be copied");
}

}  // namespace slipstream
