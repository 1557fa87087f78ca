#include "tool/verify/cluster_source.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include "log/status.h"
#include "tool/exit_code.h"

namespace slipstream {
namespace {

constexpr int32_t kFetchBytesMax = 8 << 20;
constexpr int32_t kFetchWaitMaxMs = 500;
constexpr int16_t kFetchVersionByName = 12;  // from version 13 on requests have topic ids
constexpr std::chrono::milliseconds kRetryPause{300};
// After a broker fails, the cluster needs 9 s by default to notice it and elect new leaders. All partitions without a
// leader share one wait, since thousands of waits would take hours. One that loses its leader much later waits again.
constexpr std::chrono::seconds kLeaderPatience{15}, kPatientAgainAfter{60};

absl::Status ErrorToStatus(KafkaError error, absl::string_view call, const Endpoint& leader) {
  const std::string message = absl::StrCat(call, " at ", leader.ToString(), ": ", KafkaErrorName(error));
  if (error == KafkaError::kOffsetOutOfRange) return absl::OutOfRangeError(message);
  return IsRetriable(error) || NeedsMetadataRefresh(error) ? absl::UnavailableError(message)
                                                           : absl::FailedPreconditionError(message);
}

}  // namespace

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
      if (!walker_.status().ok()) return WithExitCode(walker_.status(), ExitCode::kDivergence);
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
    SLIP_RETURN_IF_ERROR(arriving_.get());
    const FetchedRecords& fetched = source_.fetched_[fetching_];
    walker_ = BatchWalker(fetched.records);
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
    arriving_ = source_.Start(
        [this, from = next_, into = fetching_] { return source_.TryFetch(partition_, from, source_.fetched_[into]); });
  }

  ClusterSource& source_;
  const TopicPartition partition_;
  Offset log_start_offset_;
  const Offset high_watermark_;
  Offset from_;
  Offset next_;          // the next offset to fetch
  size_t fetching_ = 0;  // the index of the response that is being filled, or will be next
  std::future<absl::Status> arriving_;
  BatchWalker walker_{ByteSpan()};
};

ClusterSource::ClusterSource(std::vector<Endpoint> bootstrap, const ClientConfig& config, std::string name)
    : name_(std::move(name)),
      config_(config),
      keep_running_(io_.get_executor()),
      cluster_(io_, std::move(bootstrap), config),
      thread_([this] { io_.run(); }) {}

ClusterSource::~ClusterSource() {
  asio::post(io_, [this] {
    for (const auto& [broker, leader] : leaders_) leader->Close();
    cluster_.Close();
  });
  keep_running_.reset();
}

absl::StatusOr<std::unique_ptr<BatchSource>> ClusterSource::Open(std::vector<Endpoint> bootstrap,
                                                                 const ClientConfig& config, std::string name) {
  std::unique_ptr<ClusterSource> source(new ClusterSource(std::move(bootstrap), config, std::move(name)));
  const absl::Status found = asio::co_spawn(source->io_, source->cluster_.Bootstrap(), asio::use_future).get();
  if (!found.ok()) return CannotStart(found);
  for (const auto& [topic, metadata] : source->cluster_.metadata().topics) {
    source->topic_ids_[topic] = metadata.topic_id;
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
  SLIP_RETURN_IF_ERROR(Start([&] { return TryListOffset(partition, timestamp, offset); }).get());
  return offset;
}

std::future<absl::Status> ClusterSource::Start(Attempt attempt) {
  return asio::co_spawn(io_, Retry(std::move(attempt)), asio::use_future);
}

absl::Status ClusterSource::StillThere(const TopicPartition& partition) {
  return asio::co_spawn(io_, LookAgain(partition), asio::use_future).get();
}

asio::awaitable<absl::Status> ClusterSource::LookAgain(TopicPartition partition) {
  const absl::Status refreshed = co_await cluster_.Refresh();
  online_ = refreshed.ok();
  if (!refreshed.ok()) co_return absl::OkStatus();  // nobody knows
  const auto topic = cluster_.metadata().topics.find(partition.topic);
  if (topic == cluster_.metadata().topics.end()) co_return absl::NotFoundError("was deleted meanwhile");
  if (topic->second.topic_id != topic_ids_[partition.topic])
    co_return absl::NotFoundError("was deleted and created again meanwhile");
  co_return absl::OkStatus();
}

absl::StatusOr<ClusterSource::Leader> ClusterSource::LeaderOf(const TopicPartition& partition) {
  const std::optional<PartitionLeader> known = cluster_.metadata().LeaderOf(partition);
  if (!known) return absl::UnavailableError("the cluster does not know it any more");
  const auto broker = cluster_.metadata().brokers.find(known->leader);
  if (broker == cluster_.metadata().brokers.end()) return absl::UnavailableError("has no leader at the moment");
  std::unique_ptr<RemoteLeaderEndpoint>& endpoint = leaders_[{broker->first, broker->second}];
  if (endpoint == nullptr)
    endpoint = std::make_unique<RemoteLeaderEndpoint>(io_, broker->first, broker->second, BrokerId{}, config_,
                                                      FetchRequest::kVersionMax, cluster_.metadata().cluster_id);
  return Leader{endpoint.get(), known->leader_epoch};
}

asio::awaitable<absl::Status> ClusterSource::Retry(Attempt attempt) {
  InterruptibleSleep pause(io_.get_executor());
  for (bool retried = false;; retried = true) {
    const absl::Status status = co_await attempt();
    if (status.ok() && retried) wait_until_ = {};  // the next trouble has all the time again
    if (!absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status)) co_return status;
    const auto now = std::chrono::steady_clock::now();
    if (now > wait_until_ + kPatientAgainAfter) wait_until_ = now + kLeaderPatience;
    if (now > wait_until_) co_return status;
    co_await pause.For(kRetryPause);
    online_ = (co_await cluster_.Refresh()).ok();
  }
}

