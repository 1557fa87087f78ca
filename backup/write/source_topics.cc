#include "backup/write/source_topics.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "backup/topic_history.h"
#include "fetcher/client/topic_filter.h"
#include "session/backoff.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kRefreshBackoff{50}, kRefreshBackoffMax{2000};
constexpr std::chrono::hours kMonth{31 * 24};

void ApplySettings(const DescribedTopic& topic, SourcePartition& partition) {
  std::vector<std::string> problems;
  const LogConfig log = ReadTopicConfig(topic.settings.value_or(TopicSettings{}), {}, problems).log;
  const bool is_internal = IsInternalTopic(partition.name.topic);
  const bool expires = topic.settings && log.retention_ms.count() >= 0 && log.retention_ms <= kMonth;
  partition.is_compacted = log.cleanup_compact || is_internal;
  partition.delete_retention = log.delete_retention;
  partition.lifetime = is_internal           ? Lifetime::kInternal
                       : log.cleanup_compact ? Lifetime::kCompacted
                       : expires             ? Lifetime::kUpToAMonth
                                             : Lifetime::kLonger;
}

}  // namespace

SourceTopics::SourceTopics(asio::io_context& io, const BackupConfig& config, ClusterClient& cluster,
                           const CatalogHead& head, RecordIntake::Sinks sinks)
    : io_(io),
      config_(config),
      cluster_(cluster),
      spool_(sinks.spool),
      reporter_(sinks.reporter),
      describer_(io, config.client, cluster.metadata()),
      intake_(io, config, cluster.metadata(), sinks, [this] { RefreshSoon(); }),
      offsets_(io, config.client, cluster.metadata(), "source"),
      missing_(io, config.client, cluster.metadata(), "source", [this] { RefreshSoon(); }),
      sleep_(io.get_executor()),
      refreshed_(io.get_executor()) {
  for (const auto& [name, tail] : head.tails) {
    const auto partition = partitions_[name] = std::make_shared<SourcePartition>(name);
    partition->tail = tail;
    DescribedTopic& topic = topics_[name.topic];
    topic.id = tail.topic_id;
    topic.partitions = name.partition + 1;
    if (!head.moment) continue;
    const auto stored = head.moment->source.topics.find(name.topic);
    if (stored != head.moment->source.topics.end() && stored->second.id == topic.id) {
      topic.settings = stored->second.settings;
      topic.replicas = stored->second.replicas;
      topic.acls = stored->second.acls;
    }
    ApplySettings(topic, *partition);
  }
}

asio::awaitable<void> SourceTopics::Run() {
  TaskGroup tasks(io_);
  tasks.Spawn(missing_.Run());
  int failures = 0;  // refreshes in a row that were followed by trouble
  while (!closed_) {
    ++refreshes_begun_;
    has_trouble_ = false;
    last_refresh_ = co_await Refresh(std::exchange(wants_settings_, false));
    refreshes_ended_ = refreshes_begun_;
    refreshed_.NotifyAll();
    has_trouble_ |= !last_refresh_.ok();
    const auto began = std::chrono::steady_clock::now();
    while (!closed_ && refresh_awaited_ <= refreshes_ended_) {
      const auto pause = has_trouble_ ? BackoffAfter(failures + 1, kRefreshBackoff, kRefreshBackoffMax, kNoJitter)
                                      : config_.client.metadata_max_age;
      const auto left = began + pause - std::chrono::steady_clock::now();
      if (left.count() <= 0) break;
      co_await sleep_.For(left);
    }
    failures = has_trouble_ ? failures + 1 : 0;
  }
  co_await intake_.WaitForEnd();
  co_await tasks.WaitForAll();
}

asio::awaitable<absl::Status> SourceTopics::AwaitRefresh(bool with_settings) {
  const uint64_t awaited = refresh_awaited_ = refreshes_begun_ + 1;
  wants_settings_ |= with_settings;
  sleep_.Interrupt();
  while (!closed_ && refreshes_ended_ < awaited) co_await refreshed_.Wait();
  co_return closed_ ? absl::CancelledError("closed") : last_refresh_;
}

