#include "link/topics/failback_choice.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "link/records/linked_log.h"
#include "log/status.h"
#include "mirror/position/lost_commits.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kQuietBeforeTakeOver{3};

CopyObstacle LeftAlone(const std::string& topic, absl::string_view why) {
  return {MirrorState::kLeftOut,
          absl::FailedPreconditionError(absl::StrCat("--failback leaves topic ", topic, " alone, because ", why))};
}

CopyObstacle Undecided(absl::string_view why) {
  return {MirrorState::kFindingPosition, absl::UnavailableError(absl::StrCat("not taken over yet: ", why))};
}

struct EndMarker {
  int64_t producer_id = -1;
  Timestamp timestamp;
  bool is_commit = false, is_emptied = false;  // the latter by compaction
};

EndMarker EndMarkerOf(const RecordBatchView& batch) {
  return {batch.producer_id(), batch.max_timestamp(), IsCommitMarker(batch), batch.record_count() == 0};
}

// After a cut-over each cluster ends the open transactions itself, in any order. That is harmless if both abort.
bool HaveSameOutcome(const EndMarker& a, const EndMarker& b) {
  if (!a.is_commit && !b.is_commit) return true;
  return a.producer_id == b.producer_id &&
         (a.is_commit == b.is_commit || ((a.is_emptied || b.is_emptied) && a.timestamp == b.timestamp));
}

// An open transaction hides the batches that are to be compared.
absl::Status CheckDecidedBelow(Offset end, const PartitionData& data, const PartitionReader& reader,
                               const TopicPartition& partition) {
  if (data.last_stable_offset < Offset{0} || data.last_stable_offset >= end) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("not taken over yet: a transaction is still open in the ",
                                             reader.cluster(), "'s ", partition.ToString()));
}

struct EndOfCopy {
  std::optional<LastBatch> last;        // as ReadLastBatch finds it in a log of this broker
  std::map<Offset, EndMarker> markers;  // after the last batch with records
};

asio::awaitable<absl::StatusOr<EndOfCopy>> FetchEndOfCopy(PartitionReader& reader, TopicPartition partition,
                                                          Offset start, Offset end) {
  FetchExchange exchange;
  for (int64_t back = 1;; back *= 2) {
    const Offset from = std::max(start, end + -back);
    EndOfCopy found;
    for (Offset at = from, before{-1}; at < end && at > before;) {
      SLIP_CO_ASSIGN_OR_RETURN(const PartitionData* const data, co_await reader.Read(partition, at, exchange));
      SLIP_CO_RETURN_IF_ERROR(CheckDecidedBelow(end, *data, reader, partition));
      before = at;
      for (BatchWalker walker(data->records.bytes); walker.Next();) {
        const RecordBatchView batch = walker.batch();
        NoteLastBatch(batch, found.last);
        if (batch.is_control())
          found.markers[batch.base_offset()] = EndMarkerOf(batch);
        else
          found.markers.clear();
        at = found.last->log_end;
      }
    }
    if (from == start || (found.last && !found.last->is_control)) co_return found;
  }
}

// Compares a batch of the source with the end of the target's partition `to`. REQUIRES: that has a batch.
absl::Status CompareWithEnd(const EndOfCopy& end, const RecordBatchView& batch, const TopicPartition& to) {
  if (!Continues(*end.last, batch))
    return absl::FailedPreconditionError(absl::StrCat("the source has other records than ", to.ToString(),
                                                      " from offset ", end.last->base_offset.value, " on"));
  const auto own = end.markers.find(batch.base_offset());
  if (own == end.markers.end() || !batch.is_control() || HaveSameOutcome(own->second, EndMarkerOf(batch)))
    return absl::OkStatus();
  const bool is_own = own->second.is_commit;
  return absl::FailedPreconditionError(absl::StrCat(
      "only the ", is_own ? "target" : "source", " has committed the transaction of producer ",
      is_own ? own->second.producer_id : batch.producer_id(), " at offset ", own->first.value, " of ", to.ToString()));
}

}  // namespace

FailbackVerdict JudgeFailback(const FailbackFacts& topic) {
  if (topic.is_linked && !topic.is_from_elsewhere) return FailbackVerdict::kLinked;
  if (topic.is_named) return FailbackVerdict::kTake;
  return topic.is_noted || !topic.has_any_note ? FailbackVerdict::kTakeIfQuiet : FailbackVerdict::kNotNoted;
}

FailbackChoice::FailbackChoice(TaskGroup& tasks, const MirrorConfig& config, const ClusterMetadata& source,
                               const ClusterMetadata& target, PartitionReader& target_reader)
    : config_(config),
      target_(target),
      source_(tasks, config.source.client, source, "source"),
      target_reader_(target_reader) {}

