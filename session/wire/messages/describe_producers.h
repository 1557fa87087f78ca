// DescribeProducers: the producers that a replica knows of a partition, also one that does not lead.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct DescribeProducersResponse;

struct DescribeProducersTopic {
  std::string name;
  std::vector<int32_t> partition_indexes;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("PartitionIndexes", m.partition_indexes);
  }
  bool operator==(const DescribeProducersTopic&) const = default;
};

struct DescribeProducersRequest {
  static constexpr const char* kName = "DescribeProducersRequest";
  static constexpr ApiKey kApiKey = ApiKey::kDescribeProducers;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  using Response = DescribeProducersResponse;
  static constexpr size_t kItemsMax = kPartitionsRequestItemsMax;

  std::vector<DescribeProducersTopic> topics;

  static void Describe(auto& visitor, auto& m) { visitor.Field("Topics", m.topics); }
  bool operator==(const DescribeProducersRequest&) const = default;
};

struct DescribedProducer {
  int64_t producer_id = 0;
  int32_t producer_epoch = 0;
  int32_t last_sequence = -1;
  Timestamp last_timestamp{-1};
  int32_t coordinator_epoch = 0;
  Offset current_txn_start_offset{-1};  // -1: no transaction is open

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ProducerId", m.producer_id);
    visitor.Field("ProducerEpoch", m.producer_epoch);
    visitor.Field("LastSequence", m.last_sequence);
    visitor.Field("LastTimestamp", m.last_timestamp);
    visitor.Field("CoordinatorEpoch", m.coordinator_epoch);
    visitor.Field("CurrentTxnStartOffset", m.current_txn_start_offset);
  }
  bool operator==(const DescribedProducer&) const = default;
};

struct DescribeProducersPartition {
  int32_t partition_index = 0;
  KafkaError error_code{};
  std::optional<std::string> error_message;
  std::vector<DescribedProducer> active_producers;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
    visitor.Field("ActiveProducers", m.active_producers);
  }
  bool operator==(const DescribeProducersPartition&) const = default;
};

struct DescribeProducersTopicResponse {
  std::string name;
  std::vector<DescribeProducersPartition> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const DescribeProducersTopicResponse&) const = default;
};

struct DescribeProducersResponse {
  static constexpr const char* kName = "DescribeProducersResponse";
  using Request = DescribeProducersRequest;

  int32_t throttle_time_ms = 0;
  std::vector<DescribeProducersTopicResponse> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const DescribeProducersResponse&) const = default;
};

}  // namespace slipstream
