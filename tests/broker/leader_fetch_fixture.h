// Fetches from an embedded leader, at once or parked.
#pragma once

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>

#include "broker/requests/fetch_handler.h"
#include "tests/broker/leader_fixture.h"

namespace slipstream {

inline constexpr int16_t kFetchVersion = 17;

inline FetchPartition Ask(int64_t offset, int32_t bytes_max = 1 << 20, int32_t partition = 0) {
  FetchPartition asked;
  asked.partition = partition;
  asked.fetch_offset = {offset};
  asked.partition_max_bytes = bytes_max;
  return asked;
}

inline FetchPartition AskAfter(int32_t last_fetched_epoch, int64_t offset) {
  FetchPartition asked = Ask(offset);
  asked.last_fetched_epoch = {last_fetched_epoch};
  return asked;
}

inline FetchRequest Request(const HostedTopic& topic, std::vector<FetchPartition> partitions) {
  FetchRequest request;
  request.topics.push_back({.topic = topic.name, .topic_id = topic.id, .partitions = std::move(partitions)});
  return request;
}

class LeaderFetchTest : public LeaderTest {
 protected:
  PartitionData FetchOne(const FetchRequest& request, int16_t version = kFetchVersion) {
    response_ = Call(request, version);
    SLIP_CHECK(response_ && response_->responses.size() == 1 && response_->responses[0].partitions.size() == 1);
    return response_->responses[0].partitions[0];
  }
  // Base offsets of the batches in it.
  static std::vector<int64_t> Batches(const PartitionData& data) {
    std::vector<int64_t> bases;
    BatchWalker walker(data.records.bytes);
    while (walker.Next()) bases.push_back(walker.batch().base_offset().value);
    EXPECT_EQ(walker.valid_bytes(), data.records.size());
    return bases;
  }
  void StartEpoch(HostedPartition& partition, int32_t epoch) { SLIP_CHECK(partition.Elect({epoch}).ok()); }

  std::optional<FetchResponse> response_;
};

class ParkedFetchTest : public LeaderFetchTest {
 protected:
  FetchRequest Waiting(const HostedTopic& topic, int32_t min_bytes) {
    FetchRequest request = Request(topic, {Ask(0)});
    request.max_wait_ms = 3'600'000;
    request.min_bytes = min_bytes;
    return request;
  }
  void Begin(FetchRequest request, int16_t version = kFetchVersion) {
    request_ = std::move(request);
    asio::co_spawn(io_, handler_.Handle(request_, version, client_, parked_response_, parked_regions_),
                   [this](std::exception_ptr error) {
                     if (error) std::rethrow_exception(error);
                     answered_ = true;
                   });
    Settle();
  }
  // Runs what can run without waiting.
  void Settle() {
    io_.restart();
    io_.poll();
  }
  uint64_t ParkedBytes() const { return parked_regions_.empty() ? 0 : parked_regions_[0].bytes; }

  FetchSessionCache sessions_{{}, 1};
  DelayedOperations delayed_;
  LeaderThrottle throttle_{kLeaderBrokerId, {}, std::chrono::steady_clock::now()};
  FetchHandler handler_{*catalog_, sessions_, delayed_, throttle_};
  FetchRequest request_;
  FetchResponse parked_response_;
  std::vector<FileRegion> parked_regions_;
  bool answered_ = false;
};

}  // namespace slipstream