void SourceTopics::Close() {
  closed_ = true;
  cluster_.Close();
  describer_.Close();
  intake_.Close();
  offsets_.Close();
  missing_.Close();
  sleep_.Interrupt();
  refreshed_.NotifyAll();
}

asio::awaitable<absl::Status> SourceTopics::Refresh(bool with_settings) {
  absl::Status refreshed = co_await cluster_.Refresh();
  if (absl::IsFailedPrecondition(refreshed)) {  // another cluster responds
    for (const auto& [name, partition] : partitions_) {
      if (partition->cursor.is_fetched() || partition->trouble == refreshed) continue;
      partition->NoteTrouble(refreshed);
      partition->trouble_is_reported = false;
    }
  }
  if (!refreshed.ok() || closed_) co_return refreshed;
  RemoveVanished();
  LeaveOutUnreadable();
  refreshed = AddNew();
  if (refreshed.ok()) refreshed = co_await Describe(with_settings);
  if (closed_) co_return refreshed;
  for (const auto& [name, partition] : partitions_) Assign(*partition);
  co_return refreshed;
}

absl::StatusOr<bool> SourceTopics::IsWanted(const std::string& topic) const {
  if (topic == kOffsetsTopic || topic == kTransactionsTopic) return !unreadable_.contains(topic);
  if (IsInternalTopic(topic) || !ValidateTopicName(topic).ok()) return false;
  return TopicFilter{config_.topics, config_.exclude}.Matches(topic);
}

void SourceTopics::RemoveVanished() {
  std::map<std::string, const char*> removed;  // and why
  std::set<std::string> missing;
  for (const auto& [name, topic] : topics_) {
    const auto found = cluster_.metadata().topics.find(name);
    const TopicFate fate = missing_.FateOf(name);
    if (!IsWanted(name).value_or(true)) {
      removed[name] = "is not among the topics to back up any more";
    } else if (found != cluster_.metadata().topics.end()) {
      const Uuid& id = found->second.topic_id;
      if (AreDifferentTopics(id, topic.id)) removed[name] = kWasRecreated;
      if (topic.id.IsZero() && !id.IsZero()) TakeTopicId(name, id);
    } else if (fate == TopicFate::kDeleted || (fate == TopicFate::kForbidden && IsInternalTopic(name))) {
      removed[name] = kWasDeleted;
    } else {
      missing.insert(name);
    }
  }
  missing_.Watch(missing);
  for (const auto& [name, why] : removed) Remove(name, why);
}

// An upgrade has given the topic an id. Its partitions compare their last batches before they continue.
void SourceTopics::TakeTopicId(const std::string& topic, const Uuid& id) {
  topics_.at(topic).id = id;
  for (int32_t i = 0; i < topics_.at(topic).partitions; ++i) {
    SourcePartition& partition = *partitions_.at({topic, i});
    partition.cursor.Withdraw();
    partition.tail.topic_id = id;
    spool_.NoteChange(partition);
  }
}

void SourceTopics::Remove(std::string topic, const std::string& why) {
  auto partition = partitions_.lower_bound({topic, 0});
  for (; partition != partitions_.end() && partition->first.topic == topic; partition = partitions_.erase(partition)) {
    SourcePartition& removed = *partition->second;
    removed.cursor.Withdraw();
    removed.step = CopyStep::kGone;
    spool_.Remove(removed);
  }
  topics_.erase(topic);
  described_.erase(topic);
  ++changes_;
  if (!IsInternalTopic(topic))
    reporter_.Report(
        {.kind = NoticeKind::kPartition,
         .text = absl::StrCat("topic ", topic, " ", why, "; moments that have the topic keep its records")});
}

void SourceTopics::LeaveOutUnreadable() {
  for (const auto& [topic, consequence] :
       {std::pair(kOffsetsTopic, "the offsets of groups are asked for, and may not match transactions exactly"),
        std::pair(kTransactionsTopic, "a transaction that ends during a moment may be restored in part")}) {
    const auto first = partitions_.find({topic, 0});
    if (first == partitions_.end() || !absl::IsPermissionDenied(first->second->trouble)) continue;
    unreadable_.insert(topic);
    Remove(topic, "");
    reporter_.Report({.severity = NoticeSeverity::kWarning,
                      .text = absl::StrCat("this client may not READ topic ", topic, ", so ", consequence)});
  }
}

