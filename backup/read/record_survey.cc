#include "backup/read/record_survey.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "backup/read/committed_reader.h"
#include "backup/read/range_reader.h"
#include "fetcher/client/aborted_batches.h"
#include "fetcher/client/fetched_batches.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr size_t kSurveyedBytesAtOnce = 8 << 20;
constexpr std::chrono::milliseconds kSurveyWaitMax{500};

// Returns true if the range has the record.
absl::StatusOr<bool> SearchRangeForTime(const RangeReader::Read& read, Timestamp time, PlaceOfTime& place) {
  std::vector<std::byte> storage;
  bool is_found = false;
  BatchWalker walker(read.bytes);
  while (!is_found && walker.Next() && walker.batch().base_offset() < read.range.end) {
    const RecordBatchView batch = walker.batch();
    if (batch.is_control() || batch.max_timestamp() < time) {
      place.after_earlier = std::max(place.after_earlier, batch.next_offset());
      continue;
    }
    SLIP_RETURN_IF_ERROR(ForEachRecord(batch, place.after_earlier, storage, [&](const Record& record) {
      if (is_found) return;
      is_found = record.timestamp >= time;
      if (is_found)
        place.found = record.offset;
      else
        place.after_earlier = record.offset + 1;
    }));
  }
  SLIP_RETURN_IF_ERROR(walker.status());
  return is_found;
}

void SurveyTimestamp(Timestamp time, RecordSurvey& survey) {
  if (time < Timestamp{0}) return;
  survey.oldest = survey.oldest < Timestamp{0} ? time : std::min(survey.oldest, time);
  survey.newest = std::max(survey.newest, time);
}

// Opens a batch only if the range begins or ends in it.
absl::Status SurveyBatch(const RecordBatchView& batch, OffsetRange range, RecordSurvey& survey) {
  if (batch.is_control() || batch.record_count() == 0 || batch.base_offset() >= range.to) return absl::OkStatus();
  int64_t records = batch.record_count(), batch_bytes = std::ssize(batch.bytes());
  if (batch.base_offset() >= range.from && batch.next_offset() <= range.to) {
    SurveyTimestamp(batch.max_timestamp(), survey);
    if (!batch.has_delete_horizon()) SurveyTimestamp(batch.RecordTimestamp(0), survey);
  } else {
    records = 0;
    std::vector<std::byte> storage;
    SLIP_RETURN_IF_ERROR(ForEachRecord(batch, range.from, storage, [&](const Record& record) {
      if (record.offset >= range.to) return;
      ++records;
      SurveyTimestamp(record.timestamp, survey);
    }));
    if (records == 0) return absl::OkStatus();
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::byte> cut, CutBatch(batch, std::max(range.from, batch.base_offset()),
                                                                     std::min(range.to, batch.next_offset())));
    batch_bytes = std::min<int64_t>(batch_bytes, std::ssize(cut));
  }
  survey.batch_bytes_max = std::max(survey.batch_bytes_max, batch_bytes);
  survey.records += records;
  survey.bytes += std::ssize(batch.bytes()) * records / batch.record_count();
  return absl::OkStatus();
}

absl::Status SurveyWanted(const WantedRecords& wanted, OffsetRange range, RecordSurvey& survey) {
  PartitionData data;
  data.aborted_transactions = wanted.aborted;
  AbortedBatches aborted(data);
  for (const ByteSpan batches : wanted.batches)
    for (BatchWalker walker(batches); walker.Next();)
      if (!aborted.Contains(walker.batch())) SLIP_RETURN_IF_ERROR(SurveyBatch(walker.batch(), range, survey));
  return wanted.next < range.to ? wanted.damage : absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::map<TopicPartition, PlaceOfTime>> FindPlacesOfTime(ObjectStore& store, const RestorePlan& plan,
                                                                       Timestamp time) {
  std::map<TopicPartition, PlaceOfTime> places;
  std::set<const TopicPartition*> open;
  std::vector<RangeList::Cursor> cursors;
  for (const auto& [name, partition] : plan.partitions) {
    if (IsInternalTopic(name.topic)) continue;
    places[name] = {partition.mark.start, partition.mark.end};
    open.insert(&name);
    cursors.push_back(partition.ranges.From(size_t{0}));
  }
  RangeReader reader(store, plan, std::move(cursors));
  while (!open.empty()) {
    SLIP_ASSIGN_OR_RETURN(const std::optional<RangeReader::Read> read, reader.Next());
    if (!read) break;
    if (!open.contains(read->range.partition)) continue;
    SLIP_ASSIGN_OR_RETURN(const bool is_found, SearchRangeForTime(*read, time, places.at(*read->range.partition)));
    if (!is_found) continue;
    open.erase(read->range.partition);
    reader.LeaveOut(read->range);
  }
  return places;
}

absl::StatusOr<std::map<TopicPartition, RecordSurvey>> SurveyRanges(
    ObjectStore& store, const RestorePlan& plan, const TransactionLedger& ledger,
    const std::map<TopicPartition, OffsetRange>& ranges) {
  std::map<TopicPartition, RecordSurvey> surveys;
  std::vector<WantedRecords> wanted;
  for (const auto& [name, range] : ranges) {
    surveys[name] = {};
    if (range.from < range.to) wanted.push_back({name, range.from});
  }
  CommittedReader reader(store, plan, ledger);
  while (!wanted.empty()) {
    SLIP_RETURN_IF_ERROR(reader.Read(wanted, kSurveyedBytesAtOnce, kSurveyWaitMax));
    for (WantedRecords& each : wanted) {
      SLIP_RETURN_IF_ERROR(SurveyWanted(each, ranges.at(each.partition), surveys.at(each.partition)));
      each.from = each.next;
    }
    std::erase_if(
        wanted, [&](const WantedRecords& each) { return each.is_at_end || each.next >= ranges.at(each.partition).to; });
  }
  return surveys;
}

}  // namespace slipstream