asio::awaitable<CopyObstacles> FailbackChoice::FindObstacles(const MirroredTopics& topics) {
  CopyObstacles obstacles;
  if (topics.empty()) co_return obstacles;
  std::vector<std::string> names, watched, moved;
  for (const auto& [from, to] : topics) names.push_back(from);
  const absl::StatusOr<std::set<std::string>> linked = co_await FindCopiesOfLinks(source_, std::move(names));
  NotedOrigins noted = co_await ReadNotedOrigins(source_);
  const bool has_any_note = std::ranges::any_of(
      noted.by_topic, [this](const auto& topic) { return topic.second.contains(target_.cluster_id); });
  const std::vector<std::string> named = config_.topics.Texts();  // only the plain name waives the checks
  for (const auto& [from, to] : topics) {
    const OriginsOfTopic& origins = noted.by_topic[from];
    const auto origin = origins.find(target_.cluster_id);
    const FailbackFacts facts{
        .is_named = absl::c_linear_search(named, from),
        .is_noted = origin != origins.end() && (origin->second.topic.empty() || origin->second.topic == to),
        .is_from_elsewhere = !origins.empty() && origin == origins.end(),
        .has_any_note = has_any_note,
        .is_linked = linked.ok() && linked->contains(from)};
    const FailbackVerdict verdict = JudgeFailback(facts);
    if (IsRetriable(linked.status()))
      obstacles[to] = Undecided(linked.status().message());
    else if (verdict == FailbackVerdict::kLinked)
      obstacles[to] = LeftAlone(to, "a link still copies it into the source; promote it there first, or exclude it");
    else if (!facts.is_named && !facts.is_noted && IsRetriable(noted.incomplete))
      obstacles[to] = Undecided(noted.incomplete.message());
    else if (verdict == FailbackVerdict::kNotNoted)
      obstacles[to] = LeftAlone(
          to, "the source has not stored that it came from here; pass its plain name to --topic to take it over");
    else if (verdict == FailbackVerdict::kTakeIfQuiet)
      watched.push_back(to);
    if (verdict == FailbackVerdict::kTakeIfQuiet && facts.is_noted) moved.push_back(to);
  }
  co_await WatchForWrites(std::move(watched), obstacles);
  // Such a topic has moved, so its newer records are missing here, and promote must not excuse it by itself.
  for (const std::string& name : moved)
    if (const auto found = obstacles.find(name);
        found != obstacles.end() && found->second.state == MirrorState::kLeftOut)
      found->second.state = MirrorState::kFailed;
  co_return obstacles;
}

asio::awaitable<void> FailbackChoice::WatchForWrites(std::vector<std::string> topics, CopyObstacles& obstacles) {
  std::vector<TopicPartition> partitions;
  for (const std::string& name : topics)
    if (const auto topic = target_.topics.find(name); topic != target_.topics.end())
      for (const auto& [number, leader] : topic->second.partitions) partitions.push_back({name, number});
  const PartitionReader::Offsets ends = co_await target_reader_.EndsOf(std::move(partitions));
  const auto now = std::chrono::steady_clock::now();
  for (const std::string& name : topics) {
    const auto topic = target_.topics.find(name);
    absl::Status asked = topic == target_.topics.end() ? absl::UnavailableError("it is new") : absl::OkStatus();
    Look look{.ends = {}, .at = now};
    for (auto end = ends.lower_bound({name, 0}); end != ends.end() && end->first.topic == name; ++end) {
      asked.Update(end->second.status());
      look.ends.push_back(end->second.value_or(Offset{-1}));
    }
    if (!asked.ok()) {
      obstacles[name] = Undecided(asked.message());
      continue;
    }
    const Look& first = first_looks_.try_emplace(topic->second.topic_id, look).first->second;
    if (first.ends != look.ends)
      obstacles[name] = LeftAlone(name, "it is still written to here; stop its producers and start the link again");
    else if (now - first.at < kQuietBeforeTakeOver)
      obstacles[name] = Undecided("the link first looks whether somebody still writes to it");
  }
}

asio::awaitable<absl::Status> CheckCopy(PartitionReader& source, TopicPartition from, PartitionReader& target,
                                        TopicPartition to) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_start, co_await target.StartOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset target_end, co_await target.EndOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const EndOfCopy end, co_await FetchEndOfCopy(target, to, target_start, target_end));
  const std::optional<LastBatch>& last = end.last;
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_end, co_await source.EndOf(from));
  if (source_end < target_end)
    co_return absl::FailedPreconditionError(absl::StrCat(to.ToString(), " has records up to offset ", target_end.value,
                                                         ", but the source ends at ", source_end.value));
  if (!last) co_return absl::OkStatus();
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_start, co_await source.StartOf(from));
  if (source_start >= last->next_offset)
    co_return absl::FailedPreconditionError(
        absl::StrCat("the source has deleted its records below offset ", source_start.value, ", so those of ",
                     to.ToString(), ", up to offset ", target_end.value, ", cannot be compared with them"));
  FetchExchange exchange;
  for (Offset at = std::max(last->base_offset, source_start), before{-1}; at < last->log_end && at > before;) {
    SLIP_CO_ASSIGN_OR_RETURN(const PartitionData* const data, co_await source.Read(from, at, exchange));
    SLIP_CO_RETURN_IF_ERROR(CheckDecidedBelow(last->log_end, *data, source, from));
    before = at;
    for (BatchWalker walker(data->records.bytes); walker.Next();) {
      SLIP_CO_RETURN_IF_ERROR(CompareWithEnd(end, walker.batch(), to));
      at = walker.batch().next_offset();
    }
  }
  co_return absl::OkStatus();
}

}  // namespace slipstream
