#include "link/topics/topic_placement.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "link/topics/source_settings.h"
#include "log/status.h"
#include "mirror/advice.h"
#include "session/admin/ask_at_once.h"
#include "session/admin/broker_connections.h"

namespace slipstream {
namespace {

constexpr size_t kReplicasAtOthers = 3;  // of each partition, if the user does not say

// What topics that existed before must not keep: copies have these settings or the defaults.
constexpr std::array<absl::string_view, 5> kReplaced = {"cleanup.policy", "retention.ms", "retention.bytes",
                                                        "min.insync.replicas", "segment.bytes"};

}  // namespace

TopicPlacement::TopicPlacement(TaskGroup& tasks, const LinkConfig& config, BrokerId self, const ClusterImage& image,
                               const ClusterMetadata& source, ClusterClient& target, LinkedTopics& linked,
                               const std::function<void(const FollowNotice&)>& notice)
    : tasks_(tasks),
      config_(config),
      self_(self),
      image_(image),
      source_(source),
      target_(tasks.io(), config.target.client, target, "target"),
      linked_(linked),
      notice_(notice),
      source_partitions_(tasks, config.source.client, source, "source"),
      target_partitions_(tasks, config.target.client, target.metadata(), "target"),
      failback_(tasks_, config, source, target.metadata(), target_partitions_) {
  tasks_.CloseOnCancel(target_);
}

void TopicPlacement::TellOnce(const std::string& topic, const std::string& trouble) {
  if (std::exchange(told_[topic], trouble) != trouble) notice_({.severity = NoticeSeverity::kError, .text = trouble});
}

void TopicPlacement::TellRefusal(absl::string_view what, const std::string& topic, KafkaError error,
                                 const std::optional<std::string>& why) {
  TellOnce(topic, absl::StrCat("the target refuses to ", what, " ", topic, ": ", KafkaErrorName(error),
                               why && !why->empty() ? ": " + *why : "", "; trying again"));
}

void TopicPlacement::NoteRefusal(absl::string_view what, const std::string& topic, KafkaError error,
                                 const std::optional<std::string>& why) {
  TellRefusal(what, topic, error, why);
  if (IsRetriable(error))
    obstacles_[topic] = {MirrorState::kFindingPosition, absl::UnavailableError(told_[topic])};
  else
    obstacles_[topic] = {MirrorState::kFailed, absl::FailedPreconditionError(told_[topic])};
}

std::vector<BrokerId> TopicPlacement::NextReplicas(size_t count) {
  const std::vector<BrokerId> others = LiveBrokerIds(image_, self_);
  std::vector<BrokerId> replicas{self_};
  for (size_t i = 0; i < std::min(count, others.size()); ++i) replicas.push_back(others[(next_ + i) % others.size()]);
  ++next_;
  for (const auto& [id, broker] : image_.brokers())
    if (replicas.size() <= count && !absl::c_linear_search(replicas, id)) replicas.push_back(id);
  return replicas;
}

std::vector<BrokerId> TopicPlacement::WithoutUs(const AssignedPartition& partition, bool replace) {
  std::vector<BrokerId> replicas = partition.replicas;
  std::erase(replicas, self_);
  std::vector<BrokerId> spare = LiveBrokerIds(image_, self_);
  std::erase_if(spare, [&replicas](BrokerId broker) { return absl::c_linear_search(replicas, broker); });
  if ((replace || replicas.empty()) && !spare.empty()) replicas.push_back(spare[next_++ % spare.size()]);
  return replicas;
}

asio::awaitable<absl::Status> TopicPlacement::Create(const MirroredTopics& topics) {
  if (LiveBrokerIds(image_, self_).empty()) co_return absl::UnavailableError("no other broker is alive");
  MirroredTopics missing, grown, taken;
  for (const auto& [from, to] : topics) {
    const ClusterTopic* const there = image_.FindTopic(to);
    const CopyObstacle* const before = FindObstacle(to);
    if (there != nullptr && before != nullptr && before->state == MirrorState::kDiverged) continue;
    obstacles_.erase(to);
    if (there == nullptr) {
      missing.emplace(from, to);
    } else if (linked_.Find(to) != nullptr) {
      if (there->partitions.size() < source_.topics.at(from).partitions.size()) grown.emplace(from, to);
    } else if (!config_.failback) {
      TellOnce(to, absl::StrCat("topic ", from, " is not copied: the target has another topic ", to,
                                "; leave the topic out with --exclude, use --topic-prefix, or ",
                                HowToCopyAgain(to, target_.metadata())));
      obstacles_[to] = {MirrorState::kFailed, absl::FailedPreconditionError(told_[to])};
    } else if (!given_back_.contains(to)) {
      taken.emplace(from, to);
      created_replicas_.erase(to);
    }
  }
  taken = co_await OnlyReturning(std::move(taken));
  taken = co_await OnlyCopies(std::move(taken));
  SLIP_CO_RETURN_IF_ERROR(co_await TakeOver(std::move(taken)));
  SLIP_CO_RETURN_IF_ERROR(co_await CreateTopics(missing));
  co_return co_await CreatePartitions(grown);
}

const CopyObstacle* TopicPlacement::FindObstacle(const std::string& topic) const {
  const auto found = obstacles_.find(topic);
  return found == obstacles_.end() ? nullptr : &found->second;
}

size_t TopicPlacement::CreatedReplicasOf(const std::string& topic) const {
  const auto found = created_replicas_.find(topic);
  return found == created_replicas_.end() ? 0 : found->second;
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
  std::map<std::string, absl::Status> results;  // by the target's names
  std::vector<std::pair<TopicPartition, TopicPartition>> partitions;
  for (const auto& [from, to] : topics) {
    // A copy has no more partitions than the source. Others would be taken over with records that nobody compared.
    if (const size_t there = source_.topics.at(from).partitions.size(),
        here = image_.FindTopic(to) == nullptr ? 0 : image_.FindTopic(to)->partitions.size();
        here > there) {
      results[to] = absl::FailedPreconditionError(absl::StrCat("it has ", here, " partitions, and the source ", there));
      continue;
    }
    for (const auto& [number, leader] : source_.topics.at(from).partitions)
      if (target_.metadata().LeaderOf({to, number})) partitions.push_back({{from, number}, {to, number}});
  }
  const auto check = [&](size_t i) {
    return CheckCopy(source_partitions_, partitions[i].first, target_partitions_, partitions[i].second);
  };
  const std::vector<absl::Status> checks = co_await AskEachIndex(tasks_.io(), partitions.size(), kReadersAtOnce, check);
  for (size_t i = 0; i < partitions.size(); ++i) results[partitions[i].second.topic].Update(checks[i]);
  MirroredTopics copies;
  for (const auto& [from, to] : topics) {
    const absl::Status& checked = results[to];
    if (checked.ok()) {
      copies.emplace(from, to);
    } else if (IsRetriable(checked)) {
      obstacles_[to] = {MirrorState::kFindingPosition, checked};
    } else {
      obstacles_[to] = {MirrorState::kDiverged, checked};
      TellOnce(to, absl::StrCat("topic ", to, " stays as it is, and with its brokers, because it is no copy: ",
                                checked.message(), "; ", HowToCopyAgain(to, target_.metadata())));
    }
  }
  co_return copies;
}

std::map<std::string, LinkedTopic> TopicPlacement::LinksTo(const MirroredTopics& topics) const {
  std::map<std::string, LinkedTopic> links;
  for (const auto& [from, to] : topics) links[to] = {source_.cluster_id, from, source_.topics.at(from).topic_id};
  return links;
}

asio::awaitable<absl::Status> TopicPlacement::TakeOver(MirroredTopics topics) {
  if (topics.empty()) co_return absl::OkStatus();
  // First: min.insync.replicas must be 1 before this broker is alone in the ISR.
  absl::StatusOr<std::set<std::string>> refused = co_await ReplaceSettings(topics);
  if (!refused.ok()) co_return refused.status();
  const auto stays_there = [&](const auto& topic) {
    return refused->contains(topic.second) || image_.FindTopic(topic.second) == nullptr;  // deleted a moment ago
  };
  std::erase_if(topics, stays_there);
  if (topics.empty()) co_return absl::OkStatus();
  std::map<TopicPartition, std::vector<BrokerId>> wanted;
  for (const auto& [from, to] : topics) {
    for (const auto& [number, partition] : image_.FindTopic(to)->partitions) {
      std::vector<BrokerId> replicas{self_};
      std::ranges::copy_if(partition.replicas, std::back_inserter(replicas),
                           [this](BrokerId replica) { return replica != self_; });
      wanted[partition.partition] = std::move(replicas);
    }
  }
  refused = co_await Reassign(std::move(wanted));
  if (!refused.ok()) co_return refused.status();
  std::erase_if(topics, stays_there);
  for (const auto& [from, to] : topics) notice_({.text = absl::StrCat("took over topic ", to, " at the target")});
  co_return linked_.Add(LinksTo(topics));
}

absl::Status TopicPlacement::GiveBack(const std::string& topic) {
  given_back_.insert(topic);
  return linked_.GiveBack(topic);
}

asio::awaitable<absl::StatusOr<std::set<std::string>>> TopicPlacement::ReplaceSettings(const MirroredTopics& topics) {
  std::vector<std::string> names;
  for (const auto& [from, to] : topics) names.push_back(to);
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await target_.DescribeSettings(std::move(names)));
  std::set<std::string> refused;
  std::map<std::string, TopicSettings> own, of_copies;
  for (const DescribeConfigsResult& result : described) {
    if (result.error_code != KafkaError::kNone) {
      refused.insert(result.resource_name);
      NoteRefusal("describe topic", result.resource_name, result.error_code, result.error_message);
      continue;
    }
    of_copies[result.resource_name] = SettingsOfCopies();
    TopicSettings& settings = own[result.resource_name];
    for (const DescribeConfigsResourceResult& config : result.configs)
      if (config.config_source == static_cast<int8_t>(ConfigSource::kTopic) &&
          absl::c_linear_search(kReplaced, config.name))
        settings.emplace(config.name, config.value.value_or(""));
  }
  SLIP_CO_RETURN_IF_ERROR(linked_.KeepSettings(std::move(own)));
  absl::StatusOr<std::set<std::string>> unchanged = co_await ChangeSettings(std::move(of_copies));
  if (unchanged.ok()) unchanged->merge(refused);
  co_return unchanged;
}

