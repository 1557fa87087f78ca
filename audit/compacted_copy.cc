#include "audit/compacted_copy.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "audit/deletion_rules.h"
#include "fetcher/client/committed_batches.h"
#include "fetcher/client/partition_error.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"

namespace slipstream {
namespace {

constexpr size_t kHolesReadAtOnce = 16;  // each holds a response

// A partition whose copy must have all records.
struct UncompactedLog {
  TopicFacts* topic;
  int32_t index;
  LogEnds source, copy;
  HoleSearch search{};  // the last try
};

bool MustKeepAllRecords(const TopicFacts& topic) {
  const bool is_on_both_sides = topic.excuse.empty() && topic.source.ok() && topic.copy.ok();
  return is_on_both_sides && topic.asked.ok() && !RetentionOf(*topic.asked).compacts;
}

std::optional<LogEnds> FindFilledLog(const TopicSide& side, int32_t index) {
  const auto found = side.partitions.find(index);
  if (found == side.partitions.end() || !found->second.ok()) return std::nullopt;
  return found->second->start < found->second->end ? std::optional(*found->second) : std::nullopt;
}

std::vector<UncompactedLog> ListUncompactedLogs(AuditFacts& facts) {
  std::vector<UncompactedLog> logs;
  for (TopicFacts& topic : facts.topics) {
    if (!MustKeepAllRecords(topic)) continue;
    for (const auto& [index, note] : topic.notes) {
      const std::optional<LogEnds> source = FindFilledLog(*topic.source, index);
      const std::optional<LogEnds> copy = FindFilledLog(*topic.copy, index);
      if (source && copy && note.hole_excuse.empty()) logs.push_back({&topic, index, *source, *copy});
    }
  }
  return logs;
}

enum class CountedRecords : uint8_t { kCommitted, kAll };

// Returns the offset of the first record from `from` on; nullopt: there is none before the last stable offset.
asio::awaitable<absl::StatusOr<std::optional<Offset>>> ReadFirstOffset(PartitionReader& reader,
                                                                       TopicPartition partition, Offset from,
                                                                       CountedRecords counted) {
  std::optional<Offset> first;
  const auto keep_first = [&first](const Record& record) { first = first.value_or(record.offset); };

  CommittedBatches batches(reader, std::move(partition), from, kFirstReadBytes);
  while (!first) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const batch, co_await batches.Next());
    if (batch == nullptr) break;
    if (!batch->is_visible && counted == CountedRecords::kAll) first = batch->view.base_offset();
    SLIP_CO_RETURN_IF_ERROR(batches.VisitRecords(keep_first));
  }
  co_return first;
}

// The search by time also passes records without a timestamp, and the source may have the same hole. So only a record
// of the source that belongs into the hole is a finding. Returns the error of the copy.
asio::awaitable<absl::Status> ReadHoleAtStart(PartitionReader& source, PartitionReader& copy, UncompactedLog& log) {
  const TopicFacts& topic = *log.topic;
  const TopicPartition at_source{topic.name, log.index}, at_copy{topic.copy_name, log.index};
  SLIP_CO_ASSIGN_OR_RETURN(const std::optional<Offset> kept,
                           co_await ReadFirstOffset(copy, at_copy, log.copy.start, CountedRecords::kAll));
  if (!kept || *kept <= log.copy.start) co_return absl::OkStatus();

  const ExpectedCopy& note = topic.notes.at(log.index);
  const Offset from = std::max(log.source.start, note.FirstSourceFrom(log.copy.start));
  const auto belongs_into_hole = [&](Offset offset) {
    return offset < note.position().source && note.PlaceOf(offset).highest < *kept;
  };
  if (!belongs_into_hole(from)) co_return absl::OkStatus();

  const absl::StatusOr<std::optional<Offset>> original =
      co_await ReadFirstOffset(source, at_source, from, CountedRecords::kCommitted);
  if (IsOutsideLog(original.status())) co_return absl::OkStatus();  // retention has just deleted it
  if (!original.ok() || (*original && belongs_into_hole(**original))) log.search.lacking = original;
  co_return absl::OkStatus();
}

