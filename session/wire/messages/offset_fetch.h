// OffsetFetch: the committed offsets of groups; before version 8 of one group.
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

struct OffsetFetchResponse;

struct OffsetFetchTopic {
  std::string name;
  std::vector<int32_t> partition_indexes;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("PartitionIndexes", m.partition_indexes);
  }
  bool operator==(const OffsetFetchTopic&) const = default;
};

struct OffsetFetchGroup {
  std::string group_id;
  std::optional<std::string> member_id;
  int32_t member_epoch = -1;
  std::optional<std::vector<OffsetFetchTopic>> topics;  // null: all

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id);
    visitor.Field("MemberId", m.member_id, {.from = 9});
    visitor.Field("MemberEpoch", m.member_epoch, {.from = 9, .default_value = -1});
    visitor.Field("Topics", m.topics);
  }
  bool operator==(const OffsetFetchGroup&) const = default;
};

struct OffsetFetchRequest {
  static constexpr const char* kName = "OffsetFetchRequest";
  static constexpr ApiKey kApiKey = ApiKey::kOffsetFetch;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 9, kFlexibleFrom = 6;
  using Response = OffsetFetchResponse;

  std::string group_id;                                 // this and topics: to version 7, then groups
  std::optional<std::vector<OffsetFetchTopic>> topics;  // null: all
  std::vector<OffsetFetchGroup> groups;
  bool require_stable = false;  // refuse partitions with offsets in open transactions

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id, {.to = 7});
    visitor.Field("Topics", m.topics, {.to = 7, .null_from = 2});
    visitor.Field("Groups", m.groups, {.from = 8});
    visitor.Field("RequireStable", m.require_stable, {.from = 7});
  }
  bool operator==(const OffsetFetchRequest&) const = default;
};

struct FetchedOffset {
  int32_t partition_index = 0;
  Offset committed_offset;  // -1: none
  LeaderEpoch committed_leader_epoch;
  std::optional<std::string> metadata;
  KafkaError error_code{};

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("CommittedOffset", m.committed_offset);
    visitor.Field("CommittedLeaderEpoch", m.committed_leader_epoch, {.from = 5});
    visitor.Field("Metadata", m.metadata);
    visitor.Field("ErrorCode", m.error_code);
  }
  bool operator==(const FetchedOffset&) const = default;
};

struct FetchedOffsetsOfTopic {
  std::string name;
  std::vector<FetchedOffset> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const FetchedOffsetsOfTopic&) const = default;
};

struct FetchedOffsetsOfGroup {
  std::string group_id;
  std::vector<FetchedOffsetsOfTopic> topics;
  KafkaError error_code{};

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id);
    visitor.Field("Topics", m.topics);
    visitor.Field("ErrorCode", m.error_code);
  }
  bool operator==(const FetchedOffsetsOfGroup&) const = default;
};

struct OffsetFetchResponse {
  static constexpr const char* kName = "OffsetFetchResponse";
  using Request = OffsetFetchRequest;

  int32_t throttle_time_ms = 0;
  std::vector<FetchedOffsetsOfTopic> topics;  // this and error_code: to version 7, then groups
  KafkaError error_code{};
  std::vector<FetchedOffsetsOfGroup> groups;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms, {.from = 3});
    visitor.Field("Topics", m.topics, {.to = 7});
    visitor.Field("ErrorCode", m.error_code, {.from = 2, .to = 7});
    visitor.Field("Groups", m.groups, {.from = 8});
  }
  bool operator==(const OffsetFetchResponse&) const = default;
};

}  // namespace slipstream
