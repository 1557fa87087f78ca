#include "tools/cli/follow/follow_audit.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/post.hpp>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "audit/deletion_rules.h"
#include "audit/judge.h"
#include "audit/subscribed_source.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kLookAtFollower{10};
constexpr int kRefreshesToCatchUp = 12;
constexpr int32_t kHoleReadBytes = 16 << 10;

asio::awaitable<absl::StatusOr<bool>> HasRecordsWithin(PartitionReader& reader, TopicPartition partition,
                                                       OffsetRange offsets) {
  FetchExchange exchange;
  SLIP_CO_ASSIGN_OR_RETURN(const PartitionData* const data,
                           co_await reader.Read(std::move(partition), offsets.from, exchange, kHoleReadBytes));
  for (BatchWalker walker(data->records.bytes); walker.Next();)
    if (const RecordBatchView batch = walker.batch();
        batch.record_count() > 0 && batch.base_offset() < offsets.to && batch.next_offset() > offsets.from)
      co_return true;
  co_return false;
}

}  // namespace

FollowAudit::FollowAudit(TaskGroup& owner, const FollowConfig& config, LogManager& logs, TopicFollower& follower)
    : tasks_(owner), config_(config), logs_(logs), follower_(follower), pause_(tasks_) {
  excuses_.Add(logs.log_config());
  std::set<std::filesystem::path> noted;
  for (const std::filesystem::path& log_dir : logs.online_directories()) {
    const absl::StatusOr<CopyExcuses> stored = ReadCopyExcuses(log_dir);
    if (!stored.ok()) continue;
    excuses_.Add(*stored);
    noted.insert(log_dir);
  }
  for (const TopicPartition& partition : logs.partitions()) {
    const PartitionLog* const log = logs.Find(partition);
    if (log == nullptr) continue;
    if (log->log_start_offset() > Offset{0} && !noted.contains(logs.log_dir(partition)))
      excuses_.starts[partition] = log->log_start_offset();
    if (const std::optional<Offset> dirty = log->first_dirty_offset()) compacted_to_[partition] = *dirty;
  }
}

// After a failure, as on a full disk, the next run writes them.
void FollowAudit::StoreExcuses() {
  if (std::exchange(are_excuses_stored_, true)) return;
  for (const std::filesystem::path& log_dir : logs_.online_directories())
    if (const absl::StatusOr<CopyExcuses> stored = ReadCopyExcuses(log_dir); !stored.ok() || *stored != excuses_)
      WriteCopyExcuses(log_dir, excuses_).IgnoreError();
}

asio::awaitable<bool> FollowAudit::AwaitCaughtUp() {
  while (!tasks_.cancelled() && !follower_.source().is_stopped()) {
    if (follower_.CaughtUp() && !follower_.moving()) co_return true;
    co_await pause_.For(kLookAtFollower);
  }
  co_return false;
}

asio::awaitable<bool> FollowAudit::AwaitGoal() {
  if (const bool is_caught_up = co_await AwaitCaughtUp(); !is_caught_up) co_return false;
  topics_listed_ = co_await AwaitFreshSelection(tasks_, follower_.source());
  NoteListedPartitions();
  co_return co_await AwaitCaughtUp();
}

void FollowAudit::NoteListedPartitions() {
  for (const auto& [name, topic] : follower_.source().topics()) listed_partitions_[name] = 0;
  for (const auto& [name, topic] : follower_.source().metadata().topics)
    listed_partitions_[name] = topic.partitions.size();
}

bool FollowAudit::LiesBeyondGoal(const TopicPartition& partition) const {
  if (const std::optional<Offset> goal = follower_.GoalOf(partition)) return *goal == Offset{0};
  const auto listed = listed_partitions_.find(partition.topic);
  return listed == listed_partitions_.end() ||
         (listed->second > 0 && std::cmp_greater_equal(partition.partition, listed->second));
}

asio::awaitable<std::optional<AuditReport>> FollowAudit::AuditRunning() {
  const auto refreshes = (std::chrono::steady_clock::now() - began_) / AuditRefreshOf(config_.client);
  const bool is_due = follower_.started() ? follower_.CaughtUp() || refreshes >= kRefreshesToCatchUp : refreshes >= 1;
  if (!is_due || follower_.source().metadata().brokers.empty()) co_return std::nullopt;
  co_return co_await Audit(Promise::kRunning);
}

asio::awaitable<AuditReport> FollowAudit::AuditAtEnd() {
  if (topics_listed_.ok()) co_return co_await Audit(Promise::kGoal);
  const AuditFacts facts{.promise = Promise::kGoal, .topics_listed = topics_listed_};
  co_return Judge(facts);
}

