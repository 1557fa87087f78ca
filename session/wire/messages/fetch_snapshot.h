// FetchSnapshot: a piece of a snapshot of the metadata log.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/current_leader.h"
#include "session/wire/messages/fetch.h"

namespace slipstream {

struct FetchSnapshotResponse;

struct PartitionSnapshotRequest {
  int32_t partition = 0;
  LeaderEpoch current_leader_epoch;
  SnapshotId snapshot_id;
  int64_t position = 0;  // of the first wanted byte
  Uuid replica_directory_id;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Partition", m.partition);
    visitor.Field("CurrentLeaderEpoch", m.current_leader_epoch);
    visitor.Field("SnapshotId", m.snapshot_id);
    visitor.Field("Position", m.position);
    visitor.Field("ReplicaDirectoryId", m.replica_directory_id, {.from = 1, .tag = 0});
  }
  bool operator==(const PartitionSnapshotRequest&) const = default;
};

struct TopicSnapshotRequest {
  std::string name;
  std::vector<PartitionSnapshotRequest> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const TopicSnapshotRequest&) const = default;
};

struct FetchSnapshotRequest {
  static constexpr const char* kName = "FetchSnapshotRequest";
  static constexpr ApiKey kApiKey = ApiKey::kFetchSnapshot;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 1, kFlexibleFrom = 0;
  using Response = FetchSnapshotResponse;

  BrokerId replica_id{-1};
  int32_t max_bytes = std::numeric_limits<int32_t>::max();
  std::vector<TopicSnapshotRequest> topics;
  std::optional<std::string> cluster_id;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ReplicaId", m.replica_id, {.default_value = -1});
    visitor.Field("MaxBytes", m.max_bytes, {.default_value = std::numeric_limits<int32_t>::max()});
    visitor.Field("Topics", m.topics);
    visitor.Field("ClusterId", m.cluster_id, {.tag = 0});
  }
  bool operator==(const FetchSnapshotRequest&) const = default;
};

struct SnapshotPiece {
  int32_t index = 0;
  KafkaError error_code{};
  SnapshotId snapshot_id;
  int64_t size = 0;           // of the whole snapshot
  int64_t position = 0;       // of the first byte here
  Records unaligned_records;  // may begin and end within a batch
  LeaderIdAndEpoch current_leader;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Index", m.index);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("SnapshotId", m.snapshot_id);
    visitor.Field("Size", m.size);
    visitor.Field("Position", m.position);
    visitor.Field("UnalignedRecords", m.unaligned_records);
    visitor.Field("CurrentLeader", m.current_leader, {.tag = 0});
  }
  bool operator==(const SnapshotPiece&) const = default;
};

struct TopicSnapshot {
  std::string name;
  std::vector<SnapshotPiece> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const TopicSnapshot&) const = default;
};

// Unlike those in Fetch responses, these have a short port and no rack.
struct ControllerEndpoint {
  BrokerId node_id;
  std::string host;
  uint16_t port = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("NodeId", m.node_id);
    visitor.Field("Host", m.host, {.bytes_max = kHostBytesMax});
    visitor.Field("Port", m.port);
  }
  bool operator==(const ControllerEndpoint&) const = default;
};

struct FetchSnapshotResponse {
  static constexpr const char* kName = "FetchSnapshotResponse";
  using Request = FetchSnapshotRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::vector<TopicSnapshot> topics;
  std::vector<ControllerEndpoint> node_endpoints;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("Topics", m.topics);
    visitor.Field("NodeEndpoints", m.node_endpoints, {.from = 1, .tag = 0});
  }
  bool operator==(const FetchSnapshotResponse&) const = default;
};

}  // namespace slipstream
