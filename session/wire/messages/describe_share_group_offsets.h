// DescribeShareGroupOffsets: where the unfinished records of a share group begin (KIP-932).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"

namespace slipstream {

struct DescribeShareGroupOffsetsResponse;

struct AskedShareTopic {
  std::string topic_name;
  std::vector<int32_t> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicName", m.topic_name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const AskedShareTopic&) const = default;
};

struct AskedShareGroup {
  std::string group_id;
  std::optional<std::vector<AskedShareTopic>> topics;  // null: all

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id);
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const AskedShareGroup&) const = default;
};

struct DescribeShareGroupOffsetsRequest {
  static constexpr const char* kName = "DescribeShareGroupOffsetsRequest";
  static constexpr ApiKey kApiKey = ApiKey::kDescribeShareGroupOffsets;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 0, kFlexibleFrom = 0;
  using Response = DescribeShareGroupOffsetsResponse;

  std::vector<AskedShareGroup> groups;

  static void Describe(auto& visitor, auto& m) { visitor.Field("Groups", m.groups); }
  bool operator==(const DescribeShareGroupOffsetsRequest&) const = default;
};

struct ShareStartOfPartition {
  int32_t partition_index = 0;
  Offset start_offset;  // -1: it has none yet
  LeaderEpoch leader_epoch;
  KafkaError error_code{};
  std::optional<std::string> error_message;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("StartOffset", m.start_offset);
    visitor.Field("LeaderEpoch", m.leader_epoch);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
  }
  bool operator==(const ShareStartOfPartition&) const = default;
};

struct ShareStartsOfTopic {
  std::string topic_name;
  Uuid topic_id;
  std::vector<ShareStartOfPartition> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicName", m.topic_name);
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const ShareStartsOfTopic&) const = default;
};

struct ShareStartsOfGroup {
  std::string group_id;
  std::vector<ShareStartsOfTopic> topics;
  KafkaError error_code{};
  std::optional<std::string> error_message;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id);
    visitor.Field("Topics", m.topics);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
  }
  bool operator==(const ShareStartsOfGroup&) const = default;
};

struct DescribeShareGroupOffsetsResponse {
  static constexpr const char* kName = "DescribeShareGroupOffsetsResponse";
  using Request = DescribeShareGroupOffsetsRequest;

  int32_t throttle_time_ms = 0;
  std::vector<ShareStartsOfGroup> groups;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("Groups", m.groups);
  }
  bool operator==(const DescribeShareGroupOffsetsResponse&) const = default;
};

}  // namespace slipstream
