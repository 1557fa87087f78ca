#include "tools/mirror/plan/partition_survey.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "fetcher/reading/fetched_batches.h"
#include "fetcher/reading/read_connection.h"
#include "log/base/status.h"
#include "log/record/old_message.h"
#include "log/record/record_batch.h"
#include "session/wire/entry_of.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {
namespace {

constexpr int64_t kSampleResponseBytes = 4 << 20;
constexpr int64_t kFirstSamplesBytes = 32 << 20, kFurtherSamplesBytes = 4 << 20;
constexpr int64_t kSampleBytesMin = 1 << 10;
constexpr int kSampleFetchesMax = 20;
constexpr Offset SurveyedPartition::*kSurveyedEnds[] = {&SurveyedPartition::start, &SurveyedPartition::end};

std::vector<TopicPartition> NamesOfSurveyed(const std::vector<SurveyedPartition*>& partitions) {
  std::vector<TopicPartition> names;
  for (const SurveyedPartition* const partition : partitions) names.push_back(partition->name);
  return names;
}

// `bytes` begin with the header of a batch, and may end before its records do.
void NoteSampledSize(ByteSpan bytes, RecordSample& sample) {
  const RecordBatchView header(bytes);
  const int64_t size = int64_t{kBatchOverheadBytes} + ReadBigEndian<int32_t>(bytes, BatchField::kLength);
  sample.batch_bytes_max = std::max(sample.batch_bytes_max, size);
  if (header.record_count() == 1) sample.record_bytes_max = std::max(sample.record_bytes_max, size);
}

// Returns false if the records have no whole batch.
bool TakeSample(ByteSpan records, Offset from, SurveyedPartition& partition) {
  RecordSample& sample = partition.sample;
  if (IsOldMessage(records)) {
    sample.has_old_format = true;
    return true;
  }
  Offset next = from;
  BatchWalker walker(records);
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    NoteSampledSize(batch.bytes(), sample);
    sample.has_transactions = sample.has_transactions || batch.is_transactional();
    sample.has_holes = sample.has_holes || ShowsRemovedRecords(batch, next);
    sample.bytes += std::ssize(batch.bytes());
    sample.offsets += batch.next_offset() - std::min(next, batch.base_offset());
    next = batch.next_offset();
  }
  const ByteSpan rest = records.subspan(walker.valid_bytes());
  if (IsOldMessage(rest))
    sample.has_old_format = true;
  else if (walker.status().ok() && rest.size() >= kBatchHeaderBytes && RecordBatchView(rest).magic() == 2)
    NoteSampledSize(rest, sample);
  if (from == partition.start && next >= partition.end) partition.is_read_whole = true;
  return walker.valid_bytes() > 0;
}

class PartitionSurvey {
 public:
  using Partitions = std::vector<SurveyedPartition*>;

  PartitionSurvey(Connection& leader, int16_t version_max, const Partitions& partitions)
      : leader_(leader), version_max_(version_max), partitions_(partitions) {
    for (SurveyedPartition* const partition : partitions) {
      by_name_[partition->name] = partition;
      names_[partition->topic_id] = partition->name.topic;
      if (partition->topic_id == Uuid{}) version_max_ = std::min(version_max_, FetchRequest::kVersionWithNames);
    }
  }

  asio::awaitable<absl::Status> ReadSamples() {
    Partitions first, others, newest;
    for (SurveyedPartition* const partition : partitions_)
      if (partition->has_records())
        (first.empty() || first.back()->name.topic != partition->name.topic ? first : others).push_back(partition);
    SLIP_CO_RETURN_IF_ERROR(co_await Read(std::move(first), /*oldest=*/true, kFirstSamplesBytes));
    SLIP_CO_RETURN_IF_ERROR(co_await Read(std::move(others), /*oldest=*/true, kFurtherSamplesBytes));
    for (SurveyedPartition* const partition : partitions_)
      if (partition->has_records() && !partition->is_read_whole) newest.push_back(partition);
    co_return co_await Read(std::move(newest), /*oldest=*/false, kFurtherSamplesBytes);
  }

 private:
  SurveyedPartition* Find(const std::string& topic, int32_t index) const {
    const auto found = by_name_.find({topic, index});
    return found == by_name_.end() ? nullptr : found->second;
  }