ExpectedCopy FollowAudit::ExpectedCopyFor(const TopicPartition& partition, const PartitionSnapshot* snapshot,
                                          LogEnds on_disk) const {
  Offset confirmed = snapshot == nullptr ? on_disk.end : snapshot->log_end_offset;
  // A replica has records above the high watermark.
  if (snapshot != nullptr && config_.fetcher.replica_id >= BrokerId{0})
    confirmed = std::min(confirmed, snapshot->high_watermark.value_or(Offset{0}));
  Offset begin{0};
  std::string excuse;
  if (const auto start = excuses_.starts.find(partition); start != excuses_.starts.end()) {
    begin = std::min(start->second, on_disk.start);
    excuse = kStartBeforeAudits;
  }
  // The copy takes its log start offset from the replica that it reads, which deletes by its own clock.
  if (snapshot != nullptr && !config_.client.client_rack.empty()) {
    begin = snapshot->log_start_offset;
    excuse = "client.rack";
  }
  // Only this process can write to the log dir, so all records there are its own.
  ExpectedCopy note = ExpectedCopy::SameOffsets(begin, confirmed, std::max(confirmed, on_disk.end));
  note.start_excuse = std::move(excuse);
  note.has_keys_in_doubt =
      snapshot != nullptr && snapshot->keys_in_doubt && !accepted_keys_.Matches(partition.topic).value_or(false);
  if (config_.fetcher.gap_policy != GapPolicy::kStop) note.gap_excuse = "--on-gap continue";
  return note;
}

void FollowAudit::AddPartition(const TopicPartition& partition, const PartitionSnapshot* snapshot, Promise promise,
                               TopicFacts& topic, std::vector<Hole>& holes) {
  const int32_t index = partition.partition;
  const std::filesystem::path log_dir = logs_.log_dir(partition);
  if (log_dir.empty()) return;  // the follower has just replaced it
  absl::StatusOr<PartitionFiles> files = absl::UnavailableError(absl::StrCat(log_dir.native(), " is offline"));
  if (!logs_.IsOffline(partition))
    files = LookAtPartitionFiles(SystemFileIo(), log_dir / partition.ToString(), files_[partition]);
  if (!files.ok()) {
    topic.copy->partitions[index] = files.status();
    return;
  }
  if (topic.source_id.IsZero()) topic.source_id = topic.copy_id = topic.copy->id = files->topic_id;
  if (!files->topic_id.IsZero() && files->topic_id != topic.copy_id) topic.copy->id = files->topic_id;
  const std::vector<SegmentOnDisk>& segments = (files_[partition] = *std::move(files)).segments;

  LogEnds ends{Offset{0}, Offset{0}};
  if (!segments.empty()) ends = {segments.front().base, segments.back().end};
  if (snapshot != nullptr && !segments.empty()) {
    // Older segments may lie in remote storage, and a log start offset within the first one.
    const bool is_tiered = config_.fetcher.remote_storage != nullptr;
    ends.start = is_tiered ? snapshot->log_start_offset : std::max(ends.start, snapshot->log_start_offset);
  }
  ExpectedCopy note = ExpectedCopyFor(partition, snapshot, ends);
  if (note.sent_to == Offset{0}) return;  // it has not begun
  const Offset confirmed = note.position().copy;
  const auto cleaned = compacted_to_.find(partition);
  int64_t bytes = 0;
  for (size_t i = 0; i < segments.size(); ++i) {
    bytes += static_cast<int64_t>(segments[i].bytes);
    const bool is_last = i + 1 == segments.size();
    const OffsetRange hole{std::max(segments[i].end, ends.start), is_last ? confirmed : segments[i + 1].base};
    const bool is_cleaned =
        logs_.log_config().MayCompact() || (cleaned != compacted_to_.end() && hole.from < cleaned->second);
    if (hole.from < hole.to && (is_last || !is_cleaned)) holes.push_back({&topic, index, hole});
  }
  if (!segments.empty()) ends.end = std::max(ends.end, confirmed);  // unless one of the holes has records
  if (const std::optional<Offset> goal = follower_.GoalOf(partition); goal && promise == Promise::kGoal)
    note.goal = config_.fetcher.replica_id >= BrokerId{0} ? std::min(*goal, confirmed) : *goal;
  topic.copy->partitions[index] = ends;
  topic.copy_bytes[index] = bytes;
  topic.notes[index] = std::move(note);
}

