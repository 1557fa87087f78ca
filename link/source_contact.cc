// How a Link keeps track of its source: which topics it has, and whether it still responds.
#include <algorithm>
#include <limits>
#include <set>

#include <absl/strings/str_cat.h>

#include "link/link.h"
#include "log/status.h"
#include "mirror/advice.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kAskLeaders{5};

// A committed offset is the same in both clusters.
void TranslateOneToOne(CopiedOffsets& offsets) {
  offsets.Begin(Offset{0}, Offset{0});
  offsets.Add({Offset{0}, Offset{0}, std::numeric_limits<int64_t>::max()});
}

}  // namespace

absl::StatusOr<MirroredTopics> Link::NameTopics() {
  if (!has_source_) return MirroredTopics();
  SLIP_ASSIGN_OR_RETURN(const MirroredTopics selected, SelectTopics(source_.metadata(), config_));
  TopicOwners owners;
  for (const auto& [copy, link] : parts_.linked.topics())
    if (parts_.member.image().FindTopic(copy) != nullptr) owners.emplace(copy, link.source_topic);
  for (const auto& [copy, promoted] : parts_.linked.promoted()) owners.emplace(copy, promoted.link.source_topic);
  MirroredTopics topics = naming_.Decide(selected, owners);
  for (const auto& [name, partition] : partitions_)
    if (!partition->copy.name_refusal.ok() && partition->copy.is_copied_here() && !selected.contains(name.topic))
      partition->copy.BecomeLeftOut(absl::NotFoundError(absl::StrCat("the source has no topic ", name.topic, " now")));
  for (const auto& [topic, why] : naming_.refused()) {
    for (const auto& [number, leader] : source_.metadata().topics.at(topic).partitions) {
      std::unique_ptr<LinkedPartition>& partition = partitions_[{topic, number}];
      if (partition == nullptr)
        partition = std::make_unique<LinkedPartition>(TopicPartition{topic, number}, TopicPartition{"", number});
      partition->copy.name_refusal = why;
      partition->copy.BecomeTroubled(MirrorState::kFailed, why);
    }
  }
  return topics;
}

void Link::AddPartitions(const MirroredTopics& topics) {
  for (const auto& [from, to] : topics) {
    const auto topic = source_.metadata().topics.find(from);
    if (topic == source_.metadata().topics.end()) continue;
    for (const auto& [number, leader] : topic->second.partitions) {
      const LinkedTopic* const linked = parts_.linked.Find(to);
      const absl::Status no_copy = placement_->WhyNoCopy(to);
      if (linked == nullptr && no_copy.ok()) break;  // refused, or given back by StopPartition
      std::unique_ptr<LinkedPartition>& partition = partitions_[{from, number}];
      if (partition == nullptr) {
        partition = std::make_unique<LinkedPartition>(TopicPartition{from, number}, TopicPartition{to, number});
        TranslateOneToOne(partition->copy.offsets);
      }
      if (linked == nullptr) {
        partition->copy.BecomeTroubled(MirrorState::kDiverged, no_copy);  // reported already
        continue;
      }
      const bool is_another = AreDifferentTopics(topic->second.topic_id, linked->source_topic_id) ||
                              linked->source_cluster != source_.metadata().cluster_id || linked->source_topic != from;
      if (is_another && !partition->copy.needs_help())
        StopPartition(
            *partition, MirrorState::kDiverged,
            absl::FailedPreconditionError(absl::StrCat(
                "topic ", from, " of the source is not the one that ", to, " is a copy of: it was deleted ",
                "and created again, or the source is another cluster; ", HowToCopyAgain(to, target_->metadata()))));
      const bool has_first_id = partition->copy.state() == MirrorState::kRunning &&
                                partition->copy.source_topic_id.IsZero() && !topic->second.topic_id.IsZero();
      const bool is_to_retry =
          partition->copy.state() == MirrorState::kFailed && !is_another &&
          std::chrono::system_clock::now() - partition->copy.since() > config_.failed_partition_backoff;
      if (has_first_id || is_to_retry) SearchAgain(*partition, partition->copy.reason());
    }
    StoreFirstId(to, topic->second);
  }
}

