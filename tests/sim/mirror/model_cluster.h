// A small model of a Kafka cluster: one broker, one topic, and the groups that it coordinates. It answers every request
// that a mirror sends, with the product's own messages.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "log/uuid.h"
#include "session/endpoint.h"
#include "session/wire/codec.h"
#include "session/wire/messages/api_versions.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/fetch.h"
#include "session/wire/messages/find_coordinator.h"
#include "session/wire/messages/init_producer_id.h"
#include "session/wire/messages/list_groups.h"
#include "session/wire/messages/list_offsets.h"
#include "session/wire/messages/metadata.h"
#include "session/wire/messages/offset_commit.h"
#include "session/wire/messages/offset_fetch.h"
#include "session/wire/messages/offset_for_leader_epoch.h"
#include "session/wire/messages/produce.h"
#include "tests/sim/mirror/model_log.h"
#include "tests/sim/mirror/options.h"

namespace slipstream::mirror_sim {

inline constexpr char kTopic[] = "orders";

struct GroupOffset {
  Offset offset;
  std::string metadata;
};

class ModelCluster {
 public:
  // What is reported as it happens.
  struct Events {
    std::function<void(int32_t partition, ByteSpan batch, const ModelLog::Appended& appended)> on_produced;
    std::function<void(const std::string& group, int32_t partition, const GroupOffset& offset)> on_committed;
  };

  // `is_compacted`: it shows cleanup.policy=compact; else it shows no settings.
  ModelCluster(std::string name, int32_t partitions, Age age, bool is_compacted, Events events);

  const Endpoint& endpoint() const { return endpoint_; }
  std::vector<ModelLog>& logs() { return logs_; }
  std::map<int32_t, GroupOffset>& offsets(const std::string& group) { return groups_[group]; }
  void DeleteGroup(const std::string& group) { groups_.erase(group); }

  // Where the records are for the next request.
  enum class Tier { kLocal, kRemote, kRemoteAndWithheld };
  void set_tier(Tier tier) { tier_ = tier; }

  // Returns the whole frame of the response; nullopt: it is a fetch that finds no records, and has waited for less than
  // it may. `request`: without its size.
  std::optional<std::vector<std::byte>> Answer(ByteSpan request, std::chrono::milliseconds waited);

 private:
  template <class Request>
  std::vector<std::byte> AnswerTo(const RequestHeader& header, ByteSpan body);

  void Fill(const ApiVersionsRequest& request, ApiVersionsResponse& response);
  void Fill(const MetadataRequest& request, MetadataResponse& response);
  void Fill(const DescribeConfigsRequest& request, DescribeConfigsResponse& response);
  void Fill(const FetchRequest& request, FetchResponse& response);
  void Fill(const ProduceRequest& request, ProduceResponse& response);
  void Fill(const ListOffsetsRequest& request, ListOffsetsResponse& response);
  void Fill(const OffsetForLeaderEpochRequest& request, OffsetForLeaderEpochResponse& response);
  void Fill(const InitProducerIdRequest& request, InitProducerIdResponse& response);
  void Fill(const FindCoordinatorRequest& request, FindCoordinatorResponse& response);
  void Fill(const ListGroupsRequest& request, ListGroupsResponse& response);
  void Fill(const OffsetFetchRequest& request, OffsetFetchResponse& response);
  void Fill(const OffsetCommitRequest& request, OffsetCommitResponse& response);

  const std::string name_;
  const Endpoint endpoint_;
  const Age age_;
  const bool is_compacted_;
  const Uuid topic_id_;
  const Events events_;
  std::vector<ModelLog> logs_;                                    // by partition
  std::map<std::string, std::map<int32_t, GroupOffset>> groups_;  // with their offsets in the topic
  Tier tier_ = Tier::kLocal;
  int64_t next_producer_id_ = 1000;
  std::vector<std::vector<std::byte>> fetched_;  // records of the response that is made
};

}  // namespace slipstream::mirror_sim