  // The partitions share one response. A leader leaves out a batch that exceeds the share, except in the first
  // partition. So those without records are asked again, with a larger share.
  asio::awaitable<absl::Status> Read(Partitions wanted, bool oldest, int64_t bytes_left) {
    const auto offset_of = [oldest](const SurveyedPartition& each) {
      return oldest ? each.start : Offset{each.end.value - 1};
    };
    int64_t share = std::max(kSampleResponseBytes / std::max<int64_t>(std::ssize(wanted), 1), kSampleBytesMin);
    for (int i = 0; i < kSampleFetchesMax && bytes_left > 0 && !wanted.empty(); ++i) {
      FetchRequest request;
      request.max_wait_ms = kReadWaitMs;
      request.max_bytes = static_cast<int32_t>(kSampleResponseBytes);
      for (const SurveyedPartition* const partition : wanted) {
        FetchTopic& topic = EntryOf(partition->name.topic, request.topics, &FetchTopic::topic);
        topic.topic_id = partition->topic_id;
        topic.partitions.push_back({.partition = partition->name.partition,
                                    .fetch_offset = offset_of(*partition),
                                    .partition_max_bytes = static_cast<int32_t>(share)});
      }
      FetchResponse response;
      ReceivedFrame frame;
      SLIP_CO_RETURN_IF_ERROR(co_await leader_.Call(request, response, frames_, frame, version_max_));
      std::set<const SurveyedPartition*> done = {wanted.front()};
      for (const FetchableTopicResponse& topic : response.responses) {
        for (const PartitionData& data : topic.partitions) {
          SurveyedPartition* const partition =
              Find(topic.topic.empty() ? names_[topic.topic_id] : topic.topic, data.partition_index);
          if (partition == nullptr) continue;
          if (data.error_code == KafkaError::kTopicAuthorizationFailed) partition->end = Offset{-1};
          if (data.error_code != KafkaError::kNone || TakeSample(data.records.bytes, offset_of(*partition), *partition))
            done.insert(partition);
        }
      }
      std::erase_if(wanted, [&done](const SurveyedPartition* each) { return done.contains(each); });
      bytes_left -= std::ssize(frame.bytes);
      const bool had_room = std::ssize(frame.bytes) + share < kSampleResponseBytes;
      if (had_room) share = std::min(4 * share, kSampleResponseBytes);
    }
    co_return absl::OkStatus();
  }

  Connection& leader_;
  int16_t version_max_;
  const Partitions& partitions_;
  std::map<TopicPartition, SurveyedPartition*> by_name_;
  std::map<Uuid, std::string> names_;
  BufferPool frames_{1};
};

}  // namespace

RecordSample JoinSamples(const std::vector<SurveyedPartition>& partitions) {
  RecordSample all;
  for (const SurveyedPartition& partition : partitions) {
    const RecordSample& one = partition.sample;
    all.bytes += one.bytes;
    all.offsets += one.offsets;
    all.batch_bytes_max = std::max(all.batch_bytes_max, one.batch_bytes_max);
    all.record_bytes_max = std::max(all.record_bytes_max, one.record_bytes_max);
    all.has_old_format = all.has_old_format || one.has_old_format;
    all.has_transactions = all.has_transactions || one.has_transactions;
    all.has_holes = all.has_holes || one.has_holes;
  }
  return all;
}

asio::awaitable<absl::Status> SurveyEnds(PartitionReader& reader, const std::vector<SurveyedPartition*>& partitions) {
  for (Offset SurveyedPartition::*const field : kSurveyedEnds) {
    std::vector<TopicPartition> names = NamesOfSurveyed(partitions);
    PartitionReader::Offsets offsets;
    if (field == &SurveyedPartition::start)
      offsets = co_await reader.StartsOf(std::move(names));
    else
      offsets = co_await reader.EndsOf(std::move(names));
    for (SurveyedPartition* const partition : partitions) {
      const absl::StatusOr<Offset>& offset = offsets.at(partition->name);
      if (absl::IsDeadlineExceeded(offset.status())) co_return offset.status();
      partition->*field = offset.value_or(Offset{-1});
      partition->end_error = offset.status();
    }
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> SurveyRecords(Connection& leader, int16_t fetch_version_max,
                                            const std::vector<SurveyedPartition*>& partitions) {
  PartitionSurvey survey(leader, fetch_version_max, partitions);
  co_return co_await survey.ReadSamples();
}

asio::awaitable<void> SurveySizes(Admin& cluster, BrokerId leader, const std::vector<SurveyedPartition*>& partitions) {
  if (partitions.empty()) co_return;
  const auto sizes = co_await cluster.ReadLogSizes(leader, NamesOfSurveyed(partitions));
  if (!sizes.ok()) co_return;
  for (SurveyedPartition* const partition : partitions)
    if (const auto size = sizes->find(partition->name); size != sizes->end()) partition->log_bytes = size->second;
}

}  // namespace slipstream
