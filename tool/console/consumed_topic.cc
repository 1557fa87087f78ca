#include "tool/console/consumed_topic.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <utility>

#include "fetcher/client/same_topic.h"
#include "log/status.h"
#include "tool/exit_code.h"

namespace slipstream {
namespace {

constexpr BrokerId kAnyBroker{-1};
constexpr std::chrono::milliseconds kLookAgain{100};  // after an error
constexpr std::chrono::seconds kNewTopicPatience{2};  // until all brokers know a topic that was just created
constexpr std::chrono::seconds kQuietFailure{1};      // an election takes less, and is not worth a line

ConsumerConfig ConsumerOf(const ConsumeReaderConfig& config) {
  return {.client = config.client,
          .cluster = "cluster",
          .mode = config.read_committed ? ReadMode::kCommittedRecords : ReadMode::kAllRecords,
          .follows_rack = true,
          .response_bytes_min = config.fetch_bytes_max,
          .response_bytes_max = config.fetch_bytes_max,
          .partition_bytes_max = config.partition_bytes_max,
          .fetch_bytes_min = config.fetch_bytes_min,
          .fetch_wait_max = config.fetch_wait_max};
}

}  // namespace

absl::Status StopAtGap(const std::string& lacking) {
  return WithExitCode(absl::OutOfRangeError(lacking + "; --on-gap continue prints the other records"), ExitCode::kGap);
}

ConsumedTopic::ConsumedTopic(asio::io_context& io, ConsumeReaderConfig config, Sink sink)
    : io_(io),
      config_(std::move(config)),
      topics_{config_.topic},
      sink_(std::move(sink)),
      cluster_(io, config_.bootstrap, config_.client),
      consumer_(io, ConsumerOf(config_), metadata_, *this),
      offsets_(io, config_.client, metadata_, "cluster"),
      missing_(io, config_.client, metadata_, "cluster", [this] { OnMetadataNeeded(); }),
      pause_(io.get_executor()) {
  cluster_.LimitTo({});  // only brokers: asking for the topic would create it
}

void ConsumedTopic::Close() { End(absl::OkStatus()); }

void ConsumedTopic::End(absl::Status result) {
  if (std::exchange(closed_, true)) return;
  result_ = std::move(result);
  consumer_.Close();
  offsets_.Close();
  missing_.Close();
  cluster_.Close();
  pause_.Interrupt();
}

asio::awaitable<absl::Status> ConsumedTopic::Run() {
  const auto tell = [this](const absl::Status& why) { sink_.trouble(absl::StrCat(why.message(), "; trying again")); };
  absl::Status found = co_await cluster_.Bootstrap(tell);
  if (found.ok()) found = co_await FindTopic();
  if (!found.ok() && !closed_) co_return CannotStart(found);
  TaskGroup tasks(io_);
  tasks.Spawn(missing_.Run());
  while (!closed_) {
    if (config_.start >= Timestamp{0}) co_await LookUpOffsets(config_.start);
    co_await LookUpOffsets(kEarliestTimestamp);
    co_await LookUpOffsets(kLatestTimestamp);
    for (auto& [number, partition] : partitions_) {
      if (partition.seek_to || !consumer_.Assign(partition.cursor)) needs_metadata_ = true;
      const TopicPartition& name = partition.cursor.partition();
      if (partition.transaction.TakeIfLong())
        sink_.trouble(absl::StrCat(name.ToString(), ": ", partition.transaction.Describe(name)));
    }
    constexpr std::chrono::milliseconds kLookAtTransactions{5'000};
    const auto pause = std::min(config_.client.metadata_max_age, kLookAtTransactions);
    if (!needs_metadata_ && !partitions_.empty() && !closed_) co_await pause_.For(pause);
    if (!needs_metadata_) outages_.clear();
    needs_metadata_ = true;  // so that nothing interrupts the next pause
    if (!closed_) co_await pause_.For(kLookAgain);
    needs_metadata_ = false;
    if (!closed_) OnFailure(kAnyBroker, co_await Refresh());
  }
  co_await consumer_.WaitForEnd();
  co_await tasks.WaitForAll();
  co_return result_;
}

asio::awaitable<absl::Status> ConsumedTopic::FindTopic() {
  const auto give_up_at = std::chrono::steady_clock::now() + kNewTopicPatience;
  for (;;) {
    const absl::Status found = co_await Refresh();
    if (found.ok() || closed_ || absl::IsPermissionDenied(found) || std::chrono::steady_clock::now() > give_up_at)
      co_return found;
    co_await pause_.For(kLookAgain);
    if (closed_) sink_.trouble(std::string(found.message()));  // a short --timeout-ms must not hide a misspelt topic
  }
}

asio::awaitable<absl::Status> ConsumedTopic::Refresh() {
  SLIP_CO_ASSIGN_OR_RETURN(metadata_, co_await cluster_.LookUp(topics_));
  const auto is_read = [this](const TopicPartition& name) { return partitions_.contains(name.partition); };
  if (const auto notice = leaderless_.Look(metadata_, std::chrono::steady_clock::now(), is_read))
    sink_.trouble(notice->text);
  co_return TakeTopic();
}

absl::Status ConsumedTopic::TakeTopic() {
  const auto found = metadata_.topics.find(config_.topic);
  const bool is_missing =
      found == metadata_.topics.end() || found->second.error == KafkaError::kUnknownTopicOrPartition;
  missing_.Watch(is_missing ? topics_ : std::set<std::string>());
  if (is_missing && (partitions_.empty() || missing_.FateOf(config_.topic) == TopicFate::kDeleted))
    return absl::NotFoundError(absl::StrCat("there is no topic ", config_.topic));
  if (is_missing)
    return absl::UnavailableError(absl::StrCat("the cluster does not know topic ", config_.topic, " now"));
  const TopicMetadata& topic = found->second;
  if (topic.error == KafkaError::kTopicAuthorizationFailed)
    return absl::PermissionDeniedError(absl::StrCat("this client may not see topic ", config_.topic));
  if (AreDifferentTopics(topic_id_, topic.topic_id)) {
    was_recreated_ = true;
    sink_.trouble(
        absl::StrCat("topic ", config_.topic, " was deleted and created again; reading it from its beginning"));
    for (auto& [number, partition] : partitions_) partition.cursor.Withdraw();
    partitions_.clear();
  }
  if (!topic.topic_id.IsZero()) topic_id_ = topic.topic_id;
  for (const auto& [number, leader] : topic.partitions) {
    if (config_.partition.value_or(number) != number || partitions_.contains(number)) continue;
    Partition& partition = partitions_.try_emplace(number, TopicPartition{config_.topic, number}).first->second;
    partition.seek_to = was_recreated_ ? kEarliestTimestamp : config_.start;
    if (config_.offset && !was_recreated_) Seek(partition, *config_.offset);
  }
  if (partitions_.empty() && config_.partition)
    return absl::NotFoundError(absl::StrCat("topic ", config_.topic, " has no partition ", *config_.partition,
                                            "; they are numbered from 0 to ", topic.partitions.size() - 1));
  return absl::OkStatus();
}

asio::awaitable<void> ConsumedTopic::LookUpOffsets(Timestamp which) {
  std::vector<OffsetQuery> queries;
  for (const auto& [number, partition] : partitions_)
    if (partition.seek_to == which) queries.push_back({partition.cursor.partition(), LeaderEpoch{-1}});
  const PartitionReader::Answers answers = co_await offsets_.ListOffsets(std::move(queries), which);
  for (const auto& [name, answer] : answers) {
    if (answer.ok() && which >= Timestamp{0} && answer->offset < Offset{0})
      partitions_.at(name.partition).seek_to = kLatestTimestamp;  // all its records are older
    else if (answer.ok())
      Seek(partitions_.at(name.partition), answer->offset);
    OnFailure(LeaderOf(name), answer.status());
  }
}

void ConsumedTopic::Seek(Partition& partition, Offset offset) {
  Cursor& cursor = partition.cursor;
  if (cursor.offset() >= Offset{0})
    sink_.trouble(absl::StrCat(cursor.partition().ToString(), " has no offset ", cursor.offset().value,
                               "; going on at ", offset.value));
  cursor.Seek(topic_id_, offset, LeaderEpoch{-1});
  partition.seek_to = std::nullopt;
}

void ConsumedTopic::OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory& /*memory*/) {
  if (!outages_.empty()) outages_.erase(LeaderOf(cursor.partition()));
  const int32_t number = cursor.partition().partition;
  Offset next = cursor.offset();
  const absl::StatusOr<bool> wants_more = VisitRecords(
      data, next,
      [&](const RecordBatchView& batch, const Record& record) { return sink_.visit(number, batch, record); });
  if (!wants_more.value_or(false)) return End(Annotate(wants_more.status(), cursor.partition().ToString()));
  LeaderEpoch last_epoch = cursor.last_epoch();
  for (BatchWalker walker(data.records.bytes); walker.Next();) last_epoch = walker.batch().partition_leader_epoch();
  cursor.Advance(next, last_epoch);
  if (config_.read_committed) partitions_.at(number).transaction.Note(data, next);
}

void ConsumedTopic::OnEvent(Cursor& cursor, const ReadEvent& event) {
  Partition& partition = partitions_.at(cursor.partition().partition);
  switch (event.kind) {
    case ReadEvent::Kind::kInterrupted:
    case ReadEvent::Kind::kRefused: return OnFailure(LeaderOf(cursor.partition()), event.why);
    case ReadEvent::Kind::kOutOfRange:
      if (event.log_start_offset > cursor.offset() && config_.stops_at_gap)
        return End(StopAtGap(absl::StrCat(cursor.partition().ToString(), " lacks offsets ", cursor.offset().value,
                                          " to ", event.log_start_offset.value - 1)));
      if (event.log_start_offset > cursor.offset()) return Seek(partition, event.log_start_offset);
      cursor.Withdraw();
      partition.seek_to = kLatestTimestamp;
      return OnMetadataNeeded();
    case ReadEvent::Kind::kDiverged: {
      const Offset common_end = std::min(cursor.offset(), event.diverging.end_offset);
      sink_.trouble(absl::StrCat(cursor.partition().ToString(),
                                 ": the leader has lost records in an unclean election; ", "resuming at offset ",
                                 common_end.value));
      return cursor.Seek(topic_id_, common_end, LeaderEpoch{-1});
    }
    case ReadEvent::Kind::kUnverified: return;  // there is no copy to compare
  }
}

void ConsumedTopic::OnMetadataNeeded() {
  if (!std::exchange(needs_metadata_, true)) pause_.Interrupt();
}

BrokerId ConsumedTopic::LeaderOf(const TopicPartition& partition) const {
  const std::optional<PartitionLeader> found = metadata_.LeaderOf(partition);
  return found ? found->leader : kAnyBroker;
}

void ConsumedTopic::OnFailure(BrokerId leader, const absl::Status& why) {
  if (why.ok() || closed_) return;
  if (!IsRetriable(why) && !absl::IsDataLoss(why)) return End(why);
  OnMetadataNeeded();
  const auto now = std::chrono::steady_clock::now();
  Outage& outage = outages_[leader];
  if (!outage.since) outage.since = now;
  if (now - *outage.since >= kQuietFailure && !std::exchange(outage.is_reported, true))
    sink_.trouble(absl::StrCat(why.message(), "; trying again"));
}

}  // namespace slipstream
