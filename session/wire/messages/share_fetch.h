// ShareFetch: a member of a share group reads records that no other member gets meanwhile (KIP-932).
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "session/wire/api_key.h"
#include "session/wire/describe.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/current_leader.h"
#include "session/wire/types.h"

namespace slipstream {

struct ShareFetchResponse;

struct AcknowledgementBatch {
  Offset first_offset, last_offset;
  std::vector<int8_t> acknowledge_types;  // 0: gap, 1: accept, 2: release, 3: reject, 4: renew

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("FirstOffset", m.first_offset);
    visitor.Field("LastOffset", m.last_offset);
    visitor.Field("AcknowledgeTypes", m.acknowledge_types);
  }
  bool operator==(const AcknowledgementBatch&) const = default;
};

// A partition of ShareFetch, and of ShareAcknowledge.
struct SharePartition {
  int32_t partition_index = 0;
  std::vector<AcknowledgementBatch> acknowledgement_batches;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("AcknowledgementBatches", m.acknowledgement_batches);
  }
  bool operator==(const SharePartition&) const = default;
};

struct ShareTopic {
  Uuid topic_id;
  std::vector<SharePartition> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const ShareTopic&) const = default;
};

struct ForgottenShareTopic {
  Uuid topic_id;
  std::vector<int32_t> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const ForgottenShareTopic&) const = default;
};

struct ShareFetchRequest {
  static constexpr const char* kName = "ShareFetchRequest";
  static constexpr ApiKey kApiKey = ApiKey::kShareFetch;
  static constexpr int16_t kVersionMin = 1, kVersionMax = 2, kFlexibleFrom = 0;
  using Response = ShareFetchResponse;
  static constexpr size_t kItemsMax = kPartitionsRequestItemsMax;

  std::string group_id;
  std::optional<std::string> member_id;
  int32_t share_session_epoch = 0;  // 0 opens a session, -1 closes it
  int32_t max_wait_ms = 0;
  int32_t min_bytes = 0;
  int32_t max_bytes = std::numeric_limits<int32_t>::max();
  int32_t max_records = 0;
  int32_t batch_size = 0;
  int8_t share_acquire_mode = 0;
  bool is_renew_ack = false;
  std::vector<ShareTopic> topics;  // in a session only those that are new, or have acknowledgements
  std::vector<ForgottenShareTopic> forgotten_topics_data;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("GroupId", m.group_id);
    visitor.Field("MemberId", m.member_id);
    visitor.Field("ShareSessionEpoch", m.share_session_epoch);
    visitor.Field("MaxWaitMs", m.max_wait_ms);
    visitor.Field("MinBytes", m.min_bytes);
    visitor.Field("MaxBytes", m.max_bytes);
    visitor.Field("MaxRecords", m.max_records);
    visitor.Field("BatchSize", m.batch_size);
    visitor.Field("ShareAcquireMode", m.share_acquire_mode, {.from = 2});
    visitor.Field("IsRenewAck", m.is_renew_ack, {.from = 2});
    visitor.Field("Topics", m.topics);
    visitor.Field("ForgottenTopicsData", m.forgotten_topics_data);
  }
  bool operator==(const ShareFetchRequest&) const = default;
};

struct AcquiredRecords {
  Offset first_offset, last_offset;
  int16_t delivery_count = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("FirstOffset", m.first_offset);
    visitor.Field("LastOffset", m.last_offset);
    visitor.Field("DeliveryCount", m.delivery_count);
  }
  bool operator==(const AcquiredRecords&) const = default;
};

struct ShareFetchPartitionData {
  int32_t partition_index = 0;
  KafkaError error_code{};
  std::optional<std::string> error_message;
  KafkaError acknowledge_error_code{};
  std::optional<std::string> acknowledge_error_message;
  LeaderIdAndEpoch current_leader;
  Records records;
  std::vector<AcquiredRecords> acquired_records;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionIndex", m.partition_index);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
    visitor.Field("AcknowledgeErrorCode", m.acknowledge_error_code);
    visitor.Field("AcknowledgeErrorMessage", m.acknowledge_error_message);
    visitor.Field("CurrentLeader", m.current_leader);
    visitor.Field("Records", m.records);
    visitor.Field("AcquiredRecords", m.acquired_records);
  }
  bool operator==(const ShareFetchPartitionData&) const = default;
};

struct ShareFetchTopicResponse {
  Uuid topic_id;
  std::vector<ShareFetchPartitionData> partitions;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Partitions", m.partitions);
  }
  bool operator==(const ShareFetchTopicResponse&) const = default;
};

struct ShareFetchResponse {
  static constexpr const char* kName = "ShareFetchResponse";
  using Request = ShareFetchRequest;

  int32_t throttle_time_ms = 0;
  KafkaError error_code{};
  std::optional<std::string> error_message;
  int32_t acquisition_lock_timeout_ms = 0;
  std::vector<ShareFetchTopicResponse> responses;
  std::vector<NodeEndpoint> node_endpoints;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ThrottleTimeMs", m.throttle_time_ms);
    visitor.Field("ErrorCode", m.error_code);
    visitor.Field("ErrorMessage", m.error_message);
    visitor.Field("AcquisitionLockTimeoutMs", m.acquisition_lock_timeout_ms);
    visitor.Field("Responses", m.responses);
    visitor.Field("NodeEndpoints", m.node_endpoints);
  }
  bool operator==(const ShareFetchResponse&) const = default;
};

}  // namespace slipstream
