#include "tools/backup/write/thread_endpoint.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "log/record/record_batch.h"

namespace slipstream {
namespace {

// The deleter of a frame that another thread has received. Only that thread may release memory of its BufferPool.
struct ReturnToThread {
  void operator()(void*) {
    const std::shared_ptr<IoThread> owner = std::move(thread);
    asio::post(owner->io(), [released = std::move(frame)] {});
  }

  std::shared_ptr<IoThread> thread;
  std::shared_ptr<void> frame;
  bool has_valid_crcs = false;
};

bool AreAllCrcsValid(const FetchResponse& response) {
  for (const FetchableTopicResponse& topic : response.responses)
    for (const PartitionData& data : topic.partitions)
      for (BatchWalker walker(data.records.bytes); walker.Next();)
        if (!walker.batch().CrcValid()) return false;
  return true;
}

// Belongs to the other thread. The caller's thread uses `exchange` and `has_valid_crcs` between two fetches.
struct LeaderOnThread {
  template <class Result>
  using Work = std::function<asio::awaitable<Result>(LeaderOnThread&)>;

  template <class Result>
  asio::awaitable<Result> Run(Work<Result> work) {
    Result result = co_await work(*this);
    round_trip = leader->round_trip();
    co_return result;
  }
  asio::awaitable<absl::Status> Fetch(int16_t version_max) {
    const absl::Status fetched = co_await leader->Fetch(exchange, version_max);
    has_valid_crcs = fetched.ok() && AreAllCrcsValid(exchange.response);
    co_return fetched;
  }

  std::unique_ptr<LeaderEndpoint> leader;
  FetchExchange exchange;
  bool has_valid_crcs = false;
  std::atomic<std::chrono::nanoseconds> round_trip{};
};

class ThreadEndpoint final : public LeaderEndpoint {
 public:
  ThreadEndpoint(asio::io_context& io, std::shared_ptr<IoThread> thread, std::unique_ptr<LeaderEndpoint> leader)
      : thread_(std::move(thread)), broker_id_(leader->broker_id()), endpoint_(leader->endpoint()) {
    other_->leader = std::move(leader);
    // This message arrives before the end of its fetch does.
    other_->exchange.landing = [this, &io](const FetchableTopicResponse& topic, int32_t index) {
      FetchableTopicResponse named;
      named.topic = topic.topic;
      named.topic_id = topic.topic_id;
      asio::post(io, [this, name = std::move(named), index] {
        if (fetching_ != nullptr && fetching_->landing) fetching_->landing(name, index);
      });
      return std::optional<FilePosition>();
    };
  }
  ~ThreadEndpoint() override {
    asio::post(thread_->io(), [released = std::move(other_)] {});
  }

  BrokerId broker_id() const override { return broker_id_; }
  const Endpoint& endpoint() const override { return endpoint_; }
  std::chrono::nanoseconds round_trip() const override { return other_->round_trip; }
  asio::awaitable<absl::StatusOr<bool>> SupportsTopicIds() override {
    return Call<absl::StatusOr<bool>>([](LeaderOnThread& other) { return other.leader->SupportsTopicIds(); });
  }
  asio::awaitable<absl::StatusOr<bool>> SupportsTruncationOnFetch() override {
    return Call<absl::StatusOr<bool>>([](LeaderOnThread& other) { return other.leader->SupportsTruncationOnFetch(); });
  }
  asio::awaitable<absl::StatusOr<std::vector<EpochAnswer>>> OffsetsForLeaderEpoch(
      std::vector<EpochQuery> queries) override {
    return Call<absl::StatusOr<std::vector<EpochAnswer>>>(
        [asked = std::move(queries)](LeaderOnThread& other) { return other.leader->OffsetsForLeaderEpoch(asked); });
  }
  asio::awaitable<absl::StatusOr<std::optional<OffsetAnswer>>> ListOffset(TopicPartition partition, LeaderEpoch epoch,
                                                                          Timestamp timestamp) override {
    return Call<absl::StatusOr<std::optional<OffsetAnswer>>>(
        [asked = std::move(partition), epoch, timestamp](LeaderOnThread& other) {
          return other.leader->ListOffset(asked, epoch, timestamp);
        });
  }
  asio::awaitable<absl::StatusOr<std::vector<std::optional<OffsetAnswer>>>> ListOffsets(
      std::vector<OffsetQuery> queries, Timestamp timestamp) override {
    return Call<absl::StatusOr<std::vector<std::optional<OffsetAnswer>>>>(
        [asked = std::move(queries), timestamp](LeaderOnThread& other) {
          return other.leader->ListOffsets(asked, timestamp);
        });
  }
  void Close() override {
    asio::post(thread_->io(), [other = other_.get()] { other->leader->Close(); });
  }

  asio::awaitable<absl::Status> Fetch(FetchExchange& exchange, int16_t version_max) override {
    other_->exchange.request = exchange.request;
    fetching_ = &exchange;
    const LeaderOnThread::Work<absl::Status> fetch = [version_max](LeaderOnThread& other) {
      return other.Fetch(version_max);
    };
    const absl::Status fetched = co_await Call(fetch);
    fetching_ = nullptr;
    std::swap(exchange.response, other_->exchange.response);
    exchange.frame = TakeFrame();
    co_return fetched;
  }

 private:
  template <class Result>
  asio::awaitable<Result> Call(LeaderOnThread::Work<Result> work) {
    return asio::co_spawn(thread_->io(), other_->Run<Result>(std::move(work)), asio::use_awaitable);
  }
  std::shared_ptr<void> TakeFrame() {
    void* const memory = other_->exchange.frame.get();
    if (memory == nullptr) return nullptr;
    return {memory, ReturnToThread{thread_, std::move(other_->exchange.frame), other_->has_valid_crcs}};
  }

  const std::shared_ptr<IoThread> thread_;
  const BrokerId broker_id_;
  const Endpoint endpoint_;
  std::unique_ptr<LeaderOnThread> other_ = std::make_unique<LeaderOnThread>();
  FetchExchange* fetching_ = nullptr;
};

}  // namespace

std::unique_ptr<LeaderEndpoint> UseOnThread(asio::io_context& io, std::shared_ptr<IoThread> thread,
                                            std::unique_ptr<LeaderEndpoint> leader) {
  return std::make_unique<ThreadEndpoint>(io, std::move(thread), std::move(leader));
}

bool HasValidCrcs(const std::shared_ptr<void>& frame) {
  const ReturnToThread* const received = std::get_deleter<ReturnToThread>(frame);
  return received != nullptr && received->has_valid_crcs;
}

}  // namespace slipstream
