#include "tools/restore/cluster/ranged_source.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "log/record/record_batch_writer.h"
#include "tests/support/no_questions_leader.h"
#include "tests/support/run.h"
#include "tools/mirror/records/outgoing_records.h"

namespace slipstream {
namespace {

// One partition, all of which comes in one response. Compaction has removed offsets 7 to 9, and 13.
//   [0 1 2 aborted] [3 marker] [4 5 6] [10 11 committed] [12 14] [15 marker]
class SourceWithTransactions final : public FixedSource {
 public:
  static constexpr int64_t kProducer = 7, kEnd = 16;

  SourceWithTransactions() {
    metadata_.topics["orders"].topic_id = Uuid::Random();
    Add({0, 1, 2}, /*is_transactional=*/true);
    AddMarker(3, ControlType::kAbort);
    Add({4, 5, 6}, /*is_transactional=*/false);
    Add({10, 11}, /*is_transactional=*/true);
    Add({12, 14}, /*is_transactional=*/false);
    AddMarker(15, ControlType::kCommit);
  }

  const ClusterMetadata& metadata() const override { return metadata_; }
  Offset StartOf(const TopicPartition&) const override { return Offset{0}; }
  std::unique_ptr<LeaderEndpoint> Connect(asio::io_context&) override { return std::make_unique<Leader>(log_); }
  absl::Status FailureOf(const TopicPartition&) const override { return absl::OkStatus(); }
  bool HasHole(const TopicPartition&) const override { return false; }

 private:
  class Leader final : public NoQuestionsLeader {
   public:
    explicit Leader(ByteSpan log) : log_(log) {}
    BrokerId broker_id() const override { return BrokerId{0}; }
    const Endpoint& endpoint() const override { return endpoint_; }
    asio::awaitable<absl::StatusOr<bool>> SupportsTopicIds() override { co_return true; }
    void Close() override {}
    asio::awaitable<absl::Status> Fetch(FetchExchange& exchange, int16_t) override {
      const FetchTopic& asked = exchange.request.topics.front();
      const Offset from = asked.partitions.front().fetch_offset;
      size_t skipped = 0;
      for (BatchWalker walker(log_); walker.Next() && walker.batch().next_offset() <= from;)
        skipped = walker.valid_bytes();
      exchange.response = {};
      FetchableTopicResponse& topic = exchange.response.responses.emplace_back();
      topic.topic_id = asked.topic_id;
      PartitionData& data = topic.partitions.emplace_back();
      data.partition_index = 0;
      data.records.bytes = log_.subspan(skipped);
      data.high_watermark = Offset{kEnd};
      if (from <= Offset{3}) data.aborted_transactions.emplace().push_back({kProducer, Offset{0}});
      co_return absl::OkStatus();
    }

   private:
    const ByteSpan log_;
    const Endpoint endpoint_ = {};
  };

  static BatchOptions OptionsAt(int64_t offset, bool is_transactional) {
    if (!is_transactional) return {.base_offset = Offset{offset}, .compression = Compression::kGzip};
    return {.base_offset = Offset{offset},
            .producer_id = kProducer,
            .producer_epoch = 0,
            .base_sequence = 0,
            .is_transactional = true};
  }
  void Add(const std::vector<int64_t>& offsets, bool is_transactional) {
    RecordBatchWriter writer(OptionsAt(offsets.front(), is_transactional));
    for (const int64_t offset : offsets)
      writer.AppendAt(static_cast<int32_t>(offset - offsets.front()), {Timestamp{1}});
    const std::vector<std::byte> batch = *std::move(writer).Finish();
    log_.insert(log_.end(), batch.begin(), batch.end());
  }
  void AddMarker(int64_t offset, ControlType type) {
    const std::vector<std::byte> marker = BuildEndTransactionMarker(
        {.base_offset = Offset{offset}, .producer_id = kProducer, .producer_epoch = 0}, type, 0, Timestamp{1});
    log_.insert(log_.end(), marker.begin(), marker.end());
  }

  ClusterMetadata metadata_;
  std::vector<std::byte> log_;
};

// Returns the offsets of the records that a pump would send.
std::vector<int64_t> ReadRangedSource(OffsetRange range, bool is_throttled) {
  SourceWithTransactions whole;
  RangedSource source(whole, {{{"orders", 0}, range}}, is_throttled);
  asio::io_context io;
  const std::unique_ptr<LeaderEndpoint> leader = source.Connect(io);
  FetchExchange exchange;
  exchange.request.max_bytes = 1;
  FetchTopic& topic = exchange.request.topics.emplace_back();
  topic.topic_id = whole.metadata().topics.at("orders").topic_id;
  Offset& next = topic.partitions.emplace_back().fetch_offset = range.from;
  std::vector<int64_t> offsets;
  for (int fetches = 0; fetches < SourceWithTransactions::kEnd; ++fetches) {
    EXPECT_TRUE(RunToEnd(leader->Fetch(exchange, FetchRequest::kVersionMax)).ok());
    const PartitionData& data = exchange.response.responses.at(0).partitions.at(0);
    EXPECT_TRUE(
        ForEachCopiedRecord(data, next, [&](const Record& record) { offsets.push_back(record.offset.value); }).ok());
    int batches = 0;
    for (BatchWalker walker(data.records.bytes); walker.Next(); ++batches) next = walker.batch().next_offset();
    EXPECT_TRUE(!is_throttled || batches <= 1);
    if (next >= data.high_watermark) return offsets;
  }
  ADD_FAILURE() << "the range does not end";
  return offsets;
}

TEST(RangedSource, EachRangeHasJustItsCommittedRecords) {
  for (const bool is_throttled : {false, true}) {
    for (int64_t from = 0; from < SourceWithTransactions::kEnd; ++from) {
      for (int64_t to = from + 1; to <= SourceWithTransactions::kEnd; ++to) {
        std::vector<int64_t> expected = {4, 5, 6, 10, 11, 12, 14};
        std::erase_if(expected, [&](int64_t offset) { return offset < from || offset >= to; });
        EXPECT_EQ(ReadRangedSource({Offset{from}, Offset{to}}, is_throttled), expected) << from << " to " << to;
      }
    }
  }
}

}  // namespace
}  // namespace slipstream