asio::awaitable<absl::Status> TopicPlacement::RestoreSettings() {
  std::map<std::string, TopicSettings> topics;
  std::vector<std::string> done;
  for (const auto& [name, settings] : linked_.own_settings()) {
    if (linked_.Find(name) != nullptr) continue;
    done.push_back(name);
    if (image_.FindTopic(name) != nullptr) topics[name] = settings;  // else it was deleted
  }
  const absl::StatusOr<std::set<std::string>> refused = co_await ChangeSettings(std::move(topics));
  if (!refused.ok()) co_return refused.status();
  std::erase_if(done, [&refused](const std::string& name) { return refused->contains(name); });
  co_return linked_.Remove(done);
}

asio::awaitable<absl::StatusOr<std::set<std::string>>> TopicPlacement::ChangeSettings(
    std::map<std::string, TopicSettings> topics) {
  std::set<std::string> refused;
  Admin::SettingChanges changes;
  for (const auto& [topic, settings] : topics) {
    for (const absl::string_view name : kReplaced) {
      const auto wanted = settings.find(name);
      if (wanted == settings.end())
        changes[topic].push_back({std::string(name), ConfigOperation::kDelete, std::nullopt});
      else
        changes[topic].push_back({std::string(name), ConfigOperation::kSet, wanted->second});
    }
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.ChangeSettings(std::move(changes)));
  for (const AlterConfigsResourceResponse& result : results) {
    if (result.error_code == KafkaError::kNone) continue;
    refused.insert(result.resource_name);
    NoteRefusal("change settings of topic", result.resource_name, result.error_code, result.error_message);
  }
  co_return refused;
}

