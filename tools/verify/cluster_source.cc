#include "tools/verify/cluster_source.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include "fetcher/reading/fetched_batches.h"
#include "log/base/status.h"
#include "tools/common/exit_code.h"

namespace slipstream {

class ClusterSource::Stream final : public BatchStream {
 public:
  Stream(ClusterSource& source, const PartitionBounds& bounds)
      : source_(source),
        log_start_offset_(bounds.start),
        high_watermark_(bounds.end),
        end_known_at_(bounds.received_at),
        next_(bounds.start) {}

  Offset start_offset() const override { return log_start_offset_; }
  void SkipTo(Offset offset) override { next_ = from_ = offset; }
  absl::StatusOr<Offset> EndOffset() override { return high_watermark_; }
  TimePoint end_known_at() const override { return end_known_at_; }
  absl::StatusOr<Offset> LaterEndOffset(TimePoint not_before, Offset enough) override {
    Offset end;
    SLIP_RETURN_IF_ERROR(source_.Start(source_.cluster_.LookUpLaterEnd(not_before, enough, end)).get());
    return end;
  }

  absl::Status Grow(Offset enough) override {
    next_ = from_ = std::max(from_, high_watermark_);
    records_ = {};
    walker_ = BatchWalker(records_);
    SLIP_ASSIGN_OR_RETURN(high_watermark_, LaterEndOffset(std::chrono::steady_clock::now(), enough));
    return absl::OkStatus();
  }

  absl::StatusOr<bool> Next() override {
    for (;;) {
      while (walker_.Next()) {
        const RecordBatchView batch = walker_.batch();
        if (batch.last_offset() < std::max(from_, overlap_end_)) continue;
        overlap_end_ = Offset();
        if (batch.base_offset() >= high_watermark_) return false;  // appended after the stream was opened
        SetBatch(batch);
        return true;
      }
      const absl::Status checked = CheckFetched(records_, walker_);
      if (!checked.ok()) return absl::IsDataLoss(checked) ? WithExitCode(checked, ExitCode::kDivergence) : checked;
      if (next_ >= high_watermark_) return false;
      const absl::Status taken = TakeResponse();
      if (absl::IsOutOfRange(taken)) {
        SLIP_RETURN_IF_ERROR(SkipDeleted(taken));
      } else if (!taken.ok()) {
        return taken;
      }
    }
  }

 private:
  absl::Status TakeResponse() {
    records_ = {};
    walker_ = BatchWalker(records_);
    FetchedStretch& fetched = source_.fetched_;
    SLIP_RETURN_IF_ERROR(source_.Start(source_.cluster_.Read(next_, fetched)).get());
    records_ = fetched.data->records.bytes;
    walker_ = BatchWalker(records_);
    overlap_end_ = fetched.from < next_ ? next_ : Offset();
    next_ = fetched.next;
    return absl::OkStatus();
  }

  // Continues at the new log start offset if the next records were deleted meanwhile.
  absl::Status SkipDeleted(const absl::Status& why) {
    Offset log_start_offset;
    SLIP_RETURN_IF_ERROR(source_.Start(source_.cluster_.LookUpStart(log_start_offset)).get());
    if (log_start_offset <= next_) return why;
    next_ = log_start_offset_ = log_start_offset;
    return absl::OkStatus();
  }

  ClusterSource& source_;
  Offset log_start_offset_;
  Offset high_watermark_;
  const TimePoint end_known_at_;
  Offset from_;
  Offset next_;         // the next offset to fetch
  Offset overlap_end_;  // the response begins with batches below it, which were read already
  ByteSpan records_;    // of the response that is being read
  BatchWalker walker_{ByteSpan()};
};

ClusterSource::ClusterSource(std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name,
                             const WarningSink& warn)
    : name_(std::move(name)),
      keep_running_(io_.get_executor()),
      cluster_(io_, std::move(bootstrap), config, "cluster", ReadMode::kExactBatches, warn),
      thread_([this] { io_.run(); }) {
  opened_ = Start(cluster_.Open());
}

ClusterSource::~ClusterSource() {
  asio::post(io_, [this] { cluster_.Close(); });
  keep_running_.reset();
}

absl::Status ClusterSource::WaitUntilOpen() {
  SLIP_RETURN_IF_ERROR(opened_.get());
  cluster_id_ = cluster_.metadata().cluster_id;
  for (const auto& [topic, metadata] : cluster_.metadata().topics) {
    for (const auto& [partition, leader] : metadata.partitions) partitions_.push_back({topic, partition});
  }
  return absl::OkStatus();
}

void ClusterSource::Expect(const std::vector<TopicPartition>& partitions, bool reads_all) {
  expected_ = asio::co_spawn(io_, cluster_.Expect(partitions, reads_all), asio::use_future);
}

absl::StatusOr<std::unique_ptr<BatchStream>> ClusterSource::Open(const TopicPartition& partition) {
  if (expected_.valid()) expected_.get();
  PartitionBounds bounds;
  SLIP_RETURN_IF_ERROR(Start(cluster_.Begin(partition, /*not_before=*/{}, bounds)).get());
  return std::make_unique<Stream>(*this, bounds);
}

std::future<absl::Status> ClusterSource::Start(asio::awaitable<absl::Status> request) {
  return asio::co_spawn(io_, std::move(request), asio::use_future);
}

absl::Status ClusterSource::StillThere(const TopicPartition& partition) {
  if (expected_.valid()) expected_.get();
  return Start(cluster_.CheckTopic(partition)).get();
}

}  // namespace slipstream
