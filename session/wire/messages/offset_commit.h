// OffsetCommit: stores offsets of a group, for its members, or for anybody while it has none.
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

struct OffsetCommitResponse;

struct OffsetCommitPartition {
  int32_t partition_index = 0;
  Offset committed_offset;
  LeaderEpoch committed_leader_epoch;
  std::optional<std::string> committed_metadata;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("CommittedOffset", m.committed_offset);
    visitor.Field("CommittedLeaderEpoch", m.committed_leader_epoch, {.from = 6});
    visitor.Field("CommittedMetadata", m.committed_metadata);
  }
  bool operator==(const OffsetCommitPartition&) const = default;
};

struct OffsetCommitTopic {
  std::string name;
  std::vector<OffsetCommitPartition> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const OffsetCommitTopic&) const = default;
};

struct OffsetCommitRequest {
  static constexpr const char* kName = "OffsetCommitRequest";
  static constexpr ApiKey kApiKey = ApiKey::kOffsetCommit;
  static constexpr int16_t kVersionMin = 2, kVersionMax = 9, kFlexibleFrom = 8;
  using Response = OffsetCommitResponse;

  std::string group_id;
  int32_t generation_id_or_member_epoch = -1;  // -1: not a member
  std::string member_id;
  std::optional<std::string> group_instance_id;
  int64_t retention_time_ms = -1;  // how long to keep the offsets; -1: as the broker is configured
  std::vector<OffsetCommitTopic> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id);
    visitor.Field("GenerationIdOrMemberEpoch", m.generation_id_or_member_epoch);
    visitor.Field("MemberId", m.member_id);
    visitor.Field("GroupInstanceId", m.group_instance_id, {.from = 7});
    visitor.Field("RetentionTimeMs", m.retention_time_ms, {.to = 4, .default_value = -1});
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const OffsetCommitRequest&) const = default;
};

struct CommittedOffset {
  int32_t partition_index = 0;
  KafkaError error_code{};

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
  }
  bool operator==(const CommittedOffset&) const = default;
};

struct CommittedOffsetsOfTopic {
  std::string name;
  std::vector<CommittedOffset> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const CommittedOffsetsOfTopic&) const = default;
};

struct OffsetCommitResponse {
  static constexpr const char* kName = "OffsetCommitResponse";
  using Request = OffsetCommitRequest;

  int32_t throttle_time_ms = 0;
  std::vector<CommittedOffsetsOfTopic> topics;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms, {.from = 3});
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const OffsetCommitResponse&) const = default;
};

}  // namespace slipstream