absl::Status SourceTopics::AddNew() {
  for (const auto& [name, metadata] : cluster_.metadata().topics) {
    if (metadata.partitions.empty()) continue;
    if (!topics_.contains(name)) {
      SLIP_ASSIGN_OR_RETURN(const bool is_wanted, IsWanted(name));
      if (!is_wanted) continue;
      topics_[name].id = metadata.topic_id;
    }
    DescribedTopic& topic = topics_[name];
    for (; topic.partitions <= metadata.partitions.rbegin()->first; ++topic.partitions) {
      const TopicPartition added{name, topic.partitions};
      const auto partition = partitions_[added] = std::make_shared<SourcePartition>(added);
      partition->tail = {.topic_id = topic.id, .lineage = {.branch = spool_.NewBranch()}};
      ApplySettings(topic, *partition);
      spool_.NoteChange(*partition);
      ++changes_;
    }
  }
  return absl::OkStatus();
}

asio::awaitable<absl::Status> SourceTopics::Describe(bool all) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : topics_)
    if (all || !described_.contains(name)) names.push_back(name);
  if (names.empty()) co_return absl::OkStatus();
  if (all) co_await describer_.AddReplicasAndAcls(topics_);
  const absl::StatusOr<SourceDescriber::SettingsByTopic> described = co_await describer_.SettingsOf(std::move(names));
  if (absl::IsUnimplemented(described.status())) co_return absl::OkStatus();
  if (!described.ok()) co_return described.status();
  for (const auto& [name, settings] : *described) {
    const auto topic = topics_.find(name);
    if (topic == topics_.end() || IsRetriable(settings.status())) continue;
    const bool is_first_time = described_.insert(name).second;
    if (!settings.ok() && is_first_time && !IsInternalTopic(name))
      reporter_.Report({name, 0}, {NoticeKind::kSettings, NoticeSeverity::kWarning,
                                   "the topic's settings are not backed up", std::string(settings.status().message())});
    if (!settings.ok() || topic->second.settings == *settings) continue;
    topic->second.settings = *settings;
    for (int32_t i = 0; i < topic->second.partitions; ++i) ApplySettings(topic->second, *partitions_.at({name, i}));
  }
  co_return absl::OkStatus();
}

void SourceTopics::Assign(SourcePartition& partition) {
  const std::string& topic = partition.name.topic;
  if (cluster_.metadata().topics.contains(topic) || IsInternalTopic(topic) ||
      missing_.FateOf(topic) != TopicFate::kUnsure)
    partition.unlisted_since = std::nullopt;
  else if (!partition.unlisted_since)
    partition.unlisted_since = std::chrono::steady_clock::now();
  const std::optional<PartitionLeader> leader = cluster_.metadata().LeaderOf(partition.name);
  if (!leader || !cluster_.metadata().brokers.contains(leader->leader)) {
    if (partition.cursor.is_fetched()) return;  // its leader still responds, so the metadata is behind
    has_trouble_ = true;
    if (absl::IsPermissionDenied(partition.trouble)) return;  // the first reason stays
    partition.NoteTrouble(
        missing_.FateOf(topic) == TopicFate::kForbidden
            ? missing_.Forbidden(topic)
            : absl::UnavailableError(leader ? "it has no leader" : "the source does not list it now"));
    return;
  }
  if (partition.leader != leader->leader || partition.leader_epoch != leader->leader_epoch) {
    partition.cursor.Withdraw();
    elections_ += partition.leader >= BrokerId{0} ? 1 : 0;
    partition.trouble_since = std::chrono::steady_clock::now();  // moments wait for the new leader again
  }
  partition.leader = leader->leader;
  partition.leader_epoch = leader->leader_epoch;
  intake_.Assign(partition);
}

void SourceTopics::RefreshSoon() {
  if (!std::exchange(has_trouble_, true)) sleep_.Interrupt();
}

}  // namespace slipstream