asio::awaitable<absl::Status> TopicPlacement::PutSettingsBack(Admin::SettingChanges changes) {
  if (changes.empty()) co_return absl::OkStatus();
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.ChangeSettings(changes));
  const auto print = [](std::string* text, const IncrementalAlterableConfig& setting) {
    absl::StrAppend(text, setting.name, "=", setting.value.value_or(""));
  };
  for (const AlterConfigsResourceResponse& result : results) {
    const std::string& topic = result.resource_name;
    if (result.error_code != KafkaError::kNone)
      TellRefusal("restore the protecting settings of topic", topic, result.error_code, result.error_message);
    else
      notice_(
          {.severity = NoticeSeverity::kWarning,
           .text = absl::StrCat("settings that protect the copy ", topic, " were changed, so the link has put back ",
                                absl::StrJoin(changes[topic], ", ", print),
                                "; let no tool manage the settings of this topic before promote")});
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TopicPlacement::ClaimLeadership() {
  std::vector<TopicPartition> claimed;
  for (const auto& [name, link] : linked_.topics()) {
    const ClusterTopic* const topic = image_.FindTopic(name);
    if (topic == nullptr || linked_.IsPromoted(name)) continue;
    for (const auto& [number, partition] : topic->partitions)
      if (partition.leader != self_ && absl::c_linear_search(partition.isr, self_))
        claimed.push_back(partition.partition);
  }
  const auto refused = co_await target_.ElectLeaders(ElectionType::kPreferred, std::move(claimed));
  co_return refused.status();
}

asio::awaitable<absl::Status> TopicPlacement::CreateTopics(const MirroredTopics& missing) {
  if (missing.empty()) co_return absl::OkStatus();
  // First: from its creation on, nobody else may write to it.
  SLIP_CO_RETURN_IF_ERROR(linked_.Add(LinksTo(missing)));
  const size_t others =
      std::min(config_.replication_factor > 0 ? static_cast<size_t>(config_.replication_factor) : kReplicasAtOthers,
               LiveBrokerIds(image_, self_).size());
  std::vector<CreatableTopic> wanted;
  for (const auto& [from, to] : missing) {
    CreatableTopic& topic = wanted.emplace_back();
    topic.name = to;
    topic.num_partitions = -1;
    topic.replication_factor = -1;
    for (const auto& [name, value] : SettingsOfCopies()) topic.configs.push_back({name, value});
    for (const auto& [number, leader] : source_.topics.at(from).partitions)
      topic.assignments.push_back({number, NextReplicas(others)});
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreateTopics(std::move(wanted)));
  for (const CreatableTopicResult& result : results) {
    if (result.error_code == KafkaError::kNone && config_.replication_factor > 0)
      created_replicas_[result.name] = others;
    if (result.error_code == KafkaError::kNone)
      notice_({.text = absl::StrCat("created topic ", result.name, " at the target")});
    else if (result.error_code != KafkaError::kTopicAlreadyExists)  // by an earlier request, without its response
      NoteRefusal("create topic", result.name, result.error_code, result.error_message);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TopicPlacement::CreatePartitions(const MirroredTopics& grown) {
  std::vector<CreatePartitionsTopic> wanted;
  for (const auto& [from, to] : grown) {
    const ClusterTopic* const there = image_.FindTopic(to);
    if (there == nullptr || there->partitions.empty()) continue;  // deleted a moment ago
    // Kafka refuses a partition with another number of replicas than the first one has.
    const size_t others = there->partitions.begin()->second.replicas.size() - 1;
    CreatePartitionsTopic& topic = wanted.emplace_back();
    topic.name = to;
    topic.count = static_cast<int32_t>(source_.topics.at(from).partitions.size());
    topic.assignments.emplace();
    for (size_t i = there->partitions.size(); i < static_cast<size_t>(topic.count); ++i)
      topic.assignments->push_back({NextReplicas(others)});
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreatePartitions(std::move(wanted)));
  for (const CreatePartitionsTopicResult& result : results)
    if (result.error_code != KafkaError::kNone)
      NoteRefusal("add partitions to topic", result.name, result.error_code, result.error_message);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TopicPlacement::GiveAway(const ChosenCopies& copies) {
  SLIP_CO_RETURN_IF_ERROR(co_await RestoreSettings());
  std::map<TopicPartition, std::vector<BrokerId>> targets;
  bool has_place = true;
  for (const auto& [id, topic] : image_.topics()) {
    const bool is_copy = linked_.Find(topic.name) != nullptr;
    if (is_copy && !copies.Has(topic.name)) continue;
    for (const auto& [number, partition] : topic.partitions) {
      if (!partition.HasReplica(self_)) continue;
      // While a partition is on its way, its replicas are those of both places.
      const auto known = given_away_to_.find(partition.partition);
      const bool replace = !is_copy && !given_back_.contains(topic.name) && !linked_.IsPromoted(topic.name);
      std::vector<BrokerId> replicas = known != given_away_to_.end() ? known->second : WithoutUs(partition, replace);
      const std::vector<BrokerId> alive = LiveBrokerIds(image_, self_);
      const auto is_dead = [&alive](BrokerId replica) { return !absl::c_linear_search(alive, replica); };
      // The chosen brokers may have died before they had the records.
      if (!replicas.empty() && !alive.empty() && absl::c_all_of(replicas, is_dead))
        replicas.front() = alive[next_++ % alive.size()];
      // The controller refuses brokers that were unregistered meanwhile.
      std::erase_if(replicas, [this](BrokerId replica) { return !image_.brokers().contains(replica); });
      has_place = has_place && !replicas.empty();
      if (replicas.empty()) continue;
      targets[partition.partition] = std::move(replicas);
    }
  }
  given_away_to_ = targets;
  if (const auto refused = co_await Reassign(std::move(targets)); !refused.ok()) co_return refused.status();
  co_return has_place ? absl::OkStatus() : absl::UnavailableError("no other broker is alive");
}

asio::awaitable<absl::StatusOr<std::set<std::string>>> TopicPlacement::Reassign(
    std::map<TopicPartition, std::vector<BrokerId>> replicas) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto refusals, co_await target_.Reassign(std::move(replicas)));
  std::set<std::string> refused;
  for (const auto& [partition, error, why] : refusals) {
    refused.insert(partition.topic);
    TellRefusal("reassign partitions of", partition.topic, error, why);
  }
  co_return refused;
}

}  // namespace slipstream
