#include "tool/verify/cluster_source.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include "fetcher/client/fetched_batches.h"
#include "log/status.h"
#include "tool/exit_code.h"

namespace slipstream {

// Reads one response while the next one is on its way.
class ClusterSource::Stream final : public BatchStream {
 public:
  Stream(ClusterSource& source, TopicPartition partition, Offset log_start_offset, Offset high_watermark)
      : source_(source),
        partition_(std::move(partition)),
        log_start_offset_(log_start_offset),
        high_watermark_(high_watermark),
        next_(log_start_offset) {}
  ~Stream() override {
    if (arriving_.valid()) arriving_.wait();
  }

  Offset start_offset() const override { return log_start_offset_; }
  void SkipTo(Offset offset) override { next_ = from_ = offset; }
  absl::StatusOr<Offset> EndOffset() override { return high_watermark_; }
  absl::StatusOr<Offset> LaterEndOffset() override {
    if (arriving_.valid()) arriving_.wait();
    return source_.Ask(partition_, kLatestTimestamp);
  }

  absl::StatusOr<bool> Next() override {
    for (;;) {
      while (walker_.Next()) {
        const RecordBatchView batch = walker_.batch();
        if (batch.last_offset() < from_) continue;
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
    if (!arriving_.valid()) StartFetch();
    walker_ = BatchWalker(ByteSpan());
    SLIP_RETURN_IF_ERROR(arriving_.get());
    const ComparedCluster::Fetched& fetched = source_.fetched_[fetching_];
    records_ = fetched.data->records.bytes;
    walker_ = BatchWalker(records_);
    next_ = fetched.next;
    fetching_ = 1 - fetching_;
    if (next_ < high_watermark_) StartFetch();
    return absl::OkStatus();
  }

  // Continues at the new log start offset if the next records were deleted meanwhile.
  absl::Status SkipDeleted(const absl::Status& why) {
    SLIP_ASSIGN_OR_RETURN(const Offset log_start_offset, source_.Ask(partition_, kEarliestTimestamp));
    if (log_start_offset <= next_) return why;
    next_ = log_start_offset_ = log_start_offset;
    return absl::OkStatus();
  }

  void StartFetch() {
    arriving_ = source_.Start(source_.cluster_.Read(partition_, next_, source_.fetched_[fetching_]));
  }

  ClusterSource& source_;
  const TopicPartition partition_;
  Offset log_start_offset_;
  const Offset high_watermark_;
  Offset from_;
  Offset next_;          // the next offset to fetch
  size_t fetching_ = 0;  // the index of the response that is being filled, or will be next
  std::future<absl::Status> arriving_;
  ByteSpan records_;  // of the response that is being read
  BatchWalker walker_{ByteSpan()};
};

ClusterSource::ClusterSource(std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name)
    : name_(std::move(name)),
      keep_running_(io_.get_executor()),
      cluster_(io_, std::move(bootstrap), config, "cluster", ReadMode::kExactBatches),
      thread_([this] { io_.run(); }) {}

ClusterSource::~ClusterSource() {
  asio::post(io_, [this] { cluster_.Close(); });
  keep_running_.reset();
}

absl::StatusOr<std::unique_ptr<BatchSource>> ClusterSource::Open(std::vector<Endpoint> bootstrap,
                                                                 const ClientConfig& config, std::string name) {
  std::unique_ptr<ClusterSource> source(new ClusterSource(std::move(bootstrap), config, std::move(name)));
  SLIP_RETURN_IF_ERROR(source->Start(source->cluster_.Open()).get());
  for (const auto& [topic, metadata] : source->cluster_.metadata().topics) {
    for (const auto& [partition, leader] : metadata.partitions) source->partitions_.push_back({topic, partition});
  }
  return source;
}

absl::StatusOr<std::unique_ptr<BatchStream>> ClusterSource::Open(const TopicPartition& partition) {
  SLIP_ASSIGN_OR_RETURN(const Offset high_watermark, Ask(partition, kLatestTimestamp));
  SLIP_ASSIGN_OR_RETURN(const Offset log_start_offset, Ask(partition, kEarliestTimestamp));
  return std::make_unique<Stream>(*this, partition, log_start_offset, high_watermark);
}

absl::StatusOr<Offset> ClusterSource::Ask(const TopicPartition& partition, Timestamp timestamp) {
  Offset offset;
  SLIP_RETURN_IF_ERROR(Start(cluster_.LookUp(partition, timestamp, offset)).get());
  return offset;
}

std::future<absl::Status> ClusterSource::Start(asio::awaitable<absl::Status> request) {
  return asio::co_spawn(io_, std::move(request), asio::use_future);
}

absl::Status ClusterSource::StillThere(const TopicPartition& partition) {
  return Start(cluster_.CheckTopic(partition)).get();
}

}  // namespace slipstream
