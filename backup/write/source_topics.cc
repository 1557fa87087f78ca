#include "backup/write/source_topics.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "session/backoff.h"
#include "session/remote_leader_endpoint.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kRefreshBackoff{50}, kRefreshBackoffMax{2000};
constexpr std::chrono::hours kMonth{31 * 24};
// Larger responses outgrow the processor's caches.
constexpr int64_t kBackupResponseBytesMin = 256 << 10, kBackupResponseBytesMax = 4 << 20;

// Keeps the reader until it has ended: another one may have taken its place before.
asio::awaitable<void> RunLeaderReader(std::shared_ptr<LeaderReader> reader) { co_await reader->Run(); }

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
                           const CatalogHead& head, LeaderReader::Sinks sinks, NoticeReporter& reporter)
    : io_(io),
      config_(config),
      cluster_(cluster),
      sinks_(std::move(sinks)),
      reporter_(reporter),
      describer_(io, config.client, cluster.metadata()),
      running_readers_(io),
      sleep_(io.get_executor()),
      refreshed_(io.get_executor()) {
  sinks_.on_trouble = [this] {
    if (!std::exchange(has_trouble_, true)) sleep_.Interrupt();
  };
  for (const auto& [name, tail] : head.tails) {
    const auto partition = partitions_[name] = std::make_shared<SourcePartition>();
    partition->name = name;
    partition->tail = tail;
    DescribedTopic& topic = topics_[name.topic];
    topic.id = tail.topic_id;
    topic.partitions = name.partition + 1;
    if (!head.moment) continue;
    const auto stored = head.moment->source.topics.find(name.topic);
    if (stored != head.moment->source.topics.end() && stored->second.id == topic.id)
      topic.settings = stored->second.settings;
    ApplySettings(topic, *partition);
  }
}

asio::awaitable<void> SourceTopics::Run() {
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
  co_await running_readers_.WaitForAll();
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
  for (const auto& [broker, reader] : readers_) reader->Close();
  sleep_.Interrupt();
  refreshed_.NotifyAll();
}

asio::awaitable<absl::Status> SourceTopics::Refresh(bool with_settings) {
  absl::Status refreshed = co_await cluster_.Refresh();
  if (refreshed.ok() && !closed_) refreshed = co_await RemoveVanished();
  if (!refreshed.ok() || closed_) co_return refreshed;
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
  SLIP_ASSIGN_OR_RETURN(const bool is_included, config_.topics.Matches(topic));
  SLIP_ASSIGN_OR_RETURN(const bool is_excluded, config_.exclude.Matches(topic));
  return is_included && !is_excluded;
}

// The metadata also leaves out topics that this client may not see any more. Those must not look deleted.
asio::awaitable<absl::Status> SourceTopics::RemoveVanished() {
  std::set<std::string> vanished, unwanted, recreated;
  for (const auto& [name, topic] : topics_) {
    const auto found = cluster_.metadata().topics.find(name);
    if (!IsWanted(name).value_or(true))
      unwanted.insert(name);
    else if (found == cluster_.metadata().topics.end())
      vanished.insert(name);
    else if (found->second.error == KafkaError::kNone && found->second.topic_id != topic.id)
      recreated.insert(name);
  }
  for (const std::string& name : unwanted) Remove(name, "is not among the topics to back up any more");
  for (const std::string& name : recreated) Remove(name, "was deleted and created again");
  if (vanished.empty()) co_return absl::OkStatus();
  const absl::StatusOr<ClusterMetadata> named = co_await cluster_.LookUp(vanished);
  if (!named.ok()) co_return named.status();
  for (const auto& [name, topic] : named->topics)
    if (vanished.contains(name) && (topic.error == KafkaError::kUnknownTopicOrPartition || IsInternalTopic(name)))
      Remove(name, "was deleted");
  co_return absl::OkStatus();
}