asio::awaitable<std::vector<FollowAudit::Hole>> FollowAudit::FindLostAmong(std::vector<Hole> holes,
                                                                           AuditedCluster& source) {
  std::set<std::string> names;
  std::erase_if(holes, [](const Hole& hole) {
    const TopicFacts& topic = *hole.topic;
    return !topic.source.ok() || !topic.notes.contains(hole.partition) ||
           !topic.source->partitions.contains(hole.partition) || !topic.source->partitions.at(hole.partition).ok();
  });
  for (const Hole& hole : holes) names.insert(hole.topic->name);
  const AuditedCluster::Settings settings = co_await source.AskSettings(std::move(names));
  std::vector<Hole> asked, lost;
  for (Hole hole : holes) {
    const LogEnds ends = *hole.topic->source->partitions.at(hole.partition);
    const bool is_at_end = hole.offsets.to >= hole.topic->notes.at(hole.partition).position().copy;
    const absl::StatusOr<TopicSettings>& of_topic = settings.at(hole.topic->name);
    hole.offsets = {std::max(hole.offsets.from, ends.start), std::min(hole.offsets.to, ends.end)};
    // Each replica compacts by itself, so a new leader may have records that the one before had removed.
    if (hole.offsets.from < hole.offsets.to && (is_at_end || !of_topic.ok() || !RetentionOf(*of_topic).compacts))
      asked.push_back(hole);
  }
  PartitionReader reader(tasks_.io(), config_.client, follower_.source().metadata(), "source", ReadMode::kAllRecords);
  TaskGroup reading(tasks_);
  reading.CloseOnCancel(reader);
  const auto ask = [&](const Hole& hole) -> asio::awaitable<absl::Status> {
    const TopicPartition partition{hole.topic->name, hole.partition};
    const absl::StatusOr<bool> has_records = co_await HasRecordsWithin(reader, partition, hole.offsets);
    if (!has_records.ok()) hole.topic->source->partitions[hole.partition] = has_records.status();
    if (has_records.value_or(false)) lost.push_back(hole);
    co_return has_records.status();
  };
  (co_await AskAtOnce(tasks_.io(), std::move(asked), ask)).IgnoreError();  // each partition has its own
  reading.Cancel();
  co_return lost;
}

asio::awaitable<AuditReport> FollowAudit::Audit(Promise promise) {
  const std::vector<PartitionSnapshot> snapshots = follower_.PartitionSnapshots();
  const std::vector<TopicPartition> partitions = logs_.partitions();
  std::erase_if(files_, [&](const auto& entry) { return !std::ranges::binary_search(partitions, entry.first); });
  std::set<std::string> copied;
  for (const TopicPartition& partition : partitions) copied.insert(partition.topic);
  AuditFacts facts{.promise = promise, .topics = ListAskedTopics(follower_.source(), copied)};
  std::vector<Hole> holes;
  for (TopicFacts& topic : facts.topics) {
    topic.asked = excuses_.AsSettings();
    for (auto partition = std::ranges::lower_bound(partitions, TopicPartition{topic.name, 0});
         partition != partitions.end() && partition->topic == topic.name && !tasks_.cancelled(); ++partition) {
      const auto found = std::ranges::lower_bound(snapshots, *partition, {}, &PartitionSnapshot::partition);
      const bool is_followed = found != snapshots.end() && found->partition == *partition;
      AddPartition(*partition, is_followed ? &*found : nullptr, promise, topic, holes);
      co_await asio::post(tasks_.io(), asio::use_awaitable);  // the disk may be slow
    }
  }

  const bool copies_again = promise == Promise::kRunning && config_.fetcher.gap_policy != GapPolicy::kStop;
  const OnOtherHistory other_history = copies_again ? OnOtherHistory::kCopiesAgain : OnOtherHistory::kStops;
  AuditedCluster source(tasks_, config_.client, follower_.source().metadata(), "source");
  co_await AskSubscribedSource(source, facts, other_history);
  const std::vector<Hole> lost = co_await FindLostAmong(std::move(holes), source);
  for (const Hole& hole : lost) {
    Offset& end = hole.topic->copy->partitions.at(hole.partition)->end;
    if (hole.offsets.from >= end) continue;
    end = hole.offsets.from;
    hole.topic->notes.at(hole.partition).hole_end = hole.offsets.to;
  }

  for (TopicFacts& topic : facts.topics) {
    if (promise != Promise::kGoal || !topic.source.ok()) continue;
    for (const auto& [index, ends] : topic.source->partitions)
      if (LiesBeyondGoal({topic.name, index})) topic.beyond_goal.insert(index);
  }
  co_return Judge(facts);
}

}  // namespace slipstream
