// What does a fetch within a session cost the leader beside idle partitions of that session? It must not hang on how
// many there are.
#include <benchmark/benchmark.h>

#include <boost/asio/co_spawn.hpp>

#include <memory>

#include "bench/idle_log_dir.h"
#include "broker/leader_service.h"
#include "log/log_manager.h"
#include "session/wire/messages/fetch.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

constexpr int16_t kVersion = 17;
const Uuid kFetchedTopicId{1, 2};

class NoClient final : public WaitingClient {
 public:
  void Watch(std::function<void()>) override {}
  void Unwatch() override {}
};

class Fetcher {
 public:
  explicit Fetcher(LeaderService& service) : service_(service) {}

  // Sends the next request of the session and returns the response.
  asio::awaitable<FetchResponse> Fetch(FetchRequest request) {
    request.session_id = session_id_;
    request.session_epoch = epoch_++;
    std::vector<std::byte> frame = Join(EncodeRequest(request, kVersion, 1, "bench"));
    ByteCursor cursor(ByteSpan(frame).subspan(4));
    absl::StatusOr<RequestHeader> header = DecodeRequestHeader(cursor);
    ServerResponse answer;
    const std::span<std::byte> body = std::span(frame).subspan(4 + cursor.position());
    SLIP_CHECK((co_await service_.Handle(*std::move(header), body, client_, answer)).ok());
    records_bytes_ = 0;
    for (const FileRegion& region : answer.regions) records_bytes_ += region.bytes;
    // The records stay in their files.
    std::vector<std::byte> records(records_bytes_);
    size_t at = 0;
    for (size_t i = 0; i < answer.regions.size(); ++i) {
      answer.frame.splices[i].bytes = ByteSpan(records).subspan(at, answer.regions[i].bytes);
      at += answer.regions[i].bytes;
    }
    const std::vector<std::byte> bytes = Join(answer.frame);
    FetchResponse response;
    SLIP_CHECK(DecodeResponse(ByteSpan(bytes).subspan(4), kVersion, 1, response).ok());
    session_id_ = response.session_id;
    co_return response;
  }
  uint64_t records_bytes() const { return records_bytes_; }

 private:
  LeaderService& service_;
  NoClient client_;
  int32_t session_id_ = 0, epoch_ = 0;
  uint64_t records_bytes_ = 0;
};

// Arg: idle partitions. Time: of one fetch that gets the last record of the busy one.
void BM_SessionFetch(benchmark::State& state) {
  const TempDir dir;
  const auto partitions = static_cast<int32_t>(state.range(0)) + 1;
  FillIdle(dir.path(), partitions, kFetchedTopicId);
  LogManagerConfig config;
  config.log_dirs = {dir.path()};
  const std::unique_ptr<LogManager> logs = *LogManager::Open(SystemFileIo(), config);
  const std::unique_ptr<TopicCatalog> catalog = *TopicCatalog::Open(*logs, SystemFileIo(), dir.path());
  SLIP_CHECK(catalog->ElectAll().ok());
  BlockingIoQueue queue;
  LeaderService service(*catalog, queue, {.advertised = {"127.0.0.1", 9092}});
  Fetcher fetcher(service);
  asio::io_context io{1};

  const auto ask = [](int32_t partition, int64_t offset) {
    return FetchPartition{.partition = partition, .fetch_offset = {offset}, .partition_max_bytes = 1 << 20};
  };
  const auto run = [&]() -> asio::awaitable<void> {
    FetchRequest all;
    FetchTopic& topic = all.topics.emplace_back(FetchTopic{.topic_id = kFetchedTopicId});
    for (int32_t p = 0; p < partitions; ++p) topic.partitions.push_back(ask(p, kIdleLogEnd));
    const FetchResponse opened = co_await fetcher.Fetch(std::move(all));
    SLIP_CHECK(opened.responses.at(0).partitions.size() == static_cast<size_t>(partitions));
    FetchRequest next;
    next.topics.push_back({.topic_id = kFetchedTopicId, .partitions = {ask(0, kIdleLogEnd - 1)}});
    co_await fetcher.Fetch(next);
    for (auto _ : state) {
      const FetchResponse response = co_await fetcher.Fetch(next);
      SLIP_CHECK(response.responses.size() == 1 && response.responses[0].partitions.size() == 1);
      SLIP_CHECK(fetcher.records_bytes() > 0);
    }
  };
  asio::co_spawn(io, run(), RethrowException{});
  io.run();
}
BENCHMARK(BM_SessionFetch)->ArgName("partitions")->RangeMultiplier(10)->Range(10, 100'000);

}  // namespace
}  // namespace slipstream