void SourceTopics::Remove(std::string topic, const std::string& why) {
  auto partition = partitions_.lower_bound({topic, 0});
  for (; partition != partitions_.end() && partition->first.topic == topic; partition = partitions_.erase(partition)) {
    SourcePartition& removed = *partition->second;
    if (removed.reader != nullptr) removed.reader->Withdraw(removed);
    removed.step = CopyStep::kGone;
    sinks_.spool.Remove(removed);
  }
  topics_.erase(topic);
  described_.erase(topic);
  ++changes_;
  if (!IsInternalTopic(topic))
    reporter_.Report({.kind = NoticeKind::kPartition,
                      .text = absl::StrCat("topic ", topic, " ", why, "; the moments before keep its records")});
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
      const auto partition = partitions_[{name, topic.partitions}] = std::make_shared<SourcePartition>();
      partition->name = {name, topic.partitions};
      partition->tail = {.topic_id = topic.id, .lineage = {.branch = sinks_.spool.NewBranch()}};
      ApplySettings(topic, *partition);
      sinks_.spool.NoteChange(*partition);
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
  const absl::StatusOr<SourceDescriber::SettingsByTopic> described = co_await describer_.SettingsOf(std::move(names));
  if (absl::IsUnimplemented(described.status())) co_return absl::OkStatus();
  if (!described.ok()) co_return described.status();
  for (const auto& [name, settings] : *described) {
    const auto topic = topics_.find(name);
    if (topic == topics_.end() || MayPass(settings.status())) continue;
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
  const ClusterMetadata& metadata = cluster_.metadata();
  const std::optional<PartitionLeader> leader = metadata.LeaderOf(partition.name);
  const auto broker = leader ? metadata.brokers.find(leader->leader) : metadata.brokers.end();
  if (broker == metadata.brokers.end()) {
    if (partition.reader != nullptr) return;  // its leader still responds, so the metadata is behind
    partition.NoteTrouble(leader ? absl::UnavailableError("it has no leader")
                                 : absl::PermissionDeniedError("the source does not list it; allow this client to "
                                                               "DESCRIBE and READ the topic, or exclude it"));
    has_trouble_ = true;
    return;
  }
  LeaderReader& reader = ReaderAt(broker->first, broker->second);
  if (partition.reader == &reader && partition.leader_epoch == leader->leader_epoch) return;
  if (partition.reader != nullptr) partition.reader->Withdraw(partition);
  if (partition.leader_epoch != leader->leader_epoch) {
    elections_ += partition.leader >= BrokerId{0} ? 1 : 0;
    partition.trouble_since = std::chrono::steady_clock::now();  // moments wait for the new leader again
  }
  partition.leader = leader->leader;
  partition.leader_epoch = leader->leader_epoch;
  reader.Add(partition);
}

LeaderReader& SourceTopics::ReaderAt(BrokerId broker, const Endpoint& endpoint) {
  std::shared_ptr<LeaderReader>& reader = readers_[broker];
  if (reader != nullptr && reader->leader().endpoint() == endpoint) return *reader;
  if (reader != nullptr) reader->Close();
  has_trouble_ |= reader != nullptr;  // so that its other partitions get a reader again
  // A response of each broker fits into a quarter of the spool.
  const auto brokers = static_cast<int64_t>(cluster_.metadata().brokers.size());
  const int64_t bytes = std::clamp(config_.spool_bytes / 4 / brokers, kBackupResponseBytesMin, kBackupResponseBytesMax);
  const auto frames = static_cast<size_t>(config_.spool_bytes / brokers / bytes + 1);
  reader = std::make_shared<LeaderReader>(
      io_,
      std::make_unique<RemoteLeaderEndpoint>(io_, broker, endpoint, BrokerId{-1}, config_.client,
                                             FetchRequest::kVersionMax, cluster_.metadata().cluster_id, frames),
      static_cast<int32_t>(bytes), sinks_);
  running_readers_.Spawn(RunLeaderReader(reader));
  return *reader;
}

std::shared_ptr<LeaderReader> SourceTopics::ReaderOf(const SourcePartition& partition) const {
  return partition.reader == nullptr ? nullptr : readers_.at(partition.leader);
}

}  // namespace slipstream