absl::Status Link::CheckTopics(const TopicPatterns* only) const {
  const auto counts = [&](const std::string& source_topic, const std::string& copy) {
    return !parts_.linked.IsPromoted(copy) && (only == nullptr || only->Matches(source_topic).value_or(true));
  };
  const std::map<std::string, TopicMetadata>& at_source = source_.metadata().topics;
  for (const auto& [topic, why] : naming_.refused())
    if (counts(topic, "")) return why;
  for (const auto& [name, link] : parts_.linked.topics()) {
    if (!counts(link.source_topic, name) || !IsWanted(link.source_topic, config_).value_or(true)) continue;
    if (const std::string now = config_.names.Of(link.source_topic);
        now != name && parts_.member.image().FindTopic(name) != nullptr)
      return absl::FailedPreconditionError(absl::StrCat(
          name, " lacks the newer records of topic ", link.source_topic, ", which the link now copies to ", now,
          "; if that name is meant, delete ", name, " at the target, else start the link with the earlier names"));
    const auto found = at_source.find(link.source_topic);
    const bool is_whole = found != at_source.end() && std::ranges::all_of(found->second.partitions, [&](const auto& p) {
                            return partitions_.contains({link.source_topic, p.first});
                          });
    if (!is_whole)
      return absl::FailedPreconditionError(absl::StrCat(
          "the link has not found all of ", name, " at the source; if the link has just started, or the topic is new ",
          "or has grown, try again; if the source has deleted the topic, or hides it from this client, allow the ",
          "client to describe it or start the link with --exclude to hand this topic over as it is"));
  }
  SLIP_ASSIGN_OR_RETURN(const MirroredTopics wanted, SelectTopics(source_.metadata(), config_));
  for (const auto& [from, to] : wanted)
    if (counts(from, to) && !IsLinked(to) && !partitions_.contains({from, 0}))  // else it was given back
      return absl::FailedPreconditionError(
          absl::StrCat("topic ", from, " of the source is not copied; if it is new, try again; if the target has ",
                       "another topic ", to, ", start the link with --exclude to leave this one out"));
  return absl::OkStatus();
}

void Link::StoreFirstId(const std::string& copy, const TopicMetadata& source) {
  const LinkedTopic* const linked = parts_.linked.Find(copy);
  if (linked == nullptr || !linked->source_topic_id.IsZero() || source.topic_id.IsZero()) return;
  for (const auto& [number, leader] : source.partitions) {
    const auto found = partitions_.find({linked->source_topic, number});
    if (found == partitions_.end() || found->second->copy.state() != MirrorState::kRunning || found->second->last_batch)
      return;
  }
  // After an error the next refresh tries again.
  parts_.linked.Add({{copy, {linked->source_cluster, linked->source_topic, source.topic_id}}}).IgnoreError();
}

void Link::StopMissing() {
  std::set<std::string> missing;
  for (const auto& [name, partition] : partitions_) {
    if (!partition->copy.name_refusal.ok()) continue;
    if (partition->copy.needs_help() || source_.metadata().topics.contains(name.topic)) continue;
    missing.insert(name.topic);
    if (const TopicFate fate = missing_.FateOf(name.topic); fate == TopicFate::kForbidden) {
      StopPartition(*partition, MirrorState::kFailed, missing_.Forbidden(name.topic));
    } else if (fate == TopicFate::kDeleted) {
      const absl::Status why = absl::NotFoundError(absl::StrCat("topic ", name.topic, " was deleted at the source"));
      SearchAgain(*partition, why);
      if (name.partition == 0 && partition->copy.IsNewsToUser(why))
        notice_({.text = absl::StrCat(why.message(), "; the target keeps its copy")});
    }
  }
  missing_.Watch(missing);
}

// The fetches do not show it soon enough. One without a response fails only after request.timeout.ms, and a partition
// without new records is in no response.
void Link::AskLeaders() {
  const auto now = std::chrono::steady_clock::now();
  if (!has_source_ || now < ask_leaders_at_) return;
  ask_leaders_at_ = now + kAskLeaders;
  std::set<BrokerId> asked;
  for (const auto& [name, partition] : partitions_) {
    const std::optional<PartitionLeader> leader = source_.metadata().LeaderOf(name);
    if (!leader || partition->copy.needs_help() || silent_leaders_.contains(leader->leader)) continue;
    if (asked.insert(leader->leader).second) tasks_.Spawn(AskLeader(leader->leader, name));
  }
}

asio::awaitable<void> Link::AskLeader(BrokerId broker, TopicPartition about) {
  silent_leaders_.insert(broker);
  const absl::StatusOr<Offset> end = co_await source_partitions_.EndOf(std::move(about));
  silent_leaders_.erase(broker);
  if (!end.ok()) co_return;
  for (const auto& [name, partition] : partitions_) {
    const std::optional<PartitionLeader> leader = source_.metadata().LeaderOf(name);
    const bool is_fetched = !partition->copy.cursor.is_fetched() || partition->source_responds();
    if (leader && leader->leader == broker && is_fetched) partition->heard_at = std::chrono::system_clock::now();
  }
}

}  // namespace slipstream