// Tries once, and fills `search`.
asio::awaitable<void> SearchHolesAtStarts(AuditedCluster& source, AuditedCluster& copy,
                                          std::vector<UncompactedLog>& logs) {
  asio::io_context& io = copy.admin().io();
  std::vector<UncompactedLog*> suspects;
  const auto search = [&](size_t i) -> asio::awaitable<absl::Status> {
    const TopicPartition partition{logs[i].topic->copy_name, logs[i].index};
    if (IsOutsideLog(logs[i].search.copy_read)) {  // retention has raised the log start since it was listed
      const absl::StatusOr<Offset> start = co_await copy.reader().StartOf(partition);
      if (start.ok()) logs[i].copy.start = *start;
    }

    const absl::StatusOr<std::optional<Offset>> first = co_await copy.reader().OffsetAt(partition, Timestamp{0});
    if (first.ok() && *first > logs[i].copy.start) suspects.push_back(&logs[i]);
    logs[i].search = {.copy_read = first.status()};
    co_return absl::OkStatus();
  };
  co_await AskEachIndex(io, logs.size(), kReadersAtOnce, search);

  std::set<std::string> names;
  for (const UncompactedLog* const log : suspects) names.insert(log->topic->name);
  const AuditedCluster::Settings settings = co_await source.AskSettings(std::move(names));

  const auto read = [&](size_t i) -> asio::awaitable<absl::Status> {
    UncompactedLog& log = *suspects[i];
    // A job may not know the source's present policy, and each cleaner runs at its own pace.
    const absl::StatusOr<TopicSettings>& at_source = settings.at(log.topic->name);
    log.search.source_settings_read = at_source.status();
    const bool is_worth_reading = at_source.ok() ? !RetentionOf(*at_source).compacts : !IsRetriable(at_source.status());
    if (is_worth_reading) log.search.copy_read = co_await ReadHoleAtStart(source.reader(), copy.reader(), log);
    co_return absl::OkStatus();
  };
  co_await AskEachIndex(io, suspects.size(), kHolesReadAtOnce, read);
}

}  // namespace

void AddHoleSearch(const HoleSearch& search, int32_t partition, TopicFacts& topic) {
  const bool lacks_record = search.lacking.ok() && search.lacking->has_value();
  const absl::Status& settings_read = search.source_settings_read;

  if (IsRetriable(search.copy_read))
    topic.copy->partitions[partition] = search.copy_read;
  else if (!search.copy_read.ok())
    topic.holes_unread[partition] = search.copy_read;
  else if (!search.lacking.ok())
    topic.compacted[partition] = search.lacking.status();
  else if (IsRetriable(settings_read) || (lacks_record && !settings_read.ok()))
    topic.compacted[partition] = settings_read;
  else if (lacks_record)
    topic.compacted[partition] = **search.lacking;
}

asio::awaitable<void> SearchCompactedStarts(AuditedCluster& source, AuditedCluster& copy, AuditFacts& facts) {
  std::vector<UncompactedLog> open = ListUncompactedLogs(facts);
  Retries retries = copy.NewRetries();
  for (;;) {
    co_await SearchHolesAtStarts(source, copy, open);
    const auto is_final = [](const UncompactedLog& log) { return !IsRetriable(log.search.copy_read); };
    for (const UncompactedLog& log : open)
      if (is_final(log)) AddHoleSearch(log.search, log.index, *log.topic);
    std::erase_if(open, is_final);
    if (open.empty()) break;
    if (const bool goes_on = co_await retries.AwaitNextTry(); !goes_on) break;

    std::set<std::string> names;
    for (const UncompactedLog& log : open) names.insert(log.topic->copy_name);
    co_await copy.AskTopics(std::move(names));  // only for their new leaders
  }

  for (const UncompactedLog& log : open) AddHoleSearch(log.search, log.index, *log.topic);
}

}  // namespace slipstream