asio::awaitable<absl::Status> ClusterSource::TryListOffset(TopicPartition partition, Timestamp timestamp,
                                                           Offset& offset) {
  const absl::StatusOr<Leader> leader = LeaderOf(partition);
  if (!leader.ok()) co_return leader.status();
  const absl::StatusOr<std::optional<OffsetAnswer>> listed =
      co_await leader->endpoint->ListOffset(partition, leader->epoch, timestamp);
  if (!listed.ok()) co_return listed.status();
  if (!listed->has_value())
    co_return absl::DataLossError(absl::StrCat("broker ", leader->endpoint->endpoint().ToString(),
                                               ": the ListOffsets response lacks ", partition.ToString()));
  if ((*listed)->error != KafkaError::kNone)
    co_return ErrorToStatus((*listed)->error, "ListOffsets", leader->endpoint->endpoint());
  offset = (*listed)->offset;
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> ClusterSource::TryFetch(TopicPartition partition, Offset from, FetchedRecords& fetched) {
  const absl::StatusOr<Leader> leader = LeaderOf(partition);
  if (!leader.ok()) co_return leader.status();
  FetchExchange& exchange = fetched.exchange;
  exchange.frame.reset();  // returns the buffer to the pool, so that this response can use it
  FetchRequest& request = exchange.request;
  request.max_wait_ms = kFetchWaitMaxMs;
  request.min_bytes = 1;
  request.max_bytes = kFetchBytesMax;
  const FetchPartition asked{.partition = partition.partition,
                             .current_leader_epoch = leader->epoch,
                             .fetch_offset = from,
                             .partition_max_bytes = kFetchBytesMax};
  request.topics = {{.topic = partition.topic, .topic_id = {}, .partitions = {asked}}};
  const absl::Status called = co_await leader->endpoint->Fetch(exchange, kFetchVersionByName);
  if (!called.ok()) co_return called;
  const Endpoint& broker = leader->endpoint->endpoint();
  const FetchResponse& response = exchange.response;
  if (response.error_code != KafkaError::kNone) co_return ErrorToStatus(response.error_code, "Fetch", broker);
  if (response.responses.empty() && response.throttle_time_ms > 0) {
    // We exceed a client quota: the response is empty, and the broker does not read our next request before this time
    // is over.
    InterruptibleSleep pause(io_.get_executor());
    co_await pause.For(std::chrono::milliseconds(response.throttle_time_ms));
    fetched.records = {};
    fetched.next = from;
    co_return absl::OkStatus();
  }
  if (response.responses.size() != 1 || response.responses[0].partitions.size() != 1)
    co_return absl::DataLossError(
        absl::StrCat("Fetch at ", broker.ToString(), ": the response is not about the requested partition"));
  const PartitionData& data = response.responses[0].partitions[0];
  if (data.error_code != KafkaError::kNone)
    co_return ErrorToStatus(data.error_code, absl::StrCat("Fetch of offset ", from.value), broker);
  fetched.records = data.records.bytes;
  fetched.next = from;
  BatchWalker walker(fetched.records);
  while (walker.Next()) fetched.next = std::max(fetched.next, walker.batch().next_offset());
  if (fetched.next == from && walker.status().ok())
    co_return absl::UnavailableError(
        absl::StrCat("Fetch at ", broker.ToString(), ": no records from offset ", from.value, " on"));
  co_return absl::OkStatus();
}

}  // namespace slipstream
